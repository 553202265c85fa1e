package outbox

import (
	"slices"

	"example.com/belfry/dispatch/codec"
)

// OutcomeOverflow is the outcome of a delivery that became a dead letter on
// arrival, because its destination's backlog was full.
const OutcomeOverflow = "overflow"

// overflows reports whether any delivery of c overflows.
func (c *Accept) overflows() bool {
	return slices.ContainsFunc(c.Events, func(e AcceptedEvent) bool { return len(e.Overflow) > 0 })
}

// keeps reports whether any delivery of c is kept.
func (c *Accept) keeps() bool {
	return slices.ContainsFunc(c.Events, func(e AcceptedEvent) bool { return len(e.Kept) > 0 })
}

// dated returns all events of c if any of them has a FirstAt, and nil otherwise.
func (c *Accept) dated() []AcceptedEvent {
	if slices.ContainsFunc(c.Events, func(e AcceptedEvent) bool { return !e.FirstAt.IsZero() }) {
		return c.Events
	}
	return nil
}

// encodeAccept appends an Accept in the oldest form that has room for it.
func encodeAccept(b []byte, c *Accept) []byte {
	switch {
	case c.MakeUp:
		b = appendAccept(append(b, format, tagMakeUp), c)
		for i := range c.dated() {
			b = codec.AppendTime(b, c.Events[i].FirstAt)
		}
		return b
	case c.hasUndecided():
		b = appendAccept(append(b, format, tagUndecided), c)
		for i := range c.Events {
			b = appendPlaces(appendUndecided(b, c.Events[i].Undecided), c.Events[i].Kept)
		}
	case c.keeps():
		b = appendAccept(append(b, format, tagKept), c)
		for i := range c.Events {
			b = appendPlaces(b, c.Events[i].Kept)
		}
	case c.overflows():
		b = appendAccept(append(b, format, tagOverflow), c)
	default:
		return appendAccept(append(b, format, tagAccept), c)
	}
	if c.overflows() {
		b = appendOverflow(b, c)
	}
	return b
}

// appendOverflow appends the part that only an Accept with overflow has.
func appendOverflow(b []byte, c *Accept) []byte {
	b = codec.AppendString(b, cutText(c.OverflowError))
	for i := range c.Events {
		b = appendPlaces(b, c.Events[i].Overflow)
	}
	return b
}

// completeAccept reads the fields that the given tag adds after a plain Accept. It rejects an extension that
// is empty.
func completeAccept(r *codec.Reader, c *Accept, tag byte) *Accept {
	if c.MakeUp = tag == tagMakeUp; c.MakeUp && r.More() {
		for i := range c.Events {
			c.Events[i].FirstAt = r.Time()
		}
		if c.dated() == nil {
			r.Fail()
		}
	}
	if tag == tagKept {
		for i := range c.Events {
			c.Events[i].Kept = readPlaces(r, len(c.Events[i].Targets))
		}
		if !c.keeps() {
			r.Fail()
		}
	}
	if tag == tagUndecided {
		for i := range c.Events {
			e := &c.Events[i]
			e.Undecided, e.Kept = readUndecided(r, len(e.Targets)), readPlaces(r, len(e.Targets))
		}
		if !c.hasUndecided() {
			r.Fail()
		}
	}
	if tag == tagOverflow || (tag == tagKept || tag == tagUndecided) && r.More() {
		c.OverflowError = r.String(MaxFailureError)
		for i := range c.Events {
			c.Events[i].Overflow = readPlaces(r, len(c.Events[i].Targets))
		}
		if !c.overflows() {
			r.Fail()
		}
	}
	return c
}

func appendPlaces(b []byte, places []int) []byte {
	b = codec.AppendCount(b, len(places))
	for _, p := range places {
		b = codec.AppendCount(b, p)
	}
	return b
}

// readPlaces refuses indexes of targets that are out of range or not ascending.
func readPlaces(r *codec.Reader, targets int) (places []int) {
	for range r.Count() {
		p := r.Int(targets - 1)
		if n := len(places); r.Failed() || targets == 0 || n > 0 && p <= places[n-1] {
			r.Fail()
			return nil
		}
		places = append(places, p)
	}
	return places
}
