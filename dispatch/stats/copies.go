package stats

import (
	"cmp"
	"maps"
	"slices"
)

const (
	// MaxCopies is how many runs of other nodes, or earlier ones of this node, a Recorder
	// keeps the figures of. Beyond that the one that changed longest ago is emptied.
	MaxCopies = 12
	// MaxChanges is how many slots one answer of Changes has.
	MaxChanges = 10_000
	// copyShare: a copy has the fraction 1/n of MaxSlots.
	copyShare = 4
)

// Versions say up to which change the figures of each run are known. A run is the
// life of one Recorder.
type Versions map[string]uint64

// Changes are slots of one run. With them the run is known up to Version.
type Changes struct {
	Run     string    `json:"run"`
	Version uint64    `json:"version"`
	Slots   []Changed `json:"slots"`
}

// Changed is one minute of a profile. Its names are short, as thousands travel at a time.
type Changed struct {
	Account string `json:"a"`
	Profile string `json:"p"`
	Minute  int64  `json:"m"`
	Version uint64 `json:"v"`
	// Figures alternates between a place in slot.figures and its value, if that is not 0.
	Figures []uint32 `json:"f"`
}

// figures lists what a slot counts. Nodes rely on the order: add at the end.
func (s *slot) figures(room []*uint32) []*uint32 {
	room = append(room[:0], &s.delivered, &s.retried, &s.dead, &s.dropped, &s.accepted, &s.okAt, &s.failedAt)
	for i := range s.outcomes {
		room = append(room, &s.outcomes[i])
	}
	for i := range s.took {
		room = append(room, &s.took[i])
	}
	return append(room, &s.passedAt)
}

// runs returns r and its copies, but for those of the given runs. Copies that have left
// the Window are dropped.
func (r *Recorder) runs(but ...string) []*Recorder {
	first := minuteOf(r.opts.Now().Add(-Window))
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.copies, func(_ string, c *Recorder) bool { return c.newest < first })
	all := slices.AppendSeq([]*Recorder{r}, maps.Values(r.copies))
	return slices.DeleteFunc(all, func(c *Recorder) bool { return slices.Contains(but, c.run) })
}

// Versions says what r has, for Changes of another node.
func (r *Recorder) Versions() Versions {
	known := Versions{}
	for _, c := range r.runs() {
		c.mu.Lock()
		known[c.run] = c.version
		c.mu.Unlock()
	}
	return known
}

// Changes returns what a node lacks that knows these versions, MaxChanges slots at
// most. Copies are passed on too, so a node gets its own past back after a restart.
func (r *Recorder) Changes(known Versions) (all []Changes) {
	room := MaxChanges
	for _, c := range r.runs() {
		if ch := c.changesAfter(known[c.run], room); len(ch.Slots) > 0 {
			all = append(all, ch)
			room -= len(ch.Slots)
		}
	}
	return all
}

// changesAfter returns the slots that changed first after a version.
func (r *Recorder) changesAfter(version uint64, limit int) Changes {
	r.mu.Lock()
	ch := Changes{Run: r.run, Version: r.version}
	r.mu.Unlock()
	if ch.Version <= version || limit == 0 {
		return ch
	}
	type found struct {
		pair    *pair
		slot    *slot
		version uint64
	}
	var all []found
	r.eachSlot("", func(p *pair, s *slot) {
		if s.version > version {
			all = append(all, found{p, s, s.version})
		}
	})
	slices.SortFunc(all, func(a, b found) int { return cmp.Compare(a.version, b.version) })
	if len(all) > limit {
		all, ch.Version = all[:limit], min(ch.Version, all[limit-1].version)
	}
	var s slot
	figures := s.figures(nil)
	for _, f := range all {
		r.mu.Lock()
		s = *f.slot
		r.mu.Unlock()
		c := Changed{Account: f.pair.key.account, Profile: f.pair.key.profile, Minute: s.minute, Version: s.version}
		for i, n := range figures {
			if *n > 0 {
				c.Figures = append(c.Figures, uint32(i), *n)
			}
		}
		ch.Slots = append(ch.Slots, c)
	}
	return ch
}

// Keep adds what another node has sent to the copy of its run. It may come twice, and
// in any order.
func (r *Recorder) Keep(ch Changes) {
	if ch.Run == r.run || len(ch.Slots) == 0 {
		return
	}
	c := r.copyOf(ch.Run, slices.MaxFunc(ch.Slots, func(a, b Changed) int { return cmp.Compare(a.Minute, b.Minute) }).Minute)
	c.mu.Lock()
	defer c.mu.Unlock()
	var figures []*uint32
	for _, in := range ch.Slots {
		s := c.slotAt(in.Account, in.Profile, in.Minute)
		if s.version >= in.Version {
			continue
		}
		*s = slot{minute: in.Minute, version: in.Version}
		figures = s.figures(figures)
		for f := range slices.Chunk(in.Figures, 2) {
			if len(f) == 2 && uint(f[0]) < uint(len(figures)) { // later versions may count more
				*figures[f[0]] = f[1]
			}
		}
		p := c.inUse()
		p.deliveredAt, p.failedAt = s.later(p.deliveredAt, s.okAt), s.later(p.failedAt, s.failedAt)
	}
	c.version = max(c.version, ch.Version)
}

// copyOf returns the copy of a run that has figures of a minute, and makes room for it.
func (r *Recorder) copyOf(run string, minute int64) *Recorder {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.copies[run]
	if c == nil {
		others := slices.SortedFunc(maps.Values(r.copies), func(a, b *Recorder) int { return cmp.Or(cmp.Compare(b.newest, a.newest), cmp.Compare(a.run, b.run)) })
		for _, old := range others[min(len(others), MaxCopies-1):] {
			old.empty() // its version stays, or it would be fetched again
		}
		c = New(Options{MaxPairs: r.opts.MaxPairs, MaxSlots: max(r.opts.MaxSlots/copyShare, 1), Now: r.opts.Now})
		c.run, r.copies[run] = run, c
	}
	c.newest = max(c.newest, minute)
	return c
}

func (r *Recorder) empty() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.order.Init()
	clear(r.accounts)
	r.slots = 0
}

// RunID names the run of r.
func (r *Recorder) RunID() string { return r.run }

// Absent returns the copies of all runs but those that have answered a question
// themselves.
//
// INV stats-counted-once: a run counts by its own answer or by its copy, never by both.
func (r *Recorder) Absent(answered []string) []*Recorder {
	return r.runs(append(slices.Clip(answered), r.run)...)
}
