package fleet

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/query"
)

const (
	// methodRoom asks a node whether it is ready and has disk space for events.
	methodRoom = "node.room"
	// roomTimeout bounds the wait for the answers, to well within a load balancer's timeout.
	roomTimeout = 500 * time.Millisecond
	// roomInterval is how long the answers are cached, since anyone may ask for them.
	roomInterval = time.Second
)

// peerRoom caches whether another node has room.
type peerRoom struct {
	mu    sync.Mutex
	at    time.Time
	found bool
}

// CheckRoom fails while this node's disk is full and another ready node's is not. If all are full,
// all stay in the load balancer: operators and polling clients need the API to make room.
func (f *Fleet) CheckRoom(ctx context.Context) error {
	if err := f.o.Disk(); err != nil && f.peerHasRoom(ctx) {
		return err
	}
	return nil
}

func (f *Fleet) peerHasRoom(ctx context.Context) bool {
	f.room.mu.Lock()
	defer f.room.mu.Unlock()
	if time.Since(f.room.at) < roomInterval {
		return f.room.found
	}
	// A caller that hangs up must not spoil the answer for the next.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), roomTimeout)
	defer cancel()
	found := false
	query.Gather(ctx, f.o.Caller, f.o.Peers(), methodRoom, struct{}{}, func(has bool) { found = found || has })
	f.room.at, f.room.found = time.Now(), found
	return found
}

func (f *Fleet) hasRoom(ctx context.Context) bool {
	return f.o.Disk() == nil && !slices.ContainsFunc(f.o.Ready, func(c api.Check) bool { return c.Run(ctx) != nil })
}
