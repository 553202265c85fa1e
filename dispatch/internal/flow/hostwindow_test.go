package flow

import (
	"testing"
	"time"
)

func TestHostWindow(t *testing.T) {
	t.Parallel()
	var w HostWindow
	after := func(what string, times, want int, f func()) {
		t.Helper()
		for range times {
			f()
		}
		if got := w.Limit(); got != want {
			t.Errorf("%s: %d, want %d", what, got, want)
		}
	}
	after("little used", 100, InitialHostWindow, func() { w.Grow(0, InitialHostWindow/2) })
	after("slow", 1000, SlowHostWindow, func() { w.Grow(SlowResponse, w.Limit()) })
	after("fast", 1000, SlowHostWindow+1000, func() { w.Grow(SlowResponse-1, w.Limit()) })
	after("slow again", 2000, SlowHostWindow, func() { w.Grow(SlowResponse, w.Limit()) })
	began := time.Now()
	after("cut by requests that ran together", 2, SlowHostWindow/2, func() { w.Cut(began, began.Add(time.Second)) })
	after("narrowed", 100, InitialHostWindow, w.Narrow)
}
