package node

import (
	"context"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/query"
)

// settledHistory wraps the log of attempts for queries. Each read first waits for the records of outbox commands that
// are still in progress.
type settledHistory struct {
	*history.Log
	dispatcher *dispatch.Dispatcher
}

// Lookup returns an event from the log.
func (h settledHistory) Lookup(account, eventID string) (event.Record, bool, error) {
	h.dispatcher.AwaitRecords(account, eventID)
	return h.Log.Lookup(account, eventID)
}

// Scan implements query.Log.
func (h settledHistory) Scan(account string, f *event.Filter, after event.Ref, limit int) (event.Scan, error) {
	h.dispatcher.AwaitRecords(account, "")
	return h.Log.Scan(account, f, after, limit)
}

// Find implements query.Log.
func (h settledHistory) Find(ctx context.Context, account string, f *event.Filter, after event.Ref, limit int) (event.Hits, error) {
	h.dispatcher.AwaitRecords(account, "")
	return h.Log.Find(ctx, account, f, after, limit)
}

// recoverHistory recreates the history records that this node's previous process lost, and then waits until ctx
// ends.
func (n *Node) recoverHistory(ctx context.Context) error {
	n.repair.Recover(ctx, func(ctx context.Context) error {
		if err := n.catchUpAllEvents(ctx); err != nil {
			return err
		}
		query.AnnounceStart(ctx, n.cluster.Caller(), n.cfg.NodeID, n.members.notDown())
		return nil
	})
	<-ctx.Done()
	return nil
}
