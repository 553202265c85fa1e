package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// heapHeadroom is how much garbage the heap may hold beside what is live. Go
	// lets it be as much as what is live, so with a backlog of millions a node
	// would take twice the memory that it needs.
	heapHeadroom = 64 << 20
	// stackHeadroom is how much garbage a busy node may hold for each byte of its stacks, if that
	// is more. They grow with its connections, and so does the work of a collection. A backlog,
	// which has few pointers, adds to neither.
	stackHeadroom = 3
	heapInterval  = 2 * time.Second
	// busyBytes allocated within heapInterval make a node busy. Its small heap may then
	// use the headroom too, instead of being collected twenty times a second.
	busyBytes = 8 << 20

	busyGCPercent = 800
	idleGCPercent = 100 // as Go has it
	minGCPercent  = 20  // as often as the collector can bear
)

// gcPercent is the growth of the heap over what is live, in percent, at which
// the collector runs next.
func gcPercent(live, stacks uint64, busy bool) int {
	most, headroom := uint64(idleGCPercent), uint64(heapHeadroom)
	if busy {
		most, headroom = busyGCPercent, max(headroom, stackHeadroom*stacks)
	}
	return int(max(minGCPercent, min(most, 100*headroom/max(1, live))))
}

// paceHeap keeps the garbage within its headroom until ctx ends. It does
// nothing where the operator has set GOGC.
func paceHeap(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	tick := time.NewTicker(heapInterval)
	defer tick.Stop()
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	var allocated uint64 // at the last tick
	busy, collected := false, nextCollection()
	for now := idleGCPercent; ; {
		ticked := false
		select {
		case <-tick.C:
			ticked = true
		case <-collected: // what is live may have grown much since the last tick
			collected = nextCollection()
		case <-ctx.Done():
			return
		}
		metrics.Read(sample)
		total := sample[1].Value.Uint64()
		if busy = total-allocated > busyBytes || busy && !ticked; ticked {
			allocated = total
		}
		if p := gcPercent(sample[0].Value.Uint64(), sample[2].Value.Uint64(), busy); p != now {
			debug.SetGCPercent(p)
			now = p
		}
	}
}

// nextCollection returns a channel that is closed after the collector has run.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new([32]byte), func(c chan struct{}) { close(c) }, done)
	return done
}
