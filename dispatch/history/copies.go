package history

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
)

var (
	// ErrGone means that there is no such segment, or no longer in that version.
	ErrGone = segment.ErrGone
	// ErrOffset means that a chunk does not continue what this log has of its version.
	ErrOffset = errors.New("the chunk does not follow what has been received")
	// ErrUnerased means that the sender has yet to apply an erasure to the segment.
	ErrUnerased = errors.New("the segment has not been erased yet")
	// ErrNoRoom means that this log takes no copies now.
	ErrNoRoom = errors.New("there is no room for the segment")
)

// Segment describes a file of the log.
type Segment struct {
	// ID is the same for all copies and rewrites. Those with the same Version have the same
	// bytes, as far as each goes.
	ID, Version uint64
	Origin      string // the node that recorded it
	Own         bool   // this log recorded it, and is not getting it back from another node
	Sealed      bool
	// Damaged: it lacks records. An Import of a whole one mends that.
	Damaged bool
	Size    int64
	Records int64
	// Accounts is a checksum of the accounts in a sealed segment. Of two versions with the same To, a log keeps the
	// one with more Records, or else the one with the higher checksum.
	Accounts uint64
	// From and To are when its first and its last record were made, or the last before a
	// damaged one. A rewrite keeps them. They are zero for a copy that has no block yet.
	From, To time.Time
	// Accepted is when its oldest event was accepted; zero for a copy until it is sealed.
	Accepted time.Time
}

// Segments lists the files of the log, oldest first. While a copy arrives, its ID may be
// there in two versions.
func (l *Log) Segments() []Segment {
	parts := l.table.all()
	all := make([]Segment, len(parts))
	for i, p := range parts {
		sum := p.Summary()
		all[i] = Segment{
			ID: p.ID, Version: p.Version, Origin: sum.Origin.Node, Sealed: sum.Sealed, Size: sum.Size, Records: int64(sum.Records),
			Own: sum.Origin.Log == l.ID() && (sum.Sealed || !p.received), Accounts: p.accounts.Load(),
			Damaged: p.Damaged() || sum.Whole < sum.To, Accepted: timeOf(sum.Oldest),
		}
		if sum.From != 0 {
			all[i].From, all[i].To = timeOf(sum.From), timeOf(sum.Whole)
		}
	}
	l.manifest.view(func(b *manifestData) {
		for i := range all {
			_, lacks := b.Damaged[all[i].ID]
			all[i].Damaged = all[i].Damaged || lacks && !parts[i].arriving()
		}
	})
	return all
}

// Merged reports whether a segment that has just disappeared was merged into another segment.
func (l *Log) Merged(id uint64) bool {
	return slices.ContainsFunc(l.table.all(), func(p *part) bool { return slices.Contains(p.merged, id) })
}

// Room describes the size and age limits of a log, and how many bytes it uses.
type Room struct {
	MaxAge   time.Duration `json:"maxAge"`
	MaxBytes int64         `json:"maxBytes"`
	// Limit is the current cap on the log's size. It is less than MaxBytes while disk space is short.
	Limit int64 `json:"limit"`
	Used  int64 `json:"used"`
}

// Room returns the current limits and size of the log.
func (l *Log) Room() Room {
	return Room{MaxAge: l.opts.MaxAge, MaxBytes: l.opts.MaxBytes, Limit: min(l.limit.Load(), l.opts.MaxBytes), Used: l.table.bytes()}
}

// arriving reports whether more may be added to a part.
func (p *part) arriving() bool { return !p.Summary().Sealed && !p.stale.Load() }

// Chunk is some bytes of a segment, on their way to another node.
type Chunk struct {
	ID, Version uint64
	Offset      int64
	Data        []byte
	End         bool // they are the last of a sealed segment
	// Clean is the last erasure that has left nothing in the segment.
	Clean time.Time
}

func (t *table) find(id, version uint64) *part {
	parts := t.all()
	if i := slices.IndexFunc(parts, func(p *part) bool { return p.Name == segment.Name{ID: id, Version: version} }); i >= 0 {
		return parts[i]
	}
	return nil
}

// Export returns up to most bytes of a segment.
func (l *Log) Export(id, version uint64, offset int64, most int) (c Chunk, err error) {
	c = Chunk{ID: id, Version: version, Offset: offset, Clean: l.manifest.erased()} // first: an erasure removes a part before it ends
	p := l.table.find(id, version)
	if p == nil {
		return Chunk{}, ErrGone
	}
	c.Clean = timeOf(max(instant(c.Clean), p.clean.Load()))
	c.Data, c.End, err = p.Bytes(offset, most)
	return c, err
}

// Import adds a chunk to this log's copy of a segment. Offset 0 begins a copy, which replaces
// other versions when it ends, unless they have more.
func (l *Log) Import(c Chunk) error {
	l.importMu.Lock()
	defer l.importMu.Unlock()
	switch {
	case l.closed.Load():
		return errClosed
	case c.Clean.Before(l.rules.upto()):
		return ErrUnerased
	case c.Offset+int64(len(c.Data)) > l.limit.Load():
		return ErrNoRoom
	}
	p, err := l.receiver(&c)
	if err != nil {
		return err
	}
	had := p.Summary().Records
	p.changed.Store(l.opts.Now().UnixNano())
	switch err := p.Append(c.Data, c.End); {
	case errors.Is(err, ErrGone):
		return ErrOffset
	case isFull(err):
		p.stale.Store(true)
		return ErrNoRoom
	case err != nil:
		p.stale.Store(true)
		return err
	case had == 0 || c.End:
		l.table.update(p)
	}
	if !c.End {
		return nil
	}
	err = l.settle(c.ID)
	if !p.removed.Load() && p.Summary().Whole == p.Summary().To {
		l.manifest.mend(c.ID)
	}
	return err
}

// receiver returns the part that a chunk continues or begins. The caller holds importMu.
func (l *Log) receiver(c *Chunk) (*part, error) {
	p := l.table.find(c.ID, c.Version)
	switch {
	case p != nil && p.arriving() && p.Summary().Size == c.Offset && !p.writing:
		return p, nil
	case p != nil, c.Offset != 0:
		return nil, ErrOffset
	}
	s, err := l.dir.Receive(segment.Name{ID: c.ID, Version: c.Version})
	if isFull(err) {
		return nil, ErrNoRoom
	} else if err != nil {
		return nil, err
	}
	p = l.newPart(s, c.Clean)
	p.received = true
	return p, l.table.put(p)
}

// Drop removes a copy that enough other nodes have. It leaves no gap.
func (l *Log) Drop(id uint64) error {
	l.manifest.mend(id)
	return l.table.remove(slices.DeleteFunc(l.table.versions(id), func(p *part) bool { return p.writing && p.arriving() })...)
}

// Stored is a record of a segment.
type Stored struct {
	Made  time.Time // rises within a segment
	Event event.Event
	Entry Entry
}

// Read passes on the records of a segment that were made after a time, in their order, until
// yield returns false. They have their payloads, unless those are erased or past their retention.
// After ErrGone, try again if Segments still has the id.
func (l *Log) Read(id uint64, after time.Time, yield func(*Stored) bool) error {
	versions := l.table.versions(id)
	if len(versions) == 0 {
		return ErrGone
	}
	p := slices.MaxFunc(versions, func(a, b *part) int { return cmp.Compare(a.Summary().To, b.Summary().To) })
	r := reading{l: l, blocks: new(blockCache)}
	end := p.Summary().Records
	first := sort.Search(end, func(place int) bool {
		f, ok := r.get(p, place)
		return !ok || f.made > instant(after)
	})
	for place := first; place < end && r.err == nil; place++ {
		f, ok := r.get(p, place)
		if !ok || f.made <= instant(after) {
			continue
		}
		all := []found{f}
		if f.same {
			all = append(r.records(f.event.Account, f.event.ID, []*part{p}), f)
		}
		own := &all[len(all)-1]
		if e := r.recordOf(all, own).Event; r.err == nil && own.unpack() == nil && !yield(&Stored{Made: timeOf(f.made), Event: e, Entry: own.entry}) {
			break
		}
	}
	return r.err
}
