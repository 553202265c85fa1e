package outbox

import (
	"cmp"
	"time"

	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/fsm/model"
)

// proposerTime returns the time of the current command by its proposer's clock. Unlike log time, it does not
// stay in the future after a clock was ahead.
func (st *state) proposerTime() int64 { return cmp.Or(st.parts.stamp, st.lastAt) }

// clocksWentBack reports whether log time is more than timeline.MaxLead ahead of the current command's
// timestamp.
//
// INV outbox-dates-follow-clocks: from feature level 5, the dates of new events and the due times of
// replays then follow the clocks instead of log time.
func (st *state) clocksWentBack() bool {
	return st.level >= model.LevelFive && st.lastAt-st.proposerTime() > int64(timeline.MaxLead)
}

// date returns the date of a new event, the i-th of its request, at the log time logged. A backdated event gets
// it as its FirstAt.
func (st *state) date(e *AcceptedEvent, i int, logged int64) time.Time {
	at := fromNano(logged)
	if st.clocksWentBack() && timeline.Leads(at, e.Event.ReceivedAt) {
		e.FirstAt = e.Event.ReceivedAt.Add(time.Duration(i))
		return e.FirstAt
	}
	return at
}

// nextDue returns the due time of the next request that is replayed.
func (st *state) nextDue(now int64) int64 {
	if st.clocksWentBack() {
		if now = st.proposerTime(); st.dead.due-now > int64(timeline.MaxLead) {
			return now
		}
	}
	return max(now, st.dead.due+1)
}
