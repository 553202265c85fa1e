package attemptlog

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Hide has reads leave out what erasures select, and new records stored without it. upto is the
// time of the newest erasure that the cluster has; every earlier one is in xs or finished.
func (l *Log) Hide(upto time.Time, xs []*event.Erasure) {
	l.rules.set(xs, l.opts.Now())
	l.recorder.follow(upto)
}

// follow is for an erasure that the rules have, with all before it.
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
		r.l.log.Error("the attempt log could not be written", "error", err)
	}
	r.abandon()
}

// Erase hides xs and rewrites the segments that have something of them, the newest first. Every
// erasure until upto is in xs or has left nothing in this log. It calls found for the events that
// it erases, for some more than once. Calls take turns by account, in half of the time at most.
//
// INV attemptlog-erased-for-good: when it returns nil, no file of the log has what xs select,
// and no segment that has is accepted from another node.
func (l *Log) Erase(ctx context.Context, upto time.Time, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	l.rules.add(xs)
	l.recorder.follow(upto)
	if len(xs) > 0 {
		if err := l.eraser.run(ctx, newSweep(xs, l.opts.Held, found), upto); err != nil {
			return fmt.Errorf("attemptlog: erase: %w", err)
		}
	}
	return l.Erased(upto, nil)
}

// Erased notes durably that the erasures until upto have left nothing in this log, nor those of
// some accounts until a later time.
func (l *Log) Erased(upto time.Time, ahead map[string]time.Time) error {
	if l.ledger.missed(upto, ahead).IsZero() {
		return l.ledger.save()
	}
	l.ledger.change(func(b *book) {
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
	return l.ledger.save()
}

// missed returns the latest of some erasures that Erased was not told of; zero: there is none.
func (g *ledger) missed(upto time.Time, ahead map[string]time.Time) (last time.Time) {
	g.view(func(b *book) {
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

// DropUnerased is DropMissed without accounts that are ahead.
func (l *Log) DropUnerased(erased time.Time) error { return l.DropMissed(erased, nil) }

// DropMissed is for a node that may have missed erasures, whose terms are gone. It is given those
// that all members have finished, as Erased is, after Hide was given the others. If this log has not,
// it removes every segment with an event from before, unless that came from a log that has.
func (l *Log) DropMissed(erased time.Time, ahead map[string]time.Time) (err error) {
	last := l.ledger.missed(erased, ahead)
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
		return fmt.Errorf("attemptlog: %w", err)
	}
	return l.Erased(erased, ahead)
}

// Covered calls found for the events that an erasure would erase, for some more than once.
func (l *Log) Covered(ctx context.Context, x *event.Erasure, found func(event.Ref)) error {
	return l.CoveredBy(ctx, []*event.Erasure{x}, func(_ int, ref event.Ref) { found(ref) })
}

// CoveredBy is Covered for several erasures in one pass. It calls found for each that covers an event.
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
