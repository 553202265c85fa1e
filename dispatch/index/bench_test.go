package index

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// BENCH: go test -run '^$' -bench . -benchtime 200000x ./dispatch/index
// (the change benchmarks: -bench Change -benchtime 2000x).

// generated is a view of subscriptions that are made while they are read, so
// that a measurement of memory sees the index alone.
type generated struct {
	model.View
	accounts, perAccount int
}

func (g *generated) Index() uint64 { return 1 }

func (g *generated) Account(id string) (model.Account, bool) { return model.Account{ID: id}, true }

func (g *generated) Profiles(string) iter.Seq[model.Profile] {
	return func(func(model.Profile) bool) {}
}

func (g *generated) Subscriptions(string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for a := range g.accounts {
			for i := range g.perAccount {
				if !yield(g.subscription(a, i)) {
					return
				}
			}
		}
	}
}

func (g *generated) Subscription(account, _, id string) (model.Subscription, bool) {
	var a, i int
	_, errA := fmt.Sscanf(account, "account-%d", &a)
	_, errI := fmt.Sscanf(id, "subscription-%d", &i)
	s := g.subscription(a, i)
	s.ProfileID = "moved"
	return s, errA == nil && errI == nil
}

// subscription asks for one event of one application and entity; applications
// are shared by many, so only both together are selective.
func (g *generated) subscription(a, i int) model.Subscription {
	return model.Subscription{
		Account: "account-" + strconv.Itoa(a), Channel: "SMS", ID: "subscription-" + strconv.Itoa(i), ProfileID: "profile-" + strconv.Itoa(i%1000),
		Events:   []model.EventRef{{Event: "DELIVERY"}},
		Criteria: []model.Criterion{{ApplicationID: "application-" + strconv.Itoa(i%100), EntityID: "entity-" + strconv.Itoa(i/100)}},
	}
}

func (g *generated) event(a, i int) *event.Event {
	s := g.subscription(a, i)
	return &event.Event{
		Account: s.Account, Channel: s.Channel, Name: "DELIVERY",
		ApplicationID: s.Criteria[0].ApplicationID, EntityID: s.Criteria[0].EntityID, Resource: "Acme",
	}
}

var sizes = []struct {
	name string
	g    generated
}{
	{"100k_one_account", generated{accounts: 1, perAccount: 100_000}},
	{"1M_1000_accounts", generated{accounts: 1000, perAccount: 1000}},
}

func heap() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func BenchmarkMatch(b *testing.B) {
	for _, size := range sizes {
		before := heap()
		x := New()
		x.Restored(&size.g)
		bytes := float64(heap()-before) / float64(x.Snapshot().Len())
		r := rand.New(rand.NewPCG(1, 1))
		for _, kind := range []string{"one", "none"} {
			es := make([]*event.Event, 1<<14)
			for i := range es {
				es[i] = size.g.event(r.IntN(size.g.accounts), r.IntN(size.g.perAccount))
				if kind == "none" {
					es[i].EntityID = "no such entity"
				}
			}
			b.Run(size.name+"/"+kind, func(b *testing.B) {
				b.ReportAllocs()
				dst := make([]Target, 0, 4)
				for i := 0; b.Loop(); i++ {
					dst = x.Snapshot().Match(dst[:0], es[i%len(es)])
				}
				if want := 1; (len(dst) == want) != (kind == "one") {
					b.Fatalf("%d targets", len(dst))
				}
				b.ReportMetric(bytes, "B/subscription")
			})
		}
		runtime.KeepAlive(x)
	}
}

// BenchmarkRouting compares groups and keywords with as many subscriptions that have neither.
func BenchmarkRouting(b *testing.B) {
	for _, n := range []int{10_000, 100_000, 1_000_000} {
		for _, kind := range []string{"grouped", "keywords", "250_keywords_each"} {
			b.Run(strconv.Itoa(n)+"/"+kind, func(b *testing.B) {
				base, plain := routed(n, "plain")
				other, special := routed(n, kind)
				inTurns(b, base, plain, other, special)
			})
		}
	}
}

// routed returns an index of n subscriptions or keywords, and messages that match one each.
func routed(n int, kind string) (*Index, []*event.Event) {
	g, c, x := &generated{}, newConfig(), New()
	var words []string
	for i := range n {
		s := g.subscription(0, i)
		s.Events[0].Event = "INBOUND_MESSAGE"
		if kind != "plain" {
			s.GroupID = "group"
		}
		if strings.Contains(kind, "keywords") {
			if words = append(words, "WORD"+strconv.Itoa(i)); kind != "keywords" && len(words) < 250 {
				continue
			}
			s.Criteria, s.Keywords, words = nil, words, nil
		}
		c.put(s)
	}
	x.Restored(c)
	r, es := rand.New(rand.NewPCG(1, 1)), make([]*event.Event, 1<<14)
	for k := range es {
		i := r.IntN(n)
		es[k] = g.event(0, i)
		es[k].Name, es[k].Payload = "INBOUND_MESSAGE", fmt.Appendf(nil, `{"messageId":"817790313235066447","from":"4915550100006","to":"4915550199000","text":"Word%d please","smsCount":1}`, i)
	}
	return x, es
}

// inTurns matches with two indexes in turns, so that both meet the same load, and reports the
// medians of their times and of the ratio.
func inTurns(b *testing.B, base *Index, plain []*event.Event, other *Index, special []*event.Event) {
	b.Helper()
	dst := make([]Target, 0, 4)
	nanoseconds := func(x *Index, es []*event.Event) float64 {
		begin := time.Now()
		for _, e := range es {
			if dst = x.Snapshot().Match(dst[:0], e); len(dst) != 1 {
				b.Fatal(strconv.Itoa(len(dst)) + " targets")
			}
		}
		return float64(time.Since(begin)) / float64(len(es))
	}
	runtime.GC()
	const turn = 64 // events; few, so that a busy machine interrupts a minority of turns
	figures := map[string][]float64{}
	for i := 0; b.Loop(); i = (i + turn) % len(plain) {
		was, is := nanoseconds(base, plain[i:i+turn]), nanoseconds(other, special[i:i+turn])
		for unit, v := range map[string]float64{"ns/plain": was, "ns/other": is, "ratio": is / was} {
			figures[unit] = append(figures[unit], v)
		}
	}
	for unit, all := range figures {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2], unit)
	}
}

func BenchmarkRestored(b *testing.B) {
	for _, size := range sizes {
		b.Run(size.name, func(b *testing.B) {
			for b.Loop() {
				New().Restored(&size.g)
			}
		})
	}
}

// BenchmarkChange replaces one of the account's subscriptions per commit.
func BenchmarkChange(b *testing.B) {
	open := generated{accounts: 1, perAccount: 100_000}
	for _, c := range []struct {
		name string
		view interface {
			model.View
			change(i int) model.Change
		}
	}{
		{"100k_one_account", &moves{open}},
		{"100k_open_in_one_account", &openMoves{moves{open}}},
	} {
		b.Run(c.name, func(b *testing.B) {
			x := New()
			x.Restored(c.view)
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				x.Committed(c.view, model.ChangeSet{Index: 2, Changes: []model.Change{c.view.change(i)}})
			}
		})
	}
}

// moves puts subscriptions on another profile and back.
type moves struct{ generated }

func (c *moves) change(i int) model.Change {
	return model.Change{
		Entity: model.EntitySubscription, Account: "account-0", Channel: "SMS", ID: "subscription-" + strconv.Itoa(i*7919%c.perAccount),
	}
}

// openMoves is moves with subscriptions that match everything: all have one
// posting of one hash.
type openMoves struct{ moves }

func (c *openMoves) Subscriptions(account string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for s := range c.moves.Subscriptions(account) {
			s.Events, s.Criteria = nil, nil
			if !yield(s) {
				return
			}
		}
	}
}

func (c *openMoves) Subscription(account, channel, id string) (model.Subscription, bool) {
	s, ok := c.moves.Subscription(account, channel, id)
	s.Events, s.Criteria = nil, nil
	return s, ok
}
