package attemptlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/belfry/dispatch/attemptlog/internal/segment"
	"example.com/belfry/dispatch/event"
)

// Hide has reads leave out what erasures cover, and new records stored without it. upto is the
// time of the newest erasure that the cluster has; every earlier one is in xs or finished.
func (l *Log) Hide(upto time.Time, xs []*event.Erasure) {
	l.recorder.mu.Lock()
	defer l.recorder.mu.Unlock()
	l.importMu.Lock()
	news := l.rules.add(upto, xs, l.opts.Now())
	l.importMu.Unlock()
	if !news || l.recorder.own == nil {
		return
	}
	// New records go to a clean segment, which other nodes take while this one is erased.
	if err := unlessGone(l.recorder.seal()); err != nil {
		l.log.Error("the attempt log could not be written", "error", err)
	}
	l.recorder.abandon()
}

// Erase calls Hide and rewrites the segments that have something of xs, the newest first, in
// half of the time at most. It calls found for the events that it erases, for some more than
// once. One Erase runs at a time.
//
// INV attemptlog-erased-for-good: when it returns nil, no file of the log has what xs cover,
// and no segment that has is accepted from another node.
func (l *Log) Erase(ctx context.Context, upto time.Time, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	l.Hide(upto, xs)
	if len(xs) > 0 {
		if err := l.eraseAll(ctx, upto, xs, found); err != nil {
			return fmt.Errorf("attemptlog: erase: %w", err)
		}
		l.rules.add(upto, xs, l.opts.Now())
	}
	if upto.After(l.ledger.erased()) {
		l.ledger.change(func(b *book) { b.Erased = upto })
	}
	return l.ledger.save()
}

func (l *Log) eraseAll(ctx context.Context, upto time.Time, xs []*event.Erasure, found func(x int, ref event.Ref)) error {
	if err := errors.Join(l.write(), l.finishMigration(ctx)); err != nil {
		return err
	}
	job, begun := newErasing(xs, found), l.table.births.Add(1)
	if err := l.recorder.roll(); err != nil {
		return err
	}
	for {
		from := time.Now()
		more, err := l.eraseOne(job, begun, upto)
		if err = unlessGone(err); err != nil {
			return err
		}
		if !more {
			return l.dir.Sync()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Since(from)):
		}
	}
}

// eraseOne deals with the newest segment that was born before a job began; false: there is none.
func (l *Log) eraseOne(job *erasing, begun uint64, upto time.Time) (bool, error) {
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	if l.closed.Load() {
		return false, errClosed
	}
	for _, p := range slices.Backward(l.table.all()) {
		if p.born > begun {
			continue
		}
		if p.verified.IsZero() && p.Summary().Sealed { // a damaged index would hide records
			if err := unlessDamaged(p.Verify()); err != nil {
				return true, err
			}
			p.verified = l.opts.Now()
		}
		if sum := p.Summary(); !sum.Sealed && sum.Records == 0 {
			return true, l.table.remove(p)
		}
		if p.Damaged() || !p.Summary().Sealed { // it may have bytes that no block accounts for
			return true, unlessDamaged(l.rewrite(p, keepAll))
		}
		m, err := job.survey(p, &l.opts)
		if err == nil && m.any() {
			p, err = l.rewritten(p, func(s *stored) bool { m.apply(s); return true })
		}
		if err != nil {
			return true, unlessDamaged(err)
		}
		p.born = l.table.births.Add(1)
		p.clean.Store(max(p.clean.Load(), instant(upto)))
		return true, nil
	}
	return false, nil
}

// DropUnerased is for a node that may have missed erasures, whose terms are gone. erased is the
// last one that all members have finished. If this log has not, it removes every segment with an
// event from before, unless that came from a log that has.
func (l *Log) DropUnerased(erased time.Time) (err error) {
	if !l.ledger.erased().Before(erased) {
		return nil
	}
	l.Hide(erased, nil)
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	for _, p := range l.table.all() {
		if at := instant(erased); p.clean.Load() < at && p.Summary().Oldest < at {
			err = errors.Join(err, l.evict(p))
		}
	}
	l.old.mu.Lock()
	defer l.old.mu.Unlock()
	if err := errors.Join(err, l.old.remove(), l.old.removeAsides(), l.dir.Sync()); err != nil {
		return fmt.Errorf("attemptlog: %w", err)
	}
	l.ledger.change(func(b *book) { b.Erased = erased })
	return l.ledger.save()
}

// Covered calls found for the events that an erasure would erase, for some more than once.
func (l *Log) Covered(ctx context.Context, x *event.Erasure, found func(event.Ref)) error {
	if err := l.write(); err != nil {
		return err
	}
	job := newErasing([]*event.Erasure{x}, func(_ int, ref event.Ref) { found(ref) })
	for done := map[*part]bool{}; ctx.Err() == nil; {
		parts := l.table.all()
		i := slices.IndexFunc(parts, func(p *part) bool { return !done[p] })
		if i < 0 {
			return nil
		}
		done[parts[i]] = true
		if _, err := job.survey(parts[i], &l.opts); unlessGone(unlessDamaged(err)) != nil {
			return err
		}
	}
	return ctx.Err()
}

// erasing is some erasures, by account.
type erasing struct {
	accounts map[string][]*event.Erasure
	hashes   map[string]uint64
	numbers  map[*event.Erasure]int
	found    func(x int, ref event.Ref)
}

func newErasing(xs []*event.Erasure, found func(x int, ref event.Ref)) *erasing {
	job := &erasing{accounts: map[string][]*event.Erasure{}, hashes: map[string]uint64{}, numbers: map[*event.Erasure]int{}, found: found}
	for i, x := range xs {
		job.accounts[x.Account], job.hashes[x.Account], job.numbers[x] = append(job.accounts[x.Account], x), accountHash(x.Account), i
	}
	return job
}

// survey reads the records of a segment that the erasures may cover.
func (job *erasing) survey(p *part, o *Options) (m marks, err error) {
	var wanted segment.Places
	end := p.Summary().Records
	for account, xs := range job.accounts {
		before := int64(unlisted)
		for _, x := range xs {
			if x.EventID == "" {
				before = max(before, instant(x.Before))
				continue
			}
			places, err := p.Events(nil, o.eventHash(account, x.EventID))
			if err != nil {
				return m, err
			}
			for _, place := range places {
				wanted.Add(place)
			}
		}
		if err := p.Rows(new(job.hashes[account]), unlisted, before, func(row segment.Row) int64 {
			if row.Tag&tagBare == 0 {
				wanted.Add(row.Place)
			}
			return unlisted
		}); err != nil {
			return m, err
		}
	}
	err = each(p.Segment, end, &wanted, func(s *stored) error {
		xs := job.accounts[s.event.Account]
		if s.event.Erased && !s.answered() {
			return nil
		}
		if x := m.see(s, xs); x >= 0 && !s.event.Erased && job.found != nil {
			job.found(job.numbers[xs[x]], event.Ref{AcceptedAt: s.entry.AcceptedAt, EventID: s.event.ID})
		}
		return nil
	})
	return m, err
}
