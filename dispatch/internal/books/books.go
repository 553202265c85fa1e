// Package books writes the history records and statistics of finished deliveries, once the outbox
// has applied their outcome. If the outbox rejects an outcome, because the delivery was erased or
// has another owner, the [Keeper] records only the attempt.
//
// INV books-end-once: a process records and counts a finished delivery only if its own command finished it.
package books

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
	// Entry has the final status, and the attempt or the reason. The Keeper adds what Of says.
	Entry attemptlog.Entry
	// Why is for the node's log. Failure and Attempts describe a dead letter.
	Why      string
	Failure  event.Failure
	Attempts int
	// Replaced: the id of its profile is another's by now, in whose figures it must not count.
	Replaced bool
}

// Keeper keeps the books of a node. Set its fields before the first call; any may be nil.
type Keeper struct {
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

// Note records an entry that ends nothing.
func (k *Keeper) Note(o *outbox.Delivery, e attemptlog.Entry) {
	k.record(o, e)
	k.show(o, &e)
}

func (k *Keeper) record(o *outbox.Delivery, e attemptlog.Entry) {
	if k.History != nil {
		e.DeliveryID, e.ProfileID, e.AcceptedAt = o.ID, o.Target.ProfileID, o.AcceptedAt
		e.SubscriptionIDs, e.Outranked, e.Groups = o.Target.SubscriptionIDs, o.Target.Outranked, o.Target.Groups
		k.History.Record(&o.Event, e)
	}
}

func (k *Keeper) show(o *outbox.Delivery, e *attemptlog.Entry) {
	if k.Tail == nil || !k.Tail.Wanted(o.Event.Account) {
		return
	}
	ev := o.Event
	if hidden, err := k.Groups.Hidden(&ev, o.AcceptedAt); hidden || err != nil {
		ev.Erase()
	}
	entry := report.TailEntry(event.TailAttempt, k.NodeID, &ev)
	entry.DeliveryID, entry.ProfileID, entry.SubscriptionIDs = o.ID, o.Target.ProfileID, o.Target.SubscriptionIDs
	entry.At, entry.Status, entry.Attempt = k.Now().UTC(), e.Status, e.Attempt
	k.Tail.Append(o.Event.Account, entry)
}

// Book enters the transitions of a command. ends are those that it proposed, in its order. Of those
// that it did not bring about, the attempts are recorded.
func (k *Keeper) Book(ends []End, t outbox.Transitions) {
	c := counter{to: k.Figures}
	if t.Billed && k.Billed != nil {
		c.to = k.Billed
	}
	for i := range ends {
		end := &ends[i]
		e := end.Entry
		if len(t.Ends) == 0 || t.Ends[0].ID != end.Of.ID {
			if e.Status = event.StatusPending; e.Attempt != nil {
				k.Note(end.Of, e)
			}
			continue
		}
		made := &t.Ends[0]
		t.Ends, e.NextAt = t.Ends[1:], made.At
		if made.Earlier { // the history may know nothing else of it
			e.Status, e.Reason = made.Status, strings.TrimPrefix(end.Of.Reason()+"; "+event.ReasonErased, "; ")
			k.record(end.Of, e)
			continue
		}
		if k.Note(end.Of, e); !end.Replaced {
			c.add(kind{made.Account, end.Of.Target.ProfileID, made.Status})
		}
		if k.Ended != nil {
			k.Ended(end)
		}
	}
	c.flush()
}

type kind struct {
	account, profileID string
	status             event.Status
}

// counter counts neighbours of one kind together.
type counter struct {
	to Figures
	kind
	n int
}

func (c *counter) add(k kind) {
	if k != c.kind {
		c.flush()
	}
	c.kind, c.n = k, c.n+1
}

func (c *counter) flush() {
	if c.n > 0 && c.to != nil {
		c.to.Deliveries(c.account, c.profileID, c.status, c.n)
	}
	c.n = 0
}

// Held is the ends of a command that is being proposed.
type Held struct {
	k         *Keeper
	ends      []End
	following *outbox.Following
	recorded  chan struct{} // closed when the history has the events, with or without the ends
}

// Hold keeps the ends of a command back until Release. Without ends it returns nil, whose methods work.
func (k *Keeper) Hold(ends []End) *Held {
	if len(ends) == 0 {
		return nil
	}
	h := &Held{k: k, ends: ends, recorded: make(chan struct{})}
	overdue := time.AfterFunc(MaxHold, func() {
		for i := range ends {
			e := ends[i].Entry
			e.Status, e.Reason = event.StatusPending, ""
			k.record(ends[i].Of, e)
		}
		close(h.recorded)
	})
	h.following = k.Groups.Follow(func(t outbox.Transitions) {
		if overdue.Stop() {
			defer close(h.recorded)
		} else {
			<-h.recorded
		}
		k.Book(ends, t)
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	k.held = append(k.held, h)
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
// After that, the Keeper no longer reads the ends.
func (h *Held) Release() {
	if h == nil {
		return
	}
	h.following.Stop()
	h.k.mu.Lock()
	defer h.k.mu.Unlock()
	h.k.held = slices.DeleteFunc(h.k.held, func(x *Held) bool { return x == h })
}

// Await returns when the history has what the commands under way say of an event; for "", of any event of
// the account, which may be event.AnyAccount. That takes MaxHold at most.
//
// INV books-never-in-between: a delivery that has left any node's outbox is in the history of its
// proposer for a reader who calls Await there.
func (k *Keeper) Await(account, eventID string) {
	var held []*Held
	k.mu.Lock()
	for _, h := range k.held {
		for i := range h.ends {
			if e := &h.ends[i].Of.Event; (e.ID == eventID || eventID == "") && (e.Account == account || account == event.AnyAccount) {
				held = append(held, h)
				break
			}
		}
	}
	k.mu.Unlock()
	for _, h := range held {
		<-h.recorded
	}
}
