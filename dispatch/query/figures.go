package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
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

// Stats gathers the figures of attempts from all nodes; the backlog is in every
// replica.
func (s *Service) Stats(ctx context.Context, account string, window time.Duration) (event.Stats, error) {
	counts := s.o.Stats.Snapshot(account, window)
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var answered []string
	unreachable := gather(ctx, s, methodStats, statsQuery{account, window}, func(a statsAnswer) {
		counts.Merge(a.Counts)
		answered = append(answered, a.Run)
	})
	for _, absent := range s.o.Stats.Absent(answered) {
		counts.Merge(absent.Snapshot(account, window))
	}
	to := s.o.Now().UTC()
	st := counts.Stats(to.Add(-window), to)
	st.Unreachable = unreachable
	lanes, err := s.o.Outbox.Lanes(account)
	if err != nil {
		return st, err
	}
	addBacklog(&st, lanes)
	// A deletion takes the figures with it. What brings a profile back is its backlog, drops
	// and late failures, so those that deliver need not be looked up.
	st.Profiles = slices.DeleteFunc(st.Profiles, func(p event.ProfileStats) bool {
		return p.Delivered == 0 && s.deleted(stats.Webhook{Account: account, ProfileID: p.ProfileID})
	})
	return st, nil
}

type seriesQuery struct {
	statsQuery
	Profile string `json:"profile,omitempty"`
}

// Series gathers the figures by the minute from all nodes. A node of a version
// that does not know the question counts as unreachable.
func (s *Service) Series(ctx context.Context, account, profileID string, window time.Duration) (event.Series, error) {
	minutes := s.o.Stats.Series(account, profileID, window)
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	q := seriesQuery{statsQuery{account, window}, profileID}
	var answered []string
	unreachable := gather(ctx, s, methodSeries, q, func(a seriesAnswer) {
		minutes.Merge(a.Minutes)
		answered = append(answered, a.Run)
	})
	for _, absent := range s.o.Stats.Absent(answered) {
		minutes.Merge(absent.Series(account, profileID, window))
	}
	to := s.o.Now().UTC()
	out := minutes.Series(to.Add(-window), to)
	out.Unreachable = unreachable
	return out, nil
}

// serveSeries answers methodSeries.
func (s *Service) serveSeries(_ context.Context, q seriesQuery) (seriesAnswer, error) {
	return seriesAnswer{s.o.Stats.Series(q.Account, q.Profile, q.Window), s.o.Stats.RunID()}, nil
}

// addBacklog adds the pending deliveries to the figures of attempts.
func addBacklog(st *event.Stats, lanes []outbox.LaneBacklog) {
	places := make(map[string]int, len(st.Profiles))
	for i := range st.Profiles {
		places[st.Profiles[i].ProfileID] = i
	}
	for _, l := range lanes {
		id := profileOf(l.Destination)
		i, ok := places[id]
		if !ok {
			i = len(st.Profiles)
			places[id] = i
			st.Profiles = append(st.Profiles, event.ProfileStats{ProfileID: id, Outcomes: map[string]int64{}})
		}
		for _, p := range []*event.ProfileStats{&st.Profiles[i], &st.Total} {
			p.Backlog += l.Pending
			if !l.Oldest.IsZero() && (p.OldestPendingAt == nil || l.Oldest.Before(*p.OldestPendingAt)) {
				at := l.Oldest
				p.OldestPendingAt = &at
			}
		}
	}
	slices.SortFunc(st.Profiles, func(a, b event.ProfileStats) int { return cmp.Compare(a.ProfileID, b.ProfileID) })
}

// profileOf is the profile of a lane, or "" for one of a URL.
func profileOf(destination string) string {
	if len(destination) > 2 && destination[:2] == "p:" {
		return destination[2:]
	}
	return ""
}

// serveStats answers methodStats.
func (s *Service) serveStats(_ context.Context, q statsQuery) (statsAnswer, error) {
	return statsAnswer{s.o.Stats.Snapshot(q.Account, q.Window), s.o.Stats.RunID()}, nil
}
