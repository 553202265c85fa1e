package stats

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// maxRuns is how many starts of nodes are told apart within event.UsageDays. Beyond
	// it, those that have counted least are dropped.
	maxRuns = 4096
	// sweepEvery is how often expired cells are freed.
	sweepEvery = 5 * time.Minute
	// headroom is the fraction 1/n of a limit that evict frees. It walks over all accounts,
	// which must not happen at every fold.
	headroom = 64
)

// tidy ends a change: it frees what has expired and keeps the limits.
func (t *table) tidy() {
	tooMany := len(t.places) > maxRuns
	if tooMany || t.now.Sub(t.swept).Abs() >= sweepEvery || t.bytes > t.opts.MaxBytes && t.now.Sub(t.swept) >= time.Minute {
		t.sweep(tooMany)
	}
	if t.profiles > t.opts.MaxPairs {
		t.evict(t.opts.MaxPairs, &t.profiles, func(h *held) int { return len(h.pairs) - 1 }, nil)
	}
	if t.bytes > t.opts.MaxBytes {
		t.evict(t.opts.MaxBytes, &t.bytes, func(h *held) int { return h.bytes }, cuts())
		t.evictAccounts()
	}
	t.size.Set(float64(t.bytes))
}

// sweep frees expired cells and runs, and accounts of which nothing is left.
func (t *table) sweep(tooMany bool) {
	t.swept, t.shrink = t.now, 2
	others := slices.DeleteFunc(slices.Clone(t.runs[ownRun+1:]), func(r *run) bool { return r == nil })
	slices.SortFunc(others, func(a, b *run) int { return cmp.Or(cmp.Compare(b.version, a.version), cmp.Compare(a.id, b.id)) })
	for i, r := range others {
		if byDay.period(r.newest) >= t.firstKept(ofAccount, byDay) {
			if !tooMany || i < maxRuns-maxRuns/headroom {
				continue
			}
			t.gaps.Dropped = max(t.gaps.Dropped, min(t.now.UnixMicro(), r.newest.Add(day).UnixMicro()))
		}
		t.runs[t.places[r.id]] = nil
		delete(t.places, r.id)
	}
	for _, p := range t.pairs {
		if p == nil {
			continue
		}
		for tier := range tiers {
			t.trim(p, tier, t.firstKept(p.profile, tier))
		}
		if p != t.platform && len(p.of.pairs) == 1 && len(p.cells[byMinute])+len(p.cells[byDay]) == 0 {
			t.drop(p)
		}
	}
}

// trim drops the cells before a period and of runs that are gone, and reports whether there were any.
func (t *table) trim(p *pair, tier tier, first int64) bool {
	before := len(p.cells[tier])
	t.setCells(p, tier, p.cells[tier].only(first, func(run uint64) bool { return t.runs[run] != nil }))
	return len(p.cells[tier]) < before
}

// cut shortens a tier to some periods before the current one.
type cut struct {
	tier
	periods int64
}

// cuts are what an account above its share gives up, in this order.
func cuts() []cut {
	return []cut{{byMinute, 30}, {byMinute, 15}, {byMinute, 5}, {byHour, 12}, {byHour, 1}, {byDay, 14}, {byDay, 7}, {byDay, 1}}
}

// evict takes from the accounts above their share, the largest first: detail, and then the
// profiles that have been idle longest. Their usage stays.
//
// INV stats-fair-share: an account within its share of pairs and bytes loses no
// figures to others.
func (t *table) evict(limit int, total *int, of func(*held) int, cuts []cut) {
	keep := limit - limit/headroom
	all := slices.DeleteFunc(slices.Collect(maps.Values(t.accounts)), func(h *held) bool { return h == t.platform.of })
	slices.SortFunc(all, func(a, b *held) int { return cmp.Or(of(b)-of(a), cmp.Compare(a.name, b.name)) })
	// What the small accounts leave of an equal share goes to the others.
	left := keep - of(t.platform.of)
	for len(all) > 0 && of(all[len(all)-1]) <= left/len(all) {
		all, left = all[:len(all)-1], left-of(all[len(all)-1])
	}
	for _, h := range all {
		over := func() bool { return *total > keep && of(h) > left/len(all) }
		for _, c := range cuts {
			if over() {
				t.shorten(h, c)
			}
		}
		if !over() {
			continue
		}
		for _, p := range slices.SortedFunc(maps.Values(h.pairs), byIdleness) {
			if p.profile != ofAccount && over() {
				for tier := range tiers {
					if newest, size := p.cells[tier].next(); size > 0 {
						t.noteCut(h, tier, newest.period+1)
					}
				}
				t.drop(p)
				t.evicted.Inc()
			}
		}
	}
}

func byIdleness(a, b *pair) int {
	return cmp.Or(cmp.Compare(a.marks.last(), b.marks.last()), cmp.Compare(a.changed, b.changed), a.place-b.place)
}

func (t *table) shorten(h *held, c cut) {
	first := c.period(t.now) - c.periods
	for _, p := range h.pairs {
		if (p.profile != ofAccount || c.tier != byDay) && t.trim(p, c.tier, first) {
			t.noteCut(h, c.tier, first)
			t.evicted.Inc()
		}
	}
}

// noteCut notes that figures before a period are gone. Other nodes hear of it, since they
// may have fetched theirs from this one.
func (t *table) noteCut(h *held, tier tier, period int64) {
	t.setCut(h, tier, min(microsOf(tier.start(period)), t.clock))
}

func (t *table) setCut(h *held, tier tier, before micros) {
	p := h.pairs[ofAccount]
	if before > h.cut[tier] {
		h.cut[tier], p.changed, p.late = before, t.clock, t.clock
	}
}

// evictAccounts drops the accounts that have been idle longest, if their usage alone is too much.
func (t *table) evictAccounts() {
	if t.bytes <= t.opts.MaxBytes {
		return
	}
	usage := slices.DeleteFunc(slices.Clone(t.pairs), func(p *pair) bool { return p == nil || p == t.platform || p.profile != ofAccount })
	newest := func(p *pair) int64 {
		c, _ := p.cells[byDay].next()
		return c.period
	}
	slices.SortFunc(usage, func(a, b *pair) int { return cmp.Or(cmp.Compare(newest(a), newest(b)), byIdleness(a, b)) })
	for _, p := range usage {
		if t.bytes <= t.opts.MaxBytes-t.opts.MaxBytes/headroom {
			return
		}
		t.gaps.Dropped = max(t.gaps.Dropped, min(int64(t.clock), byDay.start(newest(p)+1).UnixMicro()))
		t.drop(p)
		t.evicted.Inc()
	}
}
