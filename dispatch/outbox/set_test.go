package outbox

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The routes of accounts are part of the format.
func TestGroupOf(t *testing.T) {
	t.Parallel()
	for account, want := range map[string][]int{
		"default": {0, 0, 2, 2, 2, 2, 2, 7}, "acme": {0, 1, 1, 3, 3, 3, 3, 3}, "bolt": {0, 0, 2, 2, 2, 5, 5, 7}, "mill": {0, 0, 0, 0, 4, 4, 6, 7},
	} {
		for i := range want {
			if got := GroupOf(account, i+1); got != want[i] {
				t.Errorf("%s is in group %d of %d, want %d", account, got, i+1, want[i])
			}
		}
	}
	const accounts = 16_000
	for count := 2; count <= model.MaxEventGroups; count++ {
		in := make([]int, count)
		for i := range accounts {
			name := fmt.Sprint("customer-", i)
			g := GroupOf(name, count)
			in[g]++
			if g != count-1 && g != GroupOf(name, count-1) {
				t.Fatalf("%s moves to the old group %d of %d", name, g, count)
			}
		}
		if slices.Max(in)-slices.Min(in) > accounts/count/10 {
			t.Errorf("%d groups have %v accounts", count, in)
		}
	}
}

// openSet opens groups, with a driver for each.
func openSet(t *testing.T, o Options, count int) (set *Set, ds []*driver) {
	t.Helper()
	o.NoSync = true
	if o.Path == "" {
		o.Path = filepath.Join(t.TempDir(), "outbox.db")
	}
	first, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	set = NewSet(first, nil)
	t.Cleanup(func() { _ = set.Close() })
	for range count - 1 {
		if _, err := set.Add(); err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range set.Stores() {
		ds = append(ds, drive(t, s))
	}
	return set, ds
}

// put accepts an event of an account with one delivery of the same id.
func (d *driver) put(account, id, orderingKey string) Result {
	d.t.Helper()
	e := given(id)
	e.Account, e.OrderingKey = account, orderingKey
	return d.accept(testEpoch, e, 1, time.Hour, id)
}

func (d *driver) end(id string, status event.Status) {
	d.t.Helper()
	if v := d.settle(testEpoch, Settlement{DeliveryID: id, Status: status, Attempt: 1}); v != Settled {
		d.t.Fatalf("%s: verdict %d", id, v)
	}
}

// INV outbox-fence-final, also after a restart and from a snapshot.
func TestFence(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "outbox.db")}
	set, ds := openSet(t, o, 1)
	ds[0].apply(&Fence{0, 4})
	ds[0].apply(&Fence{0, 2})
	if code := ds[0].refused(&Fence{1, 8}); code != model.CodeInvalid {
		t.Errorf("the fence of another group: %s", code)
	}
	check := func(when string, d *driver) {
		t.Helper()
		if r := d.put("bolt", when, ""); !r.Moved || d.s.Backlog("bolt") > 0 || d.s.Fenced() != 4 {
			t.Errorf("%s, an account that has left: %+v", when, r)
		}
		if r := d.put("mill", when, ""); r.Status != event.Accepted {
			t.Errorf("%s, an account that stays: %+v", when, r)
		}
	}
	check("at first", ds[0])
	if err := set.Close(); err != nil {
		t.Fatal(err)
	}
	set, ds = openSet(t, o, 1)
	check("after a restart", ds[0])
	var b bytes.Buffer
	other, _ := openSet(t, Options{}, 1)
	if err := errors.Join(set.Store(0).view(func(tx *bolt.Tx) error { return writeSnapshot(&b, tx, nil) }), other.Store(0).Restore(io.NopCloser(&b))); err != nil {
		t.Fatal(err)
	}
	check("from a snapshot", drive(t, other.Store(0)))
	if newState(Limits{}).setFence(&Fence{0, 2}) == nil {
		t.Error("a fence below feature level 2")
	}
}

// Log time only rises, and not below feature level 4.
func TestInherit(t *testing.T) {
	t.Parallel()
	d := raisedTo(t, model.LevelTwo, Options{})
	set := Single(d.s, nil)
	ahead := testEpoch.Add(time.Hour)
	if code := d.refused(&Inherit{LogTime: ahead}); code != model.CodeConflict || !set.LogTime().Before(ahead) {
		t.Errorf("at level 2: %s, log time %s", code, set.LogTime())
	}
	d.apply(&Raise{Level: model.FeatureLevel})
	for _, at := range []time.Time{ahead, testEpoch} {
		d.apply(&Inherit{LogTime: at})
		if !set.LogTime().Equal(ahead) {
			t.Errorf("after inheriting %s, log time is %s", at, set.LogTime())
		}
	}
}

// INV outbox-home-behind-fences: an account skips no group that may still accept its events.
func TestSet_home(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 2)
	for _, step := range []struct {
		Fence
		want int
	}{{Fence{1, 2}, 0}, {Fence{0, 2}, 1}, {Fence{0, 4}, 1}, {Fence{1, 4}, 3}} {
		ds[step.Group].apply(&step.Fence)
		if set.Home("acme") != step.want {
			t.Errorf("after %+v the home is %d", step, set.Home("acme"))
		}
	}
}

// INV outbox-order-across-groups.
func TestSet_take(t *testing.T) {
	t.Parallel()
	for order, want := range map[Order][]string{
		OrderNone:   {"a1", "a2 b2", "", "", "a1", ""},
		OrderKey:    {"a1", "waits", "b2 waits", "a2", "waits", "a1"},
		OrderStrict: {"a1", "waits", "waits", "a2 b2", "waits", "a1"},
	} {
		set, ds := openSet(t, Options{}, 2)
		now := testEpoch.Add(time.Microsecond) // a replay is due at log time, which every event has advanced
		var got []string
		for _, step := range []func(){
			func() { ds[0].put("acme", "a1", "a") },
			func() { ds[1].put("acme", "a2", "a"); ds[1].put("acme", "b2", "b") }, // this node lacks the fence
			func() { ds[0].apply(&Fence{0, 2}) },
			func() { ds[0].end("a1", event.StatusDead) },
			func() { ds[0].apply(&Revive{At: testEpoch, Account: "acme", IDs: []string{"a1"}}) },
			func() { ds[1].end("a2", event.StatusDelivered); ds[1].end("b2", event.StatusDelivered) },
		} {
			step()
			k, o := LaneKey{Account: "acme", Destination: "p:p"}, TakeOptions{Limit: 10, MaxBytes: 1 << 20, Order: order}
			if b, _ := set.Take(k, now, o, 0); len(b.Deliveries) > 0 {
				t.Errorf("taken without a claim: %v", ids(b.Deliveries))
			}
			b, err := set.Take(k, now, o, GroupMask(0).With(0).With(1))
			if err != nil {
				t.Fatal(err)
			}
			words := ids(b.Deliveries)
			if b.Waits {
				words = append(words, "waits")
			}
			got = append(got, strings.Join(words, " "))
		}
		if !slices.Equal(got, want) {
			t.Errorf("order %d: took %q, want %q", order, got, want)
		}
	}
}

func TestSet_deadLetterPages(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 2)
	for i, second := range []int{1, 2, 3, 3, 4, 7, 5, 8, 6} { // two at the same instant
		ds[i%2].die(testEpoch.Add(time.Duration(second)*time.Second), "acme", fmt.Sprint(i), 1, 1)
	}
	for limit := 1; limit <= 10; limit++ {
		got := ""
		for page := (event.DeadPage{Next: testEpoch.Add(time.Hour)}); !page.Next.IsZero(); {
			var err error
			if page, err = set.DeadLetters("acme", event.DeadFilter{}, page.Next, limit); err != nil || len(page.DeadLetters) > limit+1 {
				t.Fatalf("%d letters, %v", len(page.DeadLetters), err)
			}
			for _, d := range page.DeadLetters {
				got += d.DeliveryID
			}
		}
		if got != "758642310" {
			t.Errorf("in pages of %d: %s", limit, got)
		}
	}
}

// INV outbox-limits-shared.
func TestAllowance(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ used, want []int }{
		{[]int{100, 0, 0}, []int{100, 50, 50}},
		{[]int{100, 10, 5}, []int{85, 47, 45}},
		{[]int{100, 100, 20}, []int{40, 40, 33}},
	} {
		for g, want := range c.want {
			if got := allowance(100, slices.Delete(slices.Clone(c.used), g, g+1)); got != want {
				t.Errorf("group %d of %v gets %d, want %d", g, c.used, got, want)
			}
		}
	}
}

func TestSet_sharesMemory(t *testing.T) {
	t.Parallel()
	const budget = 256 << 10
	set, ds := openSet(t, Options{MemoryBytes: budget}, model.MaxEventGroups)
	for i := range 2000 {
		ds[i%len(ds)].put("acme", fmt.Sprint(i), "")
	}
	if err := set.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := sum(set.Stores(), func(s *Store) int { return s.Stats().MemoryBytes }); got > budget {
		t.Errorf("%d bytes are in memory", got)
	}
	if _, err := set.Add(); err == nil {
		t.Error("one group above the limit")
	}
}
