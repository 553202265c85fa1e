package model

import (
	"encoding/base64"
	"strings"
)

// SigningPrefix marks a secret key in the serialised form of Standard Webhooks.
const SigningPrefix = "whsec_"

// SigningKey returns the key with which a secret signs webhook-signature: what
// base64 says behind whsec_, with or without its padding, and the characters of any other secret.
// Without a key, problem says what is wrong with the secret.
func SigningKey(secret Secret) (key []byte, problem string) {
	encoded, ok := strings.CutPrefix(secret.Reveal(), SigningPrefix)
	if !ok {
		return []byte(secret.Reveal()), ""
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		key, err = base64.RawStdEncoding.DecodeString(encoded)
	}
	switch {
	case err == nil && len(key) > 0:
		return key, ""
	case strings.ContainsAny(encoded, "-_"):
		// Some libraries skip these two characters and come to another key.
		return nil, "begins with " + SigningPrefix + ", but the rest contains - or _, which Standard Webhooks libraries cannot decode: use base64 with + and /"
	}
	return nil, "begins with " + SigningPrefix + ", but the rest is not base64: correct it, or use a secret without this prefix"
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
