// Package apiobject edits API objects as decoded JSON maps, which keeps the fields that this
// build does not know. [Get] and [Set] access a field by path, [Merge] applies a merge patch,
// and [SecretField] names the field that holds a secret.
package apiobject

import (
	"maps"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// Get returns the field at a path such as webhook.notifyUrl, or nil.
func Get(object map[string]any, at string) any {
	name, rest, deeper := strings.Cut(at, ".")
	if !deeper {
		return object[name]
	}
	inner, _ := object[name].(map[string]any)
	return Get(inner, rest)
}

// Set sets the field at a path, and creates the objects that lead to it.
func Set(object map[string]any, at string, value any) {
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
	Set(inner, rest, value)
}

// SecretField returns the path of the main secret of authentication settings, and whether
// it is required. The path is empty for types whose secrets must come from a file.
func SecretField(s map[string]any) (at string, needed bool) {
	switch Get(s, "type") {
	case "BASIC":
		return "credentials.password", true
	case "HMAC":
		return "credentials.secretKey", true
	case "OAUTH":
		if Get(s, "credentials.grantType") == "password" {
			return "credentials.password", true
		}
		return "credentials.clientSecret", Get(s, "credentials.grantType") == "client_credentials" && Get(s, "credentials.clientAuthMethod") != model.TLSClientAuth
	}
	return "", false
}

// NoClientSecret reports whether an OAuth client has no id or authenticates with a header,
// and so needs no client secret.
func NoClientSecret(setting map[string]any) bool {
	headers, _ := Get(setting, "credentials.headers").(map[string]any)
	return Get(setting, "credentials.grantType") == model.GrantClientCredentials &&
		(Get(setting, "credentials.clientId") == nil || slices.ContainsFunc(slices.Collect(maps.Keys(headers)), model.SecretHeader))
}
