// Package outcomes writes the history records and statistics of finished deliveries, once the outbox
// has applied their outcome. If the outbox rejects an outcome, because the delivery was erased or
// has another owner, the [Recorder] records only the attempt.
//
// INV books-end-once: a process records and counts a finished delivery only if its own command finished it.
package outcomes

import (
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// MaxHold is how long the records of a command wait for it to be applied. Then they are written
// without their ends, which follow if it is.
const MaxHold = time.Second

// History takes records. It is attemptlog.Log.
type History interface {
	Record(ev *event.Event, e attemptlog.Entry)
}

// Figures counts deliveries. It is stats.Recorder.
type Figures interface {
	Deliveries(account, profileID string, status event.Status, n int)
}

// Tail is the live view of events. It is tail.Ring.
type Tail interface {
	Wanted(account string) bool
	Append(account string, e event.TailEntry)
}

// End is how a delivery ends if the outbox agrees.
type End struct {
	Of *outbox.Delivery
	// Entry has the final status, and the attempt or the reason. The Recorder adds what Of says.
	Entry attemptlog.Entry
	// Why is for the node's log. Failure and Attempts describe a dead letter.
	Why      string
	Failure  event.Failure
	Attempts int
	// Replaced: the id of its profile is another's by now, in whose figures it must not count.
	Replaced bool
}

// Recorder keeps the books of a node. Set its fields before the first call; any may be nil.
type Recorder struct {
	NodeID  string
	Groups  *outbox.Set // for Hold and Tail
	History History
	// Billed takes the place of Figures for what the outbox has in its usage.
	Figures, Billed Figures
	Tail            Tail
	Now             func() time.Time // for Tail
	// Ended is called for each end, to tell people. It must not block.
	Ended func(*End)

	mu   sync.Mutex
	held []*Held
}

// RecordEntry records an entry that ends nothing.
func (r *Recorder) RecordEntry(o *outbox.Delivery, e attemptlog.Entry) {
	r.writeHistory(o, e)
	r.writeTail(o, &e)
}

func (r *Recorder) writeHistory(o *outbox.Delivery, e attemptlog.Entry) {
	if r.History != nil {
		e.DeliveryID, e.ProfileID, e.AcceptedAt = o.ID, o.Target.ProfileID, o.AcceptedAt
		e.SubscriptionIDs, e.Outranked, e.Groups = o.Target.SubscriptionIDs, o.Target.Outranked, o.Target.Groups
		r.History.Record(&o.Event, e)
	}
}

func (r *Recorder) writeTail(o *outbox.Delivery, e *attemptlog.Entry) {
	if r.Tail == nil || !r.Tail.Wanted(o.Event.Account) {
		return
	}
	ev := o.Event
	if hidden, err := r.Groups.Hidden(&ev, o.AcceptedAt); hidden || err != nil {
		ev.Erase()
	}
	entry := report.TailEntry(event.TailAttempt, r.NodeID, &ev)
	entry.DeliveryID, entry.ProfileID, entry.SubscriptionIDs = o.ID, o.Target.ProfileID, o.Target.SubscriptionIDs
	entry.At, entry.Status, entry.Attempt = r.Now().UTC(), e.Status, e.Attempt
	r.Tail.Append(o.Event.Account, entry)
}

// RecordEnds enters the transitions of a command. ends are those that it proposed, in its order. Of those
// that it did not bring about, the attempts are recorded.
func (r *Recorder) RecordEnds(ends []End, t outbox.Transitions) {
	c := counter{to: r.Figures}
	if t.Billed && r.Billed != nil {
		c.to = r.Billed
	}
	for i := range ends {
		end := &ends[i]
		e := end.Entry
		if len(t.Ends) == 0 || t.Ends[0].ID != end.Of.ID {
			if e.Status = event.StatusPending; e.Attempt != nil {
				r.RecordEntry(end.Of, e)
			}
			continue
		}
		applied := &t.Ends[0]
		t.Ends, e.NextAt = t.Ends[1:], applied.At
		if applied.Earlier { // the history may know nothing else of it
			e.Status, e.Reason = applied.Status, strings.TrimPrefix(end.Of.Reason()+"; "+event.ReasonErased, "; ")
			r.writeHistory(end.Of, e)
			continue
		}
		if r.RecordEntry(end.Of, e); !end.Replaced {
			c.add(counterKey{applied.Account, end.Of.Target.ProfileID, applied.Status})
		}
		if r.Ended != nil {
			r.Ended(end)
		}
	}
	c.flush()
}

type counterKey struct {
	account, profileID string
	status             event.Status
}

// counter counts neighbours of one kind together.
type counter struct {
	to  Figures
	key counterKey
	n   int
}

func (c *counter) add(k counterKey) {
	if k != c.key {
		c.flush()
	}
	c.key, c.n = k, c.n+1
}

func (c *counter) flush() {
	if c.n > 0 && c.to != nil {
		c.to.Deliveries(c.key.account, c.key.profileID, c.key.status, c.n)
	}
	c.n = 0
}

// Held is the ends of a command that is being proposed.
type Held struct {
	r         *Recorder
	ends      []End
	following *outbox.Following
	recorded  chan struct{} // closed when the history has the events, with or without the ends
}

// Hold keeps the ends of a command back until Release. Without ends it returns nil, whose methods work.
func (r *Recorder) Hold(ends []End) *Held {
	if len(ends) == 0 {
		return nil
	}
	h := &Held{r: r, ends: ends, recorded: make(chan struct{})}
	overdue := time.AfterFunc(MaxHold, func() {
		for i := range ends {
			e := ends[i].Entry
			e.Status, e.Reason = event.StatusPending, ""
			r.writeHistory(ends[i].Of, e)
		}
		close(h.recorded)
	})
	h.following = r.Groups.Follow(func(t outbox.Transitions) {
		if overdue.Stop() {
			defer close(h.recorded)
		} else {
			<-h.recorded
		}
		r.RecordEnds(ends, t)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held = append(r.held, h)
	return h
}

// Encode encodes the command for one proposal.
func (h *Held) Encode(c outbox.Command) []byte {
	if h == nil {
		return outbox.Encode(c)
	}
	return h.following.Encode(c)
}

// Release books what the command has done. Call it once, when the command is answered or given up.
// After that, the Recorder no longer reads the ends.
func (h *Held) Release() {
	if h == nil {
		return
	}
	h.following.Stop()
	h.r.mu.Lock()
	defer h.r.mu.Unlock()
	h.r.held = slices.DeleteFunc(h.r.held, func(x *Held) bool { return x == h })
}

// Await returns when the history has what the commands under way say of an event; for "", of any event of
// the account, which may be event.AnyAccount. That takes MaxHold at most.
//
// INV books-never-in-between: a delivery that has left any node's outbox is in the history of its
// proposer for a reader who calls Await there.
func (r *Recorder) Await(account, eventID string) {
	var held []*Held
	r.mu.Lock()
	for _, h := range r.held {
		for i := range h.ends {
			if e := &h.ends[i].Of.Event; (e.ID == eventID || eventID == "") && (e.Account == account || account == event.AnyAccount) {
				held = append(held, h)
				break
			}
		}
	}
	r.mu.Unlock()
	for _, h := range held {
		<-h.recorded
	}
}
