package attemptlog

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"example.com/belfry/dispatch/attemptlog/internal/segment"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
)

const (
	// retainInterval is how often segments are checked for payloads that are past their retention.
	retainInterval = time.Minute
	// retainPause is how long a segment is then left alone if it has younger ones too.
	retainPause = 10 * time.Minute
)

// horizon says which records of an account are past its retention: those made by an instant.
// Zero: none are.
type horizon struct {
	Payloads int64 `json:"payloads,omitempty"`
	// Answers is earlier without any retention: the response to a failed attempt is still shown for
	// a while, or nobody could see why it fails.
	Answers int64 `json:"answers,omitempty"`
}

func (h horizon) with(o horizon) horizon {
	return horizon{max(h.Payloads, o.Payloads), max(h.Answers, o.Answers)}
}

// expiry has the horizons of an account. After the cluster's time has gone back, the records that
// are dated in the future have one of their own, which would otherwise cover every new record.
type expiry struct {
	now          time.Time
	past, future horizon
}

// of returns the horizon for a record that was made at an instant.
func (x expiry) of(made int64) horizon {
	if timeline.Leads(timeOf(made), x.now) {
		return x.past.with(x.future)
	}
	return x.past
}

// expiry returns that of an account.
//
// INV attemptlog-retention-never-returns: it does not fall behind a record that was shown as erased,
// unless that was by a time that was ahead.
func (l *Log) expiry(account string, now time.Time) expiry {
	var h horizon
	switch keep, limited := l.opts.Retention(account); {
	case limited && keep == 0:
		h = horizon{math.MaxInt64, instant(now.Add(-maxSpan))}
	case limited:
		h = horizon{instant(now.Add(-keep)), instant(now.Add(-keep))}
	}
	by := instant(l.opts.GoneBy(account)) // second: it is set when the retention is raised
	past, future := l.ledger.horizons(accountHash(account), by)
	if timeline.Leads(timeOf(past.Payloads), now) && l.opts.agreed() {
		l.ledger.setBack(accountHash(account), by, l.opts.Now())
		past, future = l.ledger.horizons(accountHash(account), by)
	}
	return expiry{now, h.with(past), future}
}

// horizons returns what reads have shown, together with Options.GoneBy.
func (g *ledger) horizons(account uint64, by int64) (past, future horizon) {
	g.view(func(b *book) {
		if past, future = b.Gone[account], b.Future[account].Gone; by != b.Future[account].GoneBy {
			past = past.with(horizon{by, by})
		}
	})
	return past, future
}

// futureHorizon is the horizon of the records that are dated in the future.
type futureHorizon struct {
	Gone horizon `json:"gone"`
	// GoneBy is an Options.GoneBy that is part of it, and never counts for other records.
	GoneBy int64 `json:"goneBy,omitempty"`
}

// setBack moves the horizons from which the time has gone back to book.Future.
func (g *ledger) setBack(account uint64, by int64, now time.Time) {
	g.change(func(b *book) {
		f := b.Future[account]
		if shown := b.Gone[account]; timeline.Leads(timeOf(shown.Payloads), now) {
			f.Gone = f.Gone.with(shown)
			delete(b.Gone, account)
		}
		if timeline.Leads(timeOf(by), now) {
			f = futureHorizon{f.Gone.with(horizon{by, by}), by}
		}
		b.Future[account] = f
	})
}

// shownGone notes what a read has left out. Options.GoneBy may be a moment short of that.
func (g *ledger) shownGone(account uint64, h horizon, now time.Time) {
	g.view(func(b *book) {
		if f := b.Future[account]; timeline.Leads(timeOf(h.Payloads), now) {
			b.Future[account], g.dirty = futureHorizon{h.with(f.Gone), f.GoneBy}, true
		} else if h = h.with(b.Gone[account]); h != b.Gone[account] {
			b.Gone[account], g.dirty = h, true
		}
	})
}

// retain erases what is past a horizon, and returns the least one that erases as much.
func (s *stored) retain(h horizon) (lost horizon) {
	if s.made > h.Payloads {
		return lost
	}
	if !s.event.Erased {
		lost.Payloads = s.made
	}
	if s.eraseEvent(); s.made <= h.Answers && s.answered() {
		lost = horizon{s.made, s.made}
	}
	if s.made <= h.Answers || s.entry.Status == event.StatusDelivered {
		s.eraseAttempt()
	}
	return lost
}

// Accounts returns those that have records. It seals this node's segment, and leaves out copies
// that are still growing and the file of a release.
func (l *Log) Accounts() []string {
	if err := errors.Join(l.write(), l.recorder.roll()); err != nil {
		l.log.Error("the attempt log could not be written", "error", err)
	}
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	l.upkeep.learnNames()
	return slices.Sorted(maps.Values(l.upkeep.names))
}

// learnNames reads a record of each account that is new: an index has only hashes. The caller
// holds tidyMu.
func (u *upkeep) learnNames() {
	uses := u.l.table.accounts()
	maps.DeleteFunc(u.names, func(account uint64, _ string) bool { return uses[account] == 0 })
	for _, p := range u.l.table.all() {
		if len(u.names) == len(uses) {
			return
		}
		var wanted segment.Places
		// What cannot be read now is learned the next time.
		_ = p.Uses(func(use segment.Use) {
			if _, known := u.names[use.Account]; !known {
				wanted.Add(use.Newest.Place)
			}
		})
		_ = each(p.Segment, p.Summary().Records, &wanted, func(s *stored) error {
			u.names[accountHash(s.event.Account)] = s.event.Account
			return nil
		})
	}
}

// horizons are those of all accounts at one time.
type horizons struct {
	l     *Log
	now   time.Time
	known map[string]expiry
}

func (hs horizons) of(account string, made int64) horizon {
	x, ok := hs.known[account]
	if !ok {
		x = hs.l.expiry(account, hs.now)
		hs.known[account] = x
	}
	return x.of(made)
}

// retainOne looks at a segment that may have something past its retention, and reports whether
// there was one. The caller holds tidyMu.
//
// INV attemptlog-retention-removes: that leaves the files within retainPause and retainInterval.
func (u *upkeep) retainOne() (bool, error) {
	ages, now := u.ages(), u.l.opts.Now()
	if !ages || now.Sub(u.retained).Abs() < retainInterval {
		return false, nil
	}
	u.learnNames()
	hs := horizons{u.l, now, map[string]expiry{}}
	for _, p := range u.l.table.all() {
		if u.mayBeDue(p, hs) {
			return true, unlessDamaged(u.retain(p, hs))
		}
	}
	u.l.ledger.view(func(b *book) {
		maps.DeleteFunc(b.Gone, func(_ uint64, h horizon) bool { return now.Sub(timeOf(h.Payloads)) > 2*u.l.opts.MaxAge })
		maps.DeleteFunc(b.Future, func(_ uint64, f futureHorizon) bool { return now.Sub(timeOf(f.Gone.Payloads)) > 2*u.l.opts.MaxAge })
	})
	u.retained = now
	return false, nil
}

// mayBeDue reads no record. The index of a segment that still grows does not list its accounts.
func (u *upkeep) mayBeDue(p *part, hs horizons) (due bool) {
	sum, since := p.Summary(), hs.now.Sub(p.retained).Abs()
	if !sum.Sealed {
		return sum.Records > 0 && min(since, hs.now.Sub(timeOf(sum.From))) >= retainPause
	}
	var accounts []string
	_ = p.Uses(func(use segment.Use) { // one that is gone or damaged has none
		if name, known := u.names[use.Account]; known && use.Tags&tagBare == 0 {
			accounts = append(accounts, name)
		}
	})
	return slices.ContainsFunc(accounts, func(account string) bool {
		h := hs.of(account, sum.From)
		return sum.From <= h.Payloads && since >= retainPause || sum.To <= h.Answers && since >= retainInterval
	})
}

// errFound ends a walk over records.
var errFound = errors.New("found")

// retain rewrites a segment if it has something past its retention.
func (u *upkeep) retain(p *part, hs horizons) error {
	err := each(p.Segment, p.Summary().Records, nil, func(s *stored) error {
		if s.retain(hs.of(s.event.Account, s.made)) != (horizon{}) {
			return errFound
		}
		return nil
	})
	if errors.Is(err, errFound) {
		old, r := p, reading{l: u.l, blocks: new(blockCache)}
		p, err = u.l.rewritten(old, func(s *stored) bool {
			h := hs.of(s.event.Account, s.made)
			if s.retain(h); s.same && old.Summary().From <= h.Payloads { // the record with its payload may have lost it
				s.event.Payload = r.payloadIn(&found{stored: *s, part: old})
			}
			return true
		})
	}
	if err == nil {
		p.retained = hs.now
	}
	return err
}
