package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/stats"
)

type statsQuery struct {
	Account string        `json:"account"`
	Window  time.Duration `json:"window"`
}

// The answers of a node name its run, so that the copy of it is not counted as well.
type (
	statsAnswer struct {
		stats.Counts
		Run string `json:"run,omitempty"`
	}
	seriesAnswer struct {
		stats.Minutes
		Run string `json:"run,omitempty"`
	}
)

// Stats gives the figures of an account, or of all for event.AnyAccount. Those of the
// last hour are gathered from all nodes; the others are
// read from the copies. The backlog is in every replica.
func (s *Service) Stats(ctx context.Context, account string, window time.Duration) (event.Stats, error) {
	if account == event.AnyAccount {
		return s.platformStats(ctx, window), nil
	}
	var theirs []stats.Counts
	answered, unreachable := gatherFigures(ctx, s, methodStats, statsQuery{account, window}, window > stats.Window, func(a statsAnswer) string {
		theirs = append(theirs, a.Counts)
		return a.Run
	})
	counts := s.o.Stats.Without(answered...).Snapshot(account, window)
	for _, c := range theirs {
		counts.Merge(c)
	}
	to := s.o.Now().UTC()
	st := counts.Stats(to.Add(-window), to)
	st.Unreachable, st.IncompleteBefore = unreachable, s.o.Stats.IncompleteBefore(account, window)
	lanes, err := s.o.Outbox.Lanes(account)
	if err != nil {
		return st, err
	}
	addHeld(&st, lanes, s.o.Outbox.DeadByDestination(account))
	for i := range st.Profiles {
		if err := s.subtractNamesakes(account, &st.Profiles[i]); err != nil {
			return st, err
		}
	}
	// A deletion takes the figures with it. What brings a profile back is its backlog, dead letters,
	// drops and late failures, so those that deliver need not be looked up.
	st.Profiles = slices.DeleteFunc(st.Profiles, func(p event.ProfileStats) bool {
		return p.Delivered == 0 && s.deleted(stats.Webhook{Account: account, ProfileID: p.ProfileID})
	})
	s.o.Stats.Mark(account, &st)
	return st, nil
}

// gatherFigures asks all peers, and returns the runs that take has found in the answers; or
// it only brings the copies up to date.
func gatherFigures[T any](ctx context.Context, s *Service, method string, question any, copies bool, take func(T) string) (answered, unreachable []string) {
	if copies {
		return nil, s.follower.current(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	unreachable = gather(ctx, s, method, question, func(a T) { answered = append(answered, take(a)) })
	return answered, unreachable
}

func (s *Service) platformStats(ctx context.Context, window time.Duration) event.Stats {
	unreachable := s.follower.current(ctx)
	st := s.o.Stats.Without().Platform(window)
	st.Unreachable, st.IncompleteBefore = unreachable, s.o.Stats.IncompleteBefore(event.AnyAccount, window)
	places := make(map[string]int, len(st.Accounts))
	for i := range st.Accounts {
		places[st.Accounts[i].Account] = i
	}
	totalOf := func(account string) *event.ProfileStats {
		if _, ok := places[account]; !ok {
			places[account] = len(st.Accounts)
			st.Accounts = append(st.Accounts, event.AccountStats{Account: account})
		}
		return &st.Accounts[places[account]].Total
	}
	for l := range s.o.Outbox.Survey("") {
		totalOf(l.Account).Backlog += l.Pending
		st.Total.Backlog += l.Pending
	}
	for account, n := range s.o.Outbox.DeadByAccount() {
		totalOf(account).DeadLetters = int(n.Count)
		st.Total.DeadLetters += int(n.Count)
	}
	return st
}

type seriesQuery struct {
	statsQuery
	Profile string `json:"profile,omitempty"`
}

// Series is Stats step by step.
func (s *Service) Series(ctx context.Context, account, profileID string, window time.Duration) (event.Series, error) {
	var minutes stats.Minutes
	q := seriesQuery{statsQuery{account, window}, profileID}
	answered, unreachable := gatherFigures(ctx, s, methodSeries, q, window > stats.Window || account == event.AnyAccount, func(a seriesAnswer) string {
		minutes.Merge(a.Minutes)
		return a.Run
	})
	minutes.Merge(s.o.Stats.Without(answered...).Series(account, profileID, window))
	to := s.o.Now().UTC()
	out := minutes.Series(to.Add(-window), to)
	out.Unreachable, out.IncompleteBefore = unreachable, s.o.Stats.IncompleteBefore(account, window)
	return out, nil
}

// serveSeries answers methodSeries.
func (s *Service) serveSeries(_ context.Context, q seriesQuery) (seriesAnswer, error) {
	return seriesAnswer{s.o.Stats.Series(q.Account, q.Profile, q.Window), s.o.Stats.RunID()}, nil
}

// addHeld adds the numbers of pending deliveries, and of dead letters by destination, to the statistics st.
func addHeld(st *event.Stats, lanes []outbox.LaneBacklog, dead map[string]outbox.Load) {
	places := make(map[string]int, len(st.Profiles))
	for i := range st.Profiles {
		places[st.Profiles[i].ProfileID] = i
	}
	rowOf := func(destination string) *event.ProfileStats {
		id := outbox.ProfileOf(destination)
		if _, ok := places[id]; !ok {
			places[id] = len(st.Profiles)
			st.Profiles = append(st.Profiles, event.ProfileStats{ProfileID: id, Outcomes: map[string]int64{}})
		}
		return &st.Profiles[places[id]]
	}
	for to, n := range dead {
		rowOf(to).DeadLetters += int(n.Count)
		st.Total.DeadLetters += int(n.Count)
	}
	for _, l := range lanes {
		for _, p := range []*event.ProfileStats{rowOf(l.Destination), &st.Total} {
			p.Backlog += l.Pending
			if !l.Oldest.IsZero() && (p.OldestPendingAt == nil || l.Oldest.Before(*p.OldestPendingAt)) {
				at := l.Oldest
				p.OldestPendingAt = &at
			}
		}
	}
	slices.SortFunc(st.Profiles, func(a, b event.ProfileStats) int { return cmp.Compare(a.ProfileID, b.ProfileID) })
}

// serveStats answers methodStats.
func (s *Service) serveStats(_ context.Context, q statsQuery) (statsAnswer, error) {
	return statsAnswer{s.o.Stats.Snapshot(q.Account, q.Window), s.o.Stats.RunID()}, nil
}
