package bufpool

import "testing"

func TestEmptied(t *testing.T) {
	t.Parallel()
	kept := Emptied(append(make([]*int, 0, MaxItems), new(int)))
	if len(kept) != 0 || cap(kept) != MaxItems || kept[:1][0] != nil {
		t.Errorf("kept %d of %d items, the first %v", len(kept), cap(kept), kept[:1])
	}
	if Emptied(make([]int, 0, MaxItems+1)) != nil {
		t.Error("a slice above the limit is kept")
	}
}

// A pool may drop what it is given, so each case is tried often.
func TestLists(t *testing.T) {
	t.Parallel()
	const n = 10
	for size, want := range map[int]bool{n - 1: false, n: true, maxExcess * n: true, maxExcess*n + 1: false} {
		var l Lists[int]
		reused := false
		for range 100 {
			old := make([]int, size)
			l.Put(old)
			got := l.Get(n)
			reused = reused || &got[:n][0] == &old[0]
			if len(got) != 0 {
				t.Fatalf("got %v", got)
			}
		}
		if reused != want {
			t.Errorf("a slice of %d was used for %d items: %v", size, n, reused)
		}
	}
}
