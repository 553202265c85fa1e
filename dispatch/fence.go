package dispatch

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/outbox"
)

// AdvanceFence proposes the fence for count event groups in one of them, when it is due.
// The leader of each group calls it regularly. A new group is fenced at once. One in use
// waits until all higher ones are, which shows that they commit: so accounts never move
// to a group without a leader.
//
// INV dispatch-move-keeps-log-time: a group has the log time of the others before
// accounts move to it. Otherwise it could date new events before the cutoff of a running erasure.
func AdvanceFence(ctx context.Context, groups *outbox.Set, group, count int) error {
	stores := groups.Stores()
	have := stores[group].Fenced()
	if count <= max(1, have, group) || len(stores) < count {
		return nil
	}
	inUse := group == 0 || have > 0
	if inUse && slices.ContainsFunc(stores[group+1:count], func(s *outbox.Store) bool { return s.Fenced() == 0 }) {
		return nil
	}
	for to := group + 1; inUse && to < count; to++ {
		if _, _, err := groups.Proposer(to).Propose(ctx, outbox.Encode(&outbox.Inherit{LogTime: groups.LogTime()})); err != nil {
			return err
		}
	}
	_, _, err := groups.Proposer(group).Propose(ctx, outbox.Encode(&outbox.Fence{Group: group, Count: count}))
	return err
}
