package fleet

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/peercall"
)

const (
	// methodDiskSpace asks a node whether it is ready and has disk space for events.
	methodDiskSpace = "node.room"
	// diskSpaceTimeout limits the wait for the answers to well within a load balancer's timeout.
	diskSpaceTimeout = 500 * time.Millisecond
	// diskSpaceTTL is how long the answers are cached, since anyone may request the readiness check.
	diskSpaceTTL = time.Second
)

// diskSpaceCache caches whether another node has disk space for events.
type diskSpaceCache struct {
	mu    sync.Mutex
	at    time.Time
	found bool
}

// CheckDiskSpace fails while this node's disk is full and another ready node's is not. If all disks are full, all
// nodes stay in the load balancer: operators and polling clients need the API to free space.
func (f *Fleet) CheckDiskSpace(ctx context.Context) error {
	if err := f.o.Disk(); err != nil && f.peerHasSpace(ctx) {
		return err
	}
	return nil
}

func (f *Fleet) peerHasSpace(ctx context.Context) bool {
	f.peerSpace.mu.Lock()
	defer f.peerSpace.mu.Unlock()
	if time.Since(f.peerSpace.at) < diskSpaceTTL {
		return f.peerSpace.found
	}
	// A caller that hangs up must not spoil the answer for the next.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), diskSpaceTimeout)
	defer cancel()
	found := false
	peercall.Gather(ctx, f.o.Caller, f.o.Peers(), methodDiskSpace, struct{}{}, func(has bool) { found = found || has })
	f.peerSpace.at, f.peerSpace.found = time.Now(), found
	return found
}

func (f *Fleet) hasSpace(ctx context.Context) bool {
	return f.o.Disk() == nil && !slices.ContainsFunc(f.o.Ready, func(c api.Check) bool { return c.Run(ctx) != nil })
}
