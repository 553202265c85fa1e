package outbox

import (
	"time"

	"example.com/belfry/fsm/model"
)

// Inherit is the command that advances an event group's log time: to that of the groups whose accounts are
// about to move to it, or to the cutoff of an erasure. That time may be ahead of every clock, so Stamp does
// not report it as the command's timestamp. It needs feature level 4.
type Inherit struct{ LogTime time.Time }

func (*Inherit) command() {}

func (st *state) inherit(c *Inherit) any {
	if st.level < model.LevelFour {
		return model.Errorf(model.CodeConflict, "inheriting log time needs feature level %d", model.LevelFour)
	}
	st.lastAt = max(st.lastAt, unixNano(c.LogTime))
	return []byte{format}
}
