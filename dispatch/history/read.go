package history

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
)

// reading is one query, over the segments that there were when it began.
type reading struct {
	l      *Log
	parts  []*part
	blocks *blockCache
	places []int
	// err is the first failure, other than damage: that makes a gap.
	err error
}

// maxReads is how often a query begins again because a segment was replaced meanwhile.
const maxReads = 10

// read writes what is buffered and runs f when it is the account's turn, so that one that
// searches a lot does not hold up the others.
func (l *Log) read(ctx context.Context, account string, f func(*reading) error) error {
	if err := l.readers.Take(ctx, account); err != nil {
		return err
	}
	defer l.readers.Give()
	if err := errors.Join(l.keepUp(), l.expire()); err != nil {
		return err
	}
	for try := 1; !l.closed.Load(); try++ {
		r := reading{l: l, parts: l.table.all(), blocks: &l.blocks}
		if err := cmp.Or(f(&r), r.err); !errors.Is(err, segment.ErrGone) || try == maxReads {
			return err
		}
	}
	return errClosed
}

func unlessClosed(err error) error {
	if errors.Is(err, errClosed) {
		return nil
	}
	return err
}

// ok notes an error, and reports whether there was none.
func (r *reading) ok(err error) bool {
	if err != nil && !errors.Is(err, segment.ErrDamaged) && r.err == nil {
		r.err = err
	}
	return err == nil
}

// found is a record and where it is.
type found struct {
	stored

	part  *part
	place int
}

// get reads a record without its payload.
func (r *reading) get(p *part, place int) (f found, ok bool) {
	b, err := r.blocks.get(p, place)
	if !r.ok(err) {
		return f, false
	}
	if f.stored, err = decodeStored(b.Head(place)); err != nil {
		r.l.log.Warn("a record of the history cannot be read", "error", err)
	}
	f.part, f.place = p, place
	return f, err == nil
}

// payload returns that of a record itself, which must not be changed.
func (r *reading) payload(f *found) (payload []byte) {
	b, err := r.blocks.get(f.part, f.place)
	if err == nil {
		payload, err = b.Body(f.place)
	}
	r.ok(err)
	return payload
}

// payloadIn returns the payload of a record, which may be stored with an earlier record of the same segment.
func (r *reading) payloadIn(f *found) []byte {
	if !f.same {
		return r.payload(f)
	}
	for _, first := range r.records(f.event.Account, f.event.ID, []*part{f.part}) {
		if first.identity() == f.identity() && !first.same && !first.event.Erased {
			return r.payload(&first)
		}
	}
	return nil
}

// records returns those of an event id in the order in which they were made. One that is in
// two versions of a segment comes twice.
//
// INV history-accounts-separate: a record counts only if it names that account and event.
func (r *reading) records(account, id string, parts []*part) (all []found) {
	hash := r.l.opts.eventHash(account, id)
	for _, p := range parts {
		var err error
		r.places, err = p.Events(r.places[:0], hash)
		r.ok(err)
		for _, place := range r.places {
			if f, ok := r.get(p, place); ok && f.event.Account == account && f.event.ID == id {
				all = append(all, f)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b found) int { return cmp.Compare(a.made, b.made) })
	return all
}

// recordOf returns the event to which the record of belongs, without deliveries, and with the payload from
// whichever record in all has it. In these records it erases the data that an erasure or payload retention has not
// yet removed from the files.
func (r *reading) recordOf(all []found, of *found) event.Record {
	id := of.identity()
	agreed, x := r.l.opts.agreed(), r.l.expiry(id.account, r.l.opts.Now())
	rules, _ := r.l.rules.now()
	rule := rules[id.account]
	e, whole, outlived := of.event, false, true
	for i := 0; !whole && i < len(all); i++ {
		if f := &all[i]; f.identity() == id {
			h := x.of(f.made)
			outlived = outlived && f.made <= h.Payloads
			if !f.event.Erased {
				e, whole = f.event, f.made > h.Payloads
			}
		}
	}
	// Like the rewrite, an erasure goes by a payload that is in the files, even if it is past its retention.
	judged, covered := rule != nil && !e.Erased, false
	for i := 0; (whole || judged) && e.Payload == nil && i < len(all); i++ {
		if f := &all[i]; f.identity() == id && !f.same {
			e.Payload = bytes.Clone(r.payload(f))
		}
	}
	if judged {
		_, covered = rule.Selects(&e, of.entry.AcceptedAt)
	}
	for i := range all {
		switch f := &all[i]; {
		case f.identity() != id || rule == nil:
		case covered:
			f.erase()
		case r.erasesResponse(f, rule):
			f.eraseAttempt()
		}
		if lost := all[i].retain(x.of(all[i].made)); lost != (horizon{}) && agreed {
			r.l.manifest.noteHidden(accountHash(id.account), lost, x.now)
		}
	}
	if covered || !whole {
		e.Erase()
	}
	return event.Record{Event: e, AcceptedAt: of.entry.AcceptedAt, Outlived: outlived && !covered}
}

// blockCache keeps the blocks that were read last, the latest first: the events of a page are
// mostly neighbours.
type blockCache []cachedBlock

type cachedBlock struct {
	*segment.Block

	part *part
}

// maxCachedBytes is what they take together, beside the latest.
const maxCachedBytes = 4 << 20

func (c *blockCache) get(p *part, place int) (*segment.Block, error) {
	if i := slices.IndexFunc(*c, func(b cachedBlock) bool { return b.part == p && b.First <= place && place < b.End() }); i >= 0 {
		b := (*c)[i]
		copy((*c)[1:], (*c)[:i])
		(*c)[0] = b
		return b.Block, nil
	}
	b, err := p.Block(place)
	if err != nil {
		return nil, err
	}
	room := maxCachedBytes
	*c = slices.Insert(slices.DeleteFunc(*c, func(old cachedBlock) bool {
		room -= max(old.Size, segment.BlockBytes)
		return room < 0 || old.part.removed.Load()
	}), 0, cachedBlock{b, p})
	return b, nil
}
