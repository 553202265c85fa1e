package outbox

import (
	"math"
	"unicode/utf8"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/fsm/model"
)

func (st *state) settle(c *Settle) []Verdict {
	now := st.clock(c.At)
	vs := make([]Verdict, len(c.Settlements), len(c.Settlements)+len(c.Bundles))
	died := "" // webhook id of the previous dead letter
	for i := range c.Settlements {
		s := &c.Settlements[i]
		vs[i] = st.settleOne(now, s, died)
		if vs[i] == Settled && s.Status == event.StatusDead {
			died = s.WebhookID
		}
	}
	for i := range c.Bundles {
		vs = append(vs, st.bundle(&c.Bundles[i]))
	}
	if st.level >= model.LevelFour {
		st.outages.Level = st.level
		st.outages.Apply(&c.Outages, c.At, func(i int) bool { return vs[i] == Settled })
	}
	return vs
}

func (st *state) settleOne(now int64, s *Settlement, died string) Verdict {
	// INV outbox-owner-settles: only the owner of the partition's current epoch
	// settles.
	if s.Epoch != st.claims[s.Partition].Epoch {
		return Fenced
	}
	id := deliveryKey(s.DeliveryID)
	attempt := uint16(min(s.Attempt, math.MaxUint16)) //nolint:gosec // bounded by min
	r := st.row(id)
	if r == nil || r.status == deadNo { // replicas differ in which dead letters have a row
		place, ok := st.depot.Place(id)
		switch l := st.laneHolding(nil, id); {
		case !ok:
			return Superseded
		case l.key.Partition != s.Partition:
			return st.elsewhere(l)
		case !s.Status.Final() && attempt == 0:
			return Superseded
		}
		r = st.unpark(place)
	}
	if r.lane.key.Partition != s.Partition {
		return st.elsewhere(r.lane)
	}
	// INV outbox-resolved-is-final: a resolved delivery stays resolved until it
	// is replayed, and attempts never go back; the same settlement once more
	// changes nothing.
	if attempt < r.attempt || !s.Status.Final() && attempt == r.attempt {
		return Superseded
	}
	//mutant:attempts-not-replicated
	r.attempt = attempt
	switch s.Status {
	case event.StatusPending, event.StatusRetrying:
		st.postpone(r, s)
	case event.StatusDelivered:
		st.finish(r, s.DeliveryID, deliveredNo, now)
	case event.StatusDropped:
		st.finish(r, s.DeliveryID, droppedNo, now)
	case event.StatusDead:
		f := s.Failure
		f.Error = cutText(f.Error)
		st.setTrace(r, s.WebhookID, &f)
		st.finish(r, s.DeliveryID, deadNo, now)
		st.addDead(r, now, died != "" && died == s.WebhookID)
	}
	return Settled
}

// cutText shortens a failure's text to MaxFailureError bytes, without splitting
// a rune.
func cutText(s string) string {
	if len(s) <= MaxFailureError {
		return s
	}
	n := MaxFailureError
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

func (st *state) postpone(r *row, s *Settlement) {
	st.countStatus(r, -1)
	r.status = retryingNo
	st.countStatus(r, 1)
	r.when = retryAt(unixNano(s.NextAt))
	st.throttle(r, s.Throttled)
	st.untake(r)
	st.setTrace(r, s.WebhookID, nil)
	st.markRow(r)
	st.dirtyBytes += 64
	st.offer(r, false)
	r.lane.tidy()
}

// setTrace keeps webhook id and failure of the last attempt.
func (st *state) setTrace(r *row, webhookID string, f *event.Failure) {
	size := 64 + len(webhookID)
	if f != nil {
		size += 64 + len(f.Outcome) + len(f.Error)
		st.dirtyBytes += size
	}
	if r.hot == nil {
		st.setRowHot(r, &rowHot{webhookID: webhookID, failure: f, size: size})
		return
	}
	r.hot.webhookID, r.hot.failure = webhookID, f
}

// resolve ends a pending delivery without a settlement. Only a new row may die so, because its event is in
// memory on every replica. A Settle lists its own deaths.
func (st *state) resolve(r *row, id string, status uint8, now int64) {
	if status == deadNo && st.level >= model.LevelSix {
		if e, f := &r.ev.hot.e, r.hot.failure; e.Channel != event.ChannelOperator && f.Outcome != OutcomeDisabled {
			st.outages.Died(new(outage.DeathOf(e, id, r.hot.target.ProfileID, 0, f)))
		}
	}
	st.finish(r, id, status, now)
}

// finish ends a pending delivery. A dead letter stays as a row, outside of its
// lane.
func (st *state) finish(r *row, id string, status uint8, now int64) {
	wasFirst := r.lane.leads(r)
	st.countStatus(r, -1)
	r.status = status
	st.noteEnd(r, id)
	st.throttle(r, Throttling{})
	st.untake(r)
	st.markRow(r)
	st.leave(r, wasFirst)
	st.settledOne(r.ev, now)
	if status != deadNo {
		st.remove(r)
		st.tidyAccount(r.lane.key.Account)
	}
}

func (st *state) remove(r *row) {
	r.flags |= gone
	st.dropRow(r)
	if r.flags&onDisk == 0 {
		st.dirtyBytes -= r.hot.size
	}
	st.setRowHot(r, nil)
	if r.flags&revived != 0 {
		delete(st.series, r)
	}
	r.ev.refs--
	if r.ev.refs == 0 {
		r.ev.flags |= gone
		if r.ev.flags&onDisk == 0 {
			st.dirtyBytes -= r.ev.hot.size
		}
		st.dropEventHot(r.ev)
		st.markEvent(r.ev)
		a := st.account(r.lane.key.Account)
		a.events.Drop(r.ev.seq)
		a.dated.Remove(r.ev.seq)
	}
}
