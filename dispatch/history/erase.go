package history

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Hide sets the running erasures. Reads omit the data that they select, and new records are stored without it.
// upto is the time of the cluster's newest erasure; every earlier one is in xs or finished.
func (l *Log) Hide(upto time.Time, xs []*event.Erasure) {
	l.rules.set(xs, l.opts.Now())
	l.recorder.follow(upto)
}

// follow notes that the rules include all erasures up to upto, and seals the open segment if one of them is new.
func (r *recorder) follow(upto time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.l.importMu.Lock()
	news := r.l.rules.learn(upto)
	r.l.importMu.Unlock()
	if !news || r.own == nil {
		return
	}
	// New records go to a clean segment, which other nodes take while this one is erased.
	if err := unlessGone(r.seal()); err != nil {
		r.l.log.Error("the history could not be written", "error", err)
	}
	r.abandon()
}

// Erase hides the data that xs select and rewrites the segments that contain any, newest first. Every erasure up
// to upto must be in xs or have left nothing in this log. Erase calls found for each erased event, for some more
// than once. Concurrent calls take turns by account, and work for at most half of the time.
//
// INV history-erased-for-good: when Erase returns nil, no file of the log contains the selected data, and no
// segment that contains it is accepted from another node.
func (l *Log) Erase(ctx context.Context, upto time.Time, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	l.rules.add(xs)
	l.recorder.follow(upto)
	if len(xs) > 0 {
		if err := l.eraser.run(ctx, newSweep(xs, l.opts.Held, found), upto); err != nil {
			return fmt.Errorf("history: erase: %w", err)
		}
	}
	return l.Erased(upto, nil)
}

// Erased records durably that the erasures up to upto have left nothing in this log. ahead has later times for the
// accounts whose erasures are further along.
func (l *Log) Erased(upto time.Time, ahead map[string]time.Time) error {
	if l.manifest.missed(upto, ahead).IsZero() {
		return l.manifest.save()
	}
	l.manifest.change(func(b *manifestData) {
		if upto.After(b.Erased) {
			b.Erased = upto
		}
		if b.Ahead == nil {
			b.Ahead = map[string]time.Time{}
		}
		for account, at := range ahead {
			if at.After(b.Ahead[account]) {
				b.Ahead[account] = at
			}
		}
		maps.DeleteFunc(b.Ahead, func(_ string, at time.Time) bool { return !at.After(b.Erased) })
	})
	return l.manifest.save()
}

// missed returns the time of the latest erasure, among those up to upto and ahead, that Log.Erased has not
// recorded. It returns zero if there is none.
func (m *manifest) missed(upto time.Time, ahead map[string]time.Time) (last time.Time) {
	m.view(func(b *manifestData) {
		if upto.After(b.Erased) {
			last = upto
		}
		for account, at := range ahead {
			if at.After(b.Erased) && at.After(b.Ahead[account]) && at.After(last) {
				last = at
			}
		}
	})
	return last
}

// DropMissed removes history that may have missed an erasure whose search term is already deleted. erased and
// ahead describe, as for Erased, the erasures that all members have finished; Hide must have been given the
// others. If this log has not finished them, DropMissed removes every segment with an earlier event, unless the
// segment came from a log that has.
func (l *Log) DropMissed(erased time.Time, ahead map[string]time.Time) (err error) {
	last := l.manifest.missed(erased, ahead)
	if last.IsZero() {
		return nil
	}
	l.recorder.follow(last)
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	for _, p := range l.table.all() {
		if at := instant(last); p.clean.Load() < at && p.Summary().Oldest < at {
			err = errors.Join(err, l.upkeep.evict(p))
		}
	}
	l.old.mu.Lock()
	defer l.old.mu.Unlock()
	if err := errors.Join(err, l.old.remove(), l.old.removeAsides(), l.dir.Sync()); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	return l.Erased(erased, ahead)
}

// CoveredBy calls found, in one pass, for the events that xs would erase, with the index of each erasure that
// covers one. It may do so more than once.
func (l *Log) CoveredBy(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	if err := l.write(); err != nil {
		return err
	}
	s := newSweep(xs, l.opts.Held, found)
	for done := map[*part]bool{}; ctx.Err() == nil; {
		parts := l.table.all()
		i := slices.IndexFunc(parts, func(p *part) bool { return !done[p] })
		if i < 0 {
			return nil
		}
		done[parts[i]] = true
		var m marks
		if err := s.candidates(parts[i], &l.opts, func(rec *stored) error { s.see(&m, rec); return nil }); unlessGone(unlessDamaged(err)) != nil {
			return err
		}
	}
	return ctx.Err()
}
