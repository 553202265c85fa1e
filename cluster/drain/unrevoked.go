package drain

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// Unrevoked delays the partitions that a leader of 0.3 or earlier has moved to this node without
// revoking them first.
type Unrevoked struct {
	TakenFrom func(partition int) string // observe.Ownership.TakenFrom
	Level     func() (uint64, error)     // of the cluster
	Members   func() []cluster.Member
	LeaseTTL  time.Duration
}

// Await returns when the previous owner of a partition can no longer start a request in it: that node's lease from
// before the move has expired, or the node is dead or draining.
func (u Unrevoked) Await(ctx context.Context, partition int) {
	from := u.TakenFrom(partition)
	if level, err := u.Level(); from == "" || err == nil && level >= model.LevelFour {
		return
	}
	//mutant:older-leader-trusted
	until(ctx, u.LeaseTTL+u.LeaseTTL/10, func() bool {
		return !slices.ContainsFunc(u.Members(), func(m cluster.Member) bool { return m.NodeID == from && m.Live && !m.Draining })
	})
}
