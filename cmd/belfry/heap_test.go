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
		if got := (&pace{live: live, stacks: heapHeadroom, relief: maxRelief, memory: 1 << 40}).gcPercent(); got != want {
			t.Errorf("with %d bytes live: got %d, want %d", live, got, want)
		}
	}
	for live, want := range map[uint64]int{0: 800, heapHeadroom / 4: 400, heapHeadroom: 100, 2 * heapHeadroom: 50} {
		if got := (&pace{live: live, stacks: heapHeadroom / stackHeadroom, busy: true}).gcPercent(); got != want {
			t.Errorf("busy, with %d bytes live: got %d, want %d", live, got, want)
		}
	}
	if got := (&pace{live: 2 * heapHeadroom, stacks: heapHeadroom, busy: true}).gcPercent(); got != 100*stackHeadroom/2 {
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

// A costly collector gets more headroom, as far as the machine has memory for it, and gives it back.
func TestPace_relief(t *testing.T) {
	t.Parallel()
	shares := []float64{costlyShare, 0.2, 0.2, 0.2, cheapShare, 0, 0, 0}
	for memory, want := range map[uint64][]int{
		256 << 20: {100, 100, 100, 100, 100, 100, 100, 100},
		2 << 30:   {100, 200, 200, 200, 200, 200, 100, 100},
		64 << 30:  {100, 200, 400, 400, 400, 200, 100, 100},
	} {
		p := pace{memory: memory, live: heapHeadroom, busy: true, relief: 1}
		for i, share := range shares {
			p.collected(share)
			if p.gcPercent() != want[i] {
				t.Errorf("with %d MiB, step %d: got %d, want %d", memory>>20, i, p.gcPercent(), want[i])
			}
		}
	}
}
