package partition

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// handoverInterval is the time between two checks of the table, and between two Holding calls to a node,
// while partitions wait for that node.
const handoverInterval = 20 * time.Millisecond

// Holding is a node's unfinished delivery work. Its masks have bit p set for partition p.
type Holding struct {
	// Version is the version of the node's partition table. The node starts no request in a partition that
	// it does not own in that table.
	Version uint64 `json:"version"`
	// Sending marks the partitions with requests in flight that are worth waiting for.
	Sending uint64 `json:"sending"`
	// Settling marks the partitions with outcomes that are not committed. The next owner would repeat
	// those deliveries.
	Settling uint64 `json:"settling"`
}

// Holders asks nodes, including this one, for their Holding.
type Holders interface {
	Holding(ctx context.Context, nodeID string) (Holding, error)
}

// revocation is the state of a partition that has lost its owner and waits for the next.
type revocation struct {
	version  uint64    // of a table in which the partition has no owner
	leaseEnd time.Time // when all leases that were granted without that table have ended
	// from holds the nodes that may still deliver the partition. The value is the time until which a node
	// is waited for regardless of its lease, because it has reported requests in flight.
	from map[string]time.Time
}

// handovers tracks the partitions that are between two owners, as one leader knows them in one term.
type handovers struct {
	holders   Holders
	lease     time.Duration
	confirmed chan struct{} // has a value when a node has confirmed a revocation
	askers    sync.WaitGroup

	mu      sync.Mutex
	seen    model.PartitionTable
	revoked [model.Partitions]revocation
	asking  map[string]bool
}

func newHandovers(holders Holders, lease time.Duration) *handovers {
	return &handovers{holders: holders, lease: lease, confirmed: make(chan struct{}, 1), asking: map[string]bool{}}
}

// step returns the next table on the way from prev to what Assign wants. members must have
// been read after prev: a node without a lease can then get one only together with prev.
//
// INV partition-one-sender: a slot is revoked first, and gets its next owner when the last one
// has confirmed that or can hold no lease from before.
func (h *handovers) step(ctx context.Context, prev model.PartitionTable, members []Member) model.PartitionTable {
	next := Assign(prev, members)
	//mutant:moved-without-revoking
	if h.lease == 0 {
		return next
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.observe(prev, members)
	for p, was := range prev.Slots {
		//mutant:revoked-without-waiting
		waits := h.waits(ctx, p, members)
		if waits || was.Owner != "" && next.Slots[p] != was {
			next.Slots[p] = model.Assignment{Epoch: was.Epoch}
		}
	}
	if next.Slots == prev.Slots {
		return prev
	}
	return next
}

// observe records the slots that were revoked since the last table. A lease that is granted from now on
// takes effect only together with t, so all other leases have ended after one lease time. h.mu is held.
func (h *handovers) observe(t model.PartitionTable, members []Member) {
	end := time.Now().Add(h.lease + h.lease/10) // clocks run at different rates
	for p, slot := range t.Slots {
		switch was := h.seen.Slots[p]; {
		case slot == was:
		case slot.Owner != "":
			h.revoked[p] = revocation{}
		case slot.Epoch == was.Epoch:
			h.revoked[p] = revocation{t.Version, end, map[string]time.Time{was.Owner: {}}}
		default: // by another leader, so any node may have had it
			h.revoked[p] = revocation{t.Version, end, map[string]time.Time{}}
			//mutant:handover-forgotten
			for _, m := range members {
				h.revoked[p].from[m.NodeID] = time.Time{}
			}
		}
	}
	h.seen = t
}

// waits reports whether a node may still deliver the revoked partition p, and starts asking each such node
// for its Holding. h.mu is held.
func (h *handovers) waits(ctx context.Context, p int, members []Member) bool {
	r, now := h.revoked[p], time.Now()
	for id, sending := range r.from {
		leased := !now.After(r.leaseEnd) && slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == id && !m.LeaseExpired })
		if !leased && now.After(sending) {
			delete(r.from, id)
		} else if h.holders != nil && !h.asking[id] {
			h.asking[id] = true
			h.askers.Go(func() { h.ask(ctx, id) })
		}
	}
	return len(r.from) > 0
}

// ask polls a node's Holding for as long as partitions wait for that node.
func (h *handovers) ask(ctx context.Context, id string) {
	for ctx.Err() == nil {
		call, cancel := context.WithTimeout(ctx, h.lease)
		holding, err := h.holders.Holding(call, id)
		cancel()
		if err != nil { // it is unreachable, so its lease decides
			holding = Holding{}
		}
		if !h.take(id, holding) {
			return
		}
		job.Sleep(ctx, handoverInterval)
	}
}

// take applies the answer of a node, and reports whether slots still wait for it.
func (h *handovers) take(id string, holding Holding) (more bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for p, r := range h.revoked {
		_, waits := r.from[id]
		switch {
		case !waits:
			continue
		case holding.Sending>>p&1 == 1: // leave time for its next answer, and for the outcome
			r.from[id] = time.Now().Add(h.lease / 2)
		case holding.Version >= r.version && holding.Settling>>p&1 == 0:
			delete(r.from, id)
			job.Offer(h.confirmed, struct{}{})
			continue
		}
		more = true
	}
	if !more {
		delete(h.asking, id)
	}
	return more
}

// due reports whether slots of t wait for a confirmation or for the end of a lease.
func due(t *model.PartitionTable, members []Member) bool {
	return slices.ContainsFunc(t.Slots[:], func(a model.Assignment) bool {
		return a.Owner == "" && a.Epoch > 0 || silent(members, a.Owner)
	})
}
