package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
)

// Usage returns the daily usage of an account, or of every account for event.AnyAccount, from the day first to the
// day last. It adds the counts of the event groups to the statistics of the nodes.
func (s *Service) Usage(ctx context.Context, account string, first, last time.Time) event.Usage {
	current := make(chan bool, 1)
	go func() { current <- s.replicasCurrent(ctx, event.AnyAccount, peercall.Timeout) }()
	var err error
	u := event.Usage{Unreachable: s.follower.current(ctx), IncompleteBefore: s.o.Stats.UsageIncompleteBefore(first), Err: func() error { return err }}
	if !<-current {
		u.IncompleteBefore = s.o.Now().UTC().Truncate(time.Second).Add(time.Second)
	}
	u.Days = func(yield func(event.UsageDay) bool) { err = s.usageDays(account, first, last, yield) }
	return u
}

func (s *Service) usageDays(account string, first, last time.Time, yield func(event.UsageDay) bool) error {
	counted, names := s.o.Stats.Without(), []string{account}
	if account == event.AnyAccount {
		billed, err := s.o.Outbox.Billed(first, last)
		if err != nil {
			return err
		}
		names = union(billed, counted.Accounts())
	}
	for _, name := range names {
		days, err := s.o.Outbox.Usage(name, first, last)
		if err != nil {
			return err
		}
		for d := range counted.Usage(name, first, last) {
			i, found := slices.BinarySearchFunc(days, d.Day, func(x event.UsageDay, day time.Time) int { return x.Day.Compare(day) })
			if !found {
				days = slices.Insert(days, i, event.UsageDay{Day: d.Day, Account: name})
			}
			days[i].Add(d)
		}
		for _, d := range days {
			if !yield(d) {
				return nil
			}
		}
	}
	return nil
}
