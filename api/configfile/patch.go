package configfile

import (
	"maps"
	"strings"

	"example.com/belfry/fsm/model"
)

// replacedWhole are the nested objects that the API replaces and does not merge.
var replacedWhole = []string{"headers", "computedHeaders", "retry", "credentials.headers", "credentials.parameters"}

// NeedsStored reports whether the API would lose or miss fields that a change does not name.
func NeedsStored(change map[string]any) bool {
	for _, at := range replacedWhole {
		if inner, _ := FieldAt(change, at).(map[string]any); len(inner) > 0 {
			return true
		}
	}
	webhook, _ := change["webhook"].(map[string]any)
	_, named := webhook["notifyUrl"]
	return webhook != nil && !named
}

// CompletePatch returns a change with the stored fields that NeedsStored asks for. An empty
// object removes all its fields.
func CompletePatch(change, stored map[string]any) map[string]any {
	out := cloned(change)
	if t, ok := change["type"]; ok && t != stored["type"] {
		return out // no credentials of the old type are kept
	}
	for _, at := range replacedWhole {
		inner, _ := FieldAt(change, at).(map[string]any)
		if len(inner) == 0 {
			continue
		}
		old, _ := FieldAt(stored, at).(map[string]any)
		old, inner = maps.Clone(old), maps.Clone(inner)
		for name, value := range inner {
			switch {
			case strings.HasSuffix(at, "headers") && value == model.SecretMask && old[name] != nil:
				delete(inner, name)
			case strings.HasSuffix(strings.ToLower(at), "headers"):
				maps.DeleteFunc(old, func(other string, _ any) bool { return strings.EqualFold(name, other) })
			case at == "retry" && name == "maxAgeSeconds":
				delete(old, "maxAge") // its other name
			case at == "retry" && name == "policy" && value != old["policy"]:
				delete(old, "schedule")
			}
		}
		SetField(out, at, MergePatch(old, inner))
	}
	if webhook, ok := out["webhook"].(map[string]any); ok {
		if _, named := webhook["notifyUrl"]; !named {
			webhook["notifyUrl"] = FieldAt(stored, "webhook.notifyUrl")
		}
	}
	return out
}

// cloned is a copy of an object and of the objects in it.
func cloned(object map[string]any) map[string]any {
	out := maps.Clone(object)
	for name, v := range out {
		if inner, ok := v.(map[string]any); ok {
			out[name] = cloned(inner)
		}
	}
	return out
}

// MergePatch returns an object with a merge patch (RFC 7386) applied.
func MergePatch(object, change map[string]any) map[string]any {
	out := map[string]any{}
	maps.Copy(out, object)
	for name, v := range change {
		old, _ := out[name].(map[string]any)
		switch v := v.(type) {
		case nil:
			delete(out, name)
		case map[string]any:
			out[name] = MergePatch(old, v)
		default:
			out[name] = v
		}
	}
	return out
}
