package eventtree

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func channels(names ...string) (out []model.Channel) {
	spec := model.ChannelSpec{Name: "SHOP", Events: []model.EventType{{Name: "invoice.sent", Archived: true}, {Name: "ping", Description: "Checks the line.\nMore."}}}
	for name := range strings.FieldsSeq("invoice.paid invoice.item.added invoice.item.removed invoices.merged orders/create orders/paid") {
		spec.Events = append(spec.Events, model.EventType{Name: name})
	}
	for _, name := range names {
		c, _ := model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{spec}).Channel(name)
		out = append(out, c)
	}
	return out
}

// drawn has a + before what is checked, and children in (), or in [] if they are shown.
func drawn(nodes []Node) string {
	var parts []string
	for _, n := range nodes {
		s := n.Label
		if n.Checked {
			s = "+" + s
		}
		switch inner := drawn(n.Children); {
		case inner == "":
		case n.Open:
			s += "[" + inner + "]"
		default:
			s += "(" + inner + ")"
		}
		parts = append(parts, s)
	}
	return strings.Join(parts, " ")
}

func TestBuild(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]Options{
		"shop[invoice.*(invoice.item.*(invoice.item.added invoice.item.removed) invoice.paid) invoices.merged orders/*(orders/create orders/paid) ping]": {Channels: channels("SHOP")},
		"shop[invoice.*[invoice.paid] orders/*[orders/paid]]": {Channels: channels("SHOP", "SMS"), Query: "PAID shop"},
		"shop[+orders/* ping +inv* +invoice.sent]":            {Channels: channels("SHOP"), Query: "line", Selected: Selection{"SHOP": {"inv*", "invoice.sent", "orders/*"}}},
		"All events[shop[+ping] +sms] belfry[destination.failing]": {
			Channels: channels("BELFRY", "SMS", "SHOP"), Query: "failing", Selected: Selection{"SHOP": {"ping"}, "SMS": {All}},
		},
		"All events[shop[invoice.*(invoice.item.*(invoice.item.added invoice.item.removed) invoice.paid) invoices.merged orders/*(orders/create orders/paid) ping] line(DELIVERY INBOUND_MESSAGE)]": {
			Channels: channels("LINE", "SHOP"),
		},
		"": {Channels: channels("SHOP"), Query: "sent"},
	} {
		o.Title = strings.ToLower
		if got := drawn(Build(o)); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestParse(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]Selection{
		"":            {},
		"SHOP,SHOP ":  {},
		"*,SMS CLICK": {"SHOP": {All}, "SMS": {All}},
		"SHOP invoice.paid\r\nSHOP invoice.*,SHOP invoice.item.*,SHOP invoices.merged,SHOP invoice.*": {"SHOP": {"invoice.*", "invoices.merged"}},
	} {
		if got := Parse(strings.Split(values, ","), channels("BELFRY", "SHOP", "SMS")); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v, want %v", values, got, want)
		}
	}
}

// Whatever is selected comes back from the form, with or without a search.
func FuzzBuild_keepsSelection(f *testing.F) {
	f.Add("SHOP invoice.*\nSHOP invoice.sent\nSHOP o*\nSMS CLICK", "ping")
	f.Fuzz(func(t *testing.T, values, query string) {
		all := channels("SHOP", "SMS")
		parsed := Parse([]string{values}, all)
		selected := Selection{"SHOP": parsed["SHOP"], "SMS": parsed["SMS"]}
		var checked []string
		for nodes := Build(Options{Channels: all, Selected: selected, Query: query, Title: strings.ToLower}); len(nodes) > 0; {
			if nodes[0].Checked {
				checked = append(checked, nodes[0].Value)
			}
			nodes = append(nodes[1:], nodes[0].Children...)
		}
		slices.Sort(checked)
		if !slices.Equal(checked, selected.Values()) {
			t.Errorf("checked %q, selected %q", checked, selected.Values())
		}
	})
}
