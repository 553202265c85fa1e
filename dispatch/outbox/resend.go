package outbox

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Resend is the command that makes delivered deliveries pending again. The outbox has
// forgotten them, so the proposer brings them from the history. It needs feature level 2.
// Its answer is one verdict per copy: Settled, Superseded (it is pending or dead) or
// Exhausted.
type Resend struct {
	At      time.Time // the proposer's clock; Apply forces it monotonic
	Account string
	Events  []ResentEvent
	// Step is the progress of the job that this belongs to; zero: there is none.
	Step Step
	// CatchUp above zero: the copies are new deliveries. Their ids are remembered for so long, at
	// most MaxIdempotencyWindow, and are Superseded meanwhile. It needs feature level 3.
	CatchUp time.Duration
	// Erasures is this group's entry in the result of Set.ErasuresOf, from before the events were read.
	Erasures uint64
}

// ResentEvent is an event from the history.
type ResentEvent struct {
	Event      event.Event
	AcceptedAt time.Time
	// ConfigIndex is a config state in which its targets were still the same objects.
	ConfigIndex uint64
	Copies      []Copy
}

// Copy is a delivery from the history.
type Copy struct {
	Target   Target
	Attempts int // so far
	// Alone: it keeps a request of its own, and so its webhook-id.
	Alone bool
}

// Step moves a replay job that walks the list of events, see event.DeadFilter.Walks. For a job
// of dead letters with event.TallyDue, it replaces the job's skip counts and gaps, and has no position.
// CodeConflict: the job has ended, or is not at From.
type Step struct {
	JobID      string
	From, To   event.Ref // the last event that the job has dealt with
	Replayed   int       // in this step; a catch-up counts its copies instead
	Left       int       // after it
	Incomplete bool
	Done       bool
	// Stop is why a catch-up or a recovery is cancelled; empty: it is not.
	Stop string
	// Gaps are why it is Incomplete. They need feature level 3.
	Gaps []event.Gap

	// The fields that follow need feature level 4.

	Skipped   event.Skipped // in this step; Deleted needs level 5, and Filtered level 6
	MayRepeat bool
	// Wait is the reason why the job cannot advance until its next step. A step with Wait changes nothing else.
	Wait     string
	Recovery Recovering
}

// countsLevel returns the feature level that a job needs to store the skip counts s.
func countsLevel(s event.Skipped) uint64 {
	switch {
	case s.Filtered > 0:
		return model.LevelSix
	case s.Deleted > 0:
		return model.LevelFive
	}
	return model.LevelFour
}

func errCountsLevel() *model.Error {
	return model.Errorf(model.CodeConflict, "a replay can count what it skips once all servers run this version")
}

func (j *replay) position() event.Ref {
	return event.Ref{AcceptedAt: fromNano(j.cursor), EventID: j.cursorID}
}

func (st *state) resend(c *Resend) (vs []Verdict, err *model.Error) {
	if !st.levelTwo() {
		return nil, errLevelTwo()
	}
	if c.extended() && st.level < model.LevelThree {
		return nil, errCatchUpLevel()
	}
	if c.Step.levelFour() && st.level < countsLevel(c.Step.Skipped) {
		return nil, errCountsLevel()
	}
	// INV outbox-erased-stays-erased: nothing is resent that was read before an erasure began.
	if len(c.Events) > 0 && c.Erasures < st.erasures.Last(c.Account) {
		return nil, errErasedMeanwhile()
	}
	now := st.clock(c.At)
	var j *replay
	if c.Step.JobID != "" {
		j = st.replay(c.Account, c.Step.JobID)
		if err := j.admits(&c.Step); err != nil {
			return nil, err
		}
	}
	made := c.Step.Recovery.Elsewhere
	if dead := c.Step.Recovery.Dead; len(dead) > 0 {
		revived, _ := st.revive(&Revive{At: c.At, Account: c.Account, IDs: dead}) // only a job can refuse it
		made.Failed += len(slices.DeleteFunc(revived, func(v Verdict) bool { return v != Settled }))
	}
	for i := range c.Events {
		e := &c.Events[i]
		var ev *eventRow
		for k := range e.Copies {
			switch x := &e.Copies[k]; {
			case st.known(deliveryKey(x.Target.DeliveryID)), c.CatchUp > 0 && st.recall(caughtUpKey(x.Target.DeliveryID), now).ok:
				vs = append(vs, Superseded)
			case x.Attempts > MaxReplayAttempt:
				vs = append(vs, Exhausted)
			default:
				if ev == nil {
					ev = st.resentEvent(now, c.Account, e)
				}
				st.addCopy(now, ev, x, c.CatchUp)
				vs = append(vs, Settled)
				if slices.Contains(c.Step.Recovery.Failed, x.Target.DeliveryID) {
					made.Failed++
				} else {
					made.NeverSent++
				}
			}
		}
	}
	if j != nil {
		n := made.Total()
		if j.job.Filter.Recover && c.Step.Wait == "" {
			j.job.Recovered.Add(made)
			capCounts(recoveredCounts(&j.job.Recovered))
		} else if c.CatchUp == 0 {
			n = c.Step.Replayed
		}
		j.step(now, &c.Step, n)
		st.markReplay(j)
	}
	return vs, nil
}

// admits returns why a step does not apply to the job, which may be nil.
//
// INV outbox-step-once: a step applies only at the position that it was made for, so
// repeating it resends nothing.
func (j *replay) admits(s *Step) *model.Error {
	switch {
	case j != nil && j.job.Tally == event.TallyDue:
	case j == nil || j.job.State != event.ReplayRunning || !j.job.Filter.Walks():
		return notRunning(s.JobID)
	case j.cursor != unixNano(s.From.AcceptedAt) || j.cursorID != s.From.EventID:
		return model.Errorf(model.CodeConflict, "the replay %q has moved on", s.JobID)
	}
	return nil
}

// step records the progress of the job.
func (j *replay) step(now int64, s *Step, replayed int) {
	j.job.WaitReason = s.Wait
	switch {
	case s.Wait != "":
		return
	case j.job.Tally == event.TallyDue:
		j.job.Skipped, j.job.Gaps, j.job.Incomplete = event.Skipped{}, nil, false
	default:
		j.cursor, j.cursorID = unixNano(s.To.AcceptedAt), s.To.EventID
		j.job.Replayed = min(j.job.Replayed+replayed, maxNumber)
		j.job.Total = min(j.job.Replayed+s.Left, maxNumber)
	}
	j.job.Skipped.Add(s.Skipped)
	capCounts(skippedCounts(&j.job.Skipped))
	j.job.Skipped.Deleted, j.job.Skipped.Filtered = min(j.job.Skipped.Deleted, maxNumber), min(j.job.Skipped.Filtered, maxNumber)
	j.job.MayRepeat = j.job.MayRepeat || s.MayRepeat
	if len(s.Gaps) > 0 {
		all := j.job.Coverage()
		all.Add(s.Gaps...)
		j.job.Gaps = &all.Gaps
	}
	j.job.Incomplete = j.job.Incomplete || s.Incomplete
	switch {
	case s.Stop != "" && j.job.Filter.Matching():
		j.job.Reason = s.Stop
		j.end(event.ReplayCancelled, now)
	case s.Done:
		j.end(event.ReplayDone, now)
	}
}

// capCounts limits each count to maxNumber, the largest that can be decoded.
func capCounts(counts [3]*int) {
	for _, n := range counts {
		*n = min(*n, maxNumber)
	}
}

// resentEvent stores an event again. It has no receipt, so it is found like one whose id
// a node made.
func (st *state) resentEvent(now int64, account string, e *ResentEvent) *eventRow {
	again := AcceptedEvent{Event: e.Event, FirstAt: e.AcceptedAt}
	again.Event.Account, again.Event.GivenID = account, false
	return st.newEvent(now, e.ConfigIndex, &again, 0)
}

// addCopy puts a delivery at the end of its lane: in the state of a replayed dead letter or, for a
// catch-up, as one that was just accepted.
//
// INV outbox-caught-up-once: a catch-up makes a delivery once while its id is remembered, whatever
// the history knows of it.
func (st *state) addCopy(now int64, ev *eventRow, x *Copy, catchUp time.Duration) {
	e, t := &ev.hot.e, &x.Target
	r := &row{
		seq: st.nextSeq, id: deliveryKey(t.DeliveryID), ev: ev, slot: slotOf(e.OrderingKey),
		lane: st.laneOf(st.laneKey(e.Account, t)),
	}
	if catchUp == 0 {
		attempts := uint16(x.Attempts) //nolint:gosec // at most MaxReplayAttempt
		st.dead.due = st.nextDue(now)
		r.status, r.attempt, r.base, r.when, r.flags = retryingNo, attempts, attempts, retryAt(st.dead.due), revived
		st.series[r] = series{at: now, pos: r.seq}
	}
	st.nextSeq++
	ev.refs++
	st.setRowHot(r, newRowHot(t))
	if x.Alone && catchUp == 0 {
		r.hot.webhookID = t.DeliveryID
	}
	st.dirtyBytes += r.hot.size
	st.addRow(r)
	st.join(r)
	st.markRow(r)
	if catchUp == 0 {
		return
	}
	st.note(caughtUpKey(t.DeliveryID), now+int64(catchUp))
	if st.level < model.LevelSix { // or posting it again would send it once more
		st.redeemLost(eventKey(e.Account, e.ID), t.Destination())
	}
}

func caughtUpKey(deliveryID string) key { return debtKey(debtCaughtUp, deliveryKey(deliveryID), "") }

// CaughtUp reports whether a catch-up is remembered to have made a delivery, in any event group of
// the account. It may read the disk.
func (set *Set) CaughtUp(account, deliveryID string) bool {
	k := caughtUpKey(deliveryID)
	for _, s := range set.Of(account) {
		s.mu.Lock()
		made := s.st.recall(k, s.st.lastAt).ok
		s.mu.Unlock()
		if made {
			return true
		}
	}
	return false
}

// ReplayPosition returns the To of a job's last Step.
func (s *Store) ReplayPosition(account, id string) event.Ref {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j := s.st.replay(account, id); j != nil {
		return j.position()
	}
	return event.Ref{}
}
