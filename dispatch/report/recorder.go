package report

import (
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// MaxHold is how long history records wait for their command to be applied. After that they are written with
// the status pending, and again with their final status if the command is applied later.
const MaxHold = time.Second

// History stores attempt records. It is implemented by history.Log.
type History interface {
	Record(ev *event.Event, e history.Entry)
}

// Figures counts finished deliveries for the statistics. It is implemented by stats.Recorder.
type Figures interface {
	Deliveries(account, profileID string, status event.Status, n int)
}

// Tail is the live view of events. It is implemented by tail.Ring. Neither method blocks.
type Tail interface {
	// Wanted reports whether anybody follows the account; if not, entries can be skipped.
	Wanted(account string) bool
	Append(account string, e event.TailEntry)
}

// End is the proposed final outcome of a delivery. It is recorded if the outbox applies it.
type End struct {
	// Of is the delivery.
	Of *outbox.Delivery
	// Entry has the final status, and the attempt or the reason. The Recorder fills in the delivery's ids and
	// target.
	Entry history.Entry
	// Why is the reason for the node's log.
	Why string
	// Replaced means that the profile was deleted and a new one has its id. The delivery must not count in the new
	// profile's statistics.
	Replaced bool
}

// Recorder writes the outcomes of a node's deliveries to the history, the statistics and the live tail, once the
// outbox has applied them. If the outbox rejects an outcome, because the delivery was erased or has another
// owner, only the attempt is recorded. Set its fields before the first call; Tail may be nil.
//
// INV outcomes-end-once: a process records and counts a finished delivery only if its own command finished it.
type Recorder struct {
	NodeID  string
	Groups  *outbox.Set // for Hold and Tail
	History History
	Figures Figures
	Tail    Tail
	Now     func() time.Time // for Tail
	// Ended is called for each finished delivery, for logs and metrics. It must not block.
	Ended func(*End)

	mu   sync.Mutex
	held []*Held
}

// RecordEntry writes an entry of delivery o to the history and the live tail at once. It counts nothing.
func (r *Recorder) RecordEntry(o *outbox.Delivery, e history.Entry) {
	r.writeHistory(o, e)
	r.writeTail(o, &e)
}

func (r *Recorder) writeHistory(o *outbox.Delivery, e history.Entry) {
	e.DeliveryID, e.ProfileID, e.AcceptedAt = o.ID, o.Target.ProfileID, o.AcceptedAt
	e.SubscriptionIDs, e.Outranked, e.Groups = o.Target.SubscriptionIDs, o.Target.Outranked, o.Target.Groups
	r.History.Record(&o.Event, e)
}

func (r *Recorder) writeTail(o *outbox.Delivery, e *history.Entry) {
	if r.Tail == nil || !r.Tail.Wanted(o.Event.Account) {
		return
	}
	ev := o.Event
	if hidden, err := r.Groups.Hidden(&ev, o.AcceptedAt); hidden || err != nil {
		ev.Erase()
	}
	entry := TailEntry(event.TailAttempt, r.NodeID, &ev)
	entry.DeliveryID, entry.ProfileID, entry.SubscriptionIDs = o.ID, o.Target.ProfileID, o.Target.SubscriptionIDs
	entry.At, entry.Status, entry.Attempt = r.Now().UTC(), e.Status, e.Attempt
	r.Tail.Append(o.Event.Account, entry)
}

// RecordEnds records and counts the deliveries that a command has finished. ends are the outcomes that the
// command proposed, in its order, and t is what the outbox applied. For an outcome that the outbox rejected,
// only the attempt is recorded.
func (r *Recorder) RecordEnds(ends []End, t outbox.Transitions) {
	c := counter{to: r.Figures}
	for i := range ends {
		end := &ends[i]
		e := end.Entry
		if len(t.Ends) == 0 || t.Ends[0].ID != end.Of.ID {
			e.Status = event.StatusPending
			if e.Attempt != nil {
				r.RecordEntry(end.Of, e)
			}
			continue
		}
		applied := &t.Ends[0]
		t.Ends, e.NextAt = t.Ends[1:], applied.At
		if applied.Earlier { // an erased dead letter: this may be its only record
			e.Status, e.Reason = applied.Status, strings.TrimPrefix(end.Of.Reason()+"; "+event.ReasonErased, "; ")
			r.writeHistory(end.Of, e)
			continue
		}
		r.RecordEntry(end.Of, e)
		if !end.Replaced {
			c.add(counterKey{applied.Account, end.Of.Target.ProfileID, applied.Status})
		}
		r.Ended(end)
	}
	c.flush()
}

type counterKey struct {
	account, profileID string
	status             event.Status
}

// counter adds up consecutive deliveries with the same key, so that they take one call of Figures.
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
	if c.n > 0 {
		c.to.Deliveries(c.key.account, c.key.profileID, c.key.status, c.n)
	}
	c.n = 0
}

// Held is the outcomes of a command that is being proposed. Their records are not written yet.
type Held struct {
	r         *Recorder
	ends      []End
	following *outbox.Following
	recorded  chan struct{} // closed when the history has the records, with or without a final status
}

// Hold delays the records of ends until their command is applied and released, or MaxHold has passed. Without
// ends it returns a nil *Held, whose methods may be called.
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

// Encode encodes command c for one proposal, so that the outbox recognises it when it is applied. It gives a
// Settle the list of its dead letters.
func (h *Held) Encode(c outbox.Command) []byte {
	if h == nil {
		return outbox.Encode(c)
	}
	if s, ok := c.(*outbox.Settle); ok {
		s.Outages.Deaths = h.deaths(s.Settlements)
	}
	return h.following.Encode(c)
}

// deaths lists the dead letters that cause a notice. Apply cannot tell them, because it may not have their events
// in memory. There are no notices about notices: with a dead webhook they would never end.
func (h *Held) deaths(settlements []outbox.Settlement) (deaths []outage.SettledDeath) {
	ends := h.ends
	for i := range settlements {
		s := &settlements[i]
		if len(ends) == 0 || !s.Status.Final() || s.DeliveryID != ends[0].Of.ID {
			continue
		}
		o := ends[0].Of
		if s.Status == event.StatusDead && o.Event.Channel != event.ChannelOperator && h.r.Groups.Levels.Of(o.Group) >= model.LevelSix {
			deaths = append(deaths, outage.SettledDeath{Death: outage.DeathOf(&o.Event, o.ID, o.Target.ProfileID, s.Attempt, &s.Failure), Settlement: i})
		}
		ends = ends[1:]
	}
	return deaths
}

// Release records the outcomes that the outbox has applied. Call it once, when the command is answered or
// given up. After that, the Recorder no longer reads the slice that was passed to Hold.
func (h *Held) Release() {
	if h == nil {
		return
	}
	h.following.Stop()
	h.r.mu.Lock()
	defer h.r.mu.Unlock()
	h.r.held = slices.DeleteFunc(h.r.held, func(x *Held) bool { return x == h })
}

// Await waits until the held records of an event are in the history, which takes MaxHold at most. An empty
// eventID stands for all events of the account, and account may be event.AnyAccount.
//
// INV outcomes-never-in-between: a delivery that has left any node's outbox is in the history of its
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
