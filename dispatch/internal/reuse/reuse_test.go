package reuse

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
