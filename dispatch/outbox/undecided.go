package outbox

import (
	"slices"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// Undecided is a delivery that is a dead letter from the start, because its filter has failed.
type Undecided struct {
	Target int    // its index in AcceptedEvent.Targets
	Error  string // begins with event.FilterFailed; cut to MaxFailureError
}

// undecided returns the entry of e.Undecided for a target, or nil.
func (e *AcceptedEvent) undecided(target int) *Undecided {
	i, found := slices.BinarySearchFunc(e.Undecided, target, func(u Undecided, target int) int { return u.Target - target })
	if !found {
		return nil
	}
	return &e.Undecided[i]
}

// Queues reports whether the delivery to a target becomes pending, and not a dead letter from the start.
func (e *AcceptedEvent) Queues(target int) bool {
	return e.undecided(target) == nil && !slices.Contains(e.Kept, target) && !slices.Contains(e.Overflow, target)
}

// hasUndecided reports whether any delivery of c is undecided.
func (c *Accept) hasUndecided() bool {
	return slices.ContainsFunc(c.Events, func(e AcceptedEvent) bool { return len(e.Undecided) > 0 })
}

// UndecidedAsOverflow rewrites c for a group below feature level 6: its undecided deliveries overflow, which every
// node can apply. They share one error, by which readers recognise them. Deliveries of c that really overflow get it
// too, so their filters run once more before a replay.
func (c *Accept) UndecidedAsOverflow() {
	for i := range c.Events {
		e := &c.Events[i]
		for _, u := range e.Undecided {
			e.Overflow = append(slices.Clip(e.Overflow), u.Target)
			slices.Sort(e.Overflow)
			c.OverflowError = event.FilterFailed + "see the event for the error"
		}
		e.Undecided = nil
	}
}

func appendUndecided(b []byte, list []Undecided) []byte {
	b = codec.AppendCount(b, len(list))
	for _, u := range list {
		b = codec.AppendString(codec.AppendCount(b, u.Target), cutText(u.Error))
	}
	return b
}

// readUndecided refuses indexes of targets that are out of range or not ascending.
func readUndecided(r *codec.Reader, targets int) (list []Undecided) {
	for range r.Count() {
		u := Undecided{Target: r.Int(targets - 1), Error: r.String(MaxFailureError)}
		if n := len(list); r.Failed() || targets == 0 || n > 0 && u.Target <= list[n-1].Target {
			r.Fail()
			return nil
		}
		list = append(list, u)
	}
	return list
}
