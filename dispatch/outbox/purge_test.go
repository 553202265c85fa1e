package outbox

import (
	"bytes"
	"io"
	"slices"
	"strconv"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestPurge(t *testing.T) {
	t.Parallel()
	purge := &Purge{At: testEpoch, Accounts: []string{"acme", "idle", "unknown"}}
	if err, _ := raisedTo(t, model.LevelTwo, Options{}).apply(purge).(*model.Error); err == nil || err.Code != model.CodeConflict {
		t.Errorf("at feature level 2: %v", err)
	}
	d := keeping(t, Options{})
	d.die(testEpoch, "stays", "s", 10, 1)
	d.post(testEpoch, given("kept"), "kept", false)
	full := &Accept{At: testEpoch}
	for i := range MaxPurge {
		id := strconv.Itoa(i)
		full.Events = append(full.Events, AcceptedEvent{Event: event.Event{Account: "acme", ID: id}, Targets: []Target{{DeliveryID: id, ProfileID: "p"}}, Overflow: []int{0}})
	}
	d.apply(full)
	for _, account := range []string{"idle", "stays"} {
		d.apply(&StartReplay{At: testEpoch, Job: event.ReplayJob{ID: "j", Account: account, Rate: 1}})
	}
	if err := d.s.Flush(); err != nil {
		t.Fatal(err)
	}
	for i, want := range [][]string{{"acme", "stays"}, {"stays"}} {
		d.apply(purge)
		if got, n := d.s.Keeping(), d.s.Stats(); !slices.Equal(got, want) || n.DeadLetters != 2-i || n.Pending != 1 || len(d.s.RunningReplays()) != 1 {
			t.Errorf("after purge %d: %q keep something, want %q: %+v", i+1, got, want, n)
		}
	}
	other := openTest(t, Options{})
	if err := other.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, d.s)))); err != nil || !slices.Equal(other.Keeping(), []string{"stays"}) {
		t.Errorf("on disk %q keep something: %v", other.Keeping(), err)
	}
	for _, n := range []int{MaxPurgeAccounts, MaxPurgeAccounts + 1} {
		if _, err := Decode(Encode(&Purge{Accounts: make([]string, n)})); (err == nil) != (n == MaxPurgeAccounts) {
			t.Errorf("%d accounts: %v", n, err)
		}
	}
}
