// Package configfile reads and writes an account's configuration as YAML files, with the
// API's field names and references in place of secrets.
//
// A [Set] reads files and becomes the body of PUT /accounts/1/configuration; [Objects.YAML]
// writes them. [FieldAt], [SetField] and [MergePatch] edit single objects as JSON maps, which keeps
// the fields that this build does not know. The package contacts no node. See DESIGN.md.
package configfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/fsm/model"
)

// The kinds of objects, as a file names them, in the order in which they need each other.
const (
	SecuritySettings = "securitySettings"
	Certificates     = "certificates"
	Profiles         = "profiles"
	Subscriptions    = "subscriptions"
)

// Kinds are all kinds in the order of a file.
func Kinds() []string { return []string{SecuritySettings, Certificates, Profiles, Subscriptions} }

const (
	// MaxValues is how many values the files of a Set have at most. It is also what a
	// node takes.
	MaxValues = 500_000
	maxDepth  = 16
	// maxPayloadDepth is maxDepth within the payload of an event.
	maxPayloadDepth = 1000
)

// Set is what several files say together.
type Set struct {
	// Env looks up a variable, and ReadFile a file that a configuration file names.
	// An error that is fs.ErrNotExist means that there is none.
	Env      func(name string) (value string, ok bool)
	ReadFile func(from, path string) ([]byte, error)

	objects  map[string][]object
	named    map[string]bool // kinds that a file has, also without objects
	values   int
	payloads int // bytes of examples and schemas
	unset    []string
	warnings []string
	taken    []taken
}

// object is one object with the place that it was read from.
type object struct {
	file  string
	node  *yaml.Node
	wire  map[string]any
	taken []taken
}

// Add reads the documents of a file, in YAML or JSON. An error names the file and the line.
func (s *Set) Add(file string, b []byte) error {
	if s.objects == nil {
		s.objects, s.named = map[string][]object{}, map[string]bool{}
	}
	src, err := parse(file, b)
	if err != nil {
		return err
	}
	r := reader{s: s, file: src, masks: true}
	for _, top := range src.documents {
		if top.Kind != yaml.MappingNode {
			return src.at(top, "must have %s", strings.Join(sections(), ", "))
		}
		members, err := r.members(top, nil, 0)
		if err != nil {
			return err
		}
		for _, m := range members {
			if err := r.objects(m); err != nil {
				return err
			}
		}
	}
	return nil
}

// objects reads a member at the top of a file.
func (r *reader) objects(m member) error {
	kind := m.name.Value
	switch {
	case kind == "$schema", strings.HasPrefix(kind, extension):
		return nil
	case slices.Contains(settings, kind):
		return r.setting(m)
	case kind == memberOpenAPI:
		return r.file.at(m.name, "is an OpenAPI document, not a configuration: name it in a channel with openapi: PATH, and keep it out of folders given with --file")
	case !slices.Contains(sections(), kind):
		return r.file.at(m.name, "unknown section %q: expected %s", kind, strings.Join(sections(), ", "))
	}
	r.s.named[kind] = true
	list, err := r.enter(m.value, nil, 0)
	if err != nil || isNull(list) {
		return err
	}
	if list.Kind != yaml.SequenceNode {
		return r.file.at(list, "%s must be a list", kind)
	}
	for _, n := range list.Content {
		before := len(r.s.taken)
		v, err := r.value(n, nil, false, 0)
		if err != nil {
			return err
		}
		wire, ok := v.(map[string]any)
		if !ok {
			return r.file.at(n, "must be an object of %s", kind)
		}
		if kind == Channels {
			if err := r.channel(n, wire); err != nil {
				return err
			}
		}
		r.s.objects[kind] = append(r.s.objects[kind], object{r.file.name, n, wire, r.s.taken[before:]})
	}
	return nil
}

// extension begins the names at the top of a file that are not read: a place for anchors.
const extension = "x-"

// Object reads a file with the members of one object, as Add reads them. A secret whose
// reference leads nowhere is left out. The object does not become part of the Set.
func (s *Set) Object(file string, b []byte) (map[string]any, error) {
	v, err := s.single(file, b)
	if err != nil {
		return nil, err
	}
	members, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("%s is not a YAML or JSON object", file)
	}
	return members, nil
}

// Request reads the body of any request: JSON as it is, and YAML as Object does.
func (s *Set) Request(file string, b []byte) (any, error) {
	if text := model.PlainText(b); json.Valid(text) {
		return json.RawMessage(text), nil
	}
	return s.single(file, b)
}

// single reads a file with one value; nil: it has none.
func (s *Set) single(file string, b []byte) (any, error) {
	src, err := parse(file, b)
	if err != nil || len(src.documents) == 0 {
		return nil, err
	}
	if len(src.documents) > 1 {
		return nil, src.at(src.documents[1], "has more than one object: put each in its own file")
	}
	r := reader{s: s, file: src}
	return r.value(src.documents[0], nil, false, 0)
}

// Plain reads a file with one value in YAML or JSON into a Go value, by the rules of the YAML
// library. An error names the line and repeats no value.
func Plain(file string, b []byte, into any) error {
	src, err := parse(file, b)
	if err != nil || len(src.documents) == 0 {
		return err
	}
	if len(src.documents) > 1 {
		return src.at(src.documents[1], "has more than one object: put each in its own file")
	}
	if err := src.documents[0].Decode(into); err != nil {
		return fmt.Errorf("%s: %shas an unexpected structure", file, errorLine.FindString(err.Error()))
	}
	return nil
}

var errorLine = regexp.MustCompile(`line \d+: `)

// Warnings are about what was read, and may not be what was meant.
func (s *Set) Warnings() []string { return s.warnings }

// Unset names the references of secrets that lead nowhere, in the order of the files. What is
// stored stays there.
func (s *Set) Unset() []string { return s.unset }

// Body is the body of PUT /accounts/1/configuration. With prune, other objects of the kinds
// that the files have are deleted, but no channels: the files of one account cannot speak for all.
func (s *Set) Body(prune bool) map[string]any {
	out := map[string]any{}
	var kinds []string
	for _, o := range slices.Concat(s.objects[Defaults], s.objects[HideBuiltInChannels], s.objects[Routing]) {
		maps.Copy(out, o.wire)
	}
	for _, kind := range append(Kinds(), Channels) {
		if !s.named[kind] {
			continue
		}
		if kind != Channels {
			kinds = append(kinds, kind)
		}
		list := []any{}
		for _, o := range s.objects[kind] {
			list = append(list, o.wire)
		}
		out[kind] = list
	}
	if prune && len(kinds) > 0 {
		out["prune"] = kinds
	}
	return out
}

// otherObject is how the node names another object of the body.
var otherObject = regexp.MustCompile(`\b(` + strings.Join(sections(), "|") + `)\[(\d+)\]`)

// Explain says where a JSON pointer into the body is, by file, line, object and member, and
// what is wrong there.
func (s *Set) Explain(pointer, message string) string {
	message = otherObject.ReplaceAllStringFunc(message, func(text string) string {
		m := otherObject.FindStringSubmatch(text)
		if i, err := strconv.Atoi(m[2]); err == nil && i < len(s.objects[m[1]]) {
			return fmt.Sprintf("%s:%d", s.objects[m[1]][i].file, s.objects[m[1]][i].node.Line)
		}
		return text
	})
	message = s.Conceal(pointer, message)
	parts := strings.Split(strings.TrimPrefix(pointer, "/"), "/")
	if o := s.objects[parts[0]]; len(o) > 0 && slices.Contains(settings, parts[0]) {
		n, _ := o[0].locate(parts[1:])
		return fmt.Sprintf("%s:%d: %s %s", o[0].file, n.Line, strings.Join(parts, "."), message)
	}
	if len(parts) < 2 {
		return parts[0] + ": " + message
	}
	i, err := strconv.Atoi(parts[1])
	list := s.objects[parts[0]]
	if err != nil || i < 0 || i >= len(list) {
		return strings.Join(parts, ".") + ": " + message
	}
	o := list[i]
	if parts[0] == Channels {
		if text := o.explainEvent(parts[2:], message); text != "" {
			return text
		}
	}
	n, member := o.locate(parts[2:])
	if member != "" {
		message = member + " " + message
		switch kind, to, ok := reference(n, []string{member}); {
		case ok && signingSecret(parts) && o.shown(member, "") == "": // the node's message has the remedies
			message = fmt.Sprintf("%s %s is not set, so %s", kind, to, message)
		case ok && slices.Contains(s.unset, kind+" "+to):
			message = fmt.Sprintf("%s is required, but %s %s is not set", member, kind, to)
		}
	}
	return fmt.Sprintf("%s:%d: %s %s: %s", o.file, n.Line, one[parts[0]], o.name(parts[0]), message)
}

// locate follows the parts of a JSON pointer as far as the object has them, and names the member.
func (o object) locate(parts []string) (n *yaml.Node, member string) {
	n = o.node
	for _, name := range parts {
		name = unescape(name)
		if n.Kind == yaml.SequenceNode {
			member += "[" + name + "]"
		} else {
			member += "." + name
		}
		if next := child(n, name); next != nil {
			n = next
		}
	}
	return n, strings.TrimPrefix(member, ".")
}

// one is how people call one object of a kind.
var one = map[string]string{SecuritySettings: "authentication settings", Certificates: "certificate", Profiles: "profile", Subscriptions: "subscription", Channels: "channel"}

// One is how people call one object of a kind.
func One(kind string) string { return one[kind] }

// idMember names the objects of a kind.
var idMember = map[string]string{SecuritySettings: "authId", Certificates: "certificateId", Profiles: "profileId", Subscriptions: "subscriptionId", Channels: "name"}

func (o object) name(kind string) string {
	id, ok := o.wire[idMember[kind]].(string)
	if !ok {
		return map[bool]string{true: "without a name", false: "without an id"}[kind == Channels]
	}
	id = o.shown(idMember[kind], id)
	if channel, ok := o.wire["channel"].(string); ok {
		return o.shown("channel", channel) + "/" + id
	}
	return id
}

func unescape(s string) string { return strings.NewReplacer("~1", "/", "~0", "~").Replace(s) }

// child is a member or an item of a node; nil: it has none of that name.
func child(n *yaml.Node, name string) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	switch n.Kind { //nolint:exhaustive // the others have no children
	case yaml.MappingNode:
		r := reader{s: &Set{}, file: &source{}}
		members, _ := r.members(n, nil, 0) // they were read before
		for _, m := range members {
			if m.name.Value == name {
				return m.value
			}
		}
	case yaml.SequenceNode:
		if i, err := strconv.Atoi(name); err == nil && i >= 0 && i < len(n.Content) {
			return n.Content[i]
		}
	}
	return nil
}
