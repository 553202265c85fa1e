package seal

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"example.com/belfry/fsm/model"
)

func rotated(tb testing.TB, r *Ring) *Ring {
	tb.Helper()
	next, err := r.Rotated()
	if err != nil {
		tb.Fatal(err)
	}
	return next
}

// without gives a ring that lacks some keys, or calls them lost.
func without(tb testing.TB, r *Ring, lost string, numbers ...string) *Ring {
	tb.Helper()
	var lines []string
	for l := range strings.Lines(string(r.Bytes())) {
		for _, n := range numbers {
			if strings.HasPrefix(l, n+" ") {
				l = lost
			}
		}
		lines = append(lines, l)
	}
	out, err := ParseRing([]byte(strings.Join(lines, "")))
	if err != nil {
		tb.Fatal(err)
	}
	return out
}

// A ring that lacks what the cluster needs is refused; one account whose key is
// damaged is not a reason to.
func TestRing_Fit(t *testing.T) {
	t.Parallel()
	one, other := rotated(t, &Ring{}), rotated(t, &Ring{})
	two := rotated(t, one)
	keys := map[string]model.Sealed{}
	s := NewSealer(one, func(a string) (model.Sealed, bool) { k, ok := keys[a]; return k, ok })
	wrap := func(r *Ring, accounts ...string) map[string]model.Sealed {
		clear(keys) // new keys are wrapped by the newest of the ring
		s.SetRing(r)
		made := map[string]model.Sealed{}
		for _, a := range accounts {
			k := s.NewDataKey(a)
			made[a] = k
		}
		return made
	}
	join := func(ms ...map[string]model.Sealed) map[string]model.Sealed {
		all := map[string]model.Sealed{}
		for _, m := range ms {
			maps.Copy(all, m)
		}
		return all
	}
	damaged := map[string]model.Sealed{"bad": bytes.Clone(wrap(one, "bad")["bad"])}
	damaged["bad"][40] ^= 1
	for _, c := range []struct {
		name string
		ring *Ring
		keys map[string]model.Sealed
		want string // part of the error; empty: the node may work
		fit  Fit
	}{
		{"nothing yet", one, nil, "", Fit{}},
		{"its own", one, wrap(one, "a", "b"), "", Fit{Uses: []Use{{1, 2}}}},
		{"another cluster's", other, wrap(one, "a", "b"), "belongs to another cluster", Fit{Uses: []Use{{1, 2}}, Other: []Use{{1, 2}}}},
		{"another cluster's, one account", other, wrap(one, "a"), "belongs to another cluster", Fit{Uses: []Use{{1, 1}}, Damaged: []string{"a"}, DamagedCount: 1}},
		{"before a rotation", two, wrap(one, "a", "b"), "", Fit{Uses: []Use{{1, 2}}}},
		{"older than the rotation", one, wrap(two, "a", "b"), "it lacks master key 2, which 2 accounts need", Fit{Uses: []Use{{2, 2}}, Missing: []Use{{2, 2}}}},
		{
			"a key taken out too early", without(t, two, "", "1"), join(wrap(one, "a"), wrap(two, "b", "c")), "it lacks master key 1, which 1 account needs",
			Fit{Uses: []Use{{1, 1}, {2, 2}}, Missing: []Use{{1, 1}}},
		},
		{"a key that is lost", without(t, two, "1 lost\n", "1"), join(wrap(one, "a", "d"), wrap(two, "b")), "", Fit{Uses: []Use{{1, 2}, {2, 1}}}},
		{
			"another second key", rotated(t, one), join(wrap(one, "a"), wrap(two, "b", "c")), "it has a different key than the cluster for master key 2, which 2 accounts need",
			Fit{Uses: []Use{{1, 1}, {2, 2}}, Other: []Use{{2, 2}}},
		},
		{"one damaged", one, join(wrap(one, "a", "b"), damaged), "", Fit{Uses: []Use{{1, 3}}, Damaged: []string{"bad"}, DamagedCount: 1}},
		{"one damaged beyond recognition", one, join(wrap(one, "a"), map[string]model.Sealed{"bad": []byte("x")}), "", Fit{Uses: []Use{{1, 1}}, Damaged: []string{"bad"}, DamagedCount: 1}},
	} {
		f := c.ring.Fit(maps.All(c.keys))
		if err := f.Err(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
		if d := cmp.Diff(c.fit, f, cmpopts.IgnoreUnexported(Fit{})); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
	many := wrap(one, "a")
	for i := range maxNamedAccounts + 1 {
		many[fmt.Sprintf("d%02d", i)] = damaged["bad"]
	}
	if f := one.Fit(maps.All(many)); len(f.Damaged) != maxNamedAccounts || f.DamagedCount != maxNamedAccounts+1 {
		t.Errorf("named %d of %d", len(f.Damaged), f.DamagedCount)
	}
}

// A data key that is wrapped again is the same key, and opens with the old master
// key no more.
func TestSealer_Rewrap(t *testing.T) {
	t.Parallel()
	s, keys, ring := newTestSealer(t)
	e, err := s.Seal("a", model.EntitySecurity, "id", model.FieldPassword, model.NewSecret("p"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Rewrap("a", keys["a"], 2); err == nil {
		t.Error("a master key was used that is not in the ring")
	}
	two := rotated(t, ring)
	s.SetRing(two)
	if _, err := s.Rewrap("b", keys["a"], 2); err == nil {
		t.Error("the key of another account was wrapped")
	}
	if keys["a"], err = s.Rewrap("a", keys["a"], 2); err != nil {
		t.Fatal(err)
	}
	s.SetRing(without(t, two, "", "1"))
	if got, err := s.Open("a", model.EntitySecurity, "id", model.FieldPassword, e); err != nil || got.Reveal() != "p" {
		t.Errorf("without the old master key: %v", err)
	}
	if master, ok := WrappedBy(keys["a"]); !ok || master != 2 {
		t.Errorf("wrapped by %d, %t", master, ok)
	}
}

// The newest key of a ring wraps new data keys only once the operator's account
// has it: other nodes may not have it yet.
func TestSealer_NewDataKey_master(t *testing.T) {
	t.Parallel()
	s, keys, ring := newTestSealer(t)
	var err error
	keys[model.DefaultAccount] = s.NewDataKey(model.DefaultAccount)
	s.SetRing(rotated(t, ring))
	wrapper := func() uint32 {
		t.Helper()
		k := s.NewDataKey("new")
		master, _ := WrappedBy(k)
		return master
	}
	if got := wrapper(); got != 1 {
		t.Errorf("before the rotation: master key %d", got)
	}
	if keys[model.DefaultAccount], err = s.Rewrap(model.DefaultAccount, keys[model.DefaultAccount], 2); err != nil {
		t.Fatal(err)
	}
	if got := wrapper(); got != 2 {
		t.Errorf("after the rotation: master key %d", got)
	}
}

// Check values tell keys apart, and say nothing else.
func TestRing_Keys(t *testing.T) {
	t.Parallel()
	one := rotated(t, &Ring{})
	two, twin := rotated(t, one), rotated(t, one)
	a, b := two.Keys(), twin.Keys()
	if len(a) != 2 || a[0] != one.Keys()[0] || a[0] != b[0] || a[1].Number != 2 || a[1] == b[1] || len(a[1].Check) != 2*checkLen {
		t.Errorf("got %v and %v", a, b)
	}
}
