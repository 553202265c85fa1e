package query

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// This file has all nodes check that the history has the last records of an unreachable node, and recreate the
// missing ones. Each node checks from its own memory, which is empty after a restart or a snapshot, so no node
// relies on its own memory alone.

// recallQuery is the request of methodRecall.
type recallQuery struct {
	// Away are the unreachable nodes, or the one that has just started.
	Away []string `json:"away,omitempty"`
	// Started reports that the caller has just started. The peer first catches up, and so learns all that the caller's
	// previous process has committed.
	Started bool `json:"started,omitempty"`
}

// recallAnswer is the result of Options.Recall on one node.
type recallAnswer struct {
	// CheckedAgo is the time since the node's last check, which may have added records to the history.
	CheckedAgo time.Duration `json:"checkedAgo"`
}

// serveRecall answers methodRecall.
func (s *Service) serveRecall(ctx context.Context, q recallQuery) (a recallAnswer, _ error) {
	if q.Started && !s.replicasCurrent(ctx, event.AnyAccount, catchUpTime) {
		return a, model.Errorf(model.CodeUnavailable, "this node cannot catch up")
	}
	a.CheckedAgo = time.Since(s.o.Recall(ctx, q.Away))
	return a, nil
}

// recall has the nodes check, and if necessary recreate, the last records of the unreachable nodes. It reports
// whether a read that started at began may have missed a recreated record.
//
// INV query-all-recall: every node that answers checks the last records of the unreachable nodes, since only one
// node may remember them.
func (q *inquiry) recall(ctx context.Context, began time.Time) (stale bool) {
	take := func(a recallAnswer) { stale = stale || a.CheckedAgo <= time.Since(began) }
	question := recallQuery{Away: q.silent}
	own, _ := q.s.serveRecall(ctx, question) // it fails only with Started
	take(own)
	if len(question.Away) > 0 {
		ask(ctx, q, methodRecall, question, take)
	}
	return stale
}

// AnnounceStart has the peers check the last records of the previous process of this node, self, and waits up to
// peercall.Timeout for them.
func AnnounceStart(ctx context.Context, c peercall.Caller, self string, peers []string) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	peercall.Gather(ctx, c, peers, methodRecall, recallQuery{Away: []string{self}, Started: true}, func(recallAnswer) {})
}

// whenRecovered wraps a peer handler so that it fails until this node has recreated the last records of its
// previous process. The peer then recreates them from its own memory, as it does for a node that is down.
func whenRecovered[Q, A any](o *Options, serve func(context.Context, Q) (A, error)) func(context.Context, Q) (A, error) {
	return func(ctx context.Context, question Q) (none A, _ error) {
		// Checks pass, or two nodes that recover would wait for each other.
		if q, ok := any(question).(lookupsQuery); !ok || !q.Check {
			if err := o.Recovered(ctx); err != nil {
				return none, err
			}
		}
		return serve(ctx, question)
	}
}
