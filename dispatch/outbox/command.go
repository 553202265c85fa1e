package outbox

import (
	"errors"
	"fmt"
	"slices"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// format is the first byte of every command, answer and row of this package.
const format = 2

// The tags of commands. They are part of the log's format: append only.
const (
	tagAccept byte = 1
	tagSettle byte = 2
	tagClaim  byte = 3
	tagRetain byte = 4
	tagRevive byte = 5
	tagStart  byte = 6
	tagCancel byte = 7
	// tagBundle is a Settle with bundles.
	tagBundle byte = 8
	// tagRaise and what follows are not in logs below feature level 2.
	tagRaise    byte = 9
	tagRemember byte = 10
	// tagOverflow is an Accept with deliveries that overflow.
	tagOverflow byte = 11
	tagFence    byte = 12
	tagHasten   byte = 13
	tagResend   byte = 14
	// tagKept is an Accept with deliveries that are kept, and tagMakeUp one with MakeUp. They
	// are not in logs below feature level 3.
	tagKept   byte = 15
	tagMakeUp byte = 16
	// tagPurge is not in logs below feature level 3 either.
	tagPurge byte = 17
	// tagResendThree and tagStartThree are a Resend and a StartReplay with the members of feature level 3.
	tagResendThree byte = 18
	tagStartThree  byte = 19
	// tagErase needs feature level 3 too.
	tagErase byte = 20
	// tagTally needs feature level 4.
	tagTally byte = 21
	// tagOutages is a Settle with Outages. It needs feature level 4 too.
	tagOutages byte = 22
	// tagInherit needs feature level 4 too.
	tagInherit byte = 23
	// tagUndecided is an Accept with undecided deliveries. It needs feature level 6.
	tagUndecided byte = 24
	// tagDiscard needs feature level 6 too.
	tagDiscard byte = 25
)

// Limits of a command's parts. They bound what a decoder allocates; proposers
// stay far below them.
const (
	maxString  = 64 << 10
	maxPayload = 1<<24 - 1
	maxNumber  = 1 << 30
	maxAhead   = 256 // items that get their memory by their count alone
)

// The sizes in a command of most events without payload and targets, and of most targets.
const (
	usualEvent  = 256
	usualTarget = 128
)

// ErrUnknownCommand means that this version does not know the format or tag of
// a command.
var ErrUnknownCommand = errors.New("outbox: unknown command")

// Command is one of *Accept, *Settle, *Claim, *Retain, *Revive, *StartReplay,
// *CancelReplay, *Hasten, *Resend, *Raise, *Remember, *Fence, *Inherit, *Purge, *Discard, *Erase and *Tally.
//
//sumtype:decl
type Command interface{ command() }

func (*Accept) command()       {}
func (*Settle) command()       {}
func (*Claim) command()        {}
func (*Retain) command()       {}
func (*Revive) command()       {}
func (*StartReplay) command()  {}
func (*CancelReplay) command() {}
func (*Raise) command()        {}
func (*Remember) command()     {}
func (*Fence) command()        {}

// Encode encodes a command for the log.
func Encode(c Command) []byte {
	switch c := c.(type) {
	case *Accept:
		size := 64
		for i := range c.Events {
			size += usualEvent + len(c.Events[i].Event.Payload) + usualTarget*len(c.Events[i].Targets)
		}
		return encodeAccept(make([]byte, 0, size), c)
	case *Settle:
		return encodeSettle(c)
	case *Claim:
		b := codec.AppendCount([]byte{format, tagClaim}, c.Partition)
		b = codec.AppendString(b, c.Owner)
		return codec.AppendUint(b, c.Epoch)
	case *Retain:
		return appendRetain([]byte{format, tagRetain}, c)
	case *Revive:
		return appendRevive(append(make([]byte, 0, 64+40*len(c.IDs)), format, tagRevive), c)
	case *StartReplay:
		return appendReplay(codec.AppendTime([]byte{format, c.tag()}, c.At), &c.Job)
	case *CancelReplay:
		b := codec.AppendTime([]byte{format, tagCancel}, c.At)
		return codec.AppendString(codec.AppendString(b, c.Account), c.ID)
	case *Hasten:
		return appendHasten([]byte{format, tagHasten}, c)
	case *Resend:
		return appendResend([]byte{format, c.tag()}, c)
	case *Raise:
		return codec.AppendUint([]byte{format, tagRaise}, c.Level)
	case *Fence:
		return appendFence([]byte{format, tagFence}, c)
	case *Inherit:
		return codec.AppendTime([]byte{format, tagInherit}, c.LogTime)
	case *Purge:
		return appendPurge([]byte{format, tagPurge}, c)
	case *Discard:
		return appendDiscard([]byte{format, tagDiscard}, c)
	case *Erase:
		return appendErase([]byte{format, tagErase}, c)
	case *Tally:
		return appendTally([]byte{format, tagTally}, c)
	case *Remember:
		return appendRemember([]byte{format, tagRemember}, c)
	}
	panic(fmt.Sprintf("outbox: command of unknown type %T", c))
}

// Decode is the inverse of Encode and refuses anything else. The result shares
// no memory with b.
func Decode(b []byte) (Command, error) { return new(decoder).decode(b) }

func (d *decoder) decode(b []byte) (Command, error) {
	if len(b) < 2 || b[0] != format {
		return nil, ErrUnknownCommand
	}
	r := codec.NewReader(b[2:])
	var c Command
	switch b[1] {
	case tagAccept, tagOverflow, tagKept, tagMakeUp, tagUndecided:
		c = completeAccept(r, d.readAccept(r), b[1])
	case tagSettle:
		c = d.readSettle(r)
	case tagBundle:
		s := d.readSettle(r)
		s.Bundles = readBundles(r)
		c = s
	case tagOutages:
		c = readOutages(r, d.readSettle(r))
	case tagClaim:
		c = &Claim{Partition: r.Int(model.Partitions - 1), Owner: r.String(maxString), Epoch: r.Uint()}
	case tagRetain:
		c = readRetain(r)
	case tagRevive:
		c = readRevive(r)
	case tagStart, tagStartThree:
		c = readStart(r, b[1])
	case tagCancel:
		c = &CancelReplay{At: r.Time(), Account: r.String(maxString), ID: r.String(maxString)}
	case tagHasten:
		c = readHasten(r)
	case tagResend, tagResendThree:
		c = readResend(r, b[1])
	case tagRaise:
		raise, err := readRaise(r)
		if err != nil {
			return nil, err
		}
		c = raise
	case tagFence:
		c = readFence(r)
	case tagInherit:
		c = &Inherit{LogTime: r.Time()}
	case tagPurge:
		c = readPurge(r)
	case tagDiscard:
		c = readDiscard(r)
	case tagErase:
		c = readErase(r)
	case tagTally:
		c = readTally(r)
	case tagRemember:
		c = readRemember(r)
	default:
		return nil, ErrUnknownCommand
	}
	if err := r.Done(); err != nil {
		return nil, fmt.Errorf("outbox: command with tag %d: %w", b[1], err)
	}
	return c, nil
}

func appendAccept(b []byte, c *Accept) []byte {
	b = codec.AppendTime(b, c.At)
	b = codec.AppendUint(b, c.ConfigIndex)
	b = codec.AppendString(b, c.NodeID)
	b = codec.AppendCount(b, len(c.Events))
	for i := range c.Events {
		e := &c.Events[i]
		b = AppendEvent(b, &e.Event)
		b = codec.AppendCount(b, e.Request)
		b = append(b, e.Digest[:]...)
		b = codec.AppendTime(b, e.ForgetAt)
		b = codec.AppendCount(b, len(e.Targets))
		for j := range e.Targets {
			b = appendTarget(b, &e.Targets[j])
		}
	}
	return b
}

func (d *decoder) readAccept(r *codec.Reader) *Accept {
	c := &d.accept
	c.At, c.ConfigIndex, c.NodeID = r.Time(), r.Uint(), r.String(maxString)
	n := r.Count()
	c.Events = slices.Grow(c.Events, min(n, maxAhead))
	for range n {
		if r.Failed() {
			return c
		}
		e := AcceptedEvent{Event: readEnvelope(r)}
		e.Event.Payload, e.Request = d.payload(len(c.Events), r.View(maxPayload)), r.Int(maxNumber)
		r.Fixed(e.Digest[:])
		e.ForgetAt = r.Time()
		targets := r.Count()
		e.Targets = slices.Grow(e.Targets, min(targets, maxAhead))
		for range targets {
			if r.Failed() {
				return c
			}
			e.Targets = append(e.Targets, readTarget(r))
		}
		c.Events = append(c.Events, e)
	}
	return c
}

func appendTarget(b []byte, t *Target) []byte {
	b = codec.AppendString(b, t.DeliveryID)
	b = codec.AppendCount(b, t.Partition)
	b = codec.AppendString(b, t.ProfileID)
	b = codec.AppendString(b, t.URL)
	b = codec.AppendString(b, t.ContentType)
	return codec.AppendLists(b, t.SubscriptionIDs, t.Outranked, t.Groups)
}

func readTarget(r *codec.Reader) Target {
	t := Target{
		DeliveryID:  r.String(maxString),
		Partition:   r.Int(model.Partitions - 1),
		ProfileID:   r.String(maxString),
		URL:         r.String(maxString),
		ContentType: r.String(maxString),
	}
	t.SubscriptionIDs, t.Outranked, t.Groups = r.Lists(maxString)
	return t
}

// statuses assigns each status its number on disk and in the log: append only.
var statuses = [...]event.Status{
	event.StatusPending, event.StatusRetrying, event.StatusDelivered, event.StatusDead, event.StatusDropped,
}

func statusNumber(s event.Status) byte {
	for i, have := range statuses {
		if have == s {
			return byte(i)
		}
	}
	panic(fmt.Sprintf("outbox: unknown delivery status %q", s))
}

func readStatus(r *codec.Reader) (s event.Status, throttled bool) {
	n := r.Byte()
	if int(n&^throttledBit) >= len(statuses) {
		r.Fail()
		return event.StatusPending, false
	}
	return statuses[n&^throttledBit], n&throttledBit != 0
}

func appendSettle(b []byte, c *Settle) []byte {
	b = codec.AppendTime(b, c.At)
	b = codec.AppendCount(b, len(c.Settlements))
	for i := range c.Settlements {
		s := &c.Settlements[i]
		b = codec.AppendString(b, s.DeliveryID)
		b = codec.AppendCount(b, s.Partition)
		b = codec.AppendUint(b, s.Epoch)
		status := statusNumber(s.Status)
		if s.Throttled.Attempts > 0 {
			status |= throttledBit
		}
		b = append(b, status)
		b = codec.AppendCount(b, s.Attempt)
		b = codec.AppendTime(b, s.NextAt)
		b = codec.AppendString(b, s.WebhookID)
		if s.Status == event.StatusDead {
			b = codec.AppendString(b, s.Failure.Outcome)
			b = codec.AppendCount(b, s.Failure.StatusCode)
			b = codec.AppendString(b, cutText(s.Failure.Error))
		}
		if s.Throttled.Attempts > 0 {
			b = appendThrottling(b, s.Throttled)
		}
	}
	return b
}

func (d *decoder) readSettle(r *codec.Reader) *Settle {
	c := &d.settle
	c.At = r.Time()
	n := r.Count()
	c.Settlements = slices.Grow(c.Settlements, min(n, maxAhead))
	for range n {
		if r.Failed() {
			return c
		}
		s := Settlement{DeliveryID: r.String(maxString), Partition: r.Int(model.Partitions - 1), Epoch: r.Uint()}
		var throttled bool
		s.Status, throttled = readStatus(r)
		s.Attempt, s.NextAt, s.WebhookID = r.Int(maxNumber), r.Time(), r.String(maxString)
		if s.Status == event.StatusDead {
			s.Failure = readFailure(r)
			if len(s.Failure.Error) > MaxFailureError {
				r.Fail()
			}
		}
		if throttled {
			s.Throttled = readThrottling(r)
		}
		c.Settlements = append(c.Settlements, s)
	}
	return c
}

func appendNames(b []byte, names []string) []byte {
	b = codec.AppendCount(b, len(names))
	for _, name := range names {
		b = codec.AppendString(b, name)
	}
	return b
}

func readNames(r *codec.Reader, limit int) (names []string) {
	for range r.Int(limit) {
		names = append(names, r.String(maxString))
	}
	return names
}
