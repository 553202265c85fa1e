package outbox

import (
	"fmt"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/usage"
	"example.com/belfry/dispatch/outbox/internal/dense"
	"example.com/belfry/fsm/model"
)

// Rough sizes of the heavy parts, not counting their strings.
const (
	rowHotOverhead   = 208
	eventHotOverhead = 448
)

// apply changes the state by one command and returns []byte or *model.Error.
func (st *state) apply(c Command) any {
	switch c := c.(type) {
	case *Accept:
		return EncodeResults(st.accept(c))
	case *Settle:
		return EncodeVerdicts(st.settle(c))
	case *Claim:
		before := st.claims[c.Partition]
		if err := st.claim(c); err != nil {
			return err
		}
		return EncodeClaimed(before.Epoch)
	case *Retain:
		return answerEmpty(st.setRetention(c))
	case *Revive:
		return answerVerdicts(st.revive(c))
	case *Resend:
		return answerVerdicts(st.resend(c))
	case *Hasten:
		return answerHasten(st.hasten(c))
	case *StartReplay:
		return answerReplay(st.startReplay(c))
	case *CancelReplay:
		return answerReplay(st.cancelReplay(c))
	case *Raise:
		st.raise(c)
		return []byte{format}
	case *Fence:
		return answerEmpty(st.setFence(c))
	case *Inherit:
		return st.inherit(c)
	case *Purge:
		return answerEmpty(st.purge(c))
	case *Discard:
		return st.discardDead(c)
	case *Erase:
		return answerVerdicts(st.erase(c))
	case *Tally:
		return st.tally(c)
	case *Remember:
		return answerEmpty(st.setEventIDs(c))
	}
	panic(fmt.Sprintf("outbox: command of unknown type %T", c))
}

func answerEmpty(err *model.Error) any {
	if err != nil {
		return err
	}
	return []byte{format}
}

func answerReplay(j event.ReplayJob, err *model.Error) any {
	if err != nil {
		return err
	}
	return EncodeReplay(j)
}

func (st *state) claim(c *Claim) *model.Error {
	have := &st.claims[c.Partition]
	// INV outbox-epoch-monotonic: the epoch of a partition never goes down, and
	// one epoch has one owner.
	if c.Epoch < have.Epoch || c.Epoch == have.Epoch && have.Owner != c.Owner {
		return model.Errorf(model.CodeConflict, "partition %d is at epoch %d of %q", c.Partition, have.Epoch, have.Owner)
	}
	//mutant:retries-dropped
	*have = model.Assignment{Owner: c.Owner, Epoch: c.Epoch}
	st.dirtyClaims = true
	return nil
}

func (st *state) accept(c *Accept) []Result {
	now := st.clock(c.At)
	if st.levelTwo() {
		// The idempotency window starts at log time. If one clock was ahead
		// once, log time stands still until the others catch up; counted from
		// its own stamp, an id would be forgotten at once.
		for i := range c.Events {
			e := &c.Events[i]
			e.ForgetAt = fromNano(now + int64(max(0, min(e.ForgetAt.Sub(c.At), MaxIdempotencyWindow))))
		}
	}
	if c.MakeUp {
		return st.makeUp(now, c)
	}
	results := make([]Result, len(c.Events))
	for from := 0; from < len(c.Events); {
		to := from + 1
		for to < len(c.Events) && c.Events[to].Request == c.Events[from].Request {
			to++
		}
		st.acceptRequest(now, c, c.Events[from:to], results[from:to])
		from = to
	}
	for _, a := range st.journal.Accepted {
		st.addUsage(a.Account, st.proposerTime(), usage.Counts{usage.Accepted: int64(a.Events), usage.System: int64(a.System)})
	}
	return results
}

// acceptRequest takes the events of one request.
//
// INV outbox-request-atomic: of one request, all events are taken or none.
func (st *state) acceptRequest(now int64, c *Accept, events []AcceptedEvent, results []Result) {
	if st.moved(events) {
		for i := range results {
			results[i].Moved = true
		}
		return
	}
	keys := make([]key, len(events))
	before := make([]recalled, len(events)) // which ids were known when the request began
	seen := map[key]key{}
	conflict := false
	for i := range events {
		e := &events[i]
		if !e.Event.GivenID {
			continue
		}
		keys[i] = eventKey(e.Event.Account, e.Event.ID)
		digest, known := seen[keys[i]]
		before[i] = st.recall(keys[i], now)
		if !known {
			digest = key(e.Digest[:16])
			if before[i].ok {
				digest = before[i].digest
			}
		}
		seen[keys[i]] = digest
		if digest != key(e.Digest[:16]) {
			conflict = true
			results[i].Conflict = true
		}
	}
	if conflict {
		for i := range results {
			results[i].Refused = !results[i].Conflict
		}
		return
	}
	for i := range events {
		e := &events[i]
		if e.Event.GivenID {
			if known := st.again(keys[i], before[i], now); known.ok {
				results[i] = Result{Status: event.Duplicate, Deliveries: known.deliveries}
				continue
			}
		}
		results[i] = Result{Status: event.Accepted, Deliveries: len(e.Targets)}
		st.journal.Accepted = countEvent(st.journal.Accepted, &e.Event)
		if st.level < model.LevelSix {
			results[i].At = st.dateBelowSix(events, i)
		} else {
			results[i].At = st.date(e, i, st.lastAt)
			if len(e.Targets) == 0 {
				st.noteUnmatched(e, results[i].At)
				st.lastAt++ // newAccepted does it for the others
			}
		}
		//mutant:unmatched-id-forgotten
		st.acceptEvent(now, c, e, keys[i])
	}
}

func (st *state) acceptEvent(now int64, c *Accept, e *AcceptedEvent, k key) {
	var ref receiptRef
	if e.Event.GivenID {
		ref = st.newReceipt(k, e)
	}
	pending := 0
	var ev *eventRow
	var keep []*row
	var dead []unsendable
	//mutant:map-iteration
	for i := range e.Targets {
		t := &e.Targets[i]
		id := deliveryKey(t.DeliveryID)
		if st.known(id) {
			continue // the proposer did not learn the outcome and sent the batch again
		}
		if ev == nil {
			ev = st.newAccepted(now, c.ConfigIndex, e, ref)
			ev.hot.backdated = ev.hot.firstAt > 0 && !c.MakeUp
		}
		ev.refs++
		r := &row{
			seq: st.nextSeq, id: id, ev: ev, slot: slotOf(e.Event.OrderingKey),
			lane: st.laneOf(st.laneKey(e.Event.Account, t)),
		}
		st.nextSeq++
		st.setRowHot(r, newRowHot(t))
		st.addRow(r)
		st.dirtyBytes += r.hot.size
		st.join(r)
		st.markRow(r)
		pending++
		if u := e.undecided(i); u != nil {
			dead = append(dead, unsendable{r, &event.Failure{Outcome: event.OutcomeFilter, Error: cutText(u.Error)}})
		} else if slices.Contains(e.Overflow, i) {
			dead = append(dead, unsendable{r, &event.Failure{Outcome: OutcomeOverflow, Error: cutText(c.OverflowError)}})
		} else if slices.Contains(e.Kept, i) {
			keep = append(keep, r)
		}
	}
	if rec := st.receipts.get(ref); rec != nil {
		rec.pending = toUint24(pending)
		if pending == 0 {
			st.retire(ref, now)
		}
	}
	for _, r := range keep {
		st.keep(r, now)
	}
	for _, d := range dead {
		st.setTrace(d.row, "", d.failure)
		st.resolve(d.row, d.row.hot.id, deadNo, now)
		st.addDead(d.row, now, false)
	}
}

// unsendable is a new row that becomes a dead letter at once.
type unsendable struct {
	row     *row
	failure *event.Failure
}

func newRowHot(t *Target) *rowHot {
	h := &rowHot{id: t.DeliveryID, target: *t, full: true}
	h.size = rowHotOverhead + len(t.DeliveryID) + len(t.ProfileID) + len(t.URL)
	for _, s := range t.Matched() {
		h.size += 16 + len(s)
	}
	for _, s := range t.Groups {
		h.size += 16 + len(s)
	}
	return h
}

// newAccepted stores an event for the first time.
//
// INV outbox-accepted-at-rises: from feature level 3 on every event has an instant of its
// own, so the history, which has no sequence numbers, knows the order of acceptance. For
// events without deliveries that holds from level 6 on.
func (st *state) newAccepted(now int64, configIndex uint64, e *AcceptedEvent, ref receiptRef) *eventRow {
	if st.level >= model.LevelThree {
		now = st.lastAt
		st.lastAt++
		e.Event.Counted = !e.Event.Declared && event.HasCounts(e.Event.Channel, e.Event.Name)
	}
	return st.newEvent(now, configIndex, e, ref)
}

func (st *state) newEvent(now int64, configIndex uint64, e *AcceptedEvent, ref receiptRef) *eventRow {
	h := &eventHot{e: e.Event, acceptedAt: now, firstAt: unixNano(e.FirstAt), configIndex: configIndex}
	h.size = eventHotOverhead + len(e.Event.Payload) + len(e.Event.ID) + len(e.Event.Trace.Parent) + len(e.Event.Trace.State)
	ev := &eventRow{seq: st.nextSeq, hot: h, receipt: ref, size: toUint24(len(e.Event.Payload))}
	st.nextSeq++
	a := st.account(e.Event.Account)
	a.events.Push(dense.Event(ev.seq))
	if h.firstAt > 0 {
		a.dated.Add(ev.seq, h.firstAt)
	}
	st.hotBytes += h.size
	st.dirtyBytes += h.size
	st.markEvent(ev)
	return ev
}
