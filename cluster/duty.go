package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
)

// Duty is a task of a group's leader. Run is called with the term once this node
// leads it and has applied everything of earlier terms; ctx ends when it no longer
// leads. A Run that returns earlier is called again after dutyPause.
type Duty interface {
	Name() string
	Run(ctx context.Context, term uint64) error
}

// dutyPause is the wait between two runs of a duty in the same term, and between two
// attempts to confirm a term.
const dutyPause = 200 * time.Millisecond

// AddDuty adds a task for the leader of a group. Call it before Run.
func (n *Node) AddDuty(group string, d Duty) {
	g := n.Group(group)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.duties = append(g.duties, d)
}

// lead runs the duties of the group in every term that this node leads, until
// ctx ends.
func (g *Group) lead(ctx context.Context) {
	g.mu.Lock()
	duties := []Duty{reconciler{g}}
	for _, d := range g.duties {
		duties = append(duties, afterStart{d, g.n})
	}
	g.mu.Unlock()
	for ctx.Err() == nil {
		changed := g.LeaderChanged()
		if g.raft.State() == raft.Leader {
			g.serveTerm(ctx, g.raft.CurrentTerm(), duties)
			if g.raft.State() == raft.Leader {
				job.Sleep(ctx, dutyPause)
				continue
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// serveTerm returns when the term is over for this node.
func (g *Group) serveTerm(ctx context.Context, term uint64, duties []Duty) {
	g.n.leads(g.name, term)
	if err := g.passBarrier(ctx, term); err != nil {
		g.log.Debug("lost leadership before starting the leader's tasks", "term", term, "error", err)
		return
	}
	g.log.Info("this node is now the leader", "term", term)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, d := range duties {
		wg.Go(func() {
			for ctx.Err() == nil {
				if err := d.Run(ctx, term); err != nil && ctx.Err() == nil {
					g.log.Error("a task of the leader failed, will retry", "task", d.Name(), "error", err)
				}
				job.Sleep(ctx, dutyPause)
			}
		})
	}
	for {
		changed := g.LeaderChanged()
		if g.raft.State() != raft.Leader || g.raft.CurrentTerm() != term {
			g.log.Info("this node is no longer the leader", "term", term)
			cancel()
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
