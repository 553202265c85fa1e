package node

import (
	"context"

	"example.com/belfry/api"
	"example.com/belfry/cluster"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// everywhere proposes to the config group, and answers when the change is in effect on
// every node. A node that was passed over catches up before it matches, see
// publish.Options.Refresh.
//
// INV node-answered-is-in-effect: an event is matched, on any node, with every change that was
// answered before it was posted.
type everywhere struct {
	fsm.Proposer
	cluster *cluster.Node
}

// Propose implements fsm.Proposer. A refusal waits too: "it exists" is the answer to a
// client that repeats a change whose first answer was lost.
func (p everywhere) Propose(ctx context.Context, cmd []byte) (index uint64, resp []byte, err error) {
	index, resp, err = p.Proposer.Propose(ctx, cmd)
	if index == 0 || model.CodeOf(err) == model.CodeUnknownOutcome || fsm.IsUpkeep(cmd) {
		return index, resp, err
	}
	if late := p.cluster.Spread(ctx, index); late != nil && err == nil {
		return index, nil, late
	}
	return index, resp, err
}

// founded is the cluster as the API sees it: it begins with its first account. Until then
// no node can tell whether a key is the first one.
type founded struct {
	api.Cluster
	node    *cluster.Node
	config  accountSource
	current func() error // of the publisher
}

func (f founded) begun() bool {
	_, err := f.config.Account(model.DefaultAccount)
	return model.CodeOf(err) != model.CodeNotFound
}

// Linearize implements api.Cluster.
func (f founded) Linearize(ctx context.Context) error {
	if err := f.Cluster.Linearize(ctx); err != nil || f.begun() {
		return err
	}
	return &model.Error{Code: model.CodeUnavailable, Message: errNoAccount.Error(), RetryAfter: 1}
}

// Fresh implements api.Freshness.
func (f founded) Fresh() bool { return f.node.Fresh() && f.begun() }

// Refresh implements api.Freshness. A node that has been without the leader for long does
// not wait for it: the publisher refuses at once.
func (f founded) Refresh(ctx context.Context) (context.Context, error) {
	if f.current() != nil {
		return ctx, nil //nolint:nilerr // the publisher counts and returns it
	}
	return context.WithValue(ctx, refreshed{}, true), f.node.Refresh(ctx)
}

// refreshed marks the context of a request for which the leader was asked.
type refreshed struct{}

// refreshOnce is publish.Options.Refresh.
func refreshOnce(c *cluster.Node) func(context.Context) error {
	return func(ctx context.Context) error {
		if ctx.Value(refreshed{}) != nil {
			return nil
		}
		return c.Refresh(ctx)
	}
}
