package outbox

import (
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/usage"
	"example.com/belfry/fsm/model"
)

// Transitions lists the events that one command has accepted and the deliveries that it has finished. All
// history records and counts of these derive from it, because a proposal or its answer may be lost, rejected
// or repeated.
type Transitions struct {
	Accepted []Acceptance
	Ends     []Ended // in the order of the command
	// Unmatched has the accepted events without deliveries that the history is to keep, in the same order.
	Unmatched []Ended
}

// Acceptance is a number of new events of an account.
type Acceptance struct {
	Account string
	Events  int
	System  int // how many of them are of event.ChannelOperator
}

// countEvent counts e in list and returns the list. Consecutive events of one account share an entry.
func countEvent(list []Acceptance, e *event.Event) []Acceptance {
	if len(list) == 0 || list[len(list)-1].Account != e.Account {
		list = append(list, Acceptance{Account: e.Account})
	}
	a := &list[len(list)-1]
	a.Events++
	if e.Channel == event.ChannelOperator {
		a.System++
	}
	return list
}

// Ended is a delivery that was delivered, dropped or became a dead letter. With the Status event.OnlyUnmatched it is
// an event without deliveries, which ends when it is accepted, and ID is the event's id.
type Ended struct {
	ID, Account string
	// At is when the delivery ended, in log time; for a dead letter it is its DeadAt. It is the same on every
	// node, and orders the ends of a delivery that was resent.
	At     time.Time
	Status event.Status
	// Earlier means that the delivery became a dead letter at At, and that this command has erased it.
	Earlier bool

	erased        bool
	attempt       uint16
	date          int64 // of an event without deliveries
	seq, eventSeq uint64
	failure       *event.Failure
	row           *rowHot // nil: on disk
	event         *eventHot
}

// Size is roughly how much memory Shed releases.
func (e *Ended) Size() int {
	if e.event == nil {
		return 0
	}
	return rowHotOverhead + eventHotOverhead + len(e.event.e.Payload)
}

// Shed lets go of the event and the target.
func (e *Ended) Shed() { e.row, e.event = nil, nil }

// Event returns an event without deliveries, until Shed is called. Its ReceivedAt is its date in the history. It must
// not be changed.
func (e *Ended) Event() *event.Event { return &e.event.e }

// Delivery returns the delivery with its final status, and with At as NextAt. If its event and target were not
// in memory and s has removed them from the file, ok is false, and only its id, account and outcome are set.
// An event without deliveries also keeps the event's id and AcceptedAt.
func (e *Ended) Delivery(s *Store) (d Delivery, ok bool) {
	if e.Status == event.OnlyUnmatched {
		d = Delivery{ID: e.Account + "/" + e.ID, Event: event.Event{Account: e.Account, ID: e.ID}, Status: e.Status, AcceptedAt: fromNano(e.date)}
		if ok = e.event != nil; ok {
			d.Event = e.event.e
		}
		return d, ok
	}
	ds, _ := s.fill([]rowCopy{{seq: e.seq, eventSeq: e.eventSeq, row: e.row, event: e.event, traceKnown: true}}) // unreadable is as good as removed
	if ok = len(ds) == 1 && ds[0].ID == e.ID; ok {
		d = ds[0]
	}
	d.ID, d.Event.Account, d.Status, d.Attempt = e.ID, e.Account, e.Status, int(e.attempt)
	if e.failure != nil {
		d.Failure = displayFailure(*e.failure)
	}
	d.NextAt = e.At
	if e.erased {
		d.Event.Erase()
		d.Target.URL = ""
	}
	return d, ok
}

// journal collects the transitions of the command that is being applied.
type journal struct {
	Transitions
	owner string // the node that owns the partition of the last finished delivery
}

// usageIndexes maps the number of a final status to its index in usage.Counts.
var usageIndexes = [...]int{deliveredNo: usage.Delivered, deadNo: usage.Dead, droppedNo: usage.Dropped}

// noteEnd counts a row that has just got a final status in the usage, and adds it to the journal. Call it
// before the row's event and target are released.
//
// INV outbox-ends-in-order: from feature level 4, each end of a delivery has a later time than the one before.
func (st *state) noteEnd(r *row, id string) {
	var n usage.Counts
	n[usageIndexes[r.status]] = 1
	//mutant:dead-not-billed
	st.addUsage(r.lane.key.Account, st.proposerTime(), n)
	at := st.lastAt
	if st.level >= model.LevelFour && r.status != deadNo { // also while log time stands still
		at = max(at, st.dead.last+1)
		st.lastAt = at + 1
	}
	st.journalEnd(r, id, at)
}

// journalEnd adds the end of row r, at the log time at, to the journal.
func (st *state) journalEnd(r *row, id string, at int64) {
	j := &st.journal
	e := Ended{
		ID: id, Account: r.lane.key.Account, At: fromNano(at), Status: statuses[r.status],
		attempt: r.attempt, seq: r.seq, eventSeq: r.ev.seq, event: r.ev.hot,
	}
	if r.hot != nil {
		e.failure = r.hot.failure
		if r.hot.full {
			e.row = r.hot
		}
	}
	j.Ends, j.owner = append(j.Ends, e), st.claims[r.lane.key.Partition].Owner
}

// noteUnmatched adds a new event without deliveries to the journal, at its date. It leaves out belfry's notices to an
// account, to which few accounts subscribe. Notices to the platform exist only if they have a subscriber, whose
// profile may be disabled for a while.
func (st *state) noteUnmatched(e *AcceptedEvent, date time.Time) {
	if e.Event.Channel == event.ChannelOperator && !strings.HasPrefix(e.Event.ID, index.PlatformPrefix) {
		return
	}
	end := Ended{ID: e.Event.ID, Account: e.Event.Account, At: fromNano(st.lastAt), Status: event.OnlyUnmatched, date: unixNano(date), event: &eventHot{e: e.Event}}
	end.event.e.ReceivedAt = date
	st.journal.Unmatched = append(st.journal.Unmatched, end)
	st.dirtyBytes += end.Size() // until the next flush a Witness may hold it, and a restart applies it again
}

// applyAndNotify applies a command, and passes its transitions to the Following that waits for it, or else to
// the Witness. sum is the hash of the encoded command. The caller holds mu.
//
// INV outbox-transitions-told-once: a process hears of a transition that it applies at most once.
func (s *Store) applyAndNotify(c Command, sum uint64) any {
	st, w := s.st, s.opts.Witness
	if c, ok := c.(*Claim); ok && s.hasWitness() {
		w.Claimed(s, st.claims[c.Partition].Owner)
	}
	st.journal = journal{}
	switch c := c.(type) {
	case *Accept:
		st.journal.Accepted = make([]Acceptance, 0, min(len(c.Events), maxAhead))
	case *Settle:
		st.journal.Ends = make([]Ended, 0, len(c.Settlements))
	default:
	}
	answer := st.apply(c)
	j := st.journal
	st.journal = journal{}
	switch c := c.(type) {
	case *Accept:
		j.owner = c.NodeID
	case *Erase:
		j.owner = ""
		for i := range j.Ends {
			j.Ends[i].erased, j.Ends[i].Earlier = true, j.Ends[i].Status == event.StatusDead
		}
	default:
	}
	if !s.followed.notify(sum, j.Transitions) && s.hasWitness() {
		for _, ends := range [...][]Ended{j.Ends, j.Unmatched} {
			if len(ends) > 0 {
				w.Ended(s, j.owner, ends)
			}
		}
	}
	return answer
}
