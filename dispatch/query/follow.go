package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
)

// FollowEvery is the pause between two fetches of the peers' figures. A node that dies
// takes about this much of its own with it.
const FollowEvery = 3 * time.Second

// news answers methodNews.
type news struct {
	Changes  []stats.Changes `json:"changes,omitempty"`
	Refusals []event.Refusal `json:"refusals,omitempty"`
	Streaks  []stats.Streak  `json:"streaks,omitempty"`
}

// heard is what the last round of Follow found.
type heard struct {
	refusals    []event.Refusal
	unreachable []string
}

// Follow keeps copies of the peers' figures until ctx ends, so that they outlast their
// node, and so that Health waits for nobody.
func (s *Service) Follow(ctx context.Context) error {
	for {
		s.fetchNews(ctx)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(FollowEvery):
		}
	}
}

// fetchNews asks one peer after the other: asked at once, all would send the same copies.
func (s *Service) fetchNews(ctx context.Context) {
	var h heard
	var streaks []stats.Streak
	for peer := range slices.Chunk(s.o.Peers(), 1) {
		ctx, cancel := context.WithTimeout(ctx, Timeout)
		answered := false // a node of an earlier version does not know the question
		Gather(ctx, s.o.Caller, peer, methodNews, s.o.Stats.Versions(), func(n news) {
			for _, ch := range n.Changes {
				s.o.Stats.Keep(ch)
			}
			h.refusals, streaks, answered = append(h.refusals, n.Refusals...), append(streaks, n.Streaks...), true
		})
		if cancel(); !answered {
			h.unreachable = append(h.unreachable, peer...)
		}
	}
	s.o.Stats.Matching.Hear(streaks)
	s.heard.Store(&h)
}

func (s *Service) serveNews(_ context.Context, known stats.Versions) (news, error) {
	return news{s.o.Stats.Changes(known), s.o.Stats.Refusals(), s.o.Stats.Matching.News(s.o.Now())}, nil
}
