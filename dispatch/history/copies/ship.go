package copies

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// header is the first line of a chunk's request. The bytes of the segment follow as they are.
type header struct {
	ID       uint64    `json:"id"`
	Version  uint64    `json:"v"`
	To       int64     `json:"to"` // describes the whole segment, as Records and Accounts do
	Records  int64     `json:"records,omitempty"`
	Accounts uint64    `json:"accounts,omitempty"`
	Offset   int64     `json:"offset"`
	End      bool      `json:"end,omitempty"`
	Clean    time.Time `json:"clean,omitzero"`
}

// receipt is the response to a chunk.
type receipt struct {
	// Has are the versions of the segment that the receiver has now.
	Has  segments     `json:"has,omitempty"`
	Room history.Room `json:"room,omitzero"`
	// Refusal says why it did not take the chunk, and Later that this passes by itself.
	Refusal string `json:"refusal,omitempty"`
	Later   bool   `json:"later,omitempty"`
}

// stream sends this node's newest records.
func (c *copier) stream(ctx context.Context) {
	stalled := false
	for _, s := range c.wanted(c.recent) {
		stalled = c.ship(ctx, s, false) != nil || stalled
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stalled = stalled
}

// repair copies the older segments that only this node has, newest first, drops surplus copies and
// records what is lost. It acts only on reports that it has just asked for.
func (c *copier) repair(ctx context.Context) {
	older := func(s segment) bool { return !c.recent(s) }
	for ctx.Err() == nil {
		sends := slices.ContainsFunc(c.wanted(older), func(s segment) bool { return c.target(s) != nil })
		if !sends && len(c.surplus()) == 0 && !c.canSettle() {
			return
		}
		c.refresh(ctx)
		if ctx.Err() != nil {
			return
		}
		c.settle()
		for _, s := range c.surplus() {
			c.drop(s)
		}
		began := time.Now()
		for _, s := range c.wanted(older) {
			// An erasure goes from new to old too, so it has not reached the next ones either.
			if err := c.ship(ctx, s, true); errors.Is(err, history.ErrUnerased) || time.Since(began) > roundFor {
				break
			}
		}
		if time.Since(began) <= roundFor {
			return
		}
		c.lookAtGaps()
	}
}

// wanted returns the segments of a kind that are to be sent, newest first.
func (c *copier) wanted(kind func(segment) bool) segments {
	c.mu.Lock()
	defer c.mu.Unlock()
	//mutant:history-not-copied
	if len(c.peers) == 0 {
		return nil
	}
	out := c.self.Segments.best(func(s segment) bool { return kind(s) && c.wants(s) })
	slices.SortFunc(out, func(a, b segment) int { return cmp.Compare(b.To, a.To) })
	return out
}

// wants reports whether s is to be sent: no other node has its records, or the only copy lacks
// the end of the file. Only one node can be in that position, so senders need no leader. c.mu is held.
func (c *copier) wants(s segment) bool {
	toFinish := false
	for _, p := range c.peers {
		for _, x := range p.Segments.of(s.ID) {
			switch {
			case !x.has(s):
			case x.Sealed || x.Own:
				return false
			default:
				toFinish = toFinish || s.Sealed && x.continues(s) && p.takes()
			}
		}
	}
	return toFinish || !c.covered(s) || c.needsCopy(&c.self, s)
}

func (p *peer) takes() bool { return p.reachable && p.LogID != "" && !time.Now().Before(p.refused) }

// target chooses the node for a copy of s, or returns nil. In order, it prefers the node that has most of the
// segment, a node that is not draining, a node with space, a node whose bad copy is replaced, and the node with
// the least history.
func (c *copier) target(s segment, except ...*peer) *peer {
	c.mu.Lock()
	defer c.mu.Unlock()
	var able []*peer
	now, again, cramped := c.o.Now(), c.needsCopy(&c.self, s), false
	fits := func(p *peer) bool { return p.fits(s, p.Room.Limit, now) }
	for _, p := range c.peers {
		switch {
		case !p.takes(), slices.Contains(except, p):
		case again && !fits(p):
			cramped = true
		default:
			able = append(able, p)
		}
	}
	if len(able) == 0 {
		if cramped && time.Since(c.warned) >= warnEvery {
			c.warned = time.Now()
			c.logger.Warn("the other nodes take no copies of some history, for lack of room: free their disks, and give all nodes the same history limits")
		}
		return nil
	}
	return slices.MinFunc(able, func(a, b *peer) int {
		ofA := a.Segments.unfinished(s)
		ofB := b.Segments.unfinished(s)
		return cmp.Or(
			cmp.Compare(ofB.Size, ofA.Size), first(a.Live && !a.Draining, b.Live && !b.Draining), first(fits(a), fits(b)),
			cmp.Compare(len(b.Segments.of(s.ID)), len(a.Segments.of(s.ID))),
			cmp.Compare(a.Segments.bytes(), b.Segments.bytes()), cmp.Compare(lot(s.ID, a.NodeID), lot(s.ID, b.NodeID)),
		)
	})
}

// errNotCopied means that no node accepts a segment, or that the segment cannot be read.
var errNotCopied = errors.New("the segment is not copied")

// ship sends s until another node has it, and goes on to the next node when one fails.
func (c *copier) ship(ctx context.Context, s segment, paced bool) error {
	var erasing []*peer // they know of an erasure that s has not had
	for ctx.Err() == nil {
		c.mu.Lock()
		wants := c.wants(s)
		c.mu.Unlock()
		if !wants {
			return nil
		}
		p := c.target(s, erasing...)
		if p == nil && len(erasing) > 0 {
			return history.ErrUnerased
		}
		if p == nil {
			return errNotCopied
		}
		began := time.Now()
		n, err := c.send(ctx, p, s)
		if errors.Is(err, history.ErrGone) { // rewritten or trimmed: the next look tells
			return nil
		}
		if errors.Is(err, history.ErrUnerased) {
			erasing = append(erasing, p)
			continue
		}
		if err != nil {
			c.logger.Debug("cannot read a history segment to copy it", "segment", s.ID, "error", err)
			return errNotCopied
		}
		if paced {
			job.Sleep(ctx, time.Duration(n)*time.Second/RepairBytesPerSecond-time.Since(began))
		}
	}
	return ctx.Err()
}

// send sends the next chunk of s and returns its size. A failure of the peer is noted, not returned.
func (c *copier) send(ctx context.Context, p *peer, s segment) (int, error) {
	c.mu.Lock()
	id, logID := p.NodeID, p.LogID
	before := p.Segments.unfinished(s)
	c.mu.Unlock()
	chunk, err := c.source.Log.Export(s.ID, s.Version, before.Size, chunkBytes)
	if err != nil {
		return 0, err
	}
	line, err := json.Marshal(header{ID: s.ID, Version: s.Version, To: s.To, Records: s.Records, Accounts: s.Accounts, Offset: chunk.Offset, End: chunk.End, Clean: chunk.Clean})
	if err != nil {
		return 0, err
	}
	var r receipt
	err = c.call(ctx, id, methodChunk, slices.Concat(line, []byte{'\n'}, chunk.Data), &r)

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		p.reachable = p.reachable && ctx.Err() != nil
		return len(chunk.Data), nil
	}
	if p.LogID == logID { // else the receipt may be of its former log
		p.Segments = sorted(p.Segments.where(func(x segment) bool { return x.ID != s.ID }), r.Has)
		p.Room = r.Room
	}
	if r.Later { // no fault of the peer, which takes newer records meanwhile
		return len(chunk.Data), history.ErrUnerased
	}
	if after := r.Has.unfinished(s); r.Refusal == "" && after.Size == before.Size && c.wants(s) {
		r.Refusal, r.Later = "the copy does not grow", true
	}
	switch {
	case r.Refusal == "":
		c.sentBytes.Add(float64(len(chunk.Data)))
	case r.Later:
		p.refused = time.Now().Add(reportEvery)
	default:
		p.refused = time.Now().Add(refusedFor)
		if p.refusal != r.Refusal {
			c.logger.Warn("a node takes no copies of history", "node", id, "reason", r.Refusal)
		}
	}
	p.refusal = r.Refusal
	return len(chunk.Data), nil
}

// serveChunk adds a chunk to a copy. Whatever the sender believed, the receipt tells it where
// the copy stands, so a chunk may arrive twice or not at all.
func (c *copier) serveChunk(_ context.Context, _ string, body []byte) ([]byte, error) {
	line, data, _ := bytes.Cut(body, []byte{'\n'})
	var h header
	if err := json.Unmarshal(line, &h); err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the chunk cannot be read").WithCause(err)
	}
	var r receipt
	s := segment{ID: h.ID, Version: h.Version, To: h.To, Records: h.Records, Accounts: h.Accounts}
	has, ended := segments(nil), false
	if h.Offset == 0 {
		has = c.versions(h.ID)
	}
	if begun := has.unfinished(s); begun.Size == 0 && !has.has(s) {
		err := c.source.Log.Import(history.Chunk{ID: h.ID, Version: h.Version, Offset: h.Offset, Data: data, End: h.End, Clean: h.Clean})
		ended = err == nil && h.End
		if err != nil && !errors.Is(err, history.ErrOffset) {
			r.Refusal, r.Later = err.Error(), errors.Is(err, history.ErrUnerased)
		}
	}
	if r.Has = c.versions(h.ID); ended && !r.Has.accountsFor(s) { // the log has trimmed it at once
		gone := segments{s.trimmed()}
		r.Has = sorted(r.Has, gone)
		c.mu.Lock()
		c.setSegments(sorted(c.self.Segments, gone))
		c.mu.Unlock()
	}
	r.Room = c.source.Log.Room()
	return json.Marshal(r)
}

// versions returns what this node has of a segment now.
func (c *copier) versions(id uint64) segments {
	c.look()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.self.Segments.of(id)
}

// surplus returns the copies of which two other nodes have a better one.
//
// INV copies-best-two-stay: all nodes rank the copies of a segment in the same order, and the best two
// are never dropped.
func (c *copier) surplus() segments {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.self.Segments.where(func(s segment) bool {
		if s.Own && !s.Damaged || !s.Sealed || s.Trimmed || len(c.self.Segments.of(s.ID)) > 1 {
			return false
		}
		better := 0
		for id, p := range c.peers {
			if p.reachable && !p.Draining && slices.ContainsFunc(p.Segments.of(s.ID), func(x segment) bool {
				return x.readable() && !x.thinner(s) && !s.thinner(x) && x.outranks(id, s, c.o.NodeID)
			}) {
				better++
			}
		}
		return better >= holders
	})
}

// drop removes a surplus copy, which does not count as trimmed.
func (c *copier) drop(s segment) {
	c.looking.Lock()
	defer c.looking.Unlock()
	if err := c.source.Log.Drop(s.ID); err != nil {
		c.logger.Warn("cannot remove a surplus copy of history", "segment", s.ID, "error", err)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setSegments(c.self.Segments.where(func(x segment) bool { return x.ID != s.ID }))
}
