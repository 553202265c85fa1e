package index

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func subscribed(channel string, items ...string) model.Subscription {
	s := model.Subscription{Account: "acme", Channel: channel, ID: "s", ProfileID: "p"}
	for _, item := range items {
		s.Events = append(s.Events, model.EventRef{Event: item})
	}
	return s
}

// INV index-patterns-on-own-channels.
func TestMatch_patterns(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		channel, items, name string
		want                 bool
	}{
		{"BILLING", "invoice.*", "invoice.paid", true},
		{"BILLING", "invoice.*", "invoice.line.added", true},
		{"BILLING", "invoice.*", "invoice", false},
		{"BILLING", "invoice.*", "invoiceitem.paid", false},
		{"BILLING", "invoice.*", "Invoice.paid", false},
		{"BILLING", "invoice invoice*", "invoiceitem.paid", true},
		{"BILLING", "orders/*", "orders/create", true},
		{"BILLING", "a *", "b", true},
		{"SMS", "*", "DELIVERY", false},
		{"SMS", "CLICK DELIV*", "DELIVERY", false},
		{"SMS", "DELIV* DELIVERY", "DELIVERY", true},
	} {
		s, e := subscribed(c.channel, strings.Fields(c.items)...), &event.Event{Account: "acme", Channel: c.channel, Name: c.name}
		x, _ := restored(s)
		if got := len(x.Snapshot().Match(nil, e)) == 1; got != c.want {
			t.Errorf("%+v: matches: %t", c, got)
		}
		agree(t, s, e)
	}
}

// However many of its items cover an event, a subscription is found, and its filter run, once.
func TestMatch_overlappingItems(t *testing.T) {
	t.Parallel()
	x, _ := restored(subscribed("BILLING", "invoice.paid", "invoice.p*", "invoice.*", "invoice.*", "i*"))
	s, _ := x.Snapshot().shard("acme", "BILLING")
	if found := s.posted(nil, x.Snapshot().hash, &event.Event{Name: "invoice.paid"}, notInbound, 0); len(found) != 1 {
		t.Errorf("found %d times", len(found))
	}
}

func TestMatch_manyNames(t *testing.T) {
	t.Parallel()
	var names []string
	for i := range catalogueTypes {
		names = append(names, typeName(i))
	}
	sub := subscribed("BILLING", names...)
	sub.Criteria = []model.Criterion{{ApplicationID: "shop"}}
	x, _ := restored(sub)
	s, _ := x.Snapshot().shard("acme", "BILLING")
	if len(s.patterns) != 1 || s.patterns[0].key != byEvent|byApplication {
		t.Errorf("the keys are %v, want event and application", s.patterns)
	}
	rec, _, _ := s.record(x.Snapshot().hash, "s")
	for _, name := range names {
		e := &event.Event{Account: "acme", Channel: "BILLING", Name: name, ApplicationID: "shop"}
		if len(x.Snapshot().Match(nil, e)) != 1 {
			t.Fatalf("%s does not match", name)
		}
		e.Name += "x"
		if (&candidate{filtered: filtered{record: rec}}).matches(e, notInbound, "") {
			t.Fatalf("%s matches", e.Name)
		}
	}
}

const catalogueTypes, typesPerObject = 5000, 10

// typeName has three parts, the first two of many lengths.
func typeName(i int) string {
	object := i / typesPerObject
	return fmt.Sprintf("%s%d.%s%d.action%d", strings.Repeat("g", 3+object/10%9), object/10, strings.Repeat("o", 3+object%17), object, i%typesPerObject)
}

// declared is generated on an own channel. A subscription has a pattern for an object, one
// for a group, and names.
type declared struct {
	generated
	names int
}

func (g *declared) Subscriptions(string) iter.Seq[model.Subscription] {
	names := make([]string, catalogueTypes)
	for i := range names {
		names[i] = typeName(i)
	}
	return func(yield func(model.Subscription) bool) {
		for a := range g.accounts {
			for i := range g.perAccount {
				s := g.subscription(a, i)
				object, group := names[i%catalogueTypes], names[(i+1000)%catalogueTypes]
				s.Channel, s.Events = "BILLING", []model.EventRef{
					{Event: object[:strings.LastIndex(object, ".")] + ".*"}, {Event: group[:strings.Index(group, ".")] + ".*"},
				}
				for n := range g.names {
					s.Events = append(s.Events, model.EventRef{Event: names[(i+2000+n*7)%catalogueTypes]})
				}
				if !yield(s) {
					return
				}
			}
		}
	}
}

// BenchmarkPatterns compares declared events with built-in ones.
func BenchmarkPatterns(b *testing.B) {
	for _, g := range []*declared{
		{generated{accounts: 1, perAccount: 100_000}, 1},
		{generated{accounts: 1000, perAccount: 100}, 1},
		{generated{accounts: 100_000, perAccount: 1}, 1},
		{generated{accounts: 1000, perAccount: 1000}, 1},
		{generated{accounts: 1000, perAccount: 10}, 280},
	} {
		b.Run(fmt.Sprintf("%dx%d_%d_names", g.accounts, g.perAccount, g.names), func(b *testing.B) {
			builtIn, own := New(), New()
			builtIn.Restored(&g.generated)
			before := heap()
			own.Restored(g)
			bytes := float64(heap()-before) / float64(own.Snapshot().Len())
			r := rand.New(rand.NewPCG(1, 1))
			var plain, named []*event.Event
			for range 1 << 14 {
				a, i := r.IntN(g.accounts), r.IntN(g.perAccount)
				e := g.event(a, i)
				e.Channel, e.Name = "BILLING", typeName((i+1000*r.IntN(3))%catalogueTypes)
				plain, named = append(plain, g.event(a, i)), append(named, e)
			}
			inTurns(b, builtIn, plain, own, named)
			b.ReportMetric(bytes, "B/subscription")
		})
	}
}
