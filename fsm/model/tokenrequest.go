package model

import (
	"maps"
	"slices"
	"strings"
)

// The ways in which the client of an OAUTH setting authenticates at the token
// endpoint, by their names in RFC 7591 and RFC 8705.
const (
	ClientSecretBasic = "client_secret_basic" // in the header Authorization
	ClientSecretPost  = "client_secret_post"  // in the form
	// ClientSecretBasicUnencoded is ClientSecretBasic for endpoints that do not undo the
	// encoding of RFC 6749, section 2.3.1. The name is ours. From feature level three on.
	ClientSecretBasicUnencoded = "client_secret_basic_unencoded"
	// TLSClientAuth is by the client certificate of the profile, without a secret. From
	// feature level three on.
	TLSClientAuth = "tls_client_auth"
)

// ClientAuthMethods returns what ClientAuthMethod may be.
func ClientAuthMethods() []string {
	return []string{ClientSecretBasic, ClientSecretPost, ClientSecretBasicUnencoded, TLSClientAuth}
}

const (
	// MaxParameters is how many further parameters a token request can have.
	MaxParameters = 32
	// MaxParameterValue is how long the value of one may be, in characters.
	MaxParameterValue = 2048
)

// ownParameters are those of a token request that have a member of their own, or
// that belfry sets.
var ownParameters = []string{"grant_type", "client_id", "client_secret", "scope", "resource", "audience", "username", "password", "refresh_token"}

// secretParameters are parts of the names of parameters that hold a secret.
var secretParameters = []string{"secret", "password", "assertion", "private"}

// tokenRequest checks what a token request has beyond RFC 6749.
func (v *Violations) tokenRequest(s Security, c path) {
	v.check(c.of("audience"), CheckText(s.Audience, 0, MaxTextLength))
	switch {
	case s.ClientAuthMethod == "":
	case !slices.Contains(ClientAuthMethods(), s.ClientAuthMethod):
		v.Add(c.of("clientAuthMethod"), "must be one of %s, or omitted to detect it automatically", strings.Join(ClientAuthMethods(), ", "))
	case s.ClientID == "":
		v.Add(c.of("clientId"), "is required with clientAuthMethod")
	case s.ClientAuthMethod == ClientSecretBasicUnencoded && strings.Contains(s.ClientID, ":"):
		v.Add(c.of("clientId"), "must not contain a colon with %s: use %s, which encodes it", ClientSecretBasicUnencoded, ClientSecretBasic)
	case s.ClientAuthMethod == TLSClientAuth && strings.HasPrefix(strings.ToLower(s.TokenURL), "http:"):
		v.Add(c.of("tokenUrl"), "must begin with https:// for %s: a client certificate needs TLS", TLSClientAuth)
	}
	if len(s.Parameters) > MaxParameters {
		v.Add(c.of("parameters"), "must contain at most %d parameters", MaxParameters)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		at := c.of("parameters." + name)
		lower := strings.ToLower(name)
		switch msg := CheckText(name, 1, MaxTextLength); {
		case msg != "":
			v.Add(c.of("parameters"), "a parameter name %s", msg)
		case slices.Contains(ownParameters, lower):
			v.Add(at, "is set automatically: use the corresponding field of credentials")
		case slices.ContainsFunc(secretParameters, func(part string) bool { return strings.Contains(lower, part) }) && !strings.HasSuffix(lower, "_type"):
			v.Add(at, "looks like a secret, but parameters are stored unencrypted: use clientSecret, password or headers")
		default:
			v.check(at, CheckText(s.Parameters[name], 0, MaxParameterValue))
		}
	}
}

// maxSecret is how long a secret may be, in characters.
func maxSecret(f SecretField) int {
	if f == FieldRefreshToken {
		return MaxRefreshToken
	}
	return MaxTextLength
}
