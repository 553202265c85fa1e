package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/fsm/model"
)

const methodFound = "found"

// Founding proposes a command that adds raft groups, see AddedGroups.
type Founding struct {
	n        *Node
	founders []model.Founder
}

// Founding takes the voters of the cluster, as this node knows them, as the founders of
// new groups.
func (n *Node) Founding() Founding {
	f := Founding{n: n}
	for _, s := range votersIn(n.groups[0].servers()) {
		f.founders = append(f.founders, model.Founder{ServerID: string(s.ID), Address: string(s.Address)})
	}
	return f
}

// Founders are what the command has to record for the new groups.
func (f Founding) Founders() []model.Founder { return f.founders }

type foundRequest struct {
	Founders []model.Founder `json:"founders"`
	Command  []byte          `json:"command"`
}

// Propose is Group.Propose of the first group, except that the leader refuses with
// CodeConflict if the voters have changed.
//
// INV cluster-founders-are-voters: the founders of a group are the voters of the cluster at the
// entry that adds it. Nodes that were removed before could never elect its first leader.
func (f Founding) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	n, g := f.n, f.n.groups[0]
	body := mustJSON(foundRequest{f.founders, cmd})
	var reply []byte
	if err := g.untilLeader(ctx, func() (err error) {
		reply, err = g.askLeader(ctx, n.trans.Call, methodFound, body, n.serveFound)
		return err
	}); err != nil {
		return 0, nil, err
	}
	o, err := decodeOutcome(reply)
	if err != nil {
		return 0, nil, err
	}
	return g.onceApplied(ctx, o)
}

func (n *Node) serveFound(ctx context.Context, from string, body []byte) ([]byte, error) {
	var r foundRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the request could not be read")
	}
	var reply []byte
	if err := n.Unchanging(ctx, func() (err error) {
		if !slices.Equal(r.Founders, n.Founding().founders) {
			return model.Errorf(model.CodeConflict, "the cluster membership has just changed: try again")
		}
		reply, err = n.groups[0].servePropose(ctx, from, r.Command)
		return err
	}); err != nil {
		return nil, err
	}
	return reply, nil
}

// knowsAllGroups returns nil when this leader of the first group, which holds the lock on
// membership changes, has opened every group that its log adds.
func (n *Node) knowsAllGroups() error {
	if n.o.Added == nil {
		return nil
	}
	g := n.groups[0]
	if err := <-g.ask(func() raft.Future { return g.raft.Barrier(changeTimeout) }); err != nil {
		return errNotLeader.WithCause(err)
	}
	if !n.hasAdded() {
		return unavailable("a raft group is being added: try again in a few seconds")
	}
	return nil
}

// writeFounders writes the first entry of an added group, if this node is among its
// founders and has no entry yet. raft.BootstrapCluster does the same, but refuses to
// continue after a crash between its two writes.
//
// INV cluster-group-founded-once: all founders write the same first entry, so whenever they do,
// there is one group. A node that lost its disk is another server, and no founder.
func (g *Group) writeFounders(founders []model.Founder) error {
	var members raft.Configuration
	for _, f := range founders {
		members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(f.ServerID), Address: raft.ServerAddress(f.Address)})
	}
	if !votes(members.Servers, g.self) {
		return nil
	}
	if last, err := g.stores.Log.LastIndex(); err != nil || last > 0 {
		return err
	}
	if snaps, err := g.stores.Snapshots.List(); err != nil || len(snaps) > 0 {
		return err
	}
	hasTerm, err := raft.HasExistingState(g.stores.Log, g.stores.Stable, g.stores.Snapshots)
	if err != nil {
		return err
	}
	if !hasTerm {
		if err := g.stores.Stable.SetUint64(keyCurrentTerm, seedTerm); err != nil {
			return fmt.Errorf("%w: %w", raftstore.ErrLogFailed, err)
		}
	}
	return g.stores.Log.StoreLog(&raft.Log{Index: 1, Term: seedTerm, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)})
}
