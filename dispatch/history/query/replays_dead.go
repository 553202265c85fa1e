package query

import (
	"context"
	"math"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// countDead counts the deliveries that a job of dead letters would send. parts has the count of each event group.
func (w *walk) countDead(ctx context.Context, most time.Duration) (n event.ReplayCount, parts map[int]int, err error) {
	n, parts = w.countGone(ctx, most), map[int]int{}
	account, f, unwanted := w.job.Account, w.job.Filter, event.Skipped{}
	profile, err := w.s.currentProfile(account, f.ProfileID)
	if err != nil {
		return n, nil, err
	}
	f.ProfileIndex = profile.CreatedIndex
	wanted := func(d *event.DeadLetter) bool {
		shown := w.s.judge(ctx, d) == nil
		if d.Withheld {
			unwanted.Filtered++
		} else if d.Unwanted != "" {
			unwanted.Deleted++
		}
		return shown && d.Unwanted == ""
	}
	for group, store := range w.s.o.Outbox.Of(account) {
		if parts[group], err = store.CountDead(account, f, wanted); err != nil {
			return n, nil, err
		}
		all, err := store.CountDead(account, event.DeadFilter{From: f.From, To: f.To}, nil)
		if err != nil {
			return n, nil, err
		}
		n.Count, n.More = n.Count+parts[group], n.More || all >= outbox.MaxDeadCount
	}
	// The history may not have been read to its end.
	n.Skipped.Deleted, n.Skipped.Filtered = max(n.Skipped.Deleted, unwanted.Deleted), max(n.Skipped.Filtered, unwanted.Filtered)
	return n, parts, nil
}

// countGone counts the dead letters that a job of dead letters would skip, because they have expired or
// were erased or discarded. It ignores errors of the history, since everything that the job sends is in the outbox.
func (w *walk) countGone(ctx context.Context, most time.Duration) event.ReplayCount {
	n, _ := w.count(ctx, most, math.MaxInt)
	return event.ReplayCount{Skipped: n.Skipped, MayRepeat: n.MayRepeat, Coverage: w.lacks}
}

// lastPart returns the part of a job of dead letters for the account's last event group. That part stores the
// skipped counts and the gaps of the whole job.
func (w *walk) lastPart(gone event.ReplayCount) event.ReplayJob {
	job := w.job
	job.Skipped = w.storable(gone.Skipped)
	job.MayRepeat, job.Tally = gone.MayRepeat, event.TallyLater
	if job.Incomplete = w.lacks.Incomplete; job.Incomplete {
		job.Gaps = &w.lacks.Gaps
	}
	return job
}
