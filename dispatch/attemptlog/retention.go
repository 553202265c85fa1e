package attemptlog

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/attemptlog/internal/segment"
	"example.com/belfry/dispatch/event"
)

// retainInterval is how often segments are checked for payloads that are past their retention.
const retainInterval = time.Minute

// outlived reports whether the payload of a record is past its retention.
func (s *stored) outlived(keep time.Duration, now time.Time) bool {
	return keep == 0 || now.Sub(timeOf(s.made)) >= keep
}

// retain erases what is past its retention. Without any, the response to a failed attempt is
// still shown for a while, or nobody could see why it fails.
func (s *stored) retain(keep time.Duration, now time.Time) {
	if !s.outlived(keep, now) {
		return
	}
	if s.eraseEvent(); keep > 0 || s.entry.Status == event.StatusDelivered || s.outlived(maxSpan, now) {
		s.eraseAttempt()
	}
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

// retainOne rewrites a segment in which all records of some account are past their retention,
// and reports whether there was one. The caller holds tidyMu.
func (u *upkeep) retainOne(now time.Time) (bool, error) {
	if now.Sub(u.retained).Abs() < retainInterval {
		return false, nil
	}
	u.learnNames()
	keeps := map[uint64]time.Duration{}
	for account, name := range u.names {
		if keep, limited := u.l.opts.Retention(name); limited {
			keeps[account] = keep
		}
	}
	for _, p := range u.l.table.all() {
		if len(keeps) == 0 {
			break
		}
		age, due := now.Sub(timeOf(p.Summary().To)), false
		_ = p.Uses(func(use segment.Use) { // one that is gone or damaged has none
			keep, limited := keeps[use.Account]
			due = due || limited && use.Tags&tagBare == 0 && age >= cmp.Or(keep, maxSpan)
		})
		if due {
			return true, unlessDamaged(u.l.rewrite(p, func(s *stored) bool {
				if keep, limited := keeps[accountHash(s.event.Account)]; limited && age >= keep {
					s.retain(keep, now)
				}
				return true
			}))
		}
	}
	u.retained = now
	return false, nil
}
