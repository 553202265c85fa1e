package model

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// Apply checks subscriptions against the built-in names, so all nodes must agree on them.
func TestCatalogue_builtInNamesArePinned(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]string{0: "23124e77bc1c", LevelThree: "23124e77bc1c", LevelFour: "7d21ea2f49f5"} {
		h := sha256.New()
		for _, c := range BuiltInAt(level).Channels() {
			fmt.Fprintln(h, c.Name, c.FormatAware, c.Events)
		}
		if got := fmt.Sprintf("%.6x", h.Sum(nil)); got != want {
			t.Errorf("the built-in catalogue of level %d is %s: a further channel or event needs a feature level in Apply", level, got)
		}
	}
}

func TestCatalogue_CheckChange(t *testing.T) {
	t.Parallel()
	object := func(size int) json.RawMessage { return json.RawMessage(`{"a":"` + strings.Repeat("x", size-8) + `"}`) }
	with := func(channel string, e EventType) ChannelChange {
		return ChannelChange{Name: channel, Events: []EventType{e}}
	}
	// SEEN was declared on RCS before a release built it in.
	catalogue := NewCatalogueAt(FeatureLevel, []ChannelSpec{{Name: "Billing"}, {Name: "RCS", Events: []EventType{{Name: "SEEN"}}}})
	for i, tc := range []struct {
		change ChannelChange
		field  string
	}{
		{with("a-B_9", EventType{Name: "orders/Paid-1_x:y.z", Description: "two\nlines", Schema: json.RawMessage("false"), Validate: true}), ""},
		{with(strings.Repeat("C", MaxChannelName), EventType{
			Name: strings.Repeat("e", MaxEventName), Description: strings.Repeat("é", MaxDescription), Example: object(MaxExampleSize), Schema: object(MaxSchemaSize),
		}), ""},
		{ChannelChange{Name: strings.Repeat("C", MaxChannelName+1)}, "name"},
		{ChannelChange{}, "name"},
		{ChannelChange{Name: "a.b"}, "name"},
		{ChannelChange{Name: "B\n"}, "name"},
		{ChannelChange{Name: "BILLING"}, "name"},
		{ChannelChange{Name: "Belfry"}, "name"},
		{ChannelChange{Name: "B", Description: Some("\x1b")}, "description"},
		{with("B", EventType{}), "events[0].name"},
		{with("B", EventType{Name: ".."}), "events[0].name"},
		{with("B", EventType{Name: "a.*"}), "events[0].name"},
		{with("B", EventType{Name: "a b"}), "events[0].name"},
		{with("B", EventType{Name: strings.Repeat("e", MaxEventName+1)}), "events[0].name"},
		{with("B", EventType{Name: "e", Description: strings.Repeat("d", MaxDescription+1)}), "events[0].description"},
		{with("B", EventType{Name: "e", Example: object(MaxExampleSize + 1)}), "events[0].example"},
		{with("B", EventType{Name: "e", Example: json.RawMessage("[]")}), "events[0].example"},
		{with("B", EventType{Name: "e", Schema: object(MaxSchemaSize + 1)}), "events[0].schema"},
		{with("B", EventType{Name: "e", Schema: json.RawMessage(`"x"`)}), "events[0].schema"},
		{with("B", EventType{Name: "e", Validate: true}), "events[0].schema"},
		{ChannelChange{Name: "B", Events: []EventType{{Name: "e"}}, Remove: []string{"e"}}, "remove[0]"},
		{ChannelChange{Name: "B", Remove: make([]string, MaxChannelEvents+1)}, "remove"},
		{with("SMS", EventType{Name: "DELIVERY"}), "events[0].name"},
		{with("RCS", EventType{Name: "SEEN"}), ""},
		{ChannelChange{Name: "SMS", Remove: []string{"DELIVERY"}}, "remove[0]"},
		{ChannelChange{Name: "SMS", Archived: Some(true)}, "archived"},
		{with("RCS", EventType{Name: "PROVIDER_UPDATE"}), ""},
		{ChannelChange{Name: "RCS", Remove: []string{"PROVIDER_UPDATE"}}, ""},
		{with("Instagram", EventType{Name: "e"}), ""},
		{ChannelChange{Name: "INSTAGRAM", Archived: Some(true)}, ""},
		{ChannelChange{Name: "INSTAGRAM", Archived: Some(true), BuiltIn: Some(true)}, "archived"},
		{with("BELFRY", EventType{Name: "e"}), "events[0]"},
		{ChannelChange{Name: "BELFRY", Hidden: Some(true)}, ""},
	} {
		var v Violations
		catalogue.CheckChange(tc.change, &v)
		var fields []string
		for _, x := range v.list {
			fields = append(fields, x.Field)
		}
		if got := strings.Join(fields, " "); got != tc.field {
			t.Errorf("row %d: %v, want the field %q", i, v.list, tc.field)
		}
	}
}
