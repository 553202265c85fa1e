package query

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// inquiry is one question to the history, which may take several rounds of peer calls. It waits
// for no node twice, and says at the end what its answer may lack.
type inquiry struct {
	s        *Service
	silent   []string // nodes that are down or did not answer, sorted
	behind   bool     // this node's outbox may lack events
	internal bool     // no client sees the records, so they keep the fields that only nodes exchange
	// matchesFor is the profile id of a catch-up or recovery. Such a job leaves out an event that has the same id and
	// content as another.
	matchesFor string
}

// inquiry begins one. It leaves out nodes that are known to be down, if it can do without them.
func (s *Service) inquiry() *inquiry {
	q := &inquiry{s: s, silent: s.absent}
	if down := union(s.absent, s.o.Down()); len(down) > 0 && s.o.Whole(down) {
		q.silent = down
	}
	return q
}

// unreachable names the silent nodes, but for those that the Service does without.
func (q *inquiry) unreachable() []string {
	return slices.DeleteFunc(slices.Clone(q.silent), func(id string) bool { return slices.Contains(q.s.absent, id) })
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// ask asks the peers that have answered so far.
func ask[T any](ctx context.Context, q *inquiry, method string, question any, take func(T)) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	peers := slices.DeleteFunc(slices.Clone(q.s.o.Peers()), func(id string) bool { return slices.Contains(q.silent, id) })
	q.silent = union(q.silent, peercall.Gather(ctx, q.s.o.Caller, peers, method, question, take))
}

// gather asks the peers of s.
func gather[T any](ctx context.Context, s *Service, method string, question any, take func(T)) (unreachable []string) {
	return peercall.Gather(ctx, s.o.Caller, s.o.Peers(), method, question, take)
}

// read calls pass, which reads the outbox and the history. It calls pass again if the last records of an
// unreachable node were recreated in the meantime, and a third time only if a further node has become unreachable.
//
// INV query-reads-add-up: each pass adds to the results of the earlier ones. A delivery that was pending during an
// earlier pass, or on a node that answered, may now be only on an unreachable node.
func (q *inquiry) read(ctx context.Context, pass func() error) error {
	o := &q.s.o
	q.behind = q.behind || o.Recovered(ctx) != nil
	for recalled := -1; ; {
		began := time.Now()
		if err := pass(); err != nil || recalled == len(q.silent) {
			return err
		}
		recalled = len(q.silent)
		if stale := q.recall(ctx, began); !stale && recalled == len(q.silent) {
			return nil
		}
	}
}

// catchUp waits for this node's replicas, and marks the inquiry as behind if they do not catch up. It must precede
// any answer that lists events or deliveries, because a delivery without attempts is only in the outbox.
func (q *inquiry) catchUp(ctx context.Context, account string) {
	q.behind = q.behind || !q.s.replicasCurrent(ctx, account, catchUpTime)
}

// absence is what the answer lacks because of nodes that are away.
func (q *inquiry) absence() (c event.Coverage) {
	if !q.s.o.Whole(q.silent) || q.behind {
		c.Add(event.Gap{Reason: event.GapUnreachable, To: q.s.o.Now().UTC()})
	}
	return c
}

// logGaps are those of a node's two logs.
type logGaps struct {
	Attempts  []event.Gap `json:"attempts"`
	Unmatched []event.Gap `json:"unmatched"`
}

// serveGaps answers methodGaps.
func (s *Service) serveGaps(_ context.Context, account string) (logGaps, error) {
	return logGaps{s.o.Attempts.Gaps(account), s.o.Unmatched.Gaps(account)}, nil
}

// gaps returns those of all nodes that concern a filter. Events without deliveries are kept
// for less time, which is the horizon only for who asks for them alone.
func (q *inquiry) gaps(ctx context.Context, account string, f *event.Filter) (gaps []event.Gap) {
	take := func(g logGaps) {
		if f.Status != event.OnlyUnmatched {
			gaps = append(gaps, g.Attempts...)
		}
		for _, gap := range g.Unmatched {
			if f.Status == event.OnlyUnmatched || f.TakesUnmatched() && !gap.Horizon() {
				gaps = append(gaps, gap)
			}
		}
	}
	own, _ := q.s.serveGaps(ctx, account) // it never fails
	take(own)
	ask(ctx, q, methodGaps, account, take)
	return gaps
}

// coverage says what a list may lack of the events that fit f, from oldest to newest. Zero stands
// for the ends of the list. The horizon counts only if f has a range that reaches beyond it.
//
// INV query-gaps-named: an answer that may lack something says so, and why.
func (q *inquiry) coverage(ctx context.Context, account string, f *event.Filter, oldest, newest time.Time) (c event.Coverage) {
	gaps := q.gaps(ctx, account, f)
	id := model.AccountOf(account)
	if account == event.AnyAccount {
		id = model.DefaultAccount // as old as the cluster
	}
	if a, err := q.s.o.Account(id); err == nil && !timeline.Leads(a.CreatedAt, q.s.o.Now()) {
		c.HistoryFrom = a.CreatedAt.UTC()
	}
	gaps = slices.DeleteFunc(gaps, func(g event.Gap) bool { return g.To.Before(c.HistoryFrom) })
	for _, g := range gaps {
		if g.Horizon() && g.To.After(c.HistoryFrom) {
			c.HistoryFrom = g.To.UTC()
		}
	}
	c.Add(q.absence().Gaps...)
	if f.Status == event.StatusPending || f.Status == event.StatusRetrying || f.Status == event.StatusDead { // the outbox has them
		return c
	}
	for _, g := range gaps {
		var concerns bool
		if g.Horizon() {
			begins := cmp.Or(f.From, f.To)
			concerns = !begins.IsZero() && !begins.After(g.To)
		} else {
			concerns = !g.To.Before(oldest) && !g.To.Before(f.From) && (newest.IsZero() || !g.From.After(newest)) && (f.To.IsZero() || g.From.Before(f.To))
		}
		if concerns {
			c.Add(g)
		}
	}
	return c
}

// coverageOf is coverage for an event that was found.
func (q *inquiry) coverageOf(ctx context.Context, rec *event.Record) event.Coverage {
	in := func(status event.Status) event.Coverage {
		return q.coverage(ctx, rec.Account, &event.Filter{Status: status}, rec.AcceptedAt, rec.AcceptedAt)
	}
	attempts := in(event.StatusDelivered)
	if rec.Unmatched == nil {
		return withUnknownEnds(attempts, *rec)
	}
	c := in(event.OnlyUnmatched)
	c.Add(attempts.Gaps...) // it may have had deliveries from a catch-up
	return c
}

// withUnknownEnds adds a gap for each shown event that has a delivery with an unknown outcome, unless c is already
// incomplete.
func withUnknownEnds(c event.Coverage, shown ...event.Record) event.Coverage {
	if c.Incomplete {
		return c
	}
	for i := range shown {
		if rec := &shown[i]; slices.ContainsFunc(rec.Deliveries, func(d event.Delivery) bool { return d.OutcomeUnknown }) {
			c.Add(event.Gap{Reason: event.GapLost, From: rec.AcceptedAt, To: rec.AcceptedAt})
		}
	}
	return c
}

// coverage says what the history may lack of the events that fit f.
func (s *Service) coverage(ctx context.Context, account string, f *event.Filter) event.Coverage {
	return s.inquiry().coverage(ctx, account, f, time.Time{}, time.Time{})
}

func (q *inquiry) notFound(ctx context.Context, account, what string) error {
	c := q.coverage(ctx, account, &event.Filter{}, time.Time{}, time.Time{})
	text := strings.TrimSuffix("there is no such "+what+", or it is no longer kept; "+c.Explain(), "; ")
	return model.Errorf(model.CodeNotFound, "%s", text).WithCause(&event.NotInHistoryError{Coverage: c})
}

func (q *inquiry) unavailable(what string) error {
	if len(q.silent) == 0 {
		return model.Errorf(model.CodeUnavailable, "%s, but part of the history is temporarily unavailable: try again later", what)
	}
	return model.Errorf(model.CodeUnavailable, "%s, but may be in the history of an unreachable node (%s): try again when it is back", what, strings.Join(q.silent, ", "))
}
