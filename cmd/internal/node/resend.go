package node

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/fsm/model"
)

// resendShare is the fraction 1/n of the backlog limits that resent deliveries may fill,
// which leaves room for new events. The step of a replay that reaches it is completed.
const resendShare = 2

// roomToResend says why delivered deliveries of an account cannot be pending again now.
func (n *Node) roomToResend(account string) error {
	if own, all := n.outboxes.Backlog(account); own*resendShare >= n.cfg.MaxAccountBacklog || all*resendShare >= n.cfg.MaxBacklog {
		return &model.Error{Code: model.CodeLimit, Message: "too many deliveries are waiting already: resend this one when the backlog has shrunk", RetryAfter: 30}
	}
	return n.disk.room()
}

// replayDuty runs the replay jobs of an event group that need the history of all nodes.
type replayDuty struct {
	n     *Node
	group int
}

// Name implements cluster.Duty.
func (replayDuty) Name() string { return "replays" }

// Run implements cluster.Duty. A node may lead before it can ask the others.
func (d replayDuty) Run(ctx context.Context, _ uint64) error {
	select {
	case <-d.n.canAsk:
		d.n.questions.RunReplays(ctx, d.group, d.n.log)
	case <-ctx.Done():
	}
	return nil
}

type tenantResender struct {
	all *query.Service
	tenants
}

// Resend implements api.Resender.
func (t tenantResender) Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	return t.all.Resend(ctx, t.name(account), deliveryID, eventID)
}

// Retry implements api.Resender.
func (t tenantResender) Retry(ctx context.Context, account, profileID string) (int, error) {
	return t.all.Retry(ctx, t.name(account), profileID)
}

// Missed implements api.MissedEvents.
func (t tenantResender) Missed(account, profileID string, since time.Time) event.Missed {
	return t.all.Missed(t.name(account), profileID, since)
}
