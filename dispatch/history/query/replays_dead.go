package query

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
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
		if parts[group], err = outbox.CountDeadIf(store, account, f, wanted); err != nil {
			return n, nil, err
		}
		all, err := store.CountDead(account, event.DeadFilter{From: f.From, To: f.To})
		if err != nil {
			return n, nil, err
		}
		n.Count, n.More = n.Count+parts[group], n.More || all >= outbox.MaxDeadCount
	}
	// The history may not have been read to its end.
	n.Skipped.Deleted, n.Skipped.Filtered = max(n.Skipped.Deleted, unwanted.Deleted), max(n.Skipped.Filtered, unwanted.Filtered)
	return n, parts, nil
}

// countGone counts the dead letters that a job of dead letters would skip, because only the history still has
// them. It ignores errors of the history, since everything that the job sends is in the outbox.
func (w *walk) countGone(ctx context.Context, most time.Duration) (n event.ReplayCount) {
	if w.s.o.Attempts == nil {
		return n
	}
	n, err := w.count(ctx, most)
	if (n.More || err != nil) && w.deadTrimmed { // the oldest go first, and are counted last
		w.lacks.Add(event.Gap{Reason: event.GapNotKept, To: w.job.CreatedAt.UTC()})
	}
	return event.ReplayCount{Skipped: n.Skipped, MayRepeat: n.MayRepeat, Coverage: w.lacks}
}

// lastPart returns the part of a job of dead letters for the account's last event group. That part stores the
// skipped counts and the gaps of the whole job, as far as the feature level allows.
func (w *walk) lastPart(gone event.ReplayCount) event.ReplayJob {
	job, level := w.job, w.level()
	job.Skipped = w.storable(gone.Skipped)
	if level >= model.LevelFour {
		job.MayRepeat, job.Tally = gone.MayRepeat, event.TallyLater
	}
	switch job.Incomplete = w.lacks.Incomplete; {
	case !job.Incomplete:
	case level >= model.LevelThree:
		job.Gaps = &w.lacks.Gaps
	default:
		job.Filter.Status = event.StatusDead // only a job with a status keeps Incomplete
	}
	return job
}
