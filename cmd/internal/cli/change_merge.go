package cli

import (
	"maps"
	"strings"

	"example.com/belfry/fsm/model"
)

// takenWhole are the objects within an object that the API replaces and does not merge.
var takenWhole = []string{"headers", "retry", "credentials.headers", "credentials.parameters"}

// needsStored reports whether the API would lose or miss members that a change does not name.
func needsStored(change map[string]any) bool {
	for _, at := range takenWhole {
		if inner, _ := lookAt(change, at).(map[string]any); len(inner) > 0 {
			return true
		}
	}
	webhook, _ := change["webhook"].(map[string]any)
	_, named := webhook["notifyUrl"]
	return webhook != nil && !named
}

// completed is a change with the stored members that needsStored is about. An empty object
// takes all members away.
func completed(change, stored map[string]any) map[string]any {
	out := cloned(change)
	if t, ok := change["type"]; ok && t != stored["type"] {
		return out // nothing of other credentials stays
	}
	for _, at := range takenWhole {
		inner, _ := lookAt(change, at).(map[string]any)
		if len(inner) == 0 {
			continue
		}
		old, _ := lookAt(stored, at).(map[string]any)
		old, inner = maps.Clone(old), maps.Clone(inner)
		for name, value := range inner {
			switch {
			case strings.HasSuffix(at, "headers") && value == model.SecretMask && old[name] != nil:
				delete(inner, name)
			case strings.HasSuffix(at, "headers"):
				maps.DeleteFunc(old, func(other string, _ any) bool { return strings.EqualFold(name, other) })
			case at == "retry" && name == "maxAgeSeconds":
				delete(old, "maxAge") // its other name
			case at == "retry" && name == "policy" && value != old["policy"]:
				delete(old, "schedule")
			}
		}
		put(out, at, merge(old, inner))
	}
	if webhook, ok := out["webhook"].(map[string]any); ok {
		if _, named := webhook["notifyUrl"]; !named {
			webhook["notifyUrl"] = lookAt(stored, "webhook.notifyUrl")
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
