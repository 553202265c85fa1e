package stats

import (
	"encoding/binary"
	"fmt"
	"math"

	"example.com/belfry/dispatch/codec"
)

// pageBytes is the size at which a Page ends, after the pair that reaches it.
const pageBytes = 1 << 20

// Versions say up to which change the figures of each run are known. A run is the
// life of one Recorder.
type Versions map[string]uint64

// Ask is the question for a Page. Nodes exchange it as JSON.
type Ask struct {
	Known Versions `json:"known,omitempty"`
	// Run is that of the node that is asked, and After its clock when the last whole pass
	// began. Next is where the current one goes on. With another run, both are void.
	Run   string `json:"run,omitempty"`
	After int64  `json:"after,omitempty"`
	Next  int    `json:"next,omitempty"`
}

// Page is part of a pass over the pairs of a node: the cells that the asker lacks.
type Page struct {
	// Run, Clock, Gaps and the Versions above those known are the sender's when it made the
	// page. Those of the first page hold for the asker once it has taken the last.
	Run      string   `json:"run,omitempty"`
	Clock    int64    `json:"clock,omitempty"`
	Versions Versions `json:"versions,omitempty"`
	Gaps     Gaps     `json:"gaps"`
	// Runs are the ids for the numbers that the cells in Pairs have.
	Runs  map[uint64]string `json:"runs,omitempty"`
	Pairs []byte            `json:"pairs,omitempty"`
	// Next is 0 on the last page.
	Next int `json:"next,omitempty"`
}

// Position is how far the figures of one other node were fetched. Its zero value is the
// beginning. It is not safe for concurrent use.
type Position struct {
	ask   Ask
	first Page // of the current pass, without its pairs
}

// advance notes a page, and reports whether it ends a pass.
func (at *Position) advance(p Page) (done bool) {
	if p.Run != at.ask.Run {
		at.ask = Ask{Run: p.Run}
	}
	if at.ask.Next == 0 {
		at.first = Page{Clock: p.Clock, Versions: p.Versions, Gaps: p.Gaps}
	}
	at.ask.Next = p.Next
	if p.Next == 0 {
		at.ask.After = at.first.Clock
	}
	return p.Next == 0
}

// Ask returns the next question to the node of a position.
func (r *Recorder) Ask(at *Position) Ask {
	r.t.mu.Lock()
	defer r.t.mu.Unlock()
	a := at.ask
	a.Known = r.t.versionsAbove(nil)
	a.Known[r.t.runs[ownRun].id] = math.MaxUint64
	return a
}

func (t *table) versionsAbove(known Versions) Versions {
	above := Versions{}
	for _, r := range t.runs {
		if r != nil && r.version > known[r.id] {
			above[r.id] = r.version
		}
	}
	return above
}

// Page answers an Ask. Copies are passed on too, so a new node gets the figures of the one
// that it replaces.
func (r *Recorder) Page(a Ask) Page {
	t := r.t
	t.fold()
	t.mu.Lock()
	defer t.mu.Unlock()
	page := Page{Run: t.runs[ownRun].id, Clock: int64(t.clock), Versions: t.versionsAbove(a.Known), Gaps: t.gaps, Runs: map[uint64]string{}}
	if a.Run != page.Run {
		a.After, a.Next = 0, 0
	}
	known := make([]uint64, len(t.runs))
	for id, at := range t.places {
		known[at] = a.Known[id]
	}
	var lacks [tiers]cells
	room := t.pages.Get()
	defer t.pages.Put(room)
	pairs := (*room)[:0]
	for i := max(a.Next, 0); i < len(t.pairs); i++ {
		p := t.pairs[i]
		if p == nil || p.changed <= micros(a.After) {
			continue
		}
		if len(pairs) >= pageBytes {
			page.Next = i
			break
		}
		late, size := p.late > micros(a.After), 0
		for tier := range tiers {
			first := t.firstKept(p.profile, tier)
			if !late {
				first = max(first, firstCurrent(tier, micros(a.After)))
			}
			lacks[tier] = lacks[tier][:0]
			for c := range p.cells[tier].since(first) {
				if c.version > known[c.run] {
					lacks[tier], page.Runs[c.run] = lacks[tier].append(c), t.runs[c.run].id
				}
			}
			size += len(lacks[tier])
		}
		if size > 0 || late { // its marks outlast its cells
			pairs = p.append(pairs, &lacks)
		}
	}
	page.Pairs, *room = append([]byte(nil), pairs...), pairs
	return page
}

// append encodes a pair with some of its cells.
func (p *pair) append(b []byte, some *[tiers]cells) []byte {
	b = codec.AppendUint(codec.AppendString(codec.AppendString(b, p.of.name), p.profile), p.created)
	last := p.marks.last()
	b = appendMicros(b, last)
	for _, m := range p.marks.all() { // by their distance, which is short
		if *m == 0 {
			b = appendMicros(b, 0)
		} else {
			b = appendMicros(b, last-*m+1)
		}
	}
	for tier := range tiers {
		b = codec.AppendBytes(b, some[tier])
		if p.profile == ofAccount {
			b = appendMicros(b, p.of.cut[tier])
		}
	}
	return b
}

func appendMicros(b []byte, m micros) []byte { return binary.AppendUvarint(b, uint64(m)) } //nolint:gosec // readMicros converts it back

func readMicros(in *codec.Reader) micros { return micros(in.Uint()) } //nolint:gosec // as appendMicros had it

// Take adds a page of another node to the copies, and reports whether it was the last of
// its pass. Cells may come twice, and from several nodes.
func (r *Recorder) Take(at *Position, p Page) (done bool, err error) {
	if err := r.t.take(p); err != nil {
		return false, err
	}
	if done = at.advance(p); done {
		r.t.know(at.first)
	}
	return done, nil
}

// know notes that all has arrived which the sender of a page had then.
func (t *table) know(p Page) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, version := range p.Versions {
		if at, known := t.places[id]; known && at != ownRun {
			t.runs[at].version = max(t.runs[at].version, version)
		}
	}
	t.gaps.merge(p.Gaps)
}

// take stores the cells of a page that are newer than those here.
func (t *table) take(page Page) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tick()
	defer t.tidy()
	runs := make(map[uint64]uint64, len(page.Runs))
	for theirs, id := range page.Runs {
		runs[theirs] = t.runOf(id)
	}
	in := codec.NewReader(page.Pairs)
	for in.More() {
		w, created := Webhook{in.String(pageBytes), in.String(pageBytes)}, in.Uint()
		var m marks
		last := readMicros(in)
		for _, mark := range m.all() {
			if before := readMicros(in); before != 0 {
				*mark = last - before + 1
			}
		}
		var some [tiers]cells
		var cut [tiers]micros
		for tier := range tiers {
			some[tier] = in.View(len(page.Pairs))
			if w.ProfileID == ofAccount {
				cut[tier] = readMicros(in)
			}
		}
		if in.Failed() {
			break
		}
		if p := t.pairOf(w, created); p != nil {
			t.mark(p, m)
			for tier := range tiers {
				t.setCut(p.of, tier, cut[tier])
				t.takeCells(p, tier, some[tier], runs)
			}
		}
	}
	if err := in.Done(); err != nil {
		return fmt.Errorf("read statistics: %w", err)
	}
	return nil
}

// pairOf returns the pair for figures of the profile that was created at a config index,
// or nil if a later one has its id.
//
// INV stats-not-inherited: a profile never shows the figures of an earlier one with its id.
func (t *table) pairOf(w Webhook, created uint64) *pair {
	h := t.account(w.Account)
	switch p := h.pairs[w.ProfileID]; {
	case p == nil && created < t.created(w.Account, w.ProfileID):
		return nil
	case p == nil:
	case p.created == created || w.ProfileID == ofAccount:
		return p
	case p.created > created:
		return nil
	default:
		t.drop(p)
	}
	return t.newPair(h, w.ProfileID, created)
}

func (t *table) takeCells(p *pair, tier tier, some cells, runs map[uint64]uint64) {
	if len(p.cells[tier]) == 0 && len(some) > 0 {
		t.setCells(p, tier, room(len(some)))
	}
	var at spot
	for c := range some.since(t.firstKept(p.profile, tier)) {
		if c.run = runs[c.run]; c.run == ownRun { // or not named in the page
			continue
		}
		var old cell
		if old, at = p.cells[tier].find(at.period, c.period, c.run); c.version > old.version {
			t.put(p, tier, at, c)
		}
	}
}
