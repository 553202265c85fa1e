package outbox

import (
	"fmt"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

func (g *stream) discard() *Discard {
	c := &Discard{At: g.at(), Account: fmt.Sprint("a", g.r.IntN(2))}
	if n := len(g.ref.dead); n > 0 && g.r.IntN(4) > 0 {
		c.Destination = g.ref.deliveries[g.ref.dead[g.r.IntN(n)].id].Destination
	}
	if g.r.IntN(2) == 0 {
		c.Before = c.At.Add(-time.Duration(g.r.IntN(30)) * time.Second)
	}
	return c
}

// discard returns the encoded answer, or the code of a refusal.
func (m *reference) discard(c *Discard) any {
	if m.level < model.LevelSix {
		return model.CodeConflict
	}
	m.tick(c.At)
	n := 0
	for i := 0; i < len(m.dead); i++ {
		d := m.deliveries[m.dead[i].id]
		if d.Event.Account == c.Account && (c.Destination == "" || d.Destination == c.Destination) && (c.Before.IsZero() || m.dead[i].at.Before(c.Before)) {
			m.unlist(i)
			delete(m.deliveries, d.ID)
			i, n = i-1, n+1
		}
	}
	return codec.AppendCount([]byte{format}, n)
}
