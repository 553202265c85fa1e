package main

import (
	"runtime"
	"runtime/metrics"
	"testing"
)

func TestGCPercent(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{
		0: 100, 1 << 20: 100, heapHeadroom: 100, heapHeadroom + heapHeadroom/2: 66, 2 * heapHeadroom: 50, 5 * heapHeadroom: 20, 1 << 40: 20,
	} {
		if got := gcPercent(live, heapHeadroom, false); got != want {
			t.Errorf("with %d bytes live: got %d, want %d", live, got, want)
		}
	}
	for live, want := range map[uint64]int{0: 800, heapHeadroom / 4: 400, heapHeadroom: 100, 2 * heapHeadroom: 50} {
		if got := gcPercent(live, heapHeadroom/stackHeadroom, true); got != want {
			t.Errorf("busy, with %d bytes live: got %d, want %d", live, got, want)
		}
	}
	if got := gcPercent(2*heapHeadroom, heapHeadroom, true); got != 100*stackHeadroom/2 {
		t.Errorf("busy, with many connections: got %d", got)
	}
	collected := nextCollection()
	runtime.GC()
	<-collected
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	if sample[0].Value.Kind() != metrics.KindUint64 {
		t.Error("the runtime does not tell how much of the heap is live")
	}
}
