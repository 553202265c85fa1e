package recent

import (
	"testing"
	"testing/synctest"
	"time"
)

// INV recent-bounded.
func TestMap_size(t *testing.T) {
	t.Parallel()
	m := New[int, int](10, time.Hour)
	for k := range 10 {
		m.Put(k, k)
	}
	if m.Len() != 10 {
		t.Errorf("at the limit it has %d values", m.Len())
	}
	for k := 10; k < 100; k++ {
		if _, ok := m.Get(0); !ok {
			t.Fatalf("the value in use was forgotten for number %d", k)
		}
		if m.Put(k, k); m.Len() > 10 {
			t.Fatalf("%d values, the limit is 10", m.Len())
		}
	}
}

// INV recent-bounded.
func TestMap_idle(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := New[string, int](10, time.Minute)
		for range 2 { // the timer starts again after it has run out
			m.Put("once", 1)
			m.Put("often", 2)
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
			if synctest.Wait(); m.Len() != 0 {
				t.Errorf("%d values outlive their use", m.Len())
			}
		}
	})
}
