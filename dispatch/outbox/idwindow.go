package outbox

import (
	"context"
	"time"

	"example.com/belfry/dispatch/outbox/idfile"
)

// Window is how long something is kept: Promised is configured, and Now is
// shorter while there was too little room.
type Window struct{ Promised, Now time.Duration }

// Short reports whether things are removed earlier than promised.
func (w Window) Short() bool { return w.Now < w.Promised }

// IDWindow returns how long repeated event ids are recognised.
func (s *Store) IDWindow(now time.Time) Window {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := Window{Promised: s.opts.IdempotencyWindow, Now: s.opts.IdempotencyWindow}
	if ps := &s.st.parts; ps.cutUntil > s.st.lastAt {
		have := time.Duration(0)
		if len(ps.list) > 0 {
			have = max(0, now.Sub(fromNano(ps.list[0].since)))
		}
		w.Now = min(w.Now, have)
	}
	return w
}

// runIDs moves event ids to files until ctx ends. A damaged file is an error.
func (s *Store) runIDs(ctx context.Context) error {
	if err := s.verifyFiles(ctx); err != nil {
		return err
	}
	t := s.opts.ticker()
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.C:
			s.spill()
		}
	}
}

// verifyFiles reads the files of event ids found at startup, of which only
// heads and indexes were checked. What is read for an answer is always checked.
func (s *Store) verifyFiles(ctx context.Context) error {
	s.mu.Lock()
	var files []*idfile.File
	for _, p := range s.st.parts.list {
		for _, f := range p.files {
			f.Hold()
			files = append(files, f)
		}
	}
	s.mu.Unlock()
	var first error
	for _, f := range files {
		if first == nil {
			first = f.Verify(ctx)
		}
		if err := f.Release(); err != nil && first == nil {
			first = err
		}
	}
	return first
}
