package query

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/job"
)

// FollowEvery is the pause between two fetches of the peers' figures. A node that dies
// takes about this much of its own with it.
const FollowEvery = 3 * time.Second

// The peer calls by which figures travel.
const (
	methodFigures = "events.figures"
	methodLeaving = "events.figures.leaving"
)

// news answers methodFigures.
type news struct {
	Page       stats.Page        `json:"page,omitzero"`
	Refusals   []event.Refusal   `json:"refusals,omitempty"`
	Streaks    []stats.Streak    `json:"streaks,omitempty"`
	Rejections []event.Rejection `json:"rejections,omitempty"`
}

// heard is what the last round of Follow found.
type heard struct {
	refusals    []event.Refusal
	rejections  []event.Rejection
	unreachable []string
}

// follower keeps copies of the peers' figures.
type follower struct {
	o *Options

	mu    sync.Mutex
	peers map[string]*followed
}

// followed is one peer.
type followed struct {
	id     string
	failed atomic.Bool   // its last fetch
	begun  atomic.Uint64 // counts the fetches
	turn   chan struct{} // is held for a fetch, and guards what follows

	at   stats.Position
	last news // without figures
}

// all returns the present peers.
func (f *follower) all() (all []*followed) {
	ids := f.o.Peers()
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.peers, func(id string, _ *followed) bool { return !slices.Contains(ids, id) })
	for _, id := range ids {
		if f.peers[id] == nil {
			f.peers[id] = &followed{id: id, turn: make(chan struct{}, 1)}
		}
		all = append(all, f.peers[id])
	}
	return all
}

// fetch takes what a peer has now, and reports whether all of it came. Callers that
// wait at the same time share one fetch.
func (f *follower) fetch(ctx context.Context, p *followed) (n news, whole bool) {
	before := p.begun.Load()
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return n, false
	}
	if p.begun.CompareAndSwap(before, before+1) {
		p.last, whole = f.pass(ctx, p)
		p.failed.Store(!whole)
	}
	return p.last, !p.failed.Load()
}

func (f *follower) pass(ctx context.Context, p *followed) (last news, whole bool) {
	for more := true; more && !whole; {
		ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
		more = false
		peercall.Gather(ctx, f.o.Caller, []string{p.id}, methodFigures, f.o.Stats.Ask(&p.at), func(n news) {
			done, err := f.o.Stats.Take(&p.at, n.Page)
			last, more, whole = n, err == nil, done
		})
		cancel()
	}
	return news{Refusals: last.Refusals, Rejections: last.Rejections, Streaks: last.Streaks}, whole
}

// current brings the copies up to date for a question that they alone answer, and names the
// peers whose latest figures are missing. It does not wait for those that failed last time.
func (f *follower) current(ctx context.Context) (unreachable []string) {
	// The fetches are shared, so a caller that leaves must not end them.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), peercall.Timeout)
	defer cancel()
	all := f.all()
	whole := make([]bool, len(all))
	var wg sync.WaitGroup
	for i, p := range all {
		if !p.failed.Load() {
			wg.Go(func() { _, whole[i] = f.fetch(ctx, p) })
		}
	}
	wg.Wait()
	for i, p := range all {
		if !whole[i] {
			unreachable = append(unreachable, p.id)
		}
	}
	slices.Sort(unreachable)
	return unreachable
}

// serveLeaving fetches from a peer that is about to stop, perhaps for good.
func (f *follower) serveLeaving(ctx context.Context, from string, _ []byte) ([]byte, error) {
	for _, p := range f.all() {
		if p.id == from {
			f.fetch(ctx, p)
		}
	}
	return []byte("{}"), nil
}

func (f *follower) serveFigures(_ context.Context, a stats.Ask) (news, error) {
	r := f.o.Stats
	return news{Page: r.Page(a), Refusals: r.Refusals(), Rejections: r.Rejections(), Streaks: r.Matching.News(f.o.Now())}, nil
}

// Follow keeps copies of the peers' figures until ctx ends, so that they outlast their
// node, and so that Health waits for nobody.
func (s *Service) Follow(ctx context.Context) error {
	for {
		s.fetchNews(ctx)
		if !job.Sleep(ctx, FollowEvery) {
			return ctx.Err()
		}
	}
}

// fetchNews asks one peer after the other: asked at once, all would send the same copies.
func (s *Service) fetchNews(ctx context.Context) {
	var h heard
	var streaks []stats.Streak
	for _, p := range s.follower.all() {
		if n, whole := s.follower.fetch(ctx, p); whole {
			h.refusals, streaks = append(h.refusals, n.Refusals...), append(streaks, n.Streaks...)
			h.rejections = append(h.rejections, n.Rejections...)
		} else {
			h.unreachable = append(h.unreachable, p.id)
		}
	}
	s.o.Stats.Matching.Hear(streaks)
	s.heard.Store(&h)
}

// LeaveFigures has the peers fetch this node's last figures before it stops. What they do
// not get stays in its file.
func (s *Service) LeaveFigures(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout/2)
	defer cancel()
	var there []string
	for _, p := range s.follower.all() {
		if !p.failed.Load() {
			there = append(there, p.id)
		}
	}
	peercall.Gather(ctx, s.o.Caller, there, methodLeaving, struct{}{}, func(struct{}) {})
}
