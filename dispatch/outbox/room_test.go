package outbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// perished gives a profile of an account n dead letters, with the ids prefix0, prefix1 and so on.
func perished(at time.Time, account, profile, prefix string, n int) *Accept {
	c := &Accept{At: at}
	for i := range n {
		id := fmt.Sprint(prefix, i)
		e := event.Event{Account: account, ID: id, Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}
		c.Events = append(c.Events, AcceptedEvent{Event: e, Targets: []Target{{DeliveryID: id, ProfileID: profile}}, Overflow: []int{0}})
	}
	return c
}

func loadOf(n int64) Load { return Load{n, n * (2 + DeadOverhead)} }

// INV outbox-dead-letters-stay.
func TestRetain_onlyByAge(t *testing.T) {
	t.Parallel()
	d := drive(t, openTest(t, Options{}))
	d.apply(&Retain{At: testEpoch, Retention: Retention{Age: time.Hour, Bytes: 1, Count: 1}})
	d.apply(perished(testEpoch, "acme", "p", "d", MaxPurge+1))
	for _, step := range []struct {
		after time.Duration
		want  int
	}{{time.Hour - time.Second, MaxPurge + 1}, {time.Hour + time.Second, 1}, {time.Hour + time.Second, 0}} {
		d.apply(&Settle{At: testEpoch.Add(step.after)})
		if got := d.s.Stats().DeadLetters; got != step.want {
			t.Errorf("after %s: %d dead letters, want %d", step.after, got, step.want)
		}
	}
}

func TestSet_DeadRoom(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 2)
	hog := "hog"
	for GroupOf(hog, 2) != 1 {
		hog += "g"
	}
	limit := loadOf(100)
	ds[0].apply(perished(testEpoch, "quiet", "p", "q", 10))
	ds[0].apply(perished(testEpoch, hog, "old", "a", 15))
	ds[1].apply(perished(testEpoch, hog, "new", "b", 24))
	if got := set.DeadFillers(limit); got != nil {
		t.Errorf("below half of the limit: %+v", got)
	}
	ds[1].apply(perished(testEpoch, hog, "new", "c", 1))
	if got, want := set.DeadFillers(limit), []Filler{{hog, "p:new", loadOf(25)}}; !slices.Equal(got, want) {
		t.Errorf("at half of the limit: got %+v, want %+v", got, want)
	}
	if got, want := set.DeadRoom(hog, limit), (DeadRoom{Own: loadOf(40), All: loadOf(50), Share: loadOf(90)}); got != want {
		t.Errorf("beside an account that needs little: got %+v, want %+v", got, want)
	}
	ds[0].apply(perished(testEpoch, "third", "p", "t", 500))
	if got := set.DeadRoom("newcomer", limit).Share.Count; got < 100/5 || got > 30 {
		t.Errorf("beyond the limit, a newcomer's share is %d", got)
	}
}

func TestSet_Discard(t *testing.T) {
	t.Parallel()
	d := drive(t, openTest(t, Options{MemoryBytes: 1 << 20}))
	d.apply(perished(testEpoch, "acme", "p", "many", MaxPurge+1))
	d.apply(perished(testEpoch, "acme", "q", "other", 1))
	d.apply(perished(testEpoch, "bank", "p", "bank", 1))
	later := testEpoch.Add(time.Minute)
	d.apply(perished(later, "acme", "p", "late", 1))
	set := Single(d.s, &ownLog{driver: d})
	for _, step := range []struct {
		to     string
		before time.Time
		want   int
		more   bool
	}{
		{"p:p", later, MaxPurge, true}, {"p:p", later, 1, false}, {"p:p", later, 0, false}, {"p:none", time.Time{}, 0, false}, {"", time.Time{}, 2, false},
	} {
		if n, more, err := set.Discard(t.Context(), "acme", step.to, step.before, later); n != step.want || more != step.more || err != nil {
			t.Errorf("%+v: got %d, %t, %v", step, n, more, err)
		}
	}
	if left := content(t, d.s); len(left) != 1 || left[0].ID != "bank0" {
		t.Errorf("left: %v", ids(left))
	}

	old := driveAt(t, model.LevelFive, openTest(t, Options{}))
	if _, _, err := Single(old.s, nil).Discard(t.Context(), "acme", "", later, later); model.CodeOf(err) != model.CodeConflict {
		t.Errorf("at level 5: %v", err)
	}
	if code := old.refused(&Discard{At: later, Account: "acme"}); code != model.CodeConflict {
		t.Errorf("applied at level 5: %q", code)
	}
}
