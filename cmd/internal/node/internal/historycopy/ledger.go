package historycopy

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"example.com/belfry/dispatch/attemptlog"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/datafile"
)

// ledgerFormat is the version of the file.
const ledgerFormat = 1

// former is what a log held that is gone, with its node or alone.
type former struct {
	holdings
	Gone time.Time `json:"gone"`
	// Unrecalled is from when on it may have had records that it has not reported, and nobody makes up for.
	Unrecalled time.Time `json:"unrecalled,omitzero"`
	// Witnessed: one process of this node has heard from it and seen it go, and so made up for those.
	Witnessed bool `json:"witnessed,omitempty"`
}

func (p *peer) former() former {
	return former{holdings: p.holdings, Unrecalled: p.unrecalled, Witnessed: p.held != stamp{}}
}

// inTouch reports whether this process may have yet to make up for the peer's last records.
func (p *peer) inTouch() bool { return p.reachable || time.Since(p.active) < recalledAfter }

// witnessed returns report.Witnessed. c.mu is held.
func (c *copier) witnessed() map[string]bool {
	done := map[string]bool{}
	for _, p := range c.peers {
		if p.former().Witnessed {
			done[p.LogID] = !p.inTouch()
		}
	}
	for _, f := range c.former {
		if f.Witnessed {
			done[f.LogID] = true
		}
	}
	return done
}

// recalledBy notes for which logs another node has made up. c.mu is held.
func (c *copier) recalledBy(r report) {
	for _, p := range c.peers {
		if r.Witnessed[p.LogID] {
			p.unrecalled = time.Time{}
		}
	}
	for i := range c.former {
		if f := &c.former[i]; r.Witnessed[f.LogID] && !f.Unrecalled.IsZero() {
			f.Unrecalled, c.dirty = time.Time{}, true
		}
	}
}

// recalled reports whether a member that is not away makes up for the last records of a log, or none has to.
// A witness that is still at it would forget them in a restart, so only its newest report counts. c.mu is held.
func (c *copier) recalled(f former, away []string) bool {
	for id, p := range c.peers {
		if _, ok := p.witnessed[f.LogID]; ok && p.reachable && !slices.Contains(away, id) {
			return true
		}
	}
	return f.Unrecalled.IsZero()
}

// ledger is the file that keeps the holdings through a restart: the nodes that they are
// about may be away by then, or gone for good.
type ledger struct {
	Format int                 `json:"format"`
	Self   holdings            `json:"self"`
	Peers  map[string]holdings `json:"peers,omitempty"`
	Former []former            `json:"former,omitempty"`
	// Active has the peers whose last records only this node's memory could make up for, with a time before those.
	Active map[string]time.Time `json:"active,omitempty"`
}

// load reads the ledger. Without it, the node learns from the others what they still know.
func (c *copier) load() {
	var l ledger
	b, err := os.ReadFile(c.source.Ledger)
	if err == nil {
		err = json.Unmarshal(b, &l)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.logger.Warn("cannot read which nodes have which history; asking them again", "file", c.source.Ledger, "error", err)
	}
	if err != nil || l.Format != ledgerFormat {
		return
	}
	c.self, c.former = l.Self, l.Former
	if l.Self.LogID == c.source.Log.ID() { // what has vanished since may be lost, not trimmed
		c.self.Segments = l.Self.Segments.where(func(s segment) bool { return s.Trimmed })
	}
	for id, h := range l.Peers {
		c.peers[id] = &peer{Member: Member{NodeID: id}, holdings: h, unrecalled: l.Active[id]}
	}
}

// save writes the ledger if its active peers have changed or, when it is due, anything. It reports whether it has.
func (c *copier) save(due bool) bool {
	c.mu.Lock()
	l := ledger{Format: ledgerFormat, Self: c.self, Peers: map[string]holdings{}, Former: slices.Clone(c.former), Active: map[string]time.Time{}}
	for id, p := range c.peers {
		if l.Peers[id] = p.holdings; !p.unrecalled.IsZero() {
			l.Active[id] = p.unrecalled
		} else if p.inTouch() {
			l.Active[id] = c.o.Now().Add(-time.Since(p.active) - Promise).Truncate(lastGrain).UTC()
		}
	}
	due = due && c.dirty || !maps.EqualFunc(l.Active, c.active, time.Time.Equal)
	c.dirty, c.active = c.dirty && !due, l.Active
	c.mu.Unlock()
	if !due {
		return false
	}
	b, err := json.Marshal(l)
	if err == nil {
		err = datafile.Write(c.source.Ledger, b)
	}
	if err != nil {
		c.logger.Warn("cannot store which nodes have which history", "file", c.source.Ledger, "error", err)
	}
	return true
}

// retire remembers the holdings of a log that is gone, until settle has looked for them. c.mu is held.
func (c *copier) retire(h former) {
	if len(h.Segments) == 0 && !h.Migrating && h.Unrecalled.IsZero() && !h.Witnessed {
		return
	}
	known := c.present(nil)
	for _, f := range c.former {
		known = append(known, f.Segments)
	}
	h.Segments = slices.Clone(h.Segments)
	for i, s := range h.Segments {
		for _, l := range known { // an open copy does not know its oldest event, but its origin does
			for _, x := range l.of(s.ID) {
				h.Segments[i].Oldest = cmp.Or(h.Segments[i].Oldest, x.Oldest)
			}
		}
	}
	c.former, c.dirty = append(c.former, h), true
	c.changes++ // settle goes by fresh reports
	c.date()
}

// date notes when the former logs went, as soon as the time is known. c.mu is held.
func (c *copier) date() {
	for i := range c.former {
		if f := &c.former[i]; f.Gone.IsZero() && c.o.Agreed() {
			f.Gone, c.dirty = c.o.Now(), true
		}
	}
}

// settles reports whether it is time to decide what is lost with the oldest former log. A member
// that is away may have its segments, so it is waited for unless too many have gone. c.mu is held.
func (c *copier) settles() bool {
	if len(c.former) == 0 || c.former[0].Gone.IsZero() || !c.o.Agreed() || c.o.Now().Sub(c.former[0].Gone).Abs() < settleAfter {
		return false
	}
	for _, p := range c.peers {
		if !p.reachable && len(c.former) <= maxFormer {
			return false
		}
	}
	return true
}

func (c *copier) canSettle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.settles()
}

// settle records as lost what former logs had and no member has.
func (c *copier) settle() {
	c.mu.Lock()
	if !c.settles() {
		c.mu.Unlock()
		return
	}
	f := c.former[0]
	missing, recalled := f.missingFrom(c.present(nil)), c.recalled(f, nil)
	c.mu.Unlock()

	var losses []attemptlog.Loss
	lose := func(from, to time.Time) {
		losses = append(losses, attemptlog.Loss{Account: event.AnyAccount, Gap: event.Gap{Reason: event.GapLost, From: from, To: to.UTC()}})
	}
	for _, s := range missing {
		from, to := time.Time{}, time.Unix(0, s.To)
		if s.Oldest != 0 {
			from = time.Unix(0, s.Oldest).UTC()
		}
		if (s.growing() || s.Damaged) && to.Before(f.Gone) { // it may reach further than was reported
			to = f.Gone
		}
		lose(from, to)
	}
	// INV historycopy-unrecalled-is-lost: a log that is gone before this process has heard from it may have taken
	// records along that only the previous process knew of, unless another node has witnessed its end.
	if from := f.Unrecalled; !recalled {
		for _, s := range f.Segments {
			if oldest := time.Unix(0, s.Oldest).UTC(); s.growing() && s.Oldest != 0 && oldest.Before(from) {
				from = oldest
			}
		}
		lose(from, f.Gone)
	}
	if f.Migrating {
		lose(time.Time{}, f.Gone)
	}
	if len(losses) > 0 {
		c.source.Log.AddLosses(losses...)
		c.logger.Error("history is lost, because every node that had it is gone", "segments", len(missing), "bytes", missing.bytes())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.former, c.settled, c.dirty = c.former[1:], time.Now(), true
}

// present returns the segments of every member that is not away. c.mu is held.
func (c *copier) present(away []string) (all []segments) {
	if !slices.Contains(away, c.o.NodeID) {
		all = append(all, c.self.Segments)
	}
	for id, p := range c.peers {
		if !slices.Contains(away, id) {
			all = append(all, p.Segments)
		}
	}
	return all
}

// whole implements Copies.Whole for one log.
func (c *copier) whole(away []string) bool {
	if len(away) > 0 {
		c.look()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	present := c.present(away)
	there := func(f former) bool {
		return f.LogID != "" && !f.Migrating && c.recalled(f, away) && len(f.missingFrom(present)) == 0
	}
	for _, id := range away {
		if p := c.peers[id]; p == nil || !there(p.former()) {
			return false
		}
	}
	return !slices.ContainsFunc(c.former, func(f former) bool { return !there(f) })
}
