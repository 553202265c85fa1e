// Package fleet asks all nodes of the cluster about themselves, and answers them for this one. [Fleet]
// collects their health and state digests, and [Drift] compares their shared settings.
package fleet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

const (
	// methodHealth and methodDigest ask a node how it is, and for the digest of
	// its state.
	methodHealth = "node.health"
	methodDigest = "node.digest"
	// digestTimeout is how long a node may take for one digest, with waiting for
	// its turn. A million accounts need half of it.
	digestTimeout = 20 * time.Second
)

// Digester returns the digest of a state with its index.
type Digester func(ctx context.Context) (index uint64, sum [32]byte, err error)

// Options configures a Fleet.
type Options struct {
	NodeID string
	// Status returns the health of this node, without the results of the checks.
	Status func(ctx context.Context) client.NodeHealth
	// Ready are the checks that make the node unready when they fail, Warnings the others.
	Ready, Warnings []api.Check
	// Disk returns an error while the node has no disk space for events.
	Disk func() error
	// States has the node's replicated states, by the name that the API has for their group.
	States map[string]Digester
	Caller peercall.Caller
	// Peers returns the ids of the other members.
	Peers  func() []string
	Logger hclog.Logger
}

// Fleet implements the API's Fleet.
type Fleet struct {
	o         Options
	now       func() time.Time // the clock that this node reports
	turn      chan struct{}    // capacity 1: a digest reads a whole state
	peerSpace diskSpaceCache
}

// New returns the Fleet of a node.
func New(o Options) *Fleet { return &Fleet{o: o, now: time.Now, turn: make(chan struct{}, 1)} }

// Handlers serve the calls of other nodes, by method.
func (f *Fleet) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{
		methodHealth:    peercall.Answer(func(ctx context.Context, _ struct{}) (client.NodeHealth, error) { return f.health(ctx), nil }),
		methodDigest:    peercall.Answer(f.serveDigest),
		methodDiskSpace: peercall.Answer(func(ctx context.Context, _ struct{}) (bool, error) { return f.hasSpace(ctx), nil }),
	}
}

// health returns that of this node.
func (f *Fleet) health(ctx context.Context) client.NodeHealth {
	h := f.o.Status(ctx)
	h.NodeID, h.Ready = f.o.NodeID, true
	for _, c := range f.o.Ready {
		if err := c.Run(ctx); err != nil && h.Ready {
			h.Ready, h.NotReady = false, err.Error()
		}
	}
	for _, c := range f.o.Warnings {
		if err := c.Run(ctx); err != nil {
			h.Warnings = append(h.Warnings, err.Error())
		}
	}
	h.At = f.now().UTC() // last, so that the time that all this took does not count as clock offset
	return h
}

// Health gathers the health of all nodes.
func (f *Fleet) Health(ctx context.Context) client.ClusterHealth {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	h := client.ClusterHealth{At: time.Now().UTC(), Nodes: []client.NodeHealth{f.health(ctx)}}
	sent := time.Now()
	h.Unreachable = peercall.Gather(ctx, f.o.Caller, f.o.Peers(), methodHealth, struct{}{}, func(n client.NodeHealth) {
		n.ClockOffsetMs, n.ClockErrorMs = offset(sent, time.Now(), n.At)
		h.Nodes = append(h.Nodes, n)
	})
	slices.SortFunc(h.Nodes, func(a, b client.NodeHealth) int { return cmp.Compare(a.NodeID, b.NodeID) })
	addLag(h.Nodes)
	h.History, h.Backups = history(h), backups(h.Nodes)
	return h
}

// backups returns the backup health of the node with the newest backup. Some nodes may have no backup schedule.
func backups(nodes []client.NodeHealth) (newest client.BackupHealth) {
	for _, n := range nodes {
		if newest.IntervalSeconds == 0 || n.Backups.LastAt.After(newest.LastAt) {
			newest = n.Backups
		}
	}
	return newest
}

// history returns the worst state that a node reports, since one may know of a loss before the others.
func history(h client.ClusterHealth) client.HistoryHealth {
	worse := []client.HistoryState{client.HistoryCopied, client.HistoryCopying, client.HistoryWaiting, client.HistoryNoCopies}
	all, worst := client.HistoryHealth{WaitingFor: slices.Clone(h.Unreachable)}, 0
	if len(h.Unreachable) > 0 {
		worst = slices.Index(worse, client.HistoryWaiting)
	}
	for _, n := range h.Nodes {
		worst = max(worst, slices.Index(worse, n.History.State))
		all.UncopiedBytes += n.History.UncopiedBytes
		all.WaitingFor = append(all.WaitingFor, n.History.WaitingFor...)
	}
	slices.Sort(all.WaitingFor)
	all.State, all.WaitingFor = worse[worst], slices.Compact(all.WaitingFor)
	return all
}

// offset returns by how many milliseconds a peer's clock is ahead, and the margin of error.
// The peer read at from its clock between sent and received.
func offset(sent, received, at time.Time) (ahead, margin *float64) {
	// Wall clocks are compared, but the time between is measured.
	took := received.Sub(sent)
	middle := sent.Round(0).Add(took / 2)
	a, w := milliseconds(at.Sub(middle)), milliseconds(took/2)
	return &a, &w
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// addLag counts what the nodes have not applied of what the leader of each
// group says is committed. Of two that say they lead, the later counts.
func addLag(nodes []client.NodeHealth) {
	leaders := map[string]client.GroupHealth{}
	for _, n := range nodes {
		for _, g := range n.Groups {
			if l, ok := leaders[g.Group]; g.Role == cluster.RoleLeader && (!ok || g.Term > l.Term) {
				leaders[g.Group] = g
			}
		}
	}
	for _, n := range nodes {
		for i := range n.Groups {
			g := &n.Groups[i]
			if l, ok := leaders[g.Group]; ok {
				// Asked a moment later, a follower may be ahead.
				lag := l.CommitIndex - min(l.CommitIndex, g.AppliedIndex)
				g.Lag = &lag
			}
		}
	}
}

// GroupsHealth converts the health of this node's raft groups for the API.
func GroupsHealth(hs []cluster.GroupHealth, now time.Time) []client.GroupHealth {
	out := make([]client.GroupHealth, len(hs))
	for i, h := range hs {
		out[i] = client.GroupHealth{
			Group: h.Group, Role: h.Role, Leader: h.Leader, Term: h.Term,
			LastIndex: h.Last, CommitIndex: h.Commit, AppliedIndex: h.Applied, SnapshotIndex: h.Snapshot,
		}
		if !h.Contact.IsZero() {
			ago := milliseconds(max(0, now.Sub(h.Contact)))
			out[i].LeaderContactMs = &ago
		}
	}
	return out
}

type digestQuery struct {
	Group string `json:"group"`
}

// Digests gathers the digests of a group, of every node or of one.
func (f *Fleet) Digests(ctx context.Context, group, nodeID string) client.Digests {
	ctx, cancel := context.WithTimeout(ctx, digestTimeout+peercall.Timeout)
	defer cancel()
	peers := f.o.Peers()
	if nodeID != "" {
		peers = slices.DeleteFunc(peers, func(id string) bool { return id != nodeID })
	}
	own := make(chan []client.Digest, 1)
	go func() {
		var ds []client.Digest
		if nodeID == "" || nodeID == f.o.NodeID {
			ds = []client.Digest{f.digest(ctx, group)}
		}
		own <- ds
	}()
	var out client.Digests
	out.Unreachable = peercall.Gather(ctx, f.o.Caller, peers, methodDigest, digestQuery{group}, func(d client.Digest) {
		out.Digests = append(out.Digests, d)
	})
	out.Digests = append(out.Digests, <-own...)
	slices.SortFunc(out.Digests, func(a, b client.Digest) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return out
}

func (f *Fleet) serveDigest(ctx context.Context, q digestQuery) (client.Digest, error) {
	if f.o.States[q.Group] == nil {
		return client.Digest{}, model.Errorf(model.CodeInvalid, "there is no group %q", q.Group)
	}
	return f.digest(ctx, q.Group), nil
}

var errNoSuchGroup = errors.New("the node has no such event group")

var errDigestSlow = errors.New("the digest timed out after " + digestTimeout.String())

// States returns the digesters of all states that a node may have.
func States(config Digester, outboxes *outbox.Set) map[string]Digester {
	states := map[string]Digester{api.GroupConfig: config, api.GroupEvents: outboxes.Store(0).DigestAt}
	for g := range model.MaxEventGroups {
		states[model.EventGroupName(g)] = func(ctx context.Context) (uint64, [32]byte, error) {
			if g >= len(outboxes.Stores()) {
				return 0, [32]byte{}, errNoSuchGroup
			}
			return outboxes.Store(g).DigestAt(ctx)
		}
	}
	return states
}

// digest computes this node's digest, one at a time.
func (f *Fleet) digest(ctx context.Context, group string) client.Digest {
	d := client.Digest{NodeID: f.o.NodeID, Group: group}
	ctx, cancel := context.WithTimeoutCause(ctx, digestTimeout, errDigestSlow)
	defer cancel()
	var sum [32]byte
	var err error
	select {
	case f.turn <- struct{}{}:
		d.Index, sum, err = f.o.States[group](ctx)
		<-f.turn
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	switch {
	case errors.Is(err, errDigestSlow), errors.Is(err, errNoSuchGroup):
		d.Index, d.Error = 0, err.Error()
	case err != nil:
		f.o.Logger.Warn("cannot compute the digest of a state", "group", group, "error", err)
		d.Index, d.Error = 0, "the state cannot be read: see the node's log"
	default:
		d.SHA256 = hex.EncodeToString(sum[:])
	}
	return d
}
