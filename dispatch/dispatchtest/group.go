package dispatchtest

import (
	"context"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Group is an event group without raft: what is proposed is applied at
// once to every replica.
type Group struct {
	sync.Mutex // holds off proposals

	index  uint64
	Stores []*outbox.Store
	// Before may refuse a proposal, or let it happen and lose the answer.
	Before func(cmd outbox.Command) (lose bool, err error)
}

// Propose applies a command.
func (g *Group) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	if err := ctx.Err(); err != nil {
		return 0, nil, err
	}
	g.Lock()
	defer g.Unlock()
	c, err := outbox.Decode(cmd)
	if err != nil {
		return 0, nil, err
	}
	lose := false
	if g.Before != nil {
		if lose, err = g.Before(c); err != nil && !lose {
			return 0, nil, err
		}
	}
	for _, s := range g.Stores { // a store may come with entries, such as the one that raised it
		g.index = max(g.index, s.AppliedIndex())
	}
	g.index++
	var res any
	for _, s := range g.Stores {
		res = s.Apply(&raft.Log{Index: g.index, Type: raft.LogCommand, Data: cmd})
	}
	if lose {
		return 0, nil, err
	}
	if e, ok := res.(*model.Error); ok {
		return g.index, nil, e
	}
	return g.index, res.([]byte), nil
}

// Set replaces Before.
func (g *Group) Set(f func(cmd outbox.Command) (bool, error)) {
	g.Lock()
	defer g.Unlock()
	g.Before = f
}

// OpenOutbox opens a new outbox at the current feature level, until the end of the test.
func OpenOutbox(tb testing.TB) *outbox.Store {
	tb.Helper()
	return OpenOutboxAt(tb, model.FeatureLevel)
}

// OpenOutboxAt is OpenOutbox for tests of old data or of an upgrade. The first entry of the log raises the
// outbox to level.
func OpenOutboxAt(tb testing.TB, level uint64) *outbox.Store {
	tb.Helper()
	s, err := outbox.Open(outbox.Options{Path: filepath.Join(tb.TempDir(), "outbox.db"), NoSync: true})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = s.Close() })
	s.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: outbox.Encode(&outbox.Raise{Level: level})})
	return s
}

// Slow is a group that answers each proposal after the time that a quorum takes,
// however many are on their way.
type Slow struct {
	Proposer interface {
		Propose(ctx context.Context, cmd []byte) (uint64, []byte, error)
	}
	Delay time.Duration
}

// Propose proposes a command after the delay.
func (s Slow) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	job.Sleep(ctx, s.Delay)
	return s.Proposer.Propose(ctx, cmd)
}
