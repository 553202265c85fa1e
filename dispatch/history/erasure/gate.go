package erasure

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

const (
	// askTimeout limits each call of the gate to the peers. A peer that does not answer in time is skipped for the
	// same duration.
	askTimeout = 500 * time.Millisecond
	// aloneFor is how long a node that starts without a quorum keeps its history back.
	aloneFor = 15 * time.Second
)

var errBehind = &model.Error{Code: model.CodeUnavailable, Message: "this node is catching up with the cluster's erasures before it shows events: try again, or use another node", RetryAfter: 1}

// Gate says whether a node may show events.
//
// INV erasure-hidden-before-served: a node shows no event while it knows, or a node that it reaches
// knows, of an erasure that it does not hide.
type Gate struct {
	o      *Options
	worker *Worker
	began  time.Time

	rounds atomic.Uint64 // number of rounds of peer calls that have started
	asking chan struct{} // a lock for the fields below; a mutex would stop virtual time in tests
	quorum bool          // a quorum answered in the last round
	heard  time.Time     // the Order of the newest erasure that a peer has reported
	hung   []string      // the peers that are skipped since hungAt
	hungAt time.Time
}

// Serves returns nil if the node may, or else CodeUnavailable. It waits for a second at most.
func (g *Gate) Serves(ctx context.Context) error {
	fresh := g.o.Cluster.Fresh() // first: the plan must not be older
	var heard time.Time
	if !fresh {
		var quorum bool
		if heard, quorum = g.ask(ctx); !quorum && !g.worker.wasCurrent.Load() && time.Since(g.began) < aloneFor {
			return errBehind
		}
	}
	p, err := g.worker.current(ctx)
	if err != nil || heard.After(p.Newest) {
		return errBehind
	}
	return nil
}

// ask returns the Order of the newest erasure that other nodes know, and whether a quorum has answered. Concurrent
// callers share a round of peer calls only if it began after their arrival, because an erasure may have been
// accepted since an earlier round.
func (g *Gate) ask(ctx context.Context) (newest time.Time, quorum bool) {
	before := g.rounds.Load()
	g.asking <- struct{}{}
	defer func() { <-g.asking }()
	if g.rounds.Load() != before {
		return g.heard, g.quorum
	}
	g.rounds.Add(1)
	if time.Since(g.hungAt) >= askTimeout {
		g.hung = nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTimeout) // the answers are for all callers
	defer cancel()
	peers, _ := g.o.Peers()
	members, answers := len(peers)+1, 1
	peers = slices.DeleteFunc(peers, func(id string) bool { return slices.Contains(g.hung, id) })
	silent := peercall.Gather(ctx, g.o.Caller, peers, methodNewest, struct{}{}, func(order time.Time) {
		answers++
		if order.After(g.heard) {
			g.heard = order
		}
	})
	if ctx.Err() != nil {
		g.hung, g.hungAt = append(g.hung, silent...), time.Now()
	}
	g.quorum = 2*answers > members
	return g.heard, g.quorum
}

// Guard returns handlers that reject the calls of other nodes while this one may not show events.
// The caller then names it as unreachable.
func (g *Gate) Guard(handlers map[string]peercall.Handler) map[string]peercall.Handler {
	guarded := make(map[string]peercall.Handler, len(handlers))
	for method, h := range handlers {
		guarded[method] = func(ctx context.Context, from string, body []byte) ([]byte, error) {
			if err := g.Serves(ctx); err != nil {
				return nil, err
			}
			return h(ctx, from, body)
		}
	}
	return guarded
}
