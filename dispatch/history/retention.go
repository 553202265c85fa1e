package history

import (
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/dispatch/internal/timeline"
)

const (
	// retainInterval is how often segments are checked for payloads that are past their retention.
	retainInterval = time.Minute
	// retainPause is the time between two rewrites of a segment that has both expired and unexpired payloads.
	retainPause = 10 * time.Minute
)

// horizon holds the timestamps up to which an account's records are past its payload retention. Zero means that no
// record is.
type horizon struct {
	Payloads int64 `json:"payloads,omitempty"`
	// Answers is the horizon for responses. With a retention of zero it is earlier than Payloads: the response to a
	// failed attempt is still shown for a while, or nobody could see why it fails.
	Answers int64 `json:"answers,omitempty"`
}

func (h horizon) with(o horizon) horizon {
	return horizon{max(h.Payloads, o.Payloads), max(h.Answers, o.Answers)}
}

// expiry holds the horizons of an account. After the cluster's time has gone back, records that are dated in the
// future have a separate horizon, which would otherwise cover every new record.
type expiry struct {
	now          time.Time
	past, future horizon
}

// of returns the horizon that applies to a record with the timestamp made.
func (x expiry) of(made int64) horizon {
	if timeline.Leads(timeOf(made), x.now) {
		return x.past.with(x.future)
	}
	return x.past
}

// expiry returns the current horizons of an account.
//
// INV history-retention-never-returns: a record that was shown as erased stays erased, unless the cluster's
// time was ahead then and has gone back.
func (l *Log) expiry(account string, now time.Time) expiry {
	var h horizon
	switch keep, limited := l.opts.Retention(account); {
	case limited && keep == 0:
		h = horizon{math.MaxInt64, instant(now.Add(-maxSpan))}
	case limited:
		h = horizon{instant(now.Add(-keep)), instant(now.Add(-keep))}
	}
	by := instant(l.opts.GoneBy(account)) // second: it is set when the retention is raised
	past, future := l.manifest.horizons(accountHash(account), by)
	if timeline.Leads(timeOf(past.Payloads), now) && l.opts.agreed() {
		l.manifest.moveToFuture(accountHash(account), by, l.opts.Now())
		past, future = l.manifest.horizons(accountHash(account), by)
	}
	return expiry{now, h.with(past), future}
}

// horizons returns the horizons that reads have applied to an account, combined with by, the account's
// Options.GoneBy.
func (m *manifest) horizons(account uint64, by int64) (past, future horizon) {
	m.view(func(b *manifestData) {
		past, future = b.Gone[account], b.Future[account].Gone
		if by != b.Future[account].GoneBy {
			past = past.with(horizon{by, by})
		}
	})
	return past, future
}

// futureHorizon is the horizon of the records that are dated in the future.
type futureHorizon struct {
	Gone horizon `json:"gone"`
	// GoneBy is a value of Options.GoneBy that is included in Gone, and does not apply to other records.
	GoneBy int64 `json:"goneBy,omitempty"`
}

// moveToFuture moves an account's horizons that lie in the future, because the time has gone back, to
// manifestData.Future.
func (m *manifest) moveToFuture(account uint64, by int64, now time.Time) {
	m.change(func(b *manifestData) {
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

// noteHidden stores the horizon up to which a read has hidden payloads. Options.GoneBy may be slightly earlier.
func (m *manifest) noteHidden(account uint64, h horizon, now time.Time) {
	m.view(func(b *manifestData) {
		f := b.Future[account]
		if timeline.Leads(timeOf(h.Payloads), now) {
			b.Future[account], m.dirty = futureHorizon{h.with(f.Gone), f.GoneBy}, true
		} else if h = h.with(b.Gone[account]); h != b.Gone[account] {
			b.Gone[account], m.dirty = h, true
		}
	})
}

// retain erases the payload and response of a record if they are past h. It returns the earliest horizon that
// would erase as much.
func (s *stored) retain(h horizon) (lost horizon) {
	if s.made > h.Payloads {
		return lost
	}
	if !s.event.Erased {
		lost.Payloads = s.made
	}
	s.eraseEvent()
	if s.made <= h.Answers && s.answered() {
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
		l.log.Error("the history could not be written", "error", err)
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

// horizons caches the expiry of each account at one point in time.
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

// retainOne processes one segment that may have expired payloads, and reports whether there was such a segment.
// The caller holds tidyMu.
//
// INV history-retention-removes: expired payloads leave the files within retainPause plus retainInterval, and
// the time to rewrite them.
func (u *upkeep) retainOne() (bool, error) {
	ages, now := u.mayExpire(), u.l.opts.Now()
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
	u.l.manifest.view(func(b *manifestData) {
		maps.DeleteFunc(b.Gone, func(_ uint64, h horizon) bool { return now.Sub(timeOf(h.Payloads)) > 2*u.l.opts.MaxAge })
		maps.DeleteFunc(b.Future, func(_ uint64, f futureHorizon) bool { return now.Sub(timeOf(f.Gone.Payloads)) > 2*u.l.opts.MaxAge })
	})
	u.retained = now
	return false, nil
}

// mayBeDue reports whether a segment may have expired payloads, without reading a record. A segment that still
// grows is due by time alone, because its index does not list its accounts.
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

// errFound stops an iteration over records at the first match.
var errFound = errors.New("found")

// retain rewrites a segment if it has payloads or responses that are past their retention.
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
			s.retain(h)
			if s.same && old.Summary().From <= h.Payloads { // the record with its payload may have lost it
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
