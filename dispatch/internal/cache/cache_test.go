package cache

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// INV cache-bounded.
func TestExpiring_size(t *testing.T) {
	t.Parallel()
	m := NewExpiring[int, int](10, time.Hour)
	for k := range 10 {
		m.Add(k, k)
	}
	if m.Len() != 10 {
		t.Errorf("at the limit it has %d values", m.Len())
	}
	for k := 10; k < 100; k++ {
		if _, ok := m.Get(0); !ok {
			t.Fatalf("the value in use was forgotten for number %d", k)
		}
		m.Add(k, k)
		if m.Len() > 10 {
			t.Fatalf("%d values, the limit is 10", m.Len())
		}
	}
}

// INV cache-bounded.
func TestExpiring_idle(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := NewExpiring[string, int](10, time.Minute)
		for range 2 { // the timer starts again after it has run out
			m.Add("once", 1)
			m.Add("often", 2)
			for range 5 {
				time.Sleep(time.Minute - 1)
				if v, _ := m.Get("often"); v != 2 {
					t.Fatal("forgotten before its time")
				}
			}
			if m.Len() != 1 {
				t.Errorf("%d values, want the one in use", m.Len())
			}
			time.Sleep(2 * time.Minute)
			synctest.Wait()
			if m.Len() != 0 {
				t.Errorf("%d values outlive their use", m.Len())
			}
		}
	})
}

func TestLRU_RemoveFunc(t *testing.T) {
	t.Parallel()
	var removed []int
	c := New(4, func(k int, _ string) { removed = append(removed, k) })
	for k, account := range []string{"a", "b", "a", "b"} {
		c.Add(k, account)
	}
	c.RemoveFunc(func(_ int, account string) bool { return account == "a" })
	if !slices.Equal(removed, []int{0, 2}) || !slices.Equal(c.Keys(), []int{1, 3}) {
		t.Errorf("removed %v and kept %v, want the other account's entries kept in their order", removed, c.Keys())
	}
}

// Not parallel: AllocsPerRun counts the allocations of all goroutines.
func TestExpiring_hitDoesNotAllocate(t *testing.T) {
	c := NewExpiring[string, int](10, time.Hour)
	c.Add("a", 1)
	c.Add("b", 2)
	if n := testing.AllocsPerRun(100, func() { c.Get("a"); c.Get("b") }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
