package outbox

import (
	"context"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

// Discard is the command that removes dead letters at a user's request, the oldest MaxPurge of them. It needs feature
// level 6. Its answer is their number.
type Discard struct {
	At          time.Time // the proposer's clock; Apply forces it monotonic
	Account     string
	Destination string    // see Target.Destination; empty: all
	Before      time.Time // they died before it; zero: at any time
}

func (*Discard) command() {}

func appendDiscard(b []byte, c *Discard) []byte {
	return codec.AppendTime(codec.AppendString(codec.AppendString(codec.AppendTime(b, c.At), c.Account), c.Destination), c.Before)
}

func readDiscard(r *codec.Reader) *Discard {
	return &Discard{At: r.Time(), Account: r.String(maxString), Destination: r.String(maxString), Before: r.Time()}
}

func errDiscardLevel() *model.Error {
	return model.Errorf(model.CodeConflict, "discarding dead letters %s", model.NeedsUpgrade)
}

func (st *state) discardDead(c *Discard) any {
	if st.level < model.LevelSix {
		return errDiscardLevel()
	}
	st.clock(c.At)
	x, n := deadRange{account: c.Account, destination: c.Destination}.before(c.Before), 0
	for ; n < MaxPurge; n++ {
		list := st.deadList(x)
		if list == nil || list.Len() == 0 || st.graves.At(list.First()).at > x.hi {
			break
		}
		st.discard(list.First())
	}
	return codec.AppendCount([]byte{format}, n)
}

// Discard removes the oldest dead letters of an account's destination, or of all for "", that died before a time, or at
// any for the zero time. It returns their number, and whether to call it again.
func (set *Set) Discard(ctx context.Context, account, destination string, before, now time.Time) (n int, more bool, err error) {
	for g := range set.Of(account) {
		level, err := set.Levels.Raise(ctx, g)
		if err != nil {
			return n, true, err
		}
		if level < model.LevelSix { // a node of the previous release would stop at the command
			return n, true, errDiscardLevel()
		}
		_, resp, err := set.Proposer(g).Propose(ctx, Encode(&Discard{At: now, Account: account, Destination: destination, Before: before}))
		if err != nil {
			return n, true, err
		}
		removed := codec.NewReader(resp[min(1, len(resp)):]).Int(MaxPurge)
		n, more = n+removed, more || removed == MaxPurge
	}
	return n, more, nil
}
