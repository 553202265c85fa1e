package stats

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Webhook is a profile of an account, or all URLs that came with its events.
type Webhook struct{ Account, ProfileID string }

// Latest is how a webhook fared most recently.
type Latest struct {
	// Success and Failure are its last such attempts; zero: none within Window.
	Success, Failure time.Time
	// Dead counts the deliveries that were given up within event.HealthWindow.
	Dead int
	// Passed is when a test ended its failures.
	Passed time.Time
}

// Failing reports whether nothing has succeeded since its last failure.
func (l Latest) Failing() bool { return l.Failure.After(l.Success) && l.Failure.After(l.Passed) }

// Passed notes that the webhook of a profile has accepted a test event, which counts
// for nothing but the end of a failure.
func (r *Recorder) Passed(account, profileID string) {
	if !r.Latest(account)[Webhook{account, profileID}].Failing() {
		return
	}
	now := r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.slot(account, profileID, minuteOf(now)).passedAt = instantOf(now)
}

// instantOf is a time as a slot keeps it: the millisecond of its minute, from 1.
func instantOf(t time.Time) uint32 {
	return uint32(t.UnixMilli()%slotLength.Milliseconds()) + 1 //nolint:gosec // at most 60,000
}

// later is the later of t and an instant of the slot.
func (s *slot) later(t time.Time, instant uint32) time.Time {
	if at := time.UnixMilli(s.minute*slotLength.Milliseconds() + int64(instant) - 1); instant > 0 && at.After(t) {
		return at.UTC()
	}
	return t
}

// Latest says how the webhooks of an account fared, or those of all for "": on this
// node, and on the others as far as the copies tell.
func (r *Recorder) Latest(account string) map[Webhook]Latest {
	recent := minuteOf(r.opts.Now().Add(-event.HealthWindow))
	all := map[Webhook]Latest{}
	for _, c := range r.runs() {
		c.eachSlot(account, func(p *pair, s *slot) {
			if p.key.profile == ofAccount {
				return
			}
			k := Webhook{p.key.account, p.key.profile}
			l := all[k]
			l.Success, l.Failure = s.later(l.Success, s.okAt), s.later(l.Failure, s.failedAt)
			l.Passed = s.later(l.Passed, s.passedAt)
			if s.minute >= recent {
				l.Dead += int(s.dead)
			}
			all[k] = l
		})
	}
	return all
}

// eachSlot visits the slots within Window of an account, or of all for "". It locks
// pair by pair, so that attempts do not wait for all of them.
func (r *Recorder) eachSlot(account string, visit func(*pair, *slot)) {
	first := minuteOf(r.opts.Now().Add(-Window))
	pairs := r.pairsOf(account, "")
	if account == "" {
		pairs = r.allPairs()
	}
	for _, p := range pairs {
		r.mu.Lock()
		for _, s := range &p.ring {
			if s != nil && s.minute >= first {
				visit(p, s)
			}
		}
		r.mu.Unlock()
	}
}

func (r *Recorder) allPairs() []*pair {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]*pair, 0, r.order.Len())
	for e := r.order.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value.(*pair))
	}
	return all
}
