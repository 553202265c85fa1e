package flow

import (
	"testing"
	"time"
)

func TestWindow_growsBackToItsBound(t *testing.T) {
	t.Parallel()
	var w Window
	now := time.Unix(1000, 0)
	for got := InitialWindow; got <= 20; got++ {
		if w.Limit(20) != got {
			t.Fatalf("after %d answers: got %d, want %d", got-InitialWindow, w.Limit(20), got)
		}
		w.Grow(20)
	}
	w.Cut(20, now, now.Add(time.Second))
	w.Cut(20, now, now.Add(2*time.Second)) // began before the cut: the same sign
	if got := w.Limit(20); got != 10 {
		t.Fatalf("after one cut: got %d, want 10", got)
	}
	for range 10 {
		now = now.Add(10 * time.Second)
		w.Cut(20, now, now)
	}
	if got := w.Limit(20); got != 1 {
		t.Fatalf("after ten more: got %d, want 1", got)
	}
	n := 0
	for ; !w.full && n < 1000; n++ {
		w.Grow(20)
	}
	if n < 150 || n > 250 || w.Limit(20) != 20 {
		t.Errorf("back at %d after %d successes, want 20 after about 20*20/2", w.Limit(20), n)
	}
}
