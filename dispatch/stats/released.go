package stats

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
)

// This file is how nodes of 0.2 exchange figures: the last hour, by the minute.

const (
	// MaxCopies is how many runs of other nodes a node of 0.2 keeps the figures of.
	MaxCopies = 12
	// MaxChanges is how many slots one answer of Changes has.
	MaxChanges = 10_000
)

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
	// Figures alternates between a place of a cell and its value, if that is not 0.
	Figures []uint32 `json:"f"`
}

// instants are the marks that a Changed has, by their places: as the millisecond of its minute, from 1.
func (m *marks) instants() map[int]*micros {
	return map[int]*micros{atOKInstant: &m.ok, atFailedInstant: &m.failed, atPassedInstant: &m.passed}
}

const millisecond = micros(time.Millisecond / time.Microsecond)

// Versions says what r has of the runs with figures within Window, for Changes of another node.
func (r *Recorder) Versions() Versions {
	t := r.t
	t.fold()
	t.mu.Lock()
	defer t.mu.Unlock()
	known := Versions{}
	for at, run := range t.runs {
		if at == ownRun || run != nil && byMinute.period(run.newest) >= t.firstKept("", byMinute) {
			known[run.id] = max(run.version, run.minutes)
		}
	}
	return known
}

// Changes returns the minutes that a node lacks that knows these versions, MaxChanges
// slots at most: of each run those that changed first.
func (r *Recorder) Changes(known Versions) (all []Changes) {
	lacks := map[string]*Changes{}
	for id, version := range r.Versions() {
		if version > known[id] {
			lacks[id] = &Changes{Run: id, Version: version}
		}
	}
	if len(lacks) == 0 {
		return nil
	}
	shorten := func(l *Changes, room int) {
		slices.SortFunc(l.Slots, func(a, b Changed) int { return cmp.Compare(a.Version, b.Version) })
		if len(l.Slots) > room {
			l.Slots, l.Version = l.Slots[:room], l.Slots[room].Version-1
		}
	}
	first := spanOf(r.opts.Now(), Window).first
	r.t.visit("", func(h *held) {
		for _, p := range h.pairs {
			for c := range p.cells[byMinute].since(first) {
				if l := lacks[r.t.runs[c.run].id]; l != nil && c.version > known[l.Run] && c.version <= l.Version {
					if l.Slots = append(l.Slots, p.slot(c)); len(l.Slots) > 2*MaxChanges {
						shorten(l, MaxChanges)
					}
				}
			}
		}
	})
	room := MaxChanges
	for _, l := range lacks {
		shorten(l, room)
		if len(l.Slots) > 0 {
			all, room = append(all, *l), room-len(l.Slots)
		}
	}
	return all
}

// slot returns a cell by the minute in the form of 0.2.
func (p *pair) slot(c cell) Changed {
	var s sum
	s.add(c.figures)
	start, end := microsOf(byMinute.start(c.period)), microsOf(byMinute.start(c.period+1))
	for place, at := range p.marks.instants() {
		if *at >= start && *at < end {
			s[place] = uint64((*at-start)/millisecond) + 1 //nolint:gosec // not negative
		}
	}
	out := Changed{Account: p.of.name, Profile: p.profile, Minute: c.period, Version: c.version}
	for place, n := range s {
		if n > 0 {
			out.Figures = append(out.Figures, uint32(place), uint32(min(n, math.MaxUint32)))
		}
	}
	return out
}

// Keep adds what another node has sent to the copy of its run. It may come twice, and
// in any order.
func (r *Recorder) Keep(ch Changes) {
	t := r.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if ch.Run == t.runs[ownRun].id || len(ch.Slots) == 0 {
		return
	}
	t.tick()
	defer t.tidy()
	place, released := t.runOf(ch.Run), !strings.HasPrefix(ch.Run, runPrefix)
	for _, in := range ch.Slots {
		w := Webhook{in.Account, in.Profile}
		p := t.pair(w)
		if p == nil {
			p = t.pairOf(w, t.created(w.Account, w.ProfileID))
		}
		if p == nil || w.Account == event.AnyAccount {
			continue
		}
		old, at := p.cells[byMinute].find(0, in.Minute, place)
		if old.version >= in.Version {
			continue
		}
		s, m := in.read()
		t.mark(p, m)
		t.figures = s.append(t.figures[:0])
		t.put(p, byMinute, at, cell{in.Minute, place, in.Version, t.figures})
		if released {
			t.gaps.Released = max(t.gaps.Released, byMinute.start(in.Minute+1).UnixMicro())
		}
	}
	// Of any other run, the hours and days are still to be fetched.
	run := t.runs[place]
	run.minutes = max(run.minutes, ch.Version)
	if released {
		run.version = max(run.version, ch.Version)
	}
}

func (c Changed) read() (s sum, m marks) {
	for f := range slices.Chunk(c.Figures, 2) {
		if len(f) == 2 && uint(f[0]) < uint(places) { // later versions may count more
			s[f[0]] = uint64(f[1])
		}
	}
	for place, at := range m.instants() {
		if s[place] > 0 {
			*at, s[place] = microsOf(byMinute.start(c.Minute))+micros(s.at(place)-1)*millisecond, 0
		}
	}
	m.delivered = m.ok
	return s, m
}

// Absent returns the copies of all runs with figures within Window, but for those that have
// answered a question themselves. Without gives them as one.
func (r *Recorder) Absent(answered []string) (copies []*Recorder) {
	for id := range r.Versions() {
		if id != r.run && !slices.Contains(answered, id) {
			copies = append(copies, r.t.view(id, nil))
		}
	}
	return copies
}
