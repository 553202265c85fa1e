package outbox

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func keeping(t *testing.T, o Options) *driver {
	t.Helper()
	return raisedTo(t, model.FeatureLevel, o)
}

// keepingAt is a store below level 6 with room for so many dead letters.
func keepingAt(t *testing.T, level uint64, o Options, dead int) *driver {
	t.Helper()
	d := raisedTo(t, level, o)
	d.apply(&Retain{At: testEpoch, Retention: Retention{Age: DefaultDeadAge, Bytes: DefaultDeadBytes, Count: dead}})
	return d
}

// post proposes an event for the profile p, as the delivery with this id, and for "other". The first is
// kept, or with makeUp the event is a repetition.
func (d *driver) post(at time.Time, e event.Event, id string, makeUp bool) Result {
	d.t.Helper()
	a := AcceptedEvent{Event: e, ForgetAt: at.Add(time.Hour), Targets: []Target{{DeliveryID: id, ProfileID: "p"}, {DeliveryID: id + "-other", ProfileID: "other"}}}
	if !makeUp {
		a.Kept = []int{0}
	}
	rs, err := DecodeResults(d.apply(&Accept{At: at, Events: []AcceptedEvent{a}, MakeUp: makeUp}).([]byte))
	if err != nil || len(rs) != 1 {
		d.t.Fatalf("accept: %v, %v", rs, err)
	}
	return rs[0]
}

func TestOldData_keptMakesRoomFirst(t *testing.T) {
	t.Parallel()
	d := keepingAt(t, model.LevelFive, Options{}, 5)
	d.die(testEpoch, "quiet", "q1", 10, 1)
	d.post(testEpoch, event.Event{Account: "quiet", ID: "q2"}, "q2", false)
	d.die(testEpoch, "acme", "tried", 10, 1)
	for _, id := range []string{"k1", "k2"} {
		d.post(testEpoch, given(id), id, false)
	}
	if diff := cmp.Diff([]string{"k2", "k1", "tried"}, d.deadIDs("acme")); diff != "" {
		t.Errorf("at the limit (-want +got):\n%s", diff)
	}
	d.post(testEpoch, given("k3"), "k3", false)
	d.die(testEpoch, "acme", "later", 10, 1)
	if diff := cmp.Diff([]string{"later", "k3", "tried", "q2", "q1"}, append(d.deadIDs("acme"), d.deadIDs("quiet")...)); diff != "" {
		t.Errorf("above it (-want +got):\n%s", diff)
	}
}

// A repetition long after the window of the id still finds the dead letter, and can be repeated.
func TestKept_holdsItsID(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	d.post(testEpoch, given("e"), "d1", false)
	d.end("d1-other", event.StatusDelivered)
	late := testEpoch.Add(72 * time.Hour)
	if r := d.post(late, given("e"), "d2", false); r.Status != event.Duplicate {
		t.Errorf("while it is kept: %+v", r)
	}
	if r := d.post(late, given("e"), "d3", true); r.Status != event.Accepted || r.Deliveries != 1 {
		t.Errorf("made up: %+v", r)
	}
	if ds, err := d.s.Event("acme", "e"); err != nil || !slices.Equal(ids(ds), []string{"d3"}) || ds[0].Status != event.StatusPending {
		t.Errorf("deliveries of the event: %+v, %v", ds, err)
	}
	d.end("d3", event.StatusDelivered)
	if r := d.post(late.Add(time.Hour-time.Second), given("e"), "d4", false); r.Status != event.Duplicate {
		t.Errorf("within the new window: %+v", r)
	}
	if r := d.post(late.Add(time.Hour+time.Second), given("e"), "d5", false); r.Status != event.Accepted {
		t.Errorf("after it: %+v", r)
	}
}

// INV outbox-kept-is-owed, on replicas that restart, restore and move
// ids to files at different times.
//
//test:long seed[1-3]
func TestKept_isMadeOnce(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			rnd := rand.New(rand.NewPCG(seed, 24))
			o := Options{Path: filepath.Join(t.TempDir(), "outbox.db"), TableIDs: 2}
			o.MemoryBytes = 1 // so that its dead letters have no rows
			a, b := keeping(t, o), keeping(t, Options{})
			owed := map[string]bool{} // by the ids of the events so far
			for step := range 250 {
				at, id, delivery := testEpoch.Add(time.Duration(step)*time.Second), fmt.Sprint("e", rnd.IntN(40)), fmt.Sprint("d", step)
				was, known := owed[id]
				switch n := rnd.IntN(10); {
				case !known:
					for _, d := range []*driver{a, b} {
						d.post(at, given(id), "first-"+id, false)
						d.end("first-"+id+"-other", event.StatusDelivered)
					}
					owed[id] = true
				case n < 3:
					for _, d := range []*driver{a, b} {
						_, says := Single(d.s, nil).Owes("acme", id, Target{ProfileID: "p"})
						if r := d.post(at, given(id), delivery, true); says != was || (r.Status == event.Accepted) != was || r.Deliveries > 1 {
							t.Fatalf("seed %d, step %d: %s is owed: %v; Owes says %v, and the repetition got %+v", seed, step, id, was, says, r)
						}
					}
					owed[id] = false
				case n < 5:
					for _, d := range []*driver{a, b} {
						vs, _ := DecodeVerdicts(d.apply(&Revive{At: at, Account: "acme", IDs: []string{"first-" + id}}).([]byte))
						if vs[0] == Settled {
							owed[id] = false
							d.end("first-"+id, event.StatusDelivered)
						}
					}
				case n == 5:
					if err := a.s.Close(); err != nil {
						t.Fatal(err)
					}
					a.s = openTest(t, o)
				case n == 6:
					if err := a.s.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, b.s)))); err != nil {
						t.Fatal(err)
					}
				default:
					a.s.spill()
				}
				if got, want := Single(a.s, nil).Missed("acme", "p", time.Time{}).DeadLetters, len(b.deadIDs("acme")); got != want {
					t.Fatalf("seed %d, step %d: %d are missed, want %d", seed, step, got, want)
				}
				set, want := Single(a.s, nil), len(b.deadIDs("acme"))
				if to, of := set.DeadByDestination("acme"), set.DeadByAccount(); to[Target{ProfileID: "p"}.Destination()].Count != int64(want) || len(to) != min(want, 1) || of["acme"].Count != int64(want) {
					t.Fatalf("seed %d, step %d: the dead letters are counted as %v and %v, want %d", seed, step, to, of, want)
				}
			}
			sameDigest(t, a.s, b.s)
		})
	}
}

func TestSet_Missed(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	minute := func(n int) time.Time { return testEpoch.Add(time.Duration(n) * time.Minute) }
	d.die(minute(0), "acme", "before", 10, 1)
	d.accept(minute(1), given("gone"), 1, time.Hour, "gone")
	d.settle(minute(1), Settlement{DeliveryID: "gone", Status: event.StatusDead, Attempt: 1, Failure: event.Failure{Outcome: "gone", StatusCode: 410}})
	d.post(minute(2), given("k1"), "k1", false)
	d.post(minute(3), given("k2"), "k2", false)
	d.die(minute(4), "acme", "after", 10, 1)
	for since, want := range map[int][]string{0: {"k2", "k1", "gone"}, 3: {"k2"}, 4: nil} {
		m := Single(d.s, nil).Missed("acme", "p", minute(since))
		var got []string
		if m.DeadLetters > 0 {
			page, _ := d.s.DeadLetters("acme", m.Filter, time.Time{}, 10)
			for _, l := range page.DeadLetters {
				got = append(got, l.DeliveryID)
			}
		}
		if m.DeadLetters != len(want) || !slices.Equal(got, want) {
			t.Errorf("since minute %d: %d, which are %v; want %v", since, m.DeadLetters, got, want)
		}
	}
}
