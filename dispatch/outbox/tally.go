package outbox

import (
	"encoding/binary"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/outbox/internal/usage"
	"example.com/belfry/fsm/model"
)

// MaxTally is how many entries one Tally has. It is part of the replicated rules.
const MaxTally = 10_000

// Tally is the command that counts accepted events without deliveries, which no Accept carries. It
// needs feature level 4. One without entries says that a process has begun.
type Tally struct {
	At     time.Time // the proposer's clock; Apply forces it monotonic
	NodeID string
	// Sender is a random number for the process. Number rises with each of its commands, of
	// which one is under way at a time. So a command can be repeated.
	Sender, Number uint64
	Entries        []Tallied
}

// Tallied is an account's events of one day. Negative numbers take events back.
type Tallied struct {
	Acceptance
	At   time.Time // of the first
	Last string    // the id of the last one that the history is to keep, if any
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
	//mutant:tally-counted-twice
	if st.clock(c.At); st.senders.Advance(c.Sender, c.Number) {
		st.dirtySenders = true
		for _, e := range c.Entries {
			st.addUsage(e.Account, unixNano(e.At), usage.Counts{usage.Accepted: int64(e.Events), usage.System: int64(e.System)})
			st.lastAt += int64(max(0, e.Events)) // each has an instant of its own, and log time is after it
		}
	}
	return []byte{format}
}
