package outbox

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Woken returns when a recovery or another replay job last made the pending delivery d due, or the zero time
// if no remembered job did. resumed is when the profile was last resumed: a job that was running then counts
// as having made d due at that time.
func (set *Set) Woken(d *Delivery, resumed time.Time) (last time.Time) {
	for _, s := range set.Of(d.Event.Account) {
		s.mu.Lock()
		for _, j := range s.st.replays[d.Event.Account] {
			if !selectsPending(&j.job.Filter, d) {
				continue
			}
			ran := resumed
			if end := j.job.FinishedAt; !end.IsZero() && end.Before(resumed) {
				ran = end
			}
			last = slices.MaxFunc([]time.Time{last, j.job.CreatedAt, ran}, time.Time.Compare)
		}
		s.mu.Unlock()
	}
	return last
}

// selectsPending reports whether a job with filter f applies to the pending delivery d.
func selectsPending(f *event.DeadFilter, d *Delivery) bool {
	if f.Recover {
		return f.ProfileID == d.Target.ProfileID
	}
	return f.Status.Includes(d.Status) && f.Matches(&event.DeadLetter{ProfileID: d.Target.ProfileID, Event: d.Event, DeadAt: d.AcceptedAt})
}
