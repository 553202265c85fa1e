package outage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

func (t *Tracker) die(account, profileID string, n int) {
	for range n {
		t.Died(&Death{Account: account, ProfileID: profileID})
	}
}

// counts reports the deaths, and returns the counts of an account's reported notices.
func (t *Tracker) counts(account string) (counts []int) {
	t.Apply(&Change{Report: true, ToAccounts: true}, epoch, nil)
	for _, n := range t.Deaths.Reported()[account] {
		counts = append(counts, n.Count)
	}
	return counts
}

// INV outage-deaths-bounded.
func TestDeaths_limits(t *testing.T) {
	t.Parallel()
	l, singly := New(), slices.Repeat([]int{1}, MaxSingly)
	l.maxNotices = 2*MaxSingly + 3
	l.die("at", "p", MaxSingly)
	l.die("above", "p", MaxSingly+1)
	l.die("above", "q", 5)
	l.die("crowded", "p", 3)
	for account, want := range map[string][]int{"at": singly, "above": slices.Concat(singly[1:], []int{2, 5}), "crowded": {1, 2}} {
		if got := l.counts(account); !slices.Equal(got, want) {
			t.Errorf("%s: the counts are %v, want %v", account, got, want)
		}
	}
	for range 1000 { // while nothing is published
		l.die("at", "p", 1)
		l.counts("at")
	}
	l.Apply(&Change{DeathsTold: []DeathsTold{{"at", MaxSingly}}}, epoch, nil)
	if got := l.counts("at"); !slices.Equal(got, []int{1000}) {
		t.Errorf("after a wait, the counts are %v", got)
	}
}

func TestDeaths_command(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		c           Change
		settlements int
		ok          bool
	}{
		"the last settlement": {Change{Deaths: []SettledDeath{{Settlement: 1}}}, 2, true},
		"one after the last":  {Change{Deaths: []SettledDeath{{Settlement: 2}}}, 2, false},
		"no settlement":       {Change{Deaths: []SettledDeath{{}}}, 0, false},
		"the most accounts":   {Change{DeathsTold: make([]DeathsTold, MaxStep)}, 0, true},
		"one more":            {Change{DeathsTold: make([]DeathsTold, MaxStep+1)}, 0, false},
	} {
		r := codec.NewReader(tc.c.Append(nil))
		ReadChange(r, tc.settlements)
		if (r.Done() == nil) != tc.ok {
			t.Errorf("%s: %v", name, r.Done())
		}
	}
}

// INV outage-deaths-counted-once, through commands and rows.
func TestDeaths_model(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		r, l, rows := rand.New(rand.NewPCG(seed, 0)), New(), map[string][]byte{}
		died, seen := map[Key]int{}, map[uint64]DeathNotice{}
		for i := 0; i < 200 || l.Deaths.Waiting() > 0; i++ {
			l.Level = model.LevelFive + uint64(min(i/10, 1))
			c := Change{ToAccounts: r.IntN(4) > 0, Report: true}
			for account, notices := range l.Deaths.Reported() {
				for _, n := range notices {
					if before, again := seen[n.Number]; again && before != *n {
						t.Fatalf("seed %d: %+v has become %+v", seed, before, n)
					}
					seen[n.Number] = *n
				}
				if i%3 == 0 { // all of them, or a part
					c.DeathsTold = append(c.DeathsTold, DeathsTold{account, notices[len(notices)-1].Number - uint64(i%2)})
				}
			}
			for j := r.IntN(150); j > 0 && i < 200; j-- {
				d := Death{fmt.Sprint(r.IntN(2)), fmt.Sprint(r.IntN(3)), DeliveryRef{"e", fmt.Sprint(i, j)}, j, Failure{"temporary", 500, ""}}
				c.Deaths = append(c.Deaths, SettledDeath{d, j})
				if j%5 > 0 && l.Level == model.LevelSix {
					died[Key{Account: d.Account, ProfileID: d.ProfileID}]++
				}
			}
			reader := codec.NewReader(c.Append(nil))
			if got := ReadChange(reader, 150); !slices.Equal(c.Deaths, got.Deaths) || !slices.Equal(c.DeathsTold, got.DeathsTold) || reader.Done() != nil {
				t.Fatalf("a change is read as another: %v\n%s", reader.Done(), cmp.Diff(c, got))
			}
			l.Apply(&c, epoch, func(settlement int) bool { return settlement%5 > 0 })
			if c.ToAccounts && l.Deaths.Due() {
				t.Fatalf("seed %d: notices are due after a report", seed)
			}
			if i%70 == 69 {
				l = reopen(t, l, rows)
			}
		}
		counted := map[Key]int{}
		for n := range maps.Values(seen) {
			counted[Key{Account: n.Account, ProfileID: n.ProfileID}] += n.Count
		}
		reopen(t, l, rows)
		if !maps.Equal(died, counted) || len(rows) != 1 {
			t.Errorf("seed %d: %v have died, %v were counted, and %d rows are left", seed, died, counted, len(rows))
		}
	}
}
