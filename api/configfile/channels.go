package configfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// The sections about the platform. They belong to no account, so they are never pruned.
const (
	Channels            = "channels"
	Defaults            = "defaults"
	HideBuiltInChannels = "hideBuiltInChannels"
)

// The members of a channel that name an OpenAPI document, and its source of event names.
const (
	memberOpenAPI      = "openapi"
	memberOpenAPINames = "openapiNames"
)

// sections are all names at the top of a file.
func sections() []string { return slices.Concat(Kinds(), []string{Channels}, settings) }

// settings are the sections that are one value.
var settings = []string{HideBuiltInChannels, Defaults, Routing}

// setting reads a section that is one value, not a list of objects.
func (r *reader) setting(m member) error {
	name := m.name.Value
	if first := r.s.objects[name]; len(first) > 0 {
		return r.file.at(m.name, "%s is already set in %s:%d", name, first[0].file, first[0].node.Line)
	}
	before := len(r.s.taken)
	path := map[string][]string{HideBuiltInChannels: {name}, Routing: {name}}[name]
	v, err := r.value(m.value, path, false, 0)
	if err == nil && v != nil {
		r.s.objects[name] = []object{{r.file.name, m.value, map[string]any{name: v}, r.s.taken[before:]}}
	}
	return err
}

// channel spells out the short forms of a channel: event types that are only a name, and those of
// an OpenAPI document. The latter follow those of the file, whose members take precedence.
func (r *reader) channel(n *yaml.Node, c map[string]any) error {
	events, isList := c["events"].([]any)
	listed := map[any]map[string]any{}
	for i, e := range events {
		if name, ok := e.(string); ok {
			events[i] = map[string]any{"name": name}
		}
		if t, ok := events[i].(map[string]any); ok {
			if name, ok := t["name"].(string); ok {
				listed[name] = t
			}
		}
	}
	if c[memberOpenAPI] == nil || !isList && c["events"] != nil {
		return nil // the node says what is wrong
	}
	at := child(n, memberOpenAPI)
	path, isText := c[memberOpenAPI].(string)
	names, _ := c[memberOpenAPINames].(string)
	if !isText {
		return r.file.at(at, "%s must be the path of an OpenAPI document", memberOpenAPI)
	}
	b, err := r.s.ReadFile(r.file.name, path)
	if err != nil {
		return r.file.at(at, "%s: %s", memberOpenAPI, r.s.Conceal("", err.Error()))
	}
	imported, warnings, err := OpenAPIEvents(r.s.Conceal("", path), b, names)
	if err != nil {
		return r.file.at(at, "%s", err)
	}
	r.s.warnings = append(r.s.warnings, warnings...)
	for _, x := range imported {
		t := map[string]any{"name": x.Name, "description": x.Description, "example": x.Example, "schema": x.Schema}
		if own := listed[x.Name]; own != nil {
			maps.Copy(t, own)
			maps.Copy(own, t)
		} else {
			events = append(events, t)
		}
	}
	c["events"] = events
	delete(c, memberOpenAPI)
	delete(c, memberOpenAPINames)
	return nil
}

// ChannelUpdate is the change of a channel that Object has read from a file, in any of the forms
// that a channel has in a configuration. Built-in event types are left out.
func (s *Set) ChannelUpdate(file string, channel map[string]any) (u client.ChannelUpdate, err error) {
	r := reader{s: s, file: &source{name: file}}
	if channel[memberOpenAPI] != nil {
		return u, fmt.Errorf("%s: %s is for belfry apply: use --openapi instead", file, memberOpenAPI)
	}
	if err = r.channel(nil, channel); err == nil {
		err = decode(channel, &u)
	}
	if e, ok := errors.AsType[*model.Error](err); ok && len(e.Violations()) > 0 {
		v := e.Violations()[0]
		return u, fmt.Errorf("%s: %s %s", file, v.Field, v.Message)
	}
	u.Events = slices.DeleteFunc(u.Events, func(t client.EventType) bool { return t.BuiltIn })
	return u, err
}

// decode reads a value as a node does.
func decode(v, into any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	tree, err := strictjson.ParseDeep(b, len(b))
	if err == nil {
		_, err = strictjson.Decode(tree, into, true)
	}
	return err
}

// explainEvent is Explain for a member of a channel's event type; empty: it is about none.
func (o object) explainEvent(parts []string, message string) string {
	events, _ := o.wire["events"].([]any)
	if len(parts) < 2 || parts[0] != "events" {
		return ""
	}
	i, err := strconv.Atoi(parts[1])
	if err != nil || i < 0 || i >= len(events) {
		return ""
	}
	n := child(o.node, memberOpenAPI)
	if listed := child(o.node, "events"); n == nil || listed != nil && child(listed, parts[1]) != nil {
		n, _ = o.locate(parts)
	}
	what := "events[" + parts[1] + "]"
	if t, ok := events[i].(map[string]any); ok {
		if name, _ := t["name"].(string); name != "" {
			what = "event type " + o.shown("events.name", o.shown("events", name))
		}
	}
	if len(parts) > 2 {
		what += ": " + unescape(strings.Join(parts[2:], "."))
	}
	return fmt.Sprintf("%s:%d: channel %s: %s %s", o.file, n.Line, o.name(Channels), what, message)
}

// largePayload is the size above which an example or a schema is written on one line, in bytes.
// Indented, GitHub's schemas would take 600,000 lines.
const largePayload = 4 << 10

// exportedChannel is a channel in a file.
type exportedChannel struct {
	model.ChannelSpec
	BuiltIn *bool `json:"builtIn,omitempty"`
}

// exportChannel says whether a channel is built in where a new cluster would assume otherwise.
func exportChannel(s model.ChannelSpec, builtIn bool) exportedChannel {
	if model.AddedAtLevelFour(s.Name, "") && (builtIn || len(s.Events) == 0) {
		return exportedChannel{s, &builtIn}
	}
	return exportedChannel{ChannelSpec: s}
}

// platform writes the channels and the defaults.
func (o Objects) platform(w *writer, top *yaml.Node) error {
	allHidden := len(o.Channels) > 0 && o.Catalogue.HidesBuiltIn()
	var specs []exportedChannel
	for _, c := range o.Channels {
		unlisted := allHidden && c.Name != model.ChannelNotices // whether it is hidden if the file leaves it out
		if s := c.Spec(); !c.BuiltIn || s.Description != "" || len(s.Events) > 0 || s.Hidden != unlisted {
			specs = append(specs, exportChannel(s, c.BuiltIn))
		}
	}
	err := list(w, top, Channels, "The platform's channels and event types, for all accounts.", specs, func(s exportedChannel) (any, string) { return s, s.Name })
	if allHidden {
		top.Content = append(top.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: HideBuiltInChannels}, &yaml.Node{Kind: yaml.ScalarNode, Value: "true"})
	}
	b, _ := json.Marshal(o.Defaults) // strings and numbers
	if n, bad := Node(b); bad == nil && !bytes.Equal(b, []byte("{}")) {
		w.plain(n, nil, Defaults)
		top.Content = append(top.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: Defaults, HeadComment: "# What new profiles of all accounts get unless they set it."}, n)
	}
	return err
}

// size is about that of a node's JSON.
func size(n *yaml.Node) int {
	sum := len(n.Value) + 2
	for _, c := range n.Content {
		sum += size(c)
	}
	return sum
}
