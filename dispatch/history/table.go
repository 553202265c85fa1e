package history

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/history/internal/segment"
)

// part is a segment of the log.
type part struct {
	*segment.Segment

	// writing is set if this log's writer created the segment, and received if Import did.
	writing, received bool
	// merged has the ids of the segments that were merged into this one.
	merged []uint64
	// accounts is Segment.Accounts.
	accounts atomic.Uint64
	// extraAccounts has the accounts that a better version of the segment lacks; see settle.
	extraAccounts atomic.Pointer[map[uint64]bool]
	// stale: it is not sealed, and nothing more will be added.
	stale, removed atomic.Bool
	// changed is when it last grew or was sealed, and clean the last erasure that is known
	// to have left nothing in it.
	changed, clean atomic.Int64

	// The log's tidyMu guards these once it is in the table.
	born     uint64 // rises; a rewrite inherits it
	verified time.Time
	retained time.Time // when expired payloads were last removed from it

	// superseded has the records whose deliveries are known to have ended with another status since, such as dead
	// letters that were recovered. It may be nil. Only a read uses it, and reads take turns.
	superseded *segment.Places

	// The table's mu guards these.
	from    int64
	counted bool // in uses
}

// supersede spares later scans for its status a record. If its delivery gets that status again, a new record says so.
func (p *part) supersede(place int) {
	if p.superseded == nil {
		p.superseded = new(segment.Places)
	}
	p.superseded.Add(place)
}

// marked reports whether the index has foldedValue or keyedValue. The index of an unsealed segment has all that
// they promise, because this process built it.
func (p *part) marked(mark uint32) bool {
	return !p.Summary().Sealed || p.HasValue(mark)
}

// table lists the segments.
type table struct {
	births atomic.Uint64

	mu     sync.Mutex
	parts  []*part          // oldest first; copied for every change, so that readers need no lock
	uses   map[uint64]int64 // bytes by account, of sealed segments
	closed bool
}

// newPart is for a segment that has just been written.
func (l *Log) newPart(s *segment.Segment, clean time.Time) *part {
	now := l.opts.Now()
	p := &part{Segment: s, born: l.table.births.Add(1), verified: now, from: now.UnixNano()}
	p.changed.Store(now.UnixNano())
	p.clean.Store(instant(clean))
	return p
}

func (t *table) all() []*part {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.parts
}

// versions returns the parts with an id.
func (t *table) versions(id uint64) (found []*part) {
	for _, p := range t.all() {
		if p.ID == id {
			found = append(found, p)
		}
	}
	return found
}

// begunBy returns the parts whose first record is not younger than an instant.
func (t *table) begunBy(at int64) []*part {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := slices.IndexFunc(t.parts, func(p *part) bool { return p.from > at })
	if n < 0 {
		n = len(t.parts)
	}
	return t.parts[:n]
}

func (t *table) bytes() (n int64) {
	for _, p := range t.all() {
		n += p.Summary().Size
	}
	return n
}

func (t *table) accounts() map[uint64]int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.uses)
}

// put adds a part in place of others and deletes their files. If one of them is gone already,
// nothing changes, the part itself is deleted, and the error is segment.ErrGone.
func (t *table) put(p *part, replaced ...*part) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || slices.ContainsFunc(replaced, func(old *part) bool { return !slices.Contains(t.parts, old) }) {
		return errors.Join(segment.ErrGone, p.Remove())
	}
	t.parts = append(slices.Clip(t.parts), p)
	t.note(p)
	return t.without(replaced)
}

// update is called when a part of the table has got its first records, or was sealed.
func (t *table) update(p *part) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if slices.Contains(t.parts, p) {
		t.parts = slices.Clone(t.parts)
		t.note(p)
	}
}

// note counts a part and moves it to its place. The caller holds mu, and alone knows parts.
func (t *table) note(p *part) {
	sum := p.Summary()
	if sum.From != 0 {
		p.from = sum.From
	}
	if sum.Sealed && !p.counted {
		p.counted = true
		t.count(p, 1)
	}
	slices.SortStableFunc(t.parts, func(a, b *part) int { return cmp.Compare(a.from, b.from) })
}

func (t *table) count(p *part, sign int64) {
	if t.uses == nil {
		t.uses = map[uint64]int64{}
	}
	var checksum uint64
	_ = p.Uses(func(u segment.Use) { // a damaged index is marked, and made anew
		checksum ^= u.Account
		if t.uses[u.Account] += sign * u.Bytes; t.uses[u.Account] <= 0 {
			delete(t.uses, u.Account)
		}
	})
	p.accounts.Store(checksum)
}

// remove deletes the files of those parts that are in the table.
func (t *table) remove(parts ...*part) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.without(parts)
}

func (t *table) without(parts []*part) (err error) {
	if len(parts) == 0 {
		return nil
	}
	t.parts = slices.DeleteFunc(slices.Clone(t.parts), func(p *part) bool {
		if !slices.Contains(parts, p) {
			return false
		}
		if p.counted {
			p.counted = false
			t.count(p, -1)
		}
		p.removed.Store(true)
		err = errors.Join(err, p.Remove())
		return true
	})
	return err
}

func (t *table) close() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.parts {
		err = errors.Join(err, p.Close())
	}
	t.parts, t.uses, t.closed = nil, nil, true
	return err
}

// adopt adds a segment that Open has found.
func (l *Log) adopt(s *segment.Segment) error {
	p, sum := l.newPart(s, time.Time{}), s.Summary()
	p.verified = time.Time{}
	p.stale.Store(!sum.Sealed)
	if s.Broken() {
		l.noteDamage(p)
	}
	if !sum.Sealed && sum.Records == 0 {
		return s.Remove()
	}
	return errors.Join(l.table.put(p), l.settle(p.ID))
}

// settle keeps, of the versions of a segment, the sealed one that has the most and those that
// have more. A crash in a rewrite leaves two, and so does a copy that has arrived.
func (l *Log) settle(id uint64) error {
	versions := l.table.versions(id)
	var best *part
	for _, p := range versions {
		if p.Summary().Sealed && !p.Damaged() && (best == nil || p.compare(best) >= 0) {
			best = p
		}
	}
	if best == nil {
		return nil
	}
	return l.table.remove(slices.DeleteFunc(versions, func(p *part) bool {
		sum := p.Summary()
		arriving := p.arriving() && (p.writing || p.changed.Load() > best.changed.Load())
		if p == best || arriving || !p.Damaged() && sum.Whole > best.Summary().Whole {
			return true
		}
		// Two nodes may have thinned it of different accounts.
		rest := p.accountsBeyond(best)
		if len(rest) == 0 || p.Damaged() {
			return false
		}
		p.extraAccounts.Store(&rest)
		return true
	})...)
}

// compare orders two versions of a segment by how many records they cover, and then by age.
func (p *part) compare(other *part) int {
	a, b := p.Summary(), other.Summary()
	return cmp.Or(cmp.Compare(a.Whole, b.Whole), cmp.Compare(a.Records, b.Records),
		cmp.Compare(p.accounts.Load(), other.accounts.Load()), cmp.Compare(p.changed.Load(), other.changed.Load()))
}

// accountsBeyond returns the accounts that the sealed part p has and other lacks. A removed or damaged part has no
// accounts.
func (p *part) accountsBeyond(other *part) map[uint64]bool {
	rest := map[uint64]bool{}
	_ = p.Uses(func(u segment.Use) { rest[u.Account] = true })
	_ = other.Uses(func(u segment.Use) { delete(rest, u.Account) })
	return rest
}
