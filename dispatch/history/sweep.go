package history

import (
	"context"
	"errors"
	"math"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// eraseTurn is how long an account's erasures keep starting on further segments before other accounts have a turn.
const eraseTurn = 200 * time.Millisecond

// sweep is one pass of some erasures over the segments, newest first.
type sweep struct {
	*event.Selection

	xs       []*event.Erasure
	accounts map[string][]*event.Erasure
	found    func(x int, ref event.Ref)
	below    uint64 // the segments whose part.born is lower remain to be done
}

func newSweep(xs []*event.Erasure, held event.Held, found func(x int, ref event.Ref)) *sweep {
	return &sweep{Selection: event.NewSelection(xs, held), xs: xs, accounts: byAccount(xs), found: found}
}

// see marks the parts of a record that must be erased, and reports its event to found.
func (s *sweep) see(m *marks, rec *stored) {
	for _, x := range m.see(rec, s.Selection) {
		if s.found != nil {
			s.found(x, event.Ref{AcceptedAt: rec.entry.AcceptedAt, EventID: rec.event.ID})
		}
	}
}

// candidates visits a record of each event of a segment that the erasures may select.
func (s *sweep) candidates(p *part, o *Options, visit func(*stored) error) error {
	values := []uint32{noticeValue()}
	for _, x := range s.xs {
		if x.EventID != "" { // a CloudEvent's own id is a value
			values = append(values, event.ValueHash([]byte(strings.TrimSpace(x.EventID))))
		}
	}
	named, err := p.Values(values)
	if err != nil {
		return err
	}
	var wanted segment.Places
	end := p.Summary().Records
	for account, xs := range s.accounts {
		before := int64(unlisted)
		for _, x := range xs {
			if x.EventID == "" {
				before = max(before, instant(x.Before))
				continue
			}
			places, err := p.Events(nil, o.eventHash(account, x.EventID))
			if err != nil {
				return err
			}
			for _, place := range places {
				wanted.Add(place)
			}
		}
		to := before
		if named != nil {
			to = math.MaxInt64
		}
		if err := p.Rows(new(accountHash(account)), unlisted, to, segment.Sieve{}, func(row segment.Row) int64 {
			if row.Tag&tagBare == 0 && (row.At <= before || named.Has(row.Place)) {
				wanted.Add(row.Place)
			}
			return unlisted
		}); err != nil {
			return err
		}
	}
	return each(p.Segment, end, &wanted, visit)
}

// eraser runs the sweeps of a log.
//
// INV history-erasures-take-turns: a sweep waits for one turn of each other account, not for its end.
type eraser struct {
	l          *Log
	turns      *model.Turns // guards pauseUntil
	pauseUntil time.Time    // when the pause after the last turn is over
	sweeps     sync.Map     // of *sweep, as keys
}

func (e *eraser) run(ctx context.Context, s *sweep, upto time.Time) error {
	l := e.l
	if err := errors.Join(l.write(), l.finishMigration(ctx)); err != nil {
		return err
	}
	s.below = l.table.births.Add(1)
	if err := l.recorder.roll(); err != nil {
		return err
	}
	e.sweeps.Store(s, nil)
	defer e.sweeps.Delete(s)
	for s.below > 0 {
		if err := e.turn(ctx, s, upto); err != nil {
			return err
		}
	}
	return l.dir.Sync()
}

// turn waits for the account's turn, pauses for as long as the previous turn has worked, and then processes
// segments for eraseTurn.
func (e *eraser) turn(ctx context.Context, s *sweep, upto time.Time) (err error) {
	if err := e.turns.Take(ctx, s.xs[0].Account); err != nil {
		return err
	}
	defer e.turns.Give()
	if !job.Sleep(ctx, time.Until(e.pauseUntil)) {
		return ctx.Err()
	}
	from := time.Now()
	for s.below > 0 && err == nil && time.Since(from) < eraseTurn {
		err = unlessGone(unlessDamaged(e.step(s, upto)))
	}
	e.pauseUntil = time.Now().Add(time.Since(from))
	return err
}

// step erases in the newest segment that the sweep has not yet processed.
func (e *eraser) step(s *sweep, upto time.Time) error {
	l := e.l
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	if l.closed.Load() {
		return errClosed
	}
	var p *part
	for _, other := range l.table.all() {
		if other.born < s.below && (p == nil || other.born > p.born) {
			p = other
		}
	}
	if p == nil {
		s.below = 0
		return nil
	}
	sum := p.Summary()
	if p.verified.IsZero() && sum.Sealed { // a damaged index would hide records
		if err := unlessDamaged(p.Verify()); err != nil {
			return err
		}
		p.verified = l.opts.Now()
	}
	if !sum.Sealed && sum.Records == 0 {
		return l.table.remove(p)
	}
	if p.Damaged() || !sum.Sealed { // it may have bytes that no block accounts for
		return l.rewrite(p, keepAll)
	}
	var m marks
	err := s.candidates(p, &l.opts, func(rec *stored) error {
		m.see(rec, s.Selection)
		if m.any() {
			return errFound
		}
		return nil
	})
	if errors.Is(err, errFound) {
		p, err = e.rewrite(p)
	}
	if err != nil {
		return err
	}
	s.below = p.born
	p.clean.Store(max(p.clean.Load(), instant(upto)))
	return nil
}

// rewrite rewrites a segment once for all running sweeps, so that each need not write it again.
func (e *eraser) rewrite(p *part) (*part, error) {
	sweeps := map[string][]*sweep{}
	for key := range e.sweeps.Range {
		s, _ := key.(*sweep)
		for account := range s.accounts {
			sweeps[account] = append(sweeps[account], s)
		}
	}
	var m marks
	if err := each(p.Segment, p.Summary().Records, nil, func(rec *stored) error {
		for _, s := range sweeps[rec.event.Account] {
			s.see(&m, rec)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return e.l.rewritten(p, func(rec *stored) bool { m.apply(rec); return true })
}
