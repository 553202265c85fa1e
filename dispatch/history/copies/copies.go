// Package copies keeps every history record on a second node, outside the raft log, and
// restores the second copy when a node is replaced. [New] returns the node's [Copies]. See
// DESIGN.md.
package copies

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// Promise is how long a record may be on one node only.
	Promise = 5 * time.Second
	// RepairBytesPerSecond is the pace at which a node sends the older segments of one log.
	RepairBytesPerSecond = 16 << 20

	// holders is how many nodes have a segment.
	holders = 2
	// streamEvery is how often new records are sent, and recentFor how long a sealed
	// segment counts as new.
	streamEvery = 200 * time.Millisecond
	recentFor   = time.Minute
	// repairEvery is how often a node looks for older segments to send, and roundFor how
	// long it sends before it asks for reports again.
	repairEvery = time.Second
	roundFor    = 2 * time.Second
	// reportEvery is the pause between reports while something changes, quietReport while nothing does.
	reportEvery = 500 * time.Millisecond
	quietReport = time.Minute
	// maxLosses go in one report.
	maxLosses = 20 * history.MaxLosses
	// chunkBytes go in one call, which takes callTimeout at most.
	chunkBytes  = 256 << 10
	callTimeout = 2 * time.Second
	// refusedFor is how long a node that has no room gets no chunk.
	refusedFor = 10 * time.Second
	// warnEvery is how often a node logs that no other node has space for its copies.
	warnEvery = time.Hour
	// leaveTimeout bounds the copying at a stop, removalWait the wait for it before a removal.
	leaveTimeout = 5 * time.Second
	removalWait  = 2 * time.Second
	// settleAfter is how long a log must be gone before anything counts as lost with it:
	// a node that stops may still be sending. maxFormer such logs wait for a member that is away.
	settleAfter = 2 * leaveTimeout
	maxFormer   = 16
	// repairedAfter is how long a node must be unreachable until the others have recreated its last records.
	// activePrecision is the precision with which the state file stores when these records may begin.
	repairedAfter   = time.Minute
	activePrecision = 10 * time.Minute
	// saveEvery is the shortest time between two writes of the state file, unless its active peers change.
	saveEvery = 10 * time.Second

	methodReport = "report"
	methodChunk  = "chunk"
)

// Log is what is needed of a history.Log.
type Log interface {
	ID() string
	Sync() error
	CheckFiles()
	Segments() []history.Segment
	Merged(id uint64) bool
	Room() history.Room
	Export(id, version uint64, offset int64, most int) (history.Chunk, error)
	Import(c history.Chunk) error
	Drop(id uint64) error
	Gaps(account string) []event.Gap
	Losses() []history.Loss
	AddLosses(ls ...history.Loss)
}

// Source is a log to copy.
type Source struct {
	// Name is the same on all nodes.
	Name string
	Log  Log
	// StatePath is the path of the file that remembers which nodes have which segments.
	StatePath string
}

// Member is another node of the cluster.
type Member struct {
	NodeID         string
	Live, Draining bool
}

// Options configures Copies.
type Options struct {
	NodeID  string
	Sources []Source
	Caller  peercall.Caller
	// Members returns the other members.
	Members func() []Member
	// Now returns the cluster's time, with which records are dated. Agreed reports whether that time is known yet.
	Agreed     func() bool
	Now        func() time.Time
	Logger     hclog.Logger
	Registerer prometheus.Registerer
}

// Copies sends this node's history to others, and takes theirs.
type Copies struct {
	o       Options
	copiers []*copier
}

// New reads the state files. Nothing is sent before Run.
func New(o Options) *Copies {
	c, f := &Copies{o: o}, promauto.With(o.Registerer)
	sent := f.NewCounter(prometheus.CounterOpts{Name: "belfry_history_copied_bytes_total", Help: "Bytes of history sent to other nodes."})
	for _, s := range o.Sources {
		c.copiers = append(c.copiers, newCopier(&c.o, s, sent))
	}
	f.NewGaugeFunc(prometheus.GaugeOpts{Name: "belfry_history_uncopied_bytes", Help: "Bytes of history that only this node has. 0 in a cluster of one."},
		func() float64 { return float64(c.Health().UncopiedBytes) })
	f.NewGaugeFunc(prometheus.GaugeOpts{Name: "belfry_history_copies_complete", Help: "1 if all history is on two nodes and all members respond, so that any one node can be replaced."},
		func() float64 {
			if c.Health().State == Copied {
				return 1
			}
			return 0
		})
	return c
}

// Handlers serve the calls of other nodes, by method.
func (c *Copies) Handlers() map[string]peercall.Handler {
	handlers := map[string]peercall.Handler{}
	for _, x := range c.copiers {
		handlers[x.method(methodReport)], handlers[x.method(methodChunk)] = x.serveReport, x.serveChunk
	}
	return handlers
}

// Run copies until ctx ends. It then sends what is left, so it must end before the peer port closes.
func (c *Copies) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	for _, x := range c.copiers {
		wg.Go(func() { x.run(ctx) })
	}
	wg.Wait()
	return nil
}

// Whole reports whether the members that are not away have all history, or have a gap for
// what they lack. It asks no other node.
func (c *Copies) Whole(away []string) bool {
	return !slices.ContainsFunc(c.copiers, func(x *copier) bool { return !x.whole(away) })
}

// State says whether the history would survive the loss of any one node. Its values are those of the API.
type State string

// The values of State.
const (
	Copied   State = "COPIED"    // all history is on two nodes
	Copying  State = "COPYING"   // some history is on one node only
	Waiting  State = "WAITING"   // a node has not reported which history it holds
	NoCopies State = "NO_COPIES" // the cluster has one node
)

// Health describes how much of the history has a copy on a second node.
type Health struct {
	State         State
	UncopiedBytes int64    // of the history that only this node has
	WaitingFor    []string // the nodes that have not reported
}

// Health says whether any one node can be replaced without losing history, as far as this node knows.
func (c *Copies) Health() Health {
	if len(c.o.Members()) == 0 {
		return Health{State: NoCopies}
	}
	h := Health{State: Copied}
	for _, x := range c.copiers {
		x.source.Log.CheckFiles()
		x.look()
		x.mu.Lock()
		own := x.uncopied()
		h.UncopiedBytes += own
		copying := own > 0 || x.self.Migrating
		for id, p := range x.peers {
			// The second holder's report may be behind, and Whole goes by that.
			copying = copying || p.Uncopied > 0 || p.Migrating || len(p.missingFrom(x.present([]string{id}))) > 0
			copying = copying || len(p.Segments.best(func(s segment) bool { return x.needsCopy(&p.holdings, s) })) > 0
			if !p.Live || !p.reachable || p.acked.Boot != x.stamp.Boot {
				h.WaitingFor = append(h.WaitingFor, id)
			}
		}
		x.mu.Unlock()
		if copying {
			h.State = Copying
		}
	}
	slices.Sort(h.WaitingFor)
	if len(h.WaitingFor) > 0 {
		h.State, h.WaitingFor = Waiting, slices.Compact(h.WaitingFor)
	}
	return h
}

// CheckRemoval returns CodeConflict if a running node still has history that no other has
// after a short wait. A node that does not respond can be removed: waiting would not save its history.
func (c *Copies) CheckRemoval(ctx context.Context, nodeID string) error {
	if slices.ContainsFunc(c.o.Members(), func(m Member) bool { return m.NodeID == nodeID && !m.Live }) {
		return nil
	}
	for began := time.Now(); ; {
		var alone bool
		for _, x := range c.copiers {
			alone = x.holdsAlone(ctx, nodeID) || alone
		}
		if !alone {
			return nil
		}
		if time.Since(began) >= removalWait || !job.Sleep(ctx, reportEvery) {
			return model.Errorf(model.CodeConflict, "node %s has history that no other node has yet; try again when it is copied, or stop the node first to give up that history", nodeID)
		}
	}
}

// holdsAlone asks a node whether it has history that no other has.
func (c *copier) holdsAlone(ctx context.Context, nodeID string) bool {
	c.refresh(ctx, nodeID)
	c.mu.Lock()
	defer c.mu.Unlock()
	if nodeID == c.o.NodeID {
		return c.uncopied() > 0 || c.self.Migrating && len(c.peers) > 0
	}
	p := c.peers[nodeID]
	return p != nil && p.reachable && (p.Uncopied > 0 || p.Migrating)
}
