package outbox

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// reference is the outbox as plainly as it can be written.
type reference struct {
	now        time.Time // log time; from level 3 on it also moves within a command
	began      time.Time // log time when the command began
	stamp      time.Time // the clock of the command's proposer
	claims     map[int]model.Assignment
	deliveries map[string]*Delivery // pending or dead
	receipts   map[string]*refReceipt
	receiptOf  map[string]*refReceipt // by delivery
	settled    []*refReceipt
	dead       []refDead // oldest first
	lastDead   time.Time
	due        time.Time // of the request replayed last
	keep       Retention
	replays    []*refReplay
	receiptMax int
	level      uint64
	parts      []*refPart // of settled ids, from level 2 on
	idMax      int
	seq        uint64
	pos        map[string]uint64 // place of a delivery in its lane
}

type refDead struct {
	id      string
	at      time.Time
	failure event.Failure
}

func (d refDead) kept() bool { return d.failure.Outcome == OutcomeDisabled }

type refReplay struct {
	job    event.ReplayJob
	cursor time.Time
	at     event.Ref // of a job that walks
}

type refReceipt struct {
	id       string
	digest   [32]byte
	forgetAt time.Time
	count    int
	pending  int
	gone     bool
}

func newReference(limits Limits) *reference {
	return &reference{
		claims: map[int]model.Assignment{}, deliveries: map[string]*Delivery{}, receipts: map[string]*refReceipt{},
		receiptOf: map[string]*refReceipt{}, pos: map[string]uint64{},
		receiptMax: limits.Receipts, idMax: limits.EventIDs, seq: 1,
		keep: Retention{Age: DefaultDeadAge, Bytes: DefaultDeadBytes, Count: limits.DeadLetters},
	}
}

func (m *reference) tick(at time.Time) {
	if at.After(m.now) {
		m.now = at
	}
	m.began, m.stamp = m.now, at
	m.retain()
	m.dropParts()
}

// wentBack reports whether t is so far ahead of the proposer's clock that the clocks must have been set back.
//
// INV outbox-dates-follow-clocks.
func (m *reference) wentBack(t time.Time) bool {
	return m.level >= model.LevelFive && t.Sub(m.stamp) > model.MaxClockLead
}

// nextDue moves on to the due time of the next request that is replayed: now, but after the one before.
func (m *reference) nextDue() {
	switch {
	case !m.wentBack(m.now):
		m.due = latest(m.now, m.due.Add(1))
	case m.wentBack(m.due):
		m.due = m.stamp
	default:
		m.due = latest(m.stamp, m.due.Add(1))
	}
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func (m *reference) retain() {
	for len(m.dead) > 0 {
		size := func(d refDead) int64 { return int64(len(m.deliveries[d.id].Event.Payload)) + DeadOverhead }
		bytes, count, room := int64(0), map[string]int64{}, map[string]int64{}
		for _, d := range m.dead {
			account := m.deliveries[d.id].Event.Account
			bytes += size(d)
			count[account]++
			room[account] += size(d)
		}
		goes := -1 // its place
		of := func(have map[string]int64) {
			goes = 0
			for i, d := range m.dead {
				if m.level >= 2 && have[m.deliveries[d.id].Event.Account] > have[m.deliveries[m.dead[goes].id].Event.Account] {
					goes = i
				}
			}
			loser := m.deliveries[m.dead[goes].id].Event.Account
			if i := slices.IndexFunc(m.dead, func(d refDead) bool { return d.kept() && m.deliveries[d.id].Event.Account == loser }); i >= 0 {
				goes = i
			}
		}
		switch {
		case !m.dead[0].at.Add(m.keep.Age).After(m.now):
			goes = 0
		case m.level >= model.LevelSix: // INV outbox-dead-letters-stay
			return
		case len(m.dead) > m.keep.Count:
			of(count)
		case bytes > m.keep.Bytes:
			of(room)
		default:
			return
		}
		d := m.deliveries[m.dead[goes].id]
		if r := m.receiptOf[d.ID]; r != nil && m.dead[goes].kept() && m.level < model.LevelSix {
			m.note(lostNote(&d.Event, d.Target), r.forgetAt)
		}
		m.unlist(goes)
		delete(m.deliveries, d.ID)
	}
}

// unlist ends the i-th dead letter. One that was kept has held the id of its event until now.
func (m *reference) unlist(i int) {
	if m.dead[i].kept() {
		m.release(m.dead[i].id, m.now)
	}
	m.dead = slices.Delete(m.dead, i, i+1)
}

// holds reports whether the deliveries of an event still count for the life of its id.
func (m *reference) holds(r *refReceipt) bool {
	return r != nil && !r.gone && (m.level < 2 || r.pending > 0)
}

// release notes that a delivery no longer holds the id of its event.
func (m *reference) release(deliveryID string, at time.Time) {
	if r := m.receiptOf[deliveryID]; m.holds(r) {
		if r.pending--; r.pending == 0 {
			m.retire(r, at)
		}
	}
}

// die makes a dead letter of d. joined: it was in one request with the one before.
func (m *reference) die(d *Delivery, f event.Failure, joined bool) {
	at := latest(m.began, m.lastDead.Add(2))
	if joined {
		at = m.lastDead.Add(1)
	}
	d.Status, d.Failure, m.lastDead = event.StatusDead, f, at
	m.dead = append(m.dead, refDead{d.ID, at, f})
	m.retain()
}

func (m *reference) setRetention(c *Retain) bool {
	if c.Age <= 0 || c.Bytes <= 0 || c.Count <= 0 {
		return false
	}
	m.keep = c.Retention
	m.tick(c.At)
	return true
}

func (m *reference) replay(account, id string) *refReplay {
	for _, j := range m.replays {
		if j.job.Account == account && j.job.ID == id {
			return j
		}
	}
	return nil
}

func (m *reference) startReplay(c *StartReplay) (event.ReplayJob, model.Code) {
	if f := c.Job.Filter; f.CatchesUp() && m.level < model.LevelThree || f.Recover && m.level < model.LevelFour {
		return event.ReplayJob{}, model.CodeConflict
	}
	m.tick(c.At)
	if j := m.replay(c.Job.Account, c.Job.ID); j != nil {
		return j.job, ""
	}
	running, all, oldest := 0, 0, -1
	for i, j := range m.replays {
		if j.job.Account != c.Job.Account {
			continue
		}
		all++
		if j.job.State == event.ReplayRunning {
			running++
			if c.Job.Filter.Recover && j.job.Filter == c.Job.Filter && m.now.Sub(j.job.CreatedAt) <= 2*time.Second {
				return j.job, "" // a double click
			}
		} else if oldest < 0 {
			oldest = i
		}
	}
	if running >= event.MaxRunningReplays {
		return event.ReplayJob{}, model.CodeQuota
	}
	if m.lastDead.Before(m.now) {
		m.lastDead = m.now
	}
	j := &refReplay{job: c.Job}
	j.job.State, j.job.CreatedAt = event.ReplayRunning, m.lastDead
	m.replays = append(m.replays, j)
	if all >= event.MaxReplays {
		m.replays = slices.Delete(m.replays, oldest, oldest+1)
	}
	return j.job, ""
}

func (m *reference) cancelReplay(c *CancelReplay) (event.ReplayJob, model.Code) {
	m.tick(c.At)
	j := m.replay(c.Account, c.ID)
	if j == nil {
		return event.ReplayJob{}, model.CodeNotFound
	}
	if j.job.State == event.ReplayRunning {
		m.end(j, event.ReplayCancelled)
	}
	return j.job, ""
}

func (m *reference) end(j *refReplay, state event.ReplayState) {
	j.job.State, j.job.FinishedAt, j.job.WaitReason = state, m.now, ""
}

func (m *reference) revive(c *Revive) ([]Verdict, model.Code) {
	m.tick(c.At)
	var j *refReplay
	if c.JobID != "" {
		if j = m.replay(c.Account, c.JobID); j == nil || j.job.State != event.ReplayRunning {
			return nil, model.CodeConflict
		}
	}
	vs := []Verdict{}
	last := time.Time{}
	for _, id := range c.IDs {
		i := slices.IndexFunc(m.dead, func(d refDead) bool { return d.id == id })
		if i < 0 || m.deliveries[id].Event.Account != c.Account {
			vs = append(vs, Superseded)
			continue
		}
		vs = append(vs, Settled)
		at := m.dead[i].at
		if last.IsZero() || !at.Equal(last.Add(1)) {
			m.nextDue()
		}
		last = at
		m.unlist(i)
		d := m.deliveries[id]
		d.Status, d.Base, d.SeriesAt, d.NextAt, d.Mark = event.StatusRetrying, d.Attempt, m.now, m.due, markOf(m.due)
		d.Failure = event.Failure{}
		m.pos[id] = m.seq
		m.seq++
		if r := m.receiptOf[id]; m.holds(r) {
			if r.pending == 0 {
				m.settled = slices.DeleteFunc(m.settled, func(x *refReceipt) bool { return x == r })
			}
			r.pending++
		}
		if j != nil {
			j.job.Replayed++
		}
	}
	if j != nil {
		if c.Upto.After(j.cursor) {
			j.cursor = c.Upto
		}
		if c.Done {
			m.end(j, event.ReplayDone)
		}
	}
	return vs, ""
}

func (m *reference) known(e *AcceptedEvent) *refReceipt {
	r := m.receipts[e.Event.Account+"/"+e.Event.ID]
	if !e.Event.GivenID || r == nil || r.pending == 0 && !r.forgetAt.After(m.began) {
		return nil
	}
	return r
}

func (m *reference) accept(c *Accept) []Result {
	m.tick(c.At)
	if c.MakeUp {
		return m.makeUp(c)
	}
	out := make([]Result, len(c.Events))
	for from := 0; from < len(c.Events); {
		to := from
		for to < len(c.Events) && c.Events[to].Request == c.Events[from].Request {
			to++
		}
		request := c.Events[from:to]
		conflict := false
		before := make([]*refReceipt, len(request))
		for i := range request {
			digest, ok := request[i].Digest, request[i].Event.GivenID
			if before[i] = m.known(&request[i]); before[i] != nil {
				digest = before[i].digest
			} else if ok {
				for j := range i {
					if request[j].Event.GivenID && request[j].Event.ID == request[i].Event.ID && request[j].Event.Account == request[i].Event.Account {
						digest = request[j].Digest
						break
					}
				}
			}
			if ok && digest != request[i].Digest {
				conflict, out[from+i].Conflict = true, true
			}
		}
		for i := range request {
			res := &out[from+i]
			r := m.known(&request[i])
			if m.level >= 2 { // what was known when the request began stays known until its end
				r = cmp.Or(before[i], r)
			}
			switch {
			case conflict:
				res.Refused = !res.Conflict
			case r != nil:
				*res = Result{Status: event.Duplicate, Deliveries: r.count}
			default:
				*res = Result{Status: event.Accepted, Deliveries: len(request[i].Targets)}
				res.At = m.date(request, i)
				m.take(c, &request[i], res.At)
			}
		}
		from = to
	}
	return out
}

// date returns the date of the i-th event of a request, which is new. It is zero below level 3, and without targets
// below level 6.
//
// INV outbox-accepted-at-rises and outbox-dates-follow-clocks.
func (m *reference) date(request []AcceptedEvent, i int) time.Time {
	received := request[i].Event.ReceivedAt
	if m.level < model.LevelThree || m.level < model.LevelSix && len(request[i].Targets) == 0 {
		return time.Time{}
	}
	if m.level < model.LevelSix && i > 0 && received.After(request[i-1].Event.ReceivedAt) { // room for the events that the proposer left out
		m.now = m.now.Add(min(received.Sub(request[i-1].Event.ReceivedAt), event.MaxBatchEvents))
	}
	if m.wentBack(m.now) && m.now.Sub(received) > model.MaxClockLead {
		return received.Add(time.Duration(i))
	}
	return m.now
}

// windowEnd is when the id of an event may be forgotten.
func (m *reference) windowEnd(c *Accept, e *AcceptedEvent) time.Time {
	if m.level < 2 {
		return e.ForgetAt
	}
	return m.began.Add(max(0, e.ForgetAt.Sub(c.At)))
}

// take stores an event at a date; zero: at log time.
func (m *reference) take(c *Accept, e *AcceptedEvent, date time.Time) {
	date = cmp.Or(date, m.now)
	stored := e.Event
	stored.Counted = m.level >= model.LevelThree && !stored.Declared && event.HasCounts(stored.Channel, stored.Name)
	var rec *refReceipt
	if e.Event.GivenID {
		if old := m.receipts[e.Event.Account+"/"+e.Event.ID]; old != nil {
			old.gone = true
			m.settled = slices.DeleteFunc(m.settled, func(x *refReceipt) bool { return x == old })
		}
		m.seq++ // so has its receipt
		rec = &refReceipt{id: e.Event.Account + "/" + e.Event.ID, digest: e.Digest, forgetAt: m.windowEnd(c, e), count: len(e.Targets)}
		m.receipts[rec.id] = rec
	}
	if m.level >= model.LevelSix && len(e.Targets) == 0 { // it has an instant of its own, too
		m.now = m.now.Add(1)
	}
	first := true
	var kept, over []*Delivery
	for i, t := range e.Targets {
		if m.deliveries[t.DeliveryID] != nil {
			continue
		}
		if first {
			m.seq++ // the event has a number too
			first = false
			if m.level >= model.LevelThree { // and an instant of its own
				m.now = m.now.Add(1)
			}
		}
		m.deliveries[t.DeliveryID] = &Delivery{
			ID: t.DeliveryID, Seq: m.seq, Partition: t.Partition, Destination: t.Destination(), Target: t,
			Event: stored, AcceptedAt: cmp.Or(e.FirstAt, date), ConfigIndex: c.ConfigIndex, Status: event.StatusPending,
			SeriesAt: date,
		}
		m.pos[t.DeliveryID] = m.seq
		m.receiptOf[t.DeliveryID] = rec
		d := m.deliveries[t.DeliveryID]
		if slices.Contains(e.Kept, i) {
			kept = append(kept, d)
		}
		if slices.Contains(e.Overflow, i) {
			d.Failure, over = event.Failure{Outcome: OutcomeOverflow, Error: c.OverflowError}, append(over, d)
		}
		for _, u := range e.Undecided {
			if u.Target == i {
				d.Failure, over = event.Failure{Outcome: event.OutcomeFilter, Error: u.Error}, append(over, d)
			}
		}
		m.seq++
		if rec != nil {
			rec.pending++
		}
	}
	if rec != nil && rec.pending == 0 {
		m.retire(rec, m.began)
	}
	for _, d := range kept { // they go on holding the id
		m.die(d, event.Failure{Outcome: OutcomeDisabled, Error: keptReason}, false)
	}
	for _, d := range over {
		m.release(d.ID, m.began)
		m.die(d, d.Failure, false)
	}
}

func (m *reference) retire(r *refReceipt, at time.Time) {
	if m.level >= 2 {
		m.enter(r, at)
		return
	}
	m.settled = append(m.settled, r)
	for len(m.settled) > 0 {
		r := m.settled[0]
		if r.forgetAt.After(m.now) && len(m.settled) <= m.receiptMax {
			return
		}
		r.gone = true
		delete(m.receipts, r.id)
		m.settled = m.settled[1:]
	}
}

func (m *reference) settle(c *Settle) []Verdict {
	m.tick(c.At)
	var vs []Verdict
	died := ""
	for _, s := range c.Settlements {
		d := m.deliveries[s.DeliveryID]
		switch {
		case s.Epoch != m.claims[s.Partition].Epoch:
			vs = append(vs, Fenced)
		case d == nil || d.Status.Final():
			vs = append(vs, Superseded)
		case d.Partition != s.Partition:
			vs = append(vs, m.elsewhere(d))
		case s.Attempt < d.Attempt, s.Attempt == d.Attempt && !s.Status.Final():
			vs = append(vs, Superseded)
		default:
			vs = append(vs, Settled)
			d.Attempt, d.Status, d.NextAt, d.Mark, d.Throttled = s.Attempt, s.Status, time.Time{}, 0, Throttling{}
			if !s.Status.Final() {
				d.Status, d.NextAt, d.Mark, d.Throttled = event.StatusRetrying, s.NextAt, markOf(s.NextAt), s.Throttled
			}
			if s.Status == event.StatusDead || !s.Status.Final() {
				d.WebhookID = s.WebhookID
			}
			if !s.Status.Final() {
				continue
			}
			m.release(d.ID, m.began)
			if s.Status == event.StatusDead {
				m.die(d, s.Failure, died != "" && died == s.WebhookID)
				died = s.WebhookID
				continue
			}
			delete(m.deliveries, d.ID)
			if m.level >= model.LevelFour { // INV outbox-ends-in-order: it takes an instant after every death
				m.now = latest(m.now, m.lastDead.Add(1)).Add(1)
			}
		}
	}
	for _, b := range c.Bundles {
		vs = append(vs, m.bundle(&b))
	}
	return vs
}

func (m *reference) bundle(b *Bundle) Verdict {
	if b.Epoch != m.claims[b.Partition].Epoch {
		return Fenced
	}
	mark, again := uint64(0), false
	for _, x := range b.Members {
		d := m.deliveries[x.DeliveryID]
		switch {
		case d == nil || d.Status.Final():
			return Superseded
		case d.Partition != b.Partition:
			return m.elsewhere(d)
		case d.Mark != x.Mark:
			return Superseded
		}
		mark, again = max(mark, d.Mark), again || d.Status == event.StatusRetrying
	}
	if again {
		mark++
	} else {
		mark = m.seq
		m.seq++
	}
	for _, x := range b.Members {
		d := m.deliveries[x.DeliveryID]
		d.Mark, d.WebhookID = mark, b.WebhookID
		if d.Status == event.StatusRetrying {
			d.NextAt = time.Unix(0, int64(mark)).UTC()
		}
	}
	return Settled
}

func markOf(at time.Time) uint64 { return uint64(unixNano(at)) }

func (m *reference) claim(c *Claim) (before uint64, ok bool) {
	have := m.claims[c.Partition]
	if c.Epoch < have.Epoch || c.Epoch == have.Epoch && c.Owner != have.Owner {
		return 0, false
	}
	m.claims[c.Partition] = model.Assignment{Owner: c.Owner, Epoch: c.Epoch}
	return have.Epoch, true
}

// sorted lists the deliveries in acceptance order.
func (m *reference) sorted() []Delivery {
	var out []Delivery
	for _, d := range m.deliveries {
		out = append(out, *d)
	}
	slices.SortFunc(out, func(a, b Delivery) int { return cmp.Compare(a.Seq, b.Seq) })
	return out
}
