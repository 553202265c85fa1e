package configfile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func TestSet_Parts(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("x", maxBody/3)
	file := "channels:\n- {name: SMALL, events: [s]}\n- name: BIG\n  events:\n"
	var stored []client.EventType
	for _, name := range []string{"a", "b", "c"} {
		file += fmt.Sprintf("  - {name: %s, example: {n: 1.0, text: %s}}\n", name, text)
		stored = append(stored, client.EventType{EventType: model.EventType{Name: name, Example: json.RawMessage(`{"text":"` + text + `", "n":1.0}`)}})
	}
	var s Set
	if err := s.Add("f", []byte(file)); err != nil {
		t.Fatal(err)
	}
	const (
		small   = `{"channels":[{"archived":false,"description":"","events":[{"name":"s"}],"hidden":false,"merge":true,"name":"SMALL"},{"archived":false,"description":"",`
		big     = `"hidden":false,"merge":true,"name":"BIG"`
		example = `"events":[{"example":{"n":1.0,"text":""},"name":"c"}],`
	)
	for name, c := range map[string]struct {
		stored      []client.EventType
		parts       int
		first, line string
	}{
		"unchanged":          {stored, 1, small + big + "}]}", "f:5:"},
		"one more, one less": {append(stored[:2:2], client.EventType{EventType: model.EventType{Name: "z"}}), 1, small + example + big + `,"remove":["z"]}]}`, "f:7:"},
		"new":                {nil, 5, small + `"events":[{"name":"a"},{"name":"b"},{"name":"c"}],` + big + "}]}", "f:5:"},
	} {
		parts, err := s.Parts(true, func(name string) (client.Channel, error) {
			return map[string]client.Channel{"BIG": {Events: c.stored}}[name], nil
		})
		if err != nil || len(parts) != c.parts {
			t.Fatalf("%s: %d parts, %v", name, len(parts), err)
		}
		b, _ := json.Marshal(parts[0].Body)
		if got := strings.ReplaceAll(string(b), text, ""); got != c.first {
			t.Errorf("%s: the first part is\n%s\nwant\n%s", name, got, c.first)
		}
		if got := s.Explain(parts[0].Pointer("/channels/1/events/0/example"), "is wrong"); !strings.HasPrefix(got, c.line) {
			t.Errorf("%s: %s, want %s", name, got, c.line)
		}
		if last := parts[len(parts)-1]; c.parts > 1 && last.Pointer("/channels/0/events/0/example") != "/channels/1/events/2/example" {
			t.Errorf("%s: the last part has %v", name, last.places)
		}
	}
}

func TestSet_Parts_atTheLimit(t *testing.T) {
	t.Parallel()
	const body = `{"channels":[{"events":[{"description":"%s","name":"a"}],"name":"B"}]}`
	for more, want := range []int{1, 2} {
		var s Set
		if err := s.Add("f", fmt.Appendf(nil, body, strings.Repeat("x", maxBody-len(body)+len("%s")+more))); err != nil {
			t.Fatal(err)
		}
		if parts, err := s.Parts(false, func(string) (client.Channel, error) { return client.Channel{}, nil }); err != nil || len(parts) != want {
			t.Errorf("%d bytes above the limit: %d parts, %v", more, len(parts), err)
		}
	}
}

// INV configfile-references-unprinted.
func TestSet_concealsEventNames(t *testing.T) {
	t.Parallel()
	s := Set{Env: func(string) (string, bool) { return "unreleased.product", true }}
	if err := s.Add("f", []byte("channels: [{name: B, events: [{env: NAME}]}]")); err != nil {
		t.Fatal(err)
	}
	changes := []client.ConfigurationChange{{Kind: Channels, ID: "B", Members: []client.MemberChange{{Member: "events.added", After: json.RawMessage(`["unreleased.product"]`)}}}}
	s.ConcealChanges(changes)
	b, _ := json.Marshal(changes)
	if printed := string(b) + s.Explain("/channels/0/events/0/name", "is wrong"); strings.Contains(printed, "unreleased") {
		t.Error(printed)
	}
}

func TestSet_platformMistakes(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		"defaults: {}\n---\ndefaults: {}":           "f:3: defaults is already set in f:1",
		"openapi: 3.1.0":                            "f:1: is an OpenAPI document",
		"channels:\n- name: B\n  openapi: [a]":      "f:3: openapi must be the path",
		"channels:\n- name: B\n  openapi: api.yaml": "f:3: api.yaml: has no webhooks",
	} {
		s := Set{ReadFile: func(string, string) ([]byte, error) { return []byte("{}"), nil }}
		if err := s.Add("f", []byte(file)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", file, err, want)
		}
	}
}

// An example is data: no name or value in it is taken for a secret, a reference or a default.
func TestObjects_YAML_keepsExamples(t *testing.T) {
	t.Parallel()
	const example = `{"password":"hunter2","tokens":{"refreshToken":"r"},"signing":{"secret":"********"},"name":{"env":"HOME"},"hidden":"true","id":"007","total":1.50,"<<":"${X}","tags":[]}`
	file, err := Objects{Channels: []client.Channel{{Name: "B", Events: []client.EventType{{EventType: model.EventType{Name: "e", Example: json.RawMessage(example)}}}}}}.YAML()
	if err != nil {
		t.Fatal(err)
	}
	var s Set
	if err := s.Add("f", file); err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	var got struct{ Channels []client.Channel }
	b, _ := json.Marshal(s.Body(false))
	if err := json.Unmarshal(b, &got); err != nil || !sameType(got.Channels[0].Events[0].EventType, model.EventType{Name: "e", Example: json.RawMessage(example)}) {
		t.Errorf("%v: got %s from\n%s", err, b, file)
	}
}
