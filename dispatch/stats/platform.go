package stats

import (
	"iter"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Platform returns the figures of all accounts together, deleted ones included, and of
// each that has some within the window, in no order.
func (r *Recorder) Platform(window time.Duration) event.Stats {
	now := r.opts.Now().UTC()
	within := spanOf(now, window)
	st := event.Stats{From: within.start(within.first), To: now}
	total := func(h *held) (a event.AccountStats, found bool) {
		var s sum
		for _, p := range h.pairs {
			found = r.each(p, within, func(c cell) { p.addTo(&s, c) }) || found
		}
		a = event.AccountStats{Account: h.name, Accepted: s.accepted(), Total: s.profile().stats("", now.Sub(st.From))}
		for _, p := range h.pairs {
			(&marked{marks: p.marks}).mark(&a.Total)
		}
		return a, found
	}
	r.t.visit(event.AnyAccount, func(h *held) {
		all, _ := total(h)
		st.Total = all.Total
	})
	r.t.visit("", func(h *held) {
		if a, found := total(h); found {
			st.Accounts = append(st.Accounts, a)
		}
	})
	for i := range st.Accounts { // outside the lock, for Options.FailingSince
		var own event.Stats
		r.Mark(st.Accounts[i].Account, &own)
		st.Accounts[i].Total.FailingSince = own.Total.FailingSince
	}
	return st
}

// Accounts returns the accounts that have statistics, in no order.
func (r *Recorder) Accounts() []string {
	r.t.fold()
	return r.t.names()
}

// Usage yields what an account, or each for event.AnyAccount, has used in the days from
// first to last: by account, then by day. It holds no lock while it yields.
func (r *Recorder) Usage(account string, first, last time.Time) iter.Seq[event.UsageDay] {
	within := span{byDay, byDay.period(first), byDay.period(last)}
	return func(yield func(event.UsageDay) bool) {
		names := []string{account}
		r.t.fold()
		if account == event.AnyAccount {
			names = slices.Sorted(slices.Values(r.t.names()))
		}
		for _, name := range names {
			sums := map[int64]*sum{}
			r.t.with(name, func(h *held) {
				r.each(h.pairs[ofAccount], within, func(c cell) {
					if sums[c.period] == nil {
						sums[c.period] = &sum{}
					}
					sums[c.period].add(c.figures)
				})
			})
			for _, at := range slices.Sorted(maps.Keys(sums)) {
				if !yield(sums[at].usage(name, byDay.start(at))) {
					return
				}
			}
		}
	}
}

func (s *sum) usage(account string, at time.Time) event.UsageDay {
	u := event.UsageDay{Day: at, Account: account, Accepted: s.at(atAccepted), Delivered: s.at(atDelivered), Retried: s.at(atRetried), Dead: s.at(atDead), Dropped: s.at(atDropped)}
	for i := range classes {
		u.Attempts += s.at(atOutcomes + i)
	}
	u.Failed = u.Attempts - s.at(atOutcomes+classIndex(classOK))
	return u
}
