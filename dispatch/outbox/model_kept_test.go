package outbox

import (
	"fmt"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// makeUp posts events again of which a delivery was kept, and may be owed.
func (g *stream) makeUp() *Accept {
	c := &Accept{At: g.at(), ConfigIndex: uint64(g.r.IntN(100)), NodeID: "n1", MakeUp: true}
	for range 1 + g.r.IntN(2) {
		k := g.kept[g.r.IntN(len(g.kept))]
		e := AcceptedEvent{Event: k.Event, Digest: k.Digest, ForgetAt: c.At.Add(time.Duration(g.r.IntN(60)) * time.Second)}
		if g.ref.level >= model.LevelFour && g.r.IntN(2) == 0 {
			e.FirstAt = k.Event.ReceivedAt
		}
		for _, t := range k.Targets {
			g.next++
			t.DeliveryID = fmt.Sprint("d", g.next)
			g.ids, e.Targets = append(g.ids, t.DeliveryID), append(e.Targets, t)
		}
		c.Events = append(c.Events, e)
	}
	return c
}

// The names of notes, which are remembered like settled event ids.

func lostNote(e *event.Event, t Target) string {
	return "lost " + e.Account + " " + e.ID + " " + t.Destination()
}

func paidNote(e *event.Event, t Target) string { return "paid " + lostNote(e, t) }

func caughtUpNote(t Target) string { return "caught up " + t.DeliveryID }

func (m *reference) note(name string, end time.Time) {
	if end.After(m.now) {
		m.seq++ // as for a receipt
		m.receipts[name] = &refReceipt{id: name, forgetAt: end}
		m.enter(m.receipts[name], m.now)
	}
}

func (m *reference) noted(name string) *refReceipt {
	if r := m.receipts[name]; r != nil && r.forgetAt.After(m.now) {
		return r
	}
	return nil
}

// INV outbox-kept-is-owed.
func (m *reference) makeUp(c *Accept) (out []Result) {
	for _, e := range c.Events {
		e.Targets = slices.DeleteFunc(slices.Clone(e.Targets), func(t Target) bool {
			return !m.payKept(&e.Event, t, m.windowEnd(c, &e)) && !m.payLost(&e.Event, t)
		})
		if len(e.Targets) == 0 {
			out = append(out, Result{Status: event.Duplicate})
			continue
		}
		out = append(out, Result{Status: event.Accepted, Deliveries: len(e.Targets)})
		e.Event.GivenID = false // the id stays with the first event
		m.take(c, &e, time.Time{})
	}
	return out
}

// payKept removes the kept dead letter of an event and a target, and reports whether there was one. The event's id
// then lives until end at least.
func (m *reference) payKept(e *event.Event, t Target, end time.Time) bool {
	for i, dead := range m.dead {
		d := m.deliveries[dead.id]
		if dead.kept() && d.Event.GivenID && d.Event.Account == e.Account && d.Event.ID == e.ID && d.Destination == t.Destination() {
			r := m.receiptOf[d.ID]
			r.forgetAt = latest(r.forgetAt, end)
			m.unlist(i)
			delete(m.deliveries, d.ID)
			return true
		}
	}
	return false
}

// payLost ends the debt for a kept dead letter that the retention has removed, and reports whether there was one.
func (m *reference) payLost(e *event.Event, t Target) bool {
	lost := m.noted(lostNote(e, t))
	if lost == nil || m.noted(paidNote(e, t)) != nil || m.level >= model.LevelSix {
		return false
	}
	m.note(paidNote(e, t), lost.forgetAt)
	return true
}
