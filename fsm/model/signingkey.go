package model

import (
	"strings"

	"example.com/belfry/fsm/model/scheme"
)

// SigningPrefix marks a secret key in the serialised form of Standard Webhooks.
const SigningPrefix = scheme.SecretPrefix

// SigningKey returns the key with which a secret signs webhook-signature: what
// base64 says behind whsec_, with or without its padding, and the characters of any other secret.
// Without a key, problem says what is wrong with the secret.
func SigningKey(secret Secret) (key []byte, problem string) {
	key, err := scheme.KeyPrefixed.Of(secret.Reveal())
	if err != nil {
		return nil, err.Error()
	}
	return key, ""
}

// CheckNewCredentials records what of the credentials of s could not be sent or
// could not be verified. plain has the secrets that are newly given; old is the
// setting as it is stored: what it has passes.
func CheckNewCredentials(s Security, plain map[SecretField]Secret, old Security, prefix string, v *Violations) {
	c := path(path(prefix).of("credentials"))
	for _, f := range []SecretField{FieldSecretKey, FieldPreviousSecretKey} {
		if x := plain[f]; !x.IsZero() {
			_, problem := SigningKey(x)
			v.check(c.of(string(f)), problem)
		}
	}
	if headerUses[strings.ToLower(s.HeaderName)] == neverSent && !strings.EqualFold(s.HeaderName, old.HeaderName) {
		v.Add(c.of("headerName"), msgNeverSent)
	}
	had := map[string]bool{}
	for _, name := range secretHeaders(old, nil) {
		had[strings.ToLower(name)] = true
	}
	for _, name := range secretHeaders(Security{}, plain) {
		switch {
		case headerUses[strings.ToLower(name)] == neverSent && !had[strings.ToLower(name)]:
			v.Add(c.of("headers"), "%s: %q", msgNeverSent, name)
		case s.Type == CredentialsCustom && HeaderValue(plain[HeaderField(name)].Reveal()) == "":
			v.Add(c.of("headers."+name), "must not be empty: nothing is sent without its credentials")
		}
	}
}
