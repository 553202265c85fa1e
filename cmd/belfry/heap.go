package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"example.com/belfry/cmd/internal/node"
)

const (
	// heapHeadroom is how much garbage the heap may hold beside what is live. Go
	// lets it be as much as what is live, so with a backlog of millions a node
	// would take twice the memory that it needs.
	heapHeadroom = 64 << 20
	// stackHeadroom is how much garbage a busy node may hold for each byte of its stacks, if that
	// is more. They grow with its requests in flight, as does the work of a collection. A backlog,
	// which has few pointers, adds to neither.
	stackHeadroom = 4
	// While the collector takes more than costlyShare of the processors, the headroom doubles, up to
	// maxRelief times and 1/reliefPart of the machine's memory. Below cheapShare it halves.
	costlyShare, cheapShare = 0.06, 0.028
	maxRelief, reliefPart   = 4, 16

	heapInterval = 2 * time.Second
	// busyBytes allocated within heapInterval make a node busy. Its small heap may then
	// use the headroom too, instead of being collected twenty times a second.
	busyBytes = 8 << 20

	busyGCPercent = 800
	idleGCPercent = 100 // as Go has it
	minGCPercent  = 20  // as often as the collector can bear
)

// pace is what the headroom depends on.
type pace struct {
	memory       uint64 // of the machine
	live, stacks uint64
	busy         bool
	relief       uint64 // a factor, at least 1
}

// gcPercent is the growth of the heap over what is live, in percent, at which
// the collector runs next.
func (p *pace) gcPercent() int {
	most, headroom := uint64(idleGCPercent), uint64(heapHeadroom)
	if p.busy {
		most, headroom = busyGCPercent, max(headroom, stackHeadroom*p.stacks)
		headroom = max(headroom, min(headroom*p.relief, p.memory/reliefPart))
	}
	return int(max(minGCPercent, min(most, 100*headroom/max(1, p.live))))
}

// collected adjusts the relief to the collector's share of the processors.
func (p *pace) collected(share float64) {
	switch {
	case share > costlyShare:
		p.relief = min(maxRelief, 2*p.relief)
	case share < cheapShare:
		p.relief = max(1, p.relief/2)
	}
}

// paceHeap keeps the garbage within its headroom until ctx ends. It does
// nothing where the operator has set GOGC.
func paceHeap(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	tick := time.NewTicker(heapInterval)
	defer tick.Stop()
	sample := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		// The runtime updates these when a collection ends.
		{Name: "/cpu/classes/gc/total:cpu-seconds"},
		{Name: "/cpu/classes/gc/mark/idle:cpu-seconds"},
		{Name: "/cpu/classes/total:cpu-seconds"},
	}
	var allocated uint64       // at the last tick
	var spent, elapsed float64 // at the last adjustment
	p, collected := pace{relief: 1}, nextCollection()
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
		p.busy = total-allocated > busyBytes || p.busy && !ticked
		if ticked {
			allocated = total
		}
		if gc, all := sample[3].Value.Float64()-sample[4].Value.Float64(), sample[5].Value.Float64(); ticked && all > elapsed {
			if p.memory == 0 { // most commands have ended by now
				p.memory = node.Memory()
			}
			p.collected((gc - spent) / (all - elapsed))
			spent, elapsed = gc, all
		}
		p.live, p.stacks = sample[0].Value.Uint64(), sample[2].Value.Uint64()
		if percent := p.gcPercent(); percent != now {
			debug.SetGCPercent(percent)
			now = percent
		}
	}
}

// nextCollection returns a channel that is closed after the collector has run.
func nextCollection() <-chan struct{} {
	done := make(chan struct{})
	runtime.AddCleanup(new([32]byte), func(c chan struct{}) { close(c) }, done)
	return done
}
