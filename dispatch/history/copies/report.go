package copies

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/model"
)

// stamp names one state of a node's sealed segments and losses.
type stamp struct {
	Boot     uint64 `json:"boot"` // random, for each start
	Revision uint64 `json:"revision"`
}

// report is both the request and the response of an exchange.
type report struct {
	Stamp stamp  `json:"stamp"`
	Seq   uint64 `json:"seq"`
	// Held is the revision of the receiver's holdings that the sender knows.
	Held     stamp        `json:"held"`
	Open     segments     `json:"open,omitempty"`
	Uncopied int64        `json:"uncopied,omitempty"`
	Room     history.Room `json:"room,omitzero"`
	// Full is left out if the receiver has Stamp. It has the sealed segments.
	Full   *holdings      `json:"full,omitempty"`
	Losses []history.Loss `json:"losses,omitempty"`
	// Repairs has the ids of the logs whose last records the sender recreates if they are lost. The value is true once
	// it has finished.
	Repairs map[string]bool `json:"witnessed,omitempty"`
}

// bounded returns at most maxLosses, so that a report fits into a call. Only the accounts that
// were trimmed for space can be more; those trimmed the least become one loss of all accounts.
func bounded(losses []history.Loss) []history.Loss {
	if len(losses) <= maxLosses {
		return losses
	}
	slices.SortStableFunc(losses, func(a, b history.Loss) int {
		return cmp.Or(first(a.Reason == event.GapNoRoom, b.Reason == event.GapNoRoom), a.To.Compare(b.To))
	})
	losses = losses[len(losses)-maxLosses:]
	losses[0] = history.Loss{Gap: losses[0].Gap}
	return losses
}

// compose makes the report for a node that has the revision acked. c.mu is held.
func (c *copier) compose(held, acked stamp) report {
	c.seq++
	r := report{Stamp: c.stamp, Seq: c.seq, Held: held, Open: c.self.Segments.open(), Uncopied: c.uncopied(), Room: c.self.Room, Repairs: c.repairs()}
	if r.Uncopied != c.said {
		c.said = r.Uncopied
		c.changes++
	}
	if acked != c.stamp {
		r.Full = &holdings{LogID: c.self.LogID, Segments: c.self.Segments.sealed(), Migrating: c.self.Migrating}
		r.Losses = c.losses
	}
	return r
}

// take notes the report of a node. Of one that is no member, only the losses count.
func (c *copier) take(from string, r report) {
	if len(r.Losses) > 0 {
		c.source.Log.AddLosses(r.Losses...)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.peers[from]
	if p == nil {
		return
	}
	c.noteRepairs(r)
	p.reachable, p.active = true, time.Now()
	if r.Stamp.Boot == p.held.Boot && r.Seq < p.seq { // two exchanges have crossed
		return
	}
	p.acked, p.repairs = r.Held, r.Repairs
	for i, s := range r.Open {
		// The receipt of a chunk may have overtaken the report.
		if known := p.Segments.unfinished(s); known.Size > s.Size && r.Stamp.Boot == p.held.Boot {
			r.Open[i] = known
		}
	}
	switch {
	case r.Full != nil:
		if r.Full.LogID != p.LogID {
			c.retire(p.former())
			p.refused = time.Time{}
		}
		p.holdings, p.held, p.unrepairedFrom, c.dirty = *r.Full, r.Stamp, time.Time{}, true
	case r.Stamp != p.held:
		return
	}
	p.Segments, p.seq, p.Uncopied, p.Room = sorted(p.Segments.sealed(), r.Open), r.Seq, r.Uncopied, r.Room
}

// serveReport takes a node's report and responds with this node's.
func (c *copier) serveReport(_ context.Context, from string, body []byte) ([]byte, error) {
	var r report
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the report cannot be read").WithCause(err)
	}
	c.look()
	c.take(from, r)
	c.mu.Lock()
	var held stamp
	if p := c.peers[from]; p != nil {
		held = p.held
	}
	reply := c.compose(held, r.Held)
	c.mu.Unlock()
	return json.Marshal(reply)
}

// exchange sends this node's report to a peer and takes the peer's.
func (c *copier) exchange(ctx context.Context, id string, p *peer) {
	c.mu.Lock()
	r, changes := c.compose(p.held, p.acked), c.changes
	p.asked = time.Now()
	c.mu.Unlock()
	var reply report
	body, err := json.Marshal(r)
	if err == nil {
		err = c.call(ctx, id, methodReport, body, &reply)
	}
	if err == nil {
		c.take(id, reply)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		p.told = changes
	} else if ctx.Err() == nil && p.reachable {
		p.reachable, p.active = false, time.Now()
	}
}

// call calls a method of this log on another node, and decodes the response.
func (c *copier) call(ctx context.Context, id, method string, body []byte, reply any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	b, err := c.o.Caller.Call(ctx, id, c.method(method), body)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, reply)
}

func (c *copier) method(name string) string { return "history." + c.source.Name + "." + name }

// tell starts the exchanges that are due. One that hangs delays no other.
func (c *copier) tell(ctx context.Context) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, p := range c.peers {
		pause := quietReport
		switch {
		case !p.reachable && !p.Live:
			pause = callTimeout
		case !p.reachable || p.told != c.changes || p.acked != c.stamp:
			pause = reportEvery
		}
		if p.asking || time.Since(p.asked) < pause {
			continue
		}
		p.asking = true
		c.calls.Go(func() {
			c.exchange(ctx, id, p)
			c.mu.Lock()
			defer c.mu.Unlock()
			p.asking = false
		})
	}
}

// refresh exchanges reports with the named peers or, without names, with all that can be
// reached, and waits for them.
func (c *copier) refresh(ctx context.Context, only ...string) {
	c.look()
	var wg sync.WaitGroup
	c.mu.Lock()
	for id, p := range c.peers {
		if len(only) == 0 && p.reachable || slices.Contains(only, id) {
			wg.Go(func() { c.exchange(ctx, id, p) })
		}
	}
	c.mu.Unlock()
	wg.Wait()
}
