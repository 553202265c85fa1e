package stats

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// producer posts events a millisecond apart.
type producer struct{ now time.Time }

func newProducer() *producer { return &producer{time.Date(2026, 11, 23, 14, 0, 0, 0, time.UTC)} }

// posts has a node accept an event for each letter: m matches, u does not, c is of a
// kind that nobody subscribed to, s asks for no delivery, w has its own URL, d is a duplicate.
func (p *producer) posts(m *Matching, account, letters string) {
	for _, letter := range letters {
		e, r := &event.Event{Account: account, Channel: "SMS", Name: "DELIVERY"}, event.Receipt{Status: event.Accepted}
		switch letter {
		case 'm':
			r.Deliveries = 1
		case 'c':
			e.Name = "CLICK"
		case 's':
			e.Webhook = &event.Webhook{Notify: new(false)}
		case 'w':
			e.Webhook, r.Deliveries = &event.Webhook{URL: "https://example.com/"}, 1
		case 'd':
			r.Status = event.Duplicate
		}
		p.now = p.now.Add(time.Millisecond)
		m.Count(p.now, []*event.Event{e}, []event.Receipt{r})
	}
}

func (p *producer) stopped(m *Matching, account string) (events int) {
	for _, u := range m.Stopped(p.now, account) {
		events += u.Events
	}
	return events
}

func TestMatching_stopped(t *testing.T) {
	t.Parallel()
	outage := "m" + strings.Repeat("u", 680)
	for letters, want := range map[string]int{
		"muu": 0, "muuu": 3, "muuum": 0, "uuuuuu": 0, "mcccc": 0, "mssss": 0, "mdddd": 0, "muuwu": 3, "mumuuuuu": 0,
		outage: 680, outage + "muuuuuu": 6,
	} {
		var m Matching
		p := newProducer()
		p.posts(&m, "acme", letters)
		if p.stopped(&m, "acme") != want || p.stopped(&m, "") != want || p.stopped(&m, "bank") != 0 {
			t.Errorf("after %.20s: %+v, want %d events", letters, m.Stopped(p.now, ""), want)
		}
	}
}

// Subscriptions that want a part of the events rarely raise an alarm, and their end still does.
func TestMatching_someMatch(t *testing.T) {
	t.Parallel()
	const events = 20_000
	for _, share := range []float64{0.95, 0.5, 0.1, 0.02} {
		var m Matching
		p, random, alarms := newProducer(), rand.New(rand.NewPCG(1, 2)), 0
		for i := range 2 * events {
			letter := "u"
			if random.Float64() < share {
				letter = "m"
			}
			p.posts(&m, "acme", letter)
			if i >= events && p.stopped(&m, "acme") > 0 {
				alarms++
			}
		}
		p.posts(&m, "acme", strings.Repeat("u", int(20/share)))
		if alarms > events/1000 || p.stopped(&m, "acme") == 0 {
			t.Errorf("when %v match: %d false alarms, and at the end %+v", share, alarms, m.Stopped(p.now, "acme"))
		}
	}
}

func TestMatching_ends(t *testing.T) {
	t.Parallel()
	var m Matching
	p := newProducer()
	p.posts(&m, "acme", "muuu")
	if len(m.Stopped(p.now.Add(Window), "")) != 1 || len(m.Stopped(p.now.Add(Window+1), "")) != 0 {
		t.Error("a streak does not end an hour after its last event")
	}
	end := m.Stopped(p.now, "")[0].Since.Add(StreakAge)
	p.now = end.Add(-time.Minute)
	p.posts(&m, "acme", "u")
	if len(m.Stopped(end, "")) != 1 || len(m.Stopped(end.Add(1), "")) != 0 {
		t.Error("a streak does not end a day after its first event")
	}
}

func TestMatching_nodesTogether(t *testing.T) {
	t.Parallel()
	var a, b Matching
	p := newProducer()
	want := func(when string, events int) {
		t.Helper()
		for range 2 {
			a.Hear(b.News(p.now))
			b.Hear(a.News(p.now))
		}
		if onA, onB := p.stopped(&a, "acme"), p.stopped(&b, "acme"); onA != events || onB != events {
			t.Errorf("%s: the nodes count %d and %d, want %d", when, onA, onB, events)
		}
	}
	p.posts(&a, "acme", "m")
	p.posts(&b, "acme", "uuu")
	want("matched on one node, and not on the other", 3)
	p.posts(&a, "acme", "uu")
	want("on neither", 5)
	p.posts(&a, "acme", "m")
	want("matched again on one", 0)
}

func TestMatching_limits(t *testing.T) {
	t.Parallel()
	var m Matching
	p := newProducer()
	p.posts(&m, "acme", "muuu")
	for i := range MaxKinds - 1 {
		p.posts(&m, strconv.Itoa(i), "u")
		if (i == MaxStreaks-2 || i == MaxStreaks-1) && len(m.News(p.now)) != MaxStreaks {
			t.Errorf("of %d streaks %d are told", i+2, len(m.News(p.now)))
		}
	}
	if len(m.kinds) != MaxKinds {
		t.Errorf("%d kinds are remembered", len(m.kinds))
	}
	p.posts(&m, "one more", "u")
	if len(m.kinds) >= MaxKinds || p.stopped(&m, "acme") != 3 || m.News(p.now)[0].Account != "acme" {
		t.Errorf("%d kinds are remembered, and of acme %+v", len(m.kinds), m.Stopped(p.now, "acme"))
	}
}
