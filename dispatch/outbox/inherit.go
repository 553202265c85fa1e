package outbox

import (
	"time"

	"example.com/belfry/fsm/model"
)

// Inherit is the command that gives an event group the log time of those whose accounts are about to
// move to it, or the cutoff of an erasure. That time may be ahead of every clock, so it is no Stamp.
// It needs feature level 4.
type Inherit struct{ LogTime time.Time }

func (*Inherit) command() {}

func (st *state) inherit(c *Inherit) any {
	if st.level < model.LevelFour {
		return model.Errorf(model.CodeConflict, "inheriting log time needs feature level %d", model.LevelFour)
	}
	st.lastAt = max(st.lastAt, unixNano(c.LogTime))
	return []byte{format}
}
