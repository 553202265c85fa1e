package copies

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/datafile"
)

// stateFormat is the version of the file.
const stateFormat = 1

// former is what a log held that is gone, with its node or alone.
type former struct {
	holdings
	Gone time.Time `json:"gone"`
	// UnrepairedFrom is the time from which the log may have had unreported records that no node recreates, or zero.
	UnrepairedFrom time.Time `json:"unrecalled,omitzero"`
	// Repaired reports that one process of this node both heard from the log's node and saw the log disappear, and has
	// therefore recreated its last records.
	Repaired bool `json:"witnessed,omitempty"`
}

func (p *peer) former() former {
	return former{holdings: p.holdings, UnrepairedFrom: p.unrepairedFrom, Repaired: p.held != stamp{}}
}

// recentlyActive reports whether the peer was in contact so recently that this process may still have to recreate
// its last records.
func (p *peer) recentlyActive() bool { return p.reachable || time.Since(p.active) < repairedAfter }

// repairs returns the value of report.Repairs. c.mu is held.
func (c *copier) repairs() map[string]bool {
	done := map[string]bool{}
	for _, p := range c.peers {
		if p.former().Repaired {
			done[p.LogID] = !p.recentlyActive()
		}
	}
	for _, f := range c.former {
		if f.Repaired {
			done[f.LogID] = true
		}
	}
	return done
}

// noteRepairs clears the unrepaired time of each log whose last records the sender of r has recreated. c.mu is
// held.
func (c *copier) noteRepairs(r report) {
	for _, p := range c.peers {
		if r.Repairs[p.LogID] {
			p.unrepairedFrom = time.Time{}
		}
	}
	for i := range c.former {
		if f := &c.former[i]; r.Repairs[f.LogID] && !f.UnrepairedFrom.IsZero() {
			f.UnrepairedFrom, c.dirty = time.Time{}, true
		}
	}
}

// repaired reports whether the last records of a log need no repair, or a member that is not in away recreates
// them. A member that has not finished would forget the records in a restart, so only its newest report counts.
// c.mu is held.
func (c *copier) repaired(f former, away []string) bool {
	for id, p := range c.peers {
		if _, ok := p.repairs[f.LogID]; ok && p.reachable && !slices.Contains(away, id) {
			return true
		}
	}
	return f.UnrepairedFrom.IsZero()
}

// savedState is the file that keeps the holdings through a restart: the nodes that they are
// about may be away by then, or gone for good.
type savedState struct {
	Format int                 `json:"format"`
	Self   holdings            `json:"self"`
	Peers  map[string]holdings `json:"peers,omitempty"`
	Former []former            `json:"former,omitempty"`
	// Active lists the peers whose last records only this node's memory could recreate, each with a time before these
	// records.
	Active map[string]time.Time `json:"active,omitempty"`
}

// load reads the state file. Without it, the node learns from the others what they still know.
func (c *copier) load() {
	var l savedState
	b, err := os.ReadFile(c.source.StatePath)
	if err == nil {
		err = json.Unmarshal(b, &l)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.logger.Warn("cannot read which nodes have which history; asking them again", "file", c.source.StatePath, "error", err)
	}
	if err != nil || l.Format != stateFormat {
		return
	}
	c.self, c.former = l.Self, l.Former
	if l.Self.LogID == c.source.Log.ID() { // what has vanished since may be lost, not trimmed
		c.self.Segments = l.Self.Segments.where(func(s segment) bool { return s.Trimmed })
	}
	for id, h := range l.Peers {
		c.peers[id] = &peer{Member: Member{NodeID: id}, holdings: h, unrepairedFrom: l.Active[id]}
	}
}

// save writes the state file if its active peers have changed, or if due is true and anything has changed. It
// reports whether it tried to write.
func (c *copier) save(due bool) bool {
	c.mu.Lock()
	l := savedState{Format: stateFormat, Self: c.self, Peers: map[string]holdings{}, Former: slices.Clone(c.former), Active: map[string]time.Time{}}
	for id, p := range c.peers {
		l.Peers[id] = p.holdings
		if !p.unrepairedFrom.IsZero() {
			l.Active[id] = p.unrepairedFrom
		} else if p.recentlyActive() {
			l.Active[id] = c.o.Now().Add(-time.Since(p.active) - Promise).Truncate(activePrecision).UTC()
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
		err = datafile.Write(c.source.StatePath, b)
	}
	if err != nil {
		c.logger.Warn("cannot store which nodes have which history", "file", c.source.StatePath, "error", err)
	}
	return true
}

// retire remembers the holdings of a log that is gone, until settle has checked which of its segments are lost.
// c.mu is held.
func (c *copier) retire(h former) {
	if len(h.Segments) == 0 && !h.Migrating && h.UnrepairedFrom.IsZero() && !h.Repaired {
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
	c.dateFormer()
}

// dateFormer sets former.Gone where it is missing, as soon as the cluster's time is known. c.mu is held.
func (c *copier) dateFormer() {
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
	missing, repaired := f.missingFrom(c.present(nil)), c.repaired(f, nil)
	c.mu.Unlock()

	var losses []history.Loss
	lose := func(from, to time.Time) {
		losses = append(losses, history.Loss{Account: event.AnyAccount, Gap: event.Gap{Reason: event.GapLost, From: from, To: to.UTC()}})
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
	// INV copies-unrepaired-is-lost: a log that is gone before this process has heard from it may have taken
	// records along that only the previous process knew of, unless another node has recreated them.
	if !repaired {
		from := f.UnrepairedFrom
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
		return f.LogID != "" && !f.Migrating && c.repaired(f, away) && len(f.missingFrom(present)) == 0
	}
	for _, id := range away {
		if p := c.peers[id]; p == nil || !there(p.former()) {
			return false
		}
	}
	return !slices.ContainsFunc(c.former, func(f former) bool { return !there(f) })
}
