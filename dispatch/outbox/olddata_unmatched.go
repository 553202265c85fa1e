package outbox

// This file serves the logs of feature levels below 6. Releases up to 0.5 left events without deliveries out of an
// Accept, and counted them by a Tally.

import (
	"encoding/binary"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/usage"
	"example.com/belfry/fsm/model"
)

// dateBelowSix returns the Result.At of the i-th event of a request, which is new.
func (st *state) dateBelowSix(events []AcceptedEvent, i int) time.Time {
	e := &events[i]
	switch {
	case len(e.Targets) == 0: // it takes no log time, so it is dated just before, where the next erasure covers it
		st.noteUnmatched(e, st.date(e, i, st.lastAt-int64(len(events)-i)))
		return time.Time{}
	case st.level < model.LevelThree:
		return time.Time{}
	case i > 0: // the proposer has left a nanosecond of ReceivedAt for each event that it left out
		st.lastAt += int64(min(max(0, e.Event.ReceivedAt.Sub(events[i-1].Event.ReceivedAt)), event.MaxBatchEvents))
	}
	return st.date(e, i, st.lastAt)
}

// MaxTally is how many entries one Tally has. It is part of the replicated rules.
const MaxTally = 10_000

// Tally is the command that adds accepted events without deliveries to the usage. It needs feature level 4.
type Tally struct {
	At     time.Time // the proposer's clock; Apply forces it monotonic
	NodeID string
	// Sender is a random number that identifies the proposing process. Number rises with each of its commands, of
	// which one is in flight at a time. So a repeated command is recognised and ignored.
	Sender, Number uint64
	Entries        []Tallied
}

// Tallied counts the events of one account and day in a Tally. Negative numbers correct an earlier count.
type Tallied struct {
	Acceptance
	At   time.Time // when the first event was accepted
	Last string    // the id of the last event that the history is to keep, if any
}

func (*Tally) command() {}

func appendTally(b []byte, c *Tally) []byte {
	b = codec.AppendUint(codec.AppendUint(codec.AppendTime(b, c.At), c.Sender), c.Number)
	b = codec.AppendCount(codec.AppendString(b, c.NodeID), len(c.Entries))
	for _, e := range c.Entries {
		b = codec.AppendString(codec.AppendTime(codec.AppendString(b, e.Account), e.At), e.Last)
		b = binary.AppendVarint(binary.AppendVarint(b, int64(e.Events)), int64(e.System))
	}
	return b
}

func readTally(r *codec.Reader) *Tally {
	c := &Tally{At: r.Time(), Sender: r.Uint(), Number: r.Uint(), NodeID: r.String(maxString)}
	for range r.Int(MaxTally) {
		var e Tallied
		e.Account, e.At, e.Last = r.String(maxString), r.Time(), r.String(maxString)
		e.Events, e.System = int(usage.ReadSigned(r)), int(usage.ReadSigned(r))
		c.Entries = append(c.Entries, e)
	}
	return c
}

func (st *state) tally(c *Tally) any {
	if st.level < model.LevelFour {
		return model.Errorf(model.CodeConflict, "events are counted in the log once all servers run this version")
	}
	st.clock(c.At)
	if st.senders.Advance(c.Sender, c.Number) {
		st.dirtySenders = true
		for _, e := range c.Entries {
			st.addUsage(e.Account, unixNano(e.At), usage.Counts{usage.Accepted: int64(e.Events), usage.System: int64(e.System)})
			st.lastAt += int64(max(0, e.Events)) // each has an instant of its own, and log time is after it
		}
	}
	return []byte{format}
}
