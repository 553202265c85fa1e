package outbox

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/fsm/model"
)

func received(id string, at time.Time) event.Event {
	e := given(id)
	e.ReceivedAt = at
	return e
}

// INV outbox-dates-follow-clocks, at both sides of the level and the lead.
func TestBackdate(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		level   uint64
		lead    time.Duration
		follows bool
	}{{model.LevelFour, time.Hour, false}, {model.LevelFive, timeline.MaxLead, false}, {model.LevelFive, timeline.MaxLead + 1, true}} {
		d, want := raisedTo(t, c.level, Options{}), testEpoch.Add(c.lead)
		d.apply(&Inherit{LogTime: want})
		if c.follows {
			want = testEpoch
		}
		r := d.accept(testEpoch, received("e", testEpoch), 1, time.Hour, "d")
		if got, _, _ := d.s.Delivery("d"); !r.At.Equal(want) || !got.AcceptedAt.Equal(want) || !got.SeriesAt.Equal(want) {
			t.Errorf("%+v: accepted at %s and %s, aged from %s, want %s", c, r.At, got.AcceptedAt, got.SeriesAt, want)
		}
	}
}

// A replay is due at once, also after one that was made while the clock was ahead.
func TestBackdate_replay(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64][]string{model.LevelFour: nil, model.LevelFive: {"1", "2"}} {
		d := raisedTo(t, level, Options{})
		for i, at := range []time.Time{testEpoch.Add(time.Hour), testEpoch, testEpoch} {
			id := fmt.Sprint(i)
			d.accept(at, received(id, at), 1, time.Hour, id)
			d.settle(at, Settlement{DeliveryID: id, Status: event.StatusDead, Attempt: 1})
			d.revive(&Revive{At: at, Account: "acme", IDs: []string{id}})
		}
		if got := ids(take(t, d.s, testEpoch.Add(time.Second), 10, 1<<20).Deliveries); !slices.Equal(got, want) {
			t.Errorf("at level %d, %v are due, want %v", level, got, want)
		}
	}
}

// Against a plain list, while the clock goes back and forth: lists are in the order of the dates,
// and polls in that of acceptance.
func TestBackdate_model(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "o.db"), MemoryBytes: 8 << 10, NoSync: true}
	d, random := raised(t, o), rand.New(rand.NewPCG(1, 2))
	var pending []string
	dates, now := map[string]time.Time{}, testEpoch
	for step := range 500 {
		now = now.Add(time.Second)
		switch op := random.IntN(20); {
		case op < 10 || len(pending) == 0:
			id := fmt.Sprint(step)
			pending, dates[id] = append(pending, id), now
			d.accept(now, received(id, now), 1, time.Hour, id)
		case op < 14:
			i := random.IntN(len(pending))
			d.settle(now, Settlement{DeliveryID: pending[i], Status: event.StatusDelivered, Attempt: 1})
			pending = slices.Delete(pending, i, i+1)
		case op < 16:
			now = now.Add(time.Duration(random.IntN(7)-3) * time.Hour)
		case op == 16:
			if err := d.s.Close(); err != nil {
				t.Fatal(err)
			}
			d = drive(t, openTest(t, o))
		default:
			f := event.Filter{ProfileID: "p", From: now.Add(-5 * time.Hour), To: now.Add(5 * time.Hour)}
			want := slices.DeleteFunc(slices.Clone(pending), func(id string) bool { return dates[id].Before(f.From) || dates[id].After(f.To) })
			slices.SortFunc(want, func(a, b string) int { return dates[b].Compare(dates[a]) })
			if got := scanInPages(t, d.s, &f, 1+random.IntN(9)); !slices.Equal(got, want) {
				t.Fatalf("step %d: listed %v, want %v", step, got, want)
			}
			p, n := peeked{d, d.s, pLane}, 1+random.IntN(len(pending))
			if polled, cursor := p.after(Position{}, n); !slices.Equal(polled, pending[:n]) || !slices.Equal(p.covered(cursor), polled) {
				t.Fatalf("step %d: polled %v and confirmed %v, want %v", step, polled, p.covered(cursor), pending[:n])
			}
		}
	}
	if n := len(d.s.st.accounts["acme"].dated.List()); n == 0 || n >= len(pending) {
		t.Errorf("%d of %d events are backdated", n, len(pending))
	}
}

func scanInPages(t *testing.T, s *Store, f *event.Filter, limit int) (eventIDs []string) {
	t.Helper()
	for page := (event.Scan{}); !page.Done; {
		var err error
		if page, err = s.Scan("acme", f, page.Upto, limit); err != nil {
			t.Fatal(err)
		}
		for _, r := range page.Refs {
			eventIDs = append(eventIDs, r.EventID)
		}
	}
	return eventIDs
}
