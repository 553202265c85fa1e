package history

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
)

// modelRun does the same with two logs that copy each other's segments and with a map.
type modelRun struct {
	*testing.T

	rng    *rand.Rand
	clock  *clock
	logs   [2]*Log
	events []*event.Record
	open   []*event.Record // those that may get another attempt
	erased int
}

func (r *modelRun) record() {
	r.clock.now = r.clock.now.Add(time.Millisecond)
	at := r.rng.IntN(2*len(r.open) + 1)
	if at >= len(r.open) {
		at = len(r.open)
		n := len(r.events)
		rec := &event.Record{Event: *sampleEvent(fmt.Sprint("e", n)), AcceptedAt: r.clock.now.Truncate(4 * time.Millisecond)}
		rec.Account = fmt.Sprint("a", [...]int{0, 0, 0, 0, 0, 1, 1, 2}[r.rng.IntN(8)])
		rec.Payload = fmt.Appendf(nil, `{"to":"4179302%04d","text":"%x"}`, r.rng.IntN(20), noise(n, r.rng.IntN(400)))
		r.events, r.open = append(r.events, rec), append(r.open, rec)
	}
	rec, e := r.open[at], sampleEntry(1)
	if len(rec.Deliveries) == 0 {
		rec.Deliveries = []event.Delivery{{DeliveryID: "w", ProfileID: e.ProfileID, SubscriptionIDs: e.SubscriptionIDs, URL: e.URL}}
	}
	d := &rec.Deliveries[0]
	e.DeliveryID, e.AcceptedAt, e.NextAt, e.Attempt.Attempt = d.DeliveryID, rec.AcceptedAt, time.Time{}, len(d.Attempts)+1
	if r.rng.IntN(3) > 0 {
		e.Status, r.open = event.StatusDelivered, slices.Delete(r.open, at, at+1)
	}
	d.Status, d.Attempts = e.Status, append(d.Attempts, *e.Attempt)
	r.logs[r.rng.IntN(2)].Record(&rec.Event, e)
}

// exchange gives each log what the other has more of, unless it has removed that itself.
func (r *modelRun) exchange(seen *[2]map[uint64]time.Time) {
	for i, from := range r.logs {
		flush(r, from)
		for _, s := range from.Segments() {
			if s.Own && s.To.After(seen[i][s.ID]) {
				must(r, shipOne(from, r.logs[1-i], s))
				seen[i][s.ID] = s.To
			}
		}
	}
}

func (r *modelRun) erase() {
	r.clock.now = r.clock.now.Add(time.Second)
	x, err := event.NewErasure("a0", r.clock.now.Add(-time.Second/2), "", fmt.Sprintf("+4179302%04d", r.rng.IntN(20)))
	must(r, err)
	for _, l := range r.logs {
		must(r, l.Erase(r.Context(), r.clock.now, []*event.Erasure{x}, nil))
	}
	set := event.NewErasureSet([]*event.Erasure{x})
	for _, rec := range r.events {
		if set.Covering(&rec.Event, rec.AcceptedAt) != nil {
			rec.Erase()
			for i := range rec.Deliveries[0].Attempts {
				rec.Deliveries[0].Attempts[i].Erase()
			}
			r.open = slices.DeleteFunc(r.open, func(o *event.Record) bool { return o == rec })
			r.erased++
		}
	}
}

// compare returns how many events lie in gaps.
func (r *modelRun) compare(l *Log) (lacking int) {
	flush(r, l)
	for _, account := range []string{"a0", "a1", "a2"} {
		gaps := slices.Concat(r.logs[0].Gaps(account), r.logs[1].Gaps(account))
		var sure []*event.Record
		for _, want := range r.events {
			if want.Account != account {
				if _, ok := lookup(r.T, l, account, want.ID); ok {
					r.Fatalf("%s sees an event of %s", account, want.Account)
				}
				continue
			}
			if inGap(gaps, want.AcceptedAt) {
				lacking++
				continue
			}
			sure = append(sure, want)
			if got, _ := lookup(r.T, l, account, want.ID); !reflect.DeepEqual(*want, got) {
				r.Fatalf("%s (-want +got):\n%s", want.ID, gocmp.Diff(*want, got))
			}
		}
		slices.SortFunc(sure, func(a, b *event.Record) int {
			return cmp.Or(b.AcceptedAt.Compare(a.AcceptedAt), cmp.Compare(b.ID, a.ID))
		})
		for _, f := range []event.Filter{{}, {Status: event.StatusDelivered}, {Status: event.StatusRetrying}, {Search: "41793020007"}, {Channel: "VOICE"}} {
			var got, want []string
			for _, rec := range sure {
				if f.MatchesRecord(rec, rec.AcceptedAt) && (f.Search == "" || event.NewTerm(f.Search).InRecord(rec)) {
					want = append(want, rec.ID)
				}
			}
			if f.Search != "" {
				got, _ = findAll(r, l, account, f)
			} else {
				refs, _ := all(r, l, account, f, 1+r.rng.IntN(30))
				got = ids(refs)
			}
			got = slices.DeleteFunc(got, func(id string) bool {
				return !slices.ContainsFunc(sure, func(rec *event.Record) bool { return rec.ID == id })
			})
			if !slices.Equal(got, want) {
				r.Fatalf("%s %+v: %v, want %v", account, f, got, want)
			}
		}
	}
	return lacking
}

// Whatever is recorded, copied, erased, removed and rewritten, and whenever a process is killed:
// each log says what a list of all events says, or names a gap.
// INV history-accounts-separate, history-gaps-told, history-erased-for-good.
//
//test:long
func TestLog_model(t *testing.T) {
	t.Parallel()
	lacking, erased := 0, 0
	for seed := range uint64(4) {
		r := &modelRun{T: t, rng: rand.New(rand.NewPCG(3, seed)), clock: &clock{epoch}}
		o := Options{MaxBytes: 1 << 20, MaxAge: 72 * time.Minute, Now: r.clock.Now}
		if seed%2 == 1 { // so that there is too much rather than too old
			o.MaxAge, o.MaxBytes = 48*time.Hour, 128<<10
		}
		o.hash = func(_, id string) uint64 { return hashOf("", id) >> 58 << 58 } // events and accounts collide
		r.logs = [2]*Log{open(t, o), open(t, o)}
		seen := [2]map[uint64]time.Time{{}, {}}
		for range 600 {
			switch n, i := r.rng.IntN(200), r.rng.IntN(2); {
			case n < 160:
				r.record()
			case n < 175:
				r.exchange(&seen)
				r.clock.now = r.clock.now.Add(time.Duration(r.rng.IntN(240)) * time.Second)
			case n < 185:
				r.exchange(&seen)
				tidy(t, r.logs[i])
			case n < 188:
				must(t, r.logs[i].Sync())
				r.logs[i] = killed(t, r.logs[i])
				tidy(t, r.logs[i])
			case n < 191:
				r.erase()
			case n < 196:
				flush(t, r.logs[i])
			case n == 199:
				r.exchange(&seen)
				r.compare(r.logs[i])
			}
		}
		r.exchange(&seen)
		n := r.compare(r.logs[0])
		r.compare(r.logs[1])
		if n > len(r.events)*9/10 {
			t.Errorf("seed %d: %d of %d events are in gaps", seed, n, len(r.events))
		}
		lacking, erased = lacking+n, erased+r.erased
	}
	if lacking == 0 || erased == 0 {
		t.Errorf("%d events were in gaps, %d erased", lacking, erased)
	}
}
