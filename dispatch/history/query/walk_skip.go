package query

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// skip counts, by reason, a delivery that the job leaves out because the event's payload is gone.
//
// INV query-skips-counted: deliveries that a job selects and cannot send are counted by reason.
func (w *walk) skip(rec *event.Record, to *event.Skipped) {
	gap := event.Gap{Reason: event.GapNotKept, From: rec.AcceptedAt, To: rec.AcceptedAt}
	switch {
	case w.s.o.ErasedOnRequest(w.job.Account, rec):
		//mutant:skipped-in-silence
		to.Erased++ // on request, so nothing is lacking
		return
	case rec.Erased && w.job.Filter.Walks(): // a payload retention removes no dead letter
		to.Retention, gap.Reason = to.Retention+1, event.GapRetention
	default:
		to.NotKept++
	}
	w.lacks.Add(gap)
}

// storable returns the skipped counts as a job can store them. Below feature level 6 it has no count of filtered
// deliveries, which then count as not kept.
func (w *walk) storable(s event.Skipped) event.Skipped {
	if s.Filtered > 0 && w.level() < model.LevelSix {
		s.NotKept, s.Filtered = s.NotKept+s.Filtered, 0
		w.lacks.Add(event.Gap{Reason: event.GapNotKept, To: w.job.CreatedAt.UTC()})
	}
	return s
}

// ErasedOnRequest reports whether the payload of an event was removed by an erasure, rather than by its account's
// payload retention.
func (o *Options) ErasedOnRequest(account string, rec *event.Record) bool {
	return rec.Erased && (slices.ContainsFunc(rec.Deliveries, event.Delivery.RemovedByErasure) || !o.outlived(account, rec))
}

// outlived reports whether an event is past its account's current or an earlier payload retention. Record.Outlived
// is not enough: a history that erased the event before its last attempt does not set it.
func (o *Options) outlived(account string, rec *event.Record) bool {
	if rec.Outlived { // by the clock of its records: log time may make it look young
		return true
	}
	a, err := o.Account(model.AccountOf(account)) // as it is now: a job may run for hours
	if err != nil {
		return false
	}
	keep := a.PayloadRetention
	if !o.HasErasures(a.ID) { // whatever age the clocks give it
		return true
	}
	return !rec.AcceptedAt.After(a.PayloadsGoneBy) || keep != nil && (*keep == 0 || o.Now().Sub(rec.AcceptedAt) >= time.Duration(*keep)*time.Second)
}

// lastTried returns when the last attempt of a delivery began or, without an attempt, when its event was accepted.
func lastTried(rec *event.Record, d *event.Delivery) time.Time {
	if n := len(d.Attempts); n > 0 && d.Attempts[n-1].At.After(rec.AcceptedAt) {
		return d.Attempts[n-1].At
	}
	return rec.AcceptedAt
}

// skipDelivery counts a delivery that the job selects and cannot send.
func (w *walk) skipDelivery(rec *event.Record, d *event.Delivery, to *event.Skipped) error {
	switch deleted, err := w.s.targetDeleted(rec, d); {
	case err != nil:
		return err
	case deleted:
		w.skipDeleted(rec, d, to)
	default:
		w.skip(rec, to)
	}
	return nil
}

// targetDeleted reports whether the profile of a delivery was deleted, or has no subscription for its event any more.
func (s *Service) targetDeleted(rec *event.Record, d *event.Delivery) (bool, error) {
	if d.Held && !rec.Erased {
		if held, ok, err := s.o.Outbox.Delivery(rec.Account, d.DeliveryID); ok || err != nil {
			return ok && s.o.Deliveries.Orphaned(&held) != "", err
		}
	}
	_, err := s.targetOf(rec, d)
	return err != nil, unless(unless(err, model.CodeConflict), model.CodeNotFound)
}

// skipDeleted counts a delivery whose profile or subscriptions were deleted. A job for one profile does not count
// deliveries to an earlier profile with the same id.
func (w *walk) skipDeleted(rec *event.Record, d *event.Delivery, to *event.Skipped) {
	if p, err := w.s.currentProfile(w.job.Account, w.job.Filter.ProfileID); err != nil || !namesake(&p, rec, d) {
		to.Deleted++
	}
}

// redelivered reports whether d is a dead letter that the outbox has removed, and a catch-up has delivered its
// event to the same profile, or still can.
func redelivered(rec *event.Record, d *event.Delivery) bool {
	return d.Status == event.StatusDead && !d.Held && slices.ContainsFunc(rec.Deliveries, func(other event.Delivery) bool {
		return other.ProfileID == d.ProfileID && caughtUp(other.DeliveryID) && (other.Held || other.SelectedBy(event.StatusDelivered))
	})
}

// endOf returns when a delivery ended. Records of release 0.3 lack that time, so the end of the last attempt is
// used.
func endOf(rec *event.Record, d *event.Delivery) time.Time {
	at := lastTried(rec, d)
	n := len(d.Attempts)
	if !d.EndedAt.IsZero() {
		at = d.EndedAt
	} else if n > 0 {
		at = at.Add(time.Duration(d.Attempts[n-1].DurationMs) * time.Millisecond)
	}
	return at
}

// diedWithin reports whether a dead letter that only the history still has ended within the range of a job of dead
// letters.
func diedWithin(job *event.ReplayJob, rec *event.Record, d *event.Delivery) bool {
	at, f := endOf(rec, d), &job.Filter
	return !at.After(job.CreatedAt) && !at.Before(f.From) && (f.To.IsZero() || at.Before(f.To))
}

// inGap reports whether records of an event may be missing because of a gap for which fits returns true.
func (w *walk) inGap(rec *event.Record, fits func(event.Gap) bool) bool {
	concerns := func(g event.Gap) bool {
		return !rec.AcceptedAt.Before(g.From) && !rec.AcceptedAt.After(g.To) && fits(g)
	}
	return slices.ContainsFunc(w.historyGaps, concerns) || w.lacks.Away() && fits(event.Gap{Reason: event.GapUnreachable, To: w.s.o.Now()})
}
