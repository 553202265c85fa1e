package outbox

import (
	"bytes"
	"io"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const erasedNumber = "385911234567"

func about(id, number string) event.Event {
	e := given(id)
	e.Payload = []byte(`{"to":"+` + number + `"}`)
	return e
}

// erase does what a node does, and returns the ids of the deliveries that it found, and the steps.
func (d *driver) erase(before time.Time) (found []string, steps int) {
	d.t.Helper()
	x, err := event.NewErasure("acme", before, "", erasedNumber)
	if err != nil {
		d.t.Fatal(err)
	}
	d.apply(&Erase{At: testEpoch})
	if err := Single(d.s, nil).Covered(d.t.Context(), 0, []*event.Erasure{x, x}, func(events []CoveredEvent) error {
		steps++
		for _, e := range events {
			if vs, err := DecodeVerdicts(d.apply(&Erase{IDs: ids(e.Deliveries)}).([]byte)); err != nil || slices.Contains(vs, Superseded) || len(e.By) != 2 {
				d.t.Errorf("%v by %v: %v, %v", ids(e.Deliveries), e.By, vs, err)
			}
			found = append(found, ids(e.Deliveries)...)
		}
		return nil
	}); err != nil {
		d.t.Fatal(err)
	}
	return found, steps
}

func TestErase(t *testing.T) {
	t.Parallel()
	if err, _ := raisedTo(t, model.LevelTwo, Options{}).apply(&Erase{}).(*model.Error); err == nil || err.Code != model.CodeConflict {
		t.Errorf("at feature level 2: %v", err)
	}
	d := keeping(t, Options{MemoryBytes: 4 << 10})
	set, late := Single(d.s, nil), testEpoch.Add(time.Minute)
	accept := func(at time.Time, e event.Event, more AcceptedEvent) Result {
		more.Event, more.ForgetAt, more.Targets = e, at.Add(time.Hour), []Target{{DeliveryID: e.Account + e.ID, ProfileID: "p"}}
		rs, err := DecodeResults(d.apply(&Accept{At: at, Events: []AcceptedEvent{more}}).([]byte))
		if err != nil {
			t.Fatal(err)
		}
		return rs[0]
	}
	accept(testEpoch, about("taken", erasedNumber), AcceptedEvent{})
	taken, err := set.Take(pLane, testEpoch, TakeOptions{Limit: 1}, 1)
	if err != nil || len(taken.Deliveries) != 1 {
		t.Fatal(taken, err)
	}
	want := []string{"acmetaken", "acmekept", "acmedead"}
	accept(testEpoch, about("kept", erasedNumber), AcceptedEvent{Kept: []int{0}})
	accept(testEpoch, about("dead", erasedNumber), AcceptedEvent{Overflow: []int{0}})
	var stay []string
	for i := range coveredEvents + 1 {
		id := strconv.Itoa(i)
		if i%100 == 0 {
			accept(testEpoch, about(id, erasedNumber), AcceptedEvent{})
			want = append(want, "acme"+id)
		} else {
			accept(testEpoch, about(id, "385917654321"), AcceptedEvent{})
			stay = append(stay, "acme"+id)
		}
	}
	d.apply(&Resend{At: late, Account: "acme", Events: []ResentEvent{
		{Event: about("resent", erasedNumber), AcceptedAt: testEpoch, Copies: []Copy{{Target: Target{DeliveryID: "resent", ProfileID: "p"}}}},
	}})
	if len(d.s.st.depot.lanes) == 0 || set.Erased(taken.Deliveries) {
		t.Fatal("nothing is parked, or something is erased already")
	}
	if got, steps := d.erase(late); !slices.Equal(got, append(want, "resent")) || steps != 2 {
		t.Errorf("found %q in %d steps", got, steps)
	}
	if !set.Erased(taken.Deliveries) {
		t.Error("the dispatcher would send what it had taken")
	}
	inFile := func() bool {
		b, err := os.ReadFile(d.s.opts.Path)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(b, []byte(erasedNumber))
	}
	if before, err := inFile(), set.Wipe(t.Context(), 0); !before || err != nil || inFile() {
		t.Errorf("in the file before the wipe: %t, after it: %t; error %v", before, inFile(), err)
	}
	for _, id := range []string{"taken", "kept", "dead", "100"} {
		_, owed := set.Owes("acme", id, Target{ProfileID: "p"})
		if r := accept(late, about(id, erasedNumber), AcceptedEvent{}); r.Status != event.Duplicate || owed {
			t.Errorf("%s again: %+v, owed %t", id, r, owed)
		}
	}
	other := openTest(t, Options{})
	if err := other.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, d.s)))); err != nil || Single(other, nil).Erasures()[0] != 1 {
		t.Errorf("the snapshot has %d erasures: %v", Single(other, nil).Erasures()[0], err)
	}
	for _, s := range []*Store{d.s, other} {
		b, err := s.Take(pLane, late, TakeOptions{Limit: 2 * coveredEvents, MaxBytes: 1 << 30})
		if err != nil || !slices.Equal(ids(b.Deliveries), stay) || s.Stats().DeadLetters != 0 {
			t.Errorf("%d deliveries are left of %d, and %d dead letters: %v", len(b.Deliveries), len(stay), s.Stats().DeadLetters, err)
		}
	}
	elsewhere := about("elsewhere", erasedNumber)
	elsewhere.Account = "bank"
	accept(late, elsewhere, AcceptedEvent{})
	accept(late, about("later", erasedNumber), AcceptedEvent{})
	if got, _ := d.erase(late); got != nil {
		t.Errorf("of another account, or too late: %q", got)
	}
	for _, n := range []int{MaxErase, MaxErase + 1} {
		if _, err := Decode(Encode(&Erase{IDs: make([]string, n)})); (err == nil) != (n == MaxErase) {
			t.Errorf("%d ids: %v", n, err)
		}
	}
}

// What waited behind an erased delivery goes at once.
func TestErase_releasesTheNextInOrder(t *testing.T) {
	t.Parallel()
	for _, order := range []Order{OrderKey, OrderStrict} {
		d := keeping(t, Options{})
		for _, e := range []event.Event{about("first", erasedNumber), about("second", "385917654321")} {
			e.OrderingKey = "k"
			d.accept(testEpoch, e, 1, 0, e.ID)
		}
		d.settle(testEpoch, Settlement{DeliveryID: "first", Status: event.StatusRetrying, Attempt: 1, NextAt: testEpoch.Add(time.Hour)})
		take := func() []string {
			b, err := d.s.Take(pLane, testEpoch, TakeOptions{Limit: 2, Order: order})
			if err != nil {
				t.Fatal(err)
			}
			return ids(b.Deliveries)
		}
		d.s.Watch(0)
		before := take()
		d.erase(testEpoch.Add(time.Minute))
		if fresh, after := d.s.Fresh(), take(); len(before) != 0 || len(fresh) != 1 || !slices.Equal(after, []string{"second"}) {
			t.Errorf("order %d: %q before, %q after, announced %v", order, before, after, fresh)
		}
	}
}

// INV outbox-erased-stays-erased.
func TestErase_refusesResendsReadBefore(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	c := &Resend{At: testEpoch, Account: "acme", Events: []ResentEvent{{Event: given("e"), Copies: []Copy{{Target: Target{DeliveryID: "d", ProfileID: "p"}}}}}}
	d.apply(&Erase{At: testEpoch})
	if err, _ := d.apply(c).(*model.Error); err == nil || err.Code != model.CodeUnavailable || d.s.Pending() != 0 {
		t.Errorf("read before: %v", err)
	}
	c.Erasures = Single(d.s, nil).Erasures()[0]
	answer := d.apply(c)
	if d.s.Pending() != 1 {
		t.Errorf("read after: %v", answer)
	}
}

func TestErase_refusesOnlyResendsOfItsAccounts(t *testing.T) {
	t.Parallel()
	d := keepingAt(t, model.LevelThree, Options{}, MaxDeadLetters)
	begin := &Erase{At: testEpoch, Accounts: []string{"acme"}}
	if _, refused := d.apply(begin).(*model.Error); !refused {
		t.Error("accounts are accepted below feature level 4")
	}
	d.apply(&Raise{Level: model.FeatureLevel})
	d.apply(begin)
	restored := openTest(t, Options{})
	if err := restored.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, d.s)))); err != nil {
		t.Fatal(err)
	}
	if set := Single(restored, nil); set.ErasuresOf("acme")[0] != 1 || set.ErasuresOf("bank")[0] != 0 {
		t.Errorf("after a snapshot: %v of acme, %v of bank", set.ErasuresOf("acme"), set.ErasuresOf("bank"))
	}
	for account, want := range map[string]bool{"acme": true, "bank": false} {
		c := &Resend{At: testEpoch, Account: account, Events: []ResentEvent{{Event: given("e"), Copies: []Copy{{Target: Target{DeliveryID: account, ProfileID: "p"}}}}}}
		if _, refused := d.apply(c).(*model.Error); refused != want {
			t.Errorf("the resend of %s is refused: %t", account, refused)
		}
	}
}

func TestOpen_removesUnfinishedRestore(t *testing.T) {
	t.Parallel()
	path := t.TempDir() + "/outbox.db"
	if err := os.WriteFile(path+restoreSuffix, []byte(erasedNumber), 0o600); err != nil {
		t.Fatal(err)
	}
	openTest(t, Options{Path: path})
	if _, err := os.Stat(path + restoreSuffix); !os.IsNotExist(err) {
		t.Errorf("it is still there: %v", err)
	}
}
