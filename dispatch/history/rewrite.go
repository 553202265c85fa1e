package history

import (
	"cmp"
	"errors"
	"slices"

	"example.com/belfry/dispatch/history/internal/segment"
)

// each calls visit with the records of a segment before a place, payloads included.
// wanted, unless nil, says which. Records of an unknown format are left out.
func each(s *segment.Segment, end int, wanted *segment.Places, visit func(*stored) error) error {
	var b *segment.Block
	for place := range end {
		if wanted != nil && !wanted.Has(place) {
			continue
		}
		var err error
		if b == nil || place >= b.End() {
			if b, err = s.Block(place); err != nil {
				return err
			}
		}
		rec, unknown := decodeStored(b.Head(place))
		if unknown != nil {
			continue
		}
		if rec.event.Payload, err = b.Body(place); err == nil {
			err = visit(&rec)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// draft writes a sealed segment that has the times of sum.
func (l *Log) draft(id uint64, sum *segment.Summary, fill func(*writer) error) (*part, error) {
	if l.closed.Load() {
		return nil, errClosed
	}
	d, err := l.dir.Draft(id, sum.Origin)
	if err != nil {
		return nil, err
	}
	if err = fill(newWriter(d, &l.opts)); err == nil {
		err = d.Seal(sum)
	}
	if err != nil {
		return nil, errors.Join(err, d.Remove())
	}
	return l.newPart(d.Segment, l.manifest.erased()), nil
}

// replace puts a new part in the place of those that it was made of. The caller holds tidyMu,
// as for the next ones.
func (l *Log) replace(p *part, olds ...*part) error {
	p.clean.Store(olds[0].clean.Load())
	for _, old := range olds {
		p.born, p.merged = min(p.born, old.born), append(p.merged, old.merged...)
		p.clean.Store(min(p.clean.Load(), old.clean.Load()))
	}
	return l.table.put(p, olds...)
}

// rewrite replaces a segment by a sealed one with full blocks, of the records that keep
// returns true for. keep may change them.
func (l *Log) rewrite(old *part, keep func(*stored) bool) error {
	_, err := l.rewritten(old, keep)
	return err
}

func (l *Log) rewritten(old *part, keep func(*stored) bool) (*part, error) {
	if old.writing && old.arriving() { // what is added meanwhile would be lost
		if err := l.recorder.roll(); err != nil {
			return nil, err
		}
	}
	from, sum := old.Segment, old.Summary()
	if old.Damaged() {
		var err error
		if from, err = old.Salvage(); err != nil {
			return nil, err
		}
		left := from.Summary()
		if left.Records < sum.Records || from.Broken() {
			l.noteDamage(old)
			sum.Whole = min(sum.Whole, left.Whole)
		}
		sum.Records = left.Records
	}
	p, err := l.draft(old.ID, &sum, func(w *writer) error {
		return each(from, sum.Records, nil, func(s *stored) error {
			if !keep(s) {
				return nil
			}
			return w.add(s)
		})
	})
	if err != nil {
		return nil, err
	}
	if left := p.Summary(); from.Broken() && !sum.Sealed && left.Records > 0 { // it had no index to tell its events' times
		l.manifest.change(func(b *manifestData) {
			if gap, ok := b.Damaged[p.ID]; ok && left.Oldest <= instant(gap.To) {
				gap.From = timeOf(left.Oldest).Add(-nearLoss)
				b.Damaged[p.ID] = gap
			}
		})
	}
	p.extraAccounts.Store(old.extraAccounts.Load())
	return p, l.replace(p, old)
}

func keepAll(*stored) bool { return true }

// split replaces the segment version old with a segment that has a new id and only the records of the given
// accounts, so that these records get their own copy on another node.
func (u *upkeep) split(old *part, accounts map[uint64]bool) error {
	sum := old.Summary()
	p, err := u.l.draft(segment.Random(), &sum, func(w *writer) error {
		return each(old.Segment, sum.Records, nil, func(s *stored) error {
			if !accounts[accountHash(s.event.Account)] {
				return nil
			}
			return w.add(s)
		})
	})
	if err != nil {
		return err
	}
	return u.l.replace(p, old)
}

const (
	// maxSegments is the number above which small segments are merged. Fair shares leave one
	// of every segment that a quiet account had a record in.
	maxSegments = 4096
	// maxMergedBytes is what a merge holds in memory, before compression.
	maxMergedBytes = 16 << 20
)

// mergeable returns the longest run of small segments that fits into one.
func (u *upkeep) mergeable() (best []*part) {
	var run []*part
	var total segment.Summary
	for _, p := range u.l.table.all() {
		sum := p.Summary()
		if !sum.Sealed || p.Damaged() || sum.Size > u.l.opts.segmentBytes()/4 || sum.Raw > maxMergedBytes/4 {
			continue
		}
		if len(run) == 0 || sum.To-total.From > int64(u.l.opts.span()) || total.Records+sum.Records > maxRecords ||
			total.Raw+sum.Raw > maxMergedBytes || total.Size+sum.Size > u.l.opts.segmentBytes() {
			run, total = nil, segment.Summary{From: sum.From}
		}
		total.Records, total.Raw, total.Size = total.Records+sum.Records, total.Raw+sum.Raw, total.Size+sum.Size
		if run = append(run, p); len(run) > max(1, len(best)) {
			best = run
		}
	}
	return best
}

// merge replaces segments by one with a new id, since other nodes may merge theirs in another
// way. Their results may meet here again, so a record that comes twice is stored once.
func (u *upkeep) merge(parts []*part) error {
	var all []stored
	sum := segment.Summary{Origin: u.l.origin(), From: parts[0].Summary().From}
	for _, p := range parts {
		of := p.Summary()
		sum.To = max(sum.To, of.To)
		if err := each(p.Segment, of.Records, nil, func(s *stored) error {
			all = append(all, *s)
			return nil
		}); err != nil {
			return err
		}
	}
	sum.Whole = sum.To
	slices.SortStableFunc(all, func(a, b stored) int { return cmp.Compare(a.made, b.made) })
	all = slices.CompactFunc(all, func(a, b stored) bool {
		return a.made == b.made && a.identity() == b.identity() && a.entry.DeliveryID == b.entry.DeliveryID && a.same == b.same
	})
	p, err := u.l.draft(segment.Random(), &sum, func(w *writer) (err error) {
		for i := 0; i < len(all) && err == nil; i++ {
			err = w.add(&all[i])
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, old := range parts {
		p.merged = append(p.merged, old.ID)
	}
	return u.l.replace(p, parts...)
}
