package node

import (
	"context"
	"errors"

	"example.com/belfry/api"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// spreadingProposer proposes to the config group, and returns when the change is in effect on
// every node. A node that was skipped catches up before it matches, see
// publish.Options.Refresh.
//
// INV node-answered-is-in-effect: an event is matched, on any node, with every change that was
// answered before it was posted.
type spreadingProposer struct {
	Group   fsm.Proposer
	Cluster *cluster.Node
}

// Propose implements fsm.Proposer. A rejection waits too: "it exists" is the response to a
// client that repeats a change whose first response was lost.
func (p spreadingProposer) Propose(ctx context.Context, cmd []byte) (index uint64, resp []byte, err error) {
	index, resp, err = p.Group.Propose(ctx, cmd)
	if index == 0 || model.CodeOf(err) == model.CodeUnknownOutcome || fsm.IsUpkeep(cmd) {
		return index, resp, err
	}
	if late := p.Cluster.Spread(ctx, index); late != nil && err == nil {
		return index, nil, late
	}
	return index, resp, err
}

var _ api.Cluster = currentCluster{}

// errNoAccount says that a new cluster is not ready for requests yet.
var errNoAccount = errors.New("the first account and its key are still being created")

// currentCluster is the cluster as the API sees it: it begins with its first account. Until then
// no node can tell whether a key is the first one.
type currentCluster struct {
	api.Members

	Node   *cluster.Node
	Config tenant.Accounts
	// Current is publish.Publisher.Current.
	Current func() error
}

func (c currentCluster) bootstrapped() bool {
	_, err := c.Config.Account(model.DefaultAccount)
	return model.CodeOf(err) != model.CodeNotFound
}

// Linearize implements api.Cluster.
func (c currentCluster) Linearize(ctx context.Context) error {
	if err := c.Members.Linearize(ctx); err != nil || c.bootstrapped() {
		return err
	}
	return &model.Error{Code: model.CodeUnavailable, Message: errNoAccount.Error(), RetryAfter: 1}
}

// Fresh implements api.Cluster.
func (c currentCluster) Fresh() bool { return c.Node.Fresh() && c.bootstrapped() }

// Refresh implements api.Cluster. A node that has been without the leader for long does
// not wait for it: the publisher rejects the events at once.
func (c currentCluster) Refresh(ctx context.Context) (context.Context, error) {
	if c.Current() != nil {
		return ctx, nil //nolint:nilerr // the publisher counts and returns it
	}
	return context.WithValue(ctx, refreshed{}, true), c.Node.Refresh(ctx)
}

// refreshed marks the context of a request for which the leader was asked.
type refreshed struct{}

// refreshOnce returns publish.Options.Refresh, which does not ask the leader twice for one request.
func refreshOnce(c *cluster.Node) func(context.Context) error {
	return func(ctx context.Context) error {
		if ctx.Value(refreshed{}) != nil {
			return nil
		}
		return c.Refresh(ctx)
	}
}
