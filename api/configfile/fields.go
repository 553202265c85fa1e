package configfile

import (
	"maps"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// FieldAt returns the field at a path such as webhook.notifyUrl, or nil.
func FieldAt(object map[string]any, at string) any {
	name, rest, deeper := strings.Cut(at, ".")
	if !deeper {
		return object[name]
	}
	inner, _ := object[name].(map[string]any)
	return FieldAt(inner, rest)
}

// SetField sets the field at a path, and creates the objects that lead to it.
func SetField(object map[string]any, at string, value any) {
	name, rest, deeper := strings.Cut(at, ".")
	if !deeper {
		object[name] = value
		return
	}
	inner, ok := object[name].(map[string]any)
	if !ok {
		inner = map[string]any{}
		object[name] = inner
	}
	SetField(inner, rest, value)
}

// SecretField returns the path of the main secret of authentication settings, and whether
// it is required. The path is empty for types whose secrets must come from a file.
func SecretField(s map[string]any) (at string, needed bool) {
	switch FieldAt(s, "type") {
	case "BASIC":
		return "credentials.password", true
	case "HMAC":
		return "credentials.secretKey", true
	case "OAUTH":
		if FieldAt(s, "credentials.grantType") == "password" {
			return "credentials.password", true
		}
		return "credentials.clientSecret", FieldAt(s, "credentials.grantType") == "client_credentials" && FieldAt(s, "credentials.clientAuthMethod") != model.TLSClientAuth
	}
	return "", false
}

// NoClientSecret reports whether an OAuth client has no id or authenticates with a header,
// and so needs no client secret.
func NoClientSecret(setting map[string]any) bool {
	headers, _ := FieldAt(setting, "credentials.headers").(map[string]any)
	return FieldAt(setting, "credentials.grantType") == model.GrantClientCredentials &&
		(FieldAt(setting, "credentials.clientId") == nil || slices.ContainsFunc(slices.Collect(maps.Keys(headers)), model.SecretHeader))
}
