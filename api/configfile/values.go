package configfile

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/model"
)

// reader turns the nodes of an object into JSON values.
type reader struct {
	s    *Set
	file *source
	// masks: a secret whose reference leads nowhere becomes the mask. Else it is left out.
	masks bool
}

// notText are the members of requests that are numbers or true and false, with [] behind a
// list of them. All others are text, also when they look like something else.
var notText = withProfileNumbers(map[string]bool{
	"enabled": true, "paused": true, "temporary": true, "allAccounts": true, "schedule[]": true, "maxAttempts": true, "maxAge": true, "maxAgeSeconds": true, "disableAfterDays": true,
	"embedded": true, "createAccount": true, "disabled": true, "requestRate": true, "expiresInSeconds": true, "payloadRetentionSeconds": true, "count": true, "notify": true, "rate": true, "all": true, "recover": true, "sinceCreation": true,
	"accounts": true, "subscriptions": true, "profiles": true, "securitySettings": true, "certificates": true, "keys": true, "users": true, "totalSubscriptions": true,
	"hidden": true, "archived": true, "batched": true, "validate": true, "merge": true, "builtIn": true, HideBuiltInChannels: true, memberAllowArchived: true,
})

func withProfileNumbers(names map[string]bool) map[string]bool {
	for _, f := range model.ProfileFields() {
		if f.Max != 0 {
			names[f.Name] = true
		}
	}
	return names
}

// anyNames reports whether people choose the names of the members of an object.
func anyNames(path []string) bool {
	return len(path) > 0 && slices.Contains([]string{"headers", "computedHeaders", "parameters"}, path[len(path)-1])
}

// inPayload reports whether a value is part of an event's payload, which may be anything.
func inPayload(path []string) bool {
	for i, name := range path {
		if name == "payload" || name == "data" || ofEventType(path[:i+1]) {
			return !anyNames(path[:i])
		}
	}
	return false
}

// ofEventType reports whether a member is the example or the schema of an event type.
func ofEventType(path []string) bool {
	n := len(path)
	return n >= 2 && path[n-2] == "events" && (path[n-1] == "example" || path[n-1] == "schema")
}

// enter counts a node against the limits, and gives the one that an alias stands for.
func (r *reader) enter(n *yaml.Node, path []string, depth int) (*yaml.Node, error) {
	if r.s.values++; r.s.values > MaxValues {
		return nil, r.file.at(n, "the files have more than %d values", MaxValues)
	}
	most := maxDepth
	if inPayload(path) {
		most = maxPayloadDepth
	}
	if depth > most {
		return nil, r.file.at(n, "is nested deeper than %d levels", most)
	}
	if n.Kind == yaml.AliasNode {
		return n.Alias, nil
	}
	return n, nil
}

// value reads a node; path has the names of the members around it, and item says that it is
// in a list.
func (r *reader) value(n *yaml.Node, path []string, item bool, depth int) (any, error) {
	n, err := r.enter(n, path, depth)
	if err != nil {
		return nil, err
	}
	if ofEventType(path) && !inPayload(path[:len(path)-1]) {
		return r.payload(n)
	}
	switch n.Kind { //nolint:exhaustive // enter leaves no alias, and a document is in none
	case yaml.SequenceNode:
		list := []any{}
		for _, x := range n.Content {
			v, err := r.value(x, path, true, depth+1)
			if err != nil {
				return nil, err
			}
			if v != absent {
				list = append(list, v)
			}
		}
		return list, nil
	case yaml.MappingNode:
		if kind, to, ok := reference(n, path); ok {
			return r.refer(n, path, kind, to)
		}
		return r.mapping(n, path, depth)
	}
	return r.scalar(n, path, item)
}

func (r *reader) mapping(n *yaml.Node, path []string, depth int) (any, error) {
	members, err := r.members(n, path, depth)
	if err != nil {
		return nil, err
	}
	out := map[string]any{}
	for _, m := range members {
		v, err := r.value(m.value, append(slices.Clip(path), m.name.Value), false, depth+1)
		if err != nil {
			return nil, err
		}
		if v != absent {
			out[m.name.Value] = v
		}
	}
	if len(path) > 0 && len(out) == 0 && len(members) > 0 {
		return absent, nil // an empty object would take away what is to stay
	}
	return out, nil
}

type member struct{ name, value *yaml.Node }

// members are those of a mapping, and then those of its merge keys that it has not yet.
func (r *reader) members(n *yaml.Node, path []string, depth int) ([]member, error) {
	var out []member
	var merged []*yaml.Node
	has := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		name, value := n.Content[i], n.Content[i+1]
		if name.Kind == yaml.AliasNode {
			name = name.Alias
		}
		switch {
		case name.Kind != yaml.ScalarNode:
			return nil, r.file.at(name, "must be a field name: %s", quoteRemedy)
		case name.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case name.Tag == "!!merge":
			merged = append(merged, value)
		case has[name.Value]:
			return nil, r.file.at(name, "duplicate key %s", name.Value)
		default:
			has[name.Value] = true
			out = append(out, member{name, value})
		}
	}
	for _, from := range merged {
		other, err := r.enter(from, path, depth+1)
		if err != nil {
			return nil, err
		}
		if other.Kind != yaml.MappingNode {
			return nil, r.file.at(from, "the merge key << must have an object or a list of objects, such as *defaults")
		}
		more, err := r.members(other, path, depth+1)
		if err != nil {
			return nil, err
		}
		r.s.values += len(more)
		for _, m := range more {
			if !has[m.name.Value] {
				has[m.name.Value] = true
				out = append(out, m)
			}
		}
	}
	return out, nil
}

var (
	jsonNumber = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?$`)
	// idOrNumber is a number in YAML 1.2 but a text in 1.1, so PyYAML writes such an id without quotes.
	idOrNumber = regexp.MustCompile(`^\d+[eE]\d+$`)
	// placeholder is how shells and templates refer to a variable.
	placeholder = regexp.MustCompile(`\$\{[^}]+\}|^\$[A-Z_][A-Z0-9_]*$|^\$\(.+\)$|^\{\{.+\}\}$`)
)

func (r *reader) scalar(n *yaml.Node, path []string, item bool) (any, error) {
	var name string
	if len(path) > 0 && !anyNames(path[:len(path)-1]) {
		name = path[len(path)-1]
		if item {
			name += "[]"
		}
	}
	switch free := inPayload(path); {
	case isNull(n):
		return nil, nil //nolint:nilnil // it is the null of JSON
	case n.Tag == "!!binary":
		b, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(n.Value), ""))
		if err != nil {
			return nil, r.file.at(n, "%s must be Base64 after !!binary", strings.Join(path, "."))
		}
		return r.content(n, path, b)
	case n.Tag == "!!str", !free && !notText[name]:
	case n.Tag == "!!bool" && (strings.EqualFold(n.Value, "true") || strings.EqualFold(n.Value, "false")):
		return strings.EqualFold(n.Value, "true"), nil
	case jsonNumber.MatchString(n.Value):
		if free && idOrNumber.MatchString(n.Value) {
			r.s.warnings = append(r.s.warnings, r.file.at(n,
				"%s is read as a number: quote it if it is a text, or write its exponent with a sign", strings.Join(path, ".")).Error())
		}
		return json.Number(n.Value), nil
	case jsonNumber.MatchString(strings.Replace(n.Value, ".e", "e", 1)): // js-yaml writes 1e-7 as 1.e-7
		return json.Number(strings.Replace(n.Value, ".e", "e", 1)), nil
	case !free:
		return number(n.Value), nil
	}
	if secret(path) && placeholder.MatchString(n.Value) {
		r.s.warnings = append(r.s.warnings, r.file.at(n,
			"%s looks like a variable, ${NAME}, but is stored literally: use {env: NAME} to read it from the environment", strings.Join(path, ".")).Error())
	}
	return plainPEM(path, []byte(n.Value)), nil
}

// number reads the forms of whole numbers that YAML has and JSON has not. Zeros in front do not
// make one octal. What is none stays text, for the node to refuse.
func number(text string) any {
	digits := strings.ReplaceAll(text, "_", "")
	for _, base := range []int{10, 0} {
		if n, err := strconv.ParseInt(digits, base, 64); err == nil {
			return n
		}
	}
	return text
}

// absent stands for a member that is left out.
var absent any = new(int)

// content is the value of a member whose bytes are not written in the file as they are.
func (r *reader) content(n *yaml.Node, path []string, b []byte) (any, error) {
	if last(path) == "passphrase" {
		return base64.StdEncoding.EncodeToString(b), nil
	}
	text := plainPEM(path, model.PlainText(b))
	if !utf8.ValidString(text) {
		return nil, r.file.at(n, "%s is not UTF-8 text: save it as UTF-8", strings.Join(path, "."))
	}
	return text, nil
}

// plainPEM is the value of a text member. The one that the API takes in Base64 may be PEM, or a
// binary file such as PKCS#12.
func plainPEM(path []string, b []byte) string {
	if last(path) == "certificateContent" && (bytes.Contains(b, []byte("-----BEGIN")) || !utf8.Valid(b)) {
		return base64.StdEncoding.EncodeToString(b)
	}
	return string(b)
}

// last is the name of a member, unless people have chosen it.
func last(path []string) string {
	if len(path) == 0 || anyNames(path[:len(path)-1]) || inPayload(path) {
		return ""
	}
	return path[len(path)-1]
}
