package stats

import (
	"encoding/binary"
	"iter"
	"time"

	"example.com/belfry/dispatch/event"
)

// tier is a resolution of the figures.
type tier int

const (
	byMinute tier = iota
	byHour
	byDay
	tiers
)

const day = 24 * time.Hour

// step is the length of the tier's periods.
func (t tier) step() time.Duration { return [tiers]time.Duration{time.Minute, time.Hour, day}[t] }

// reach is the longest window that the tier answers.
func (t tier) reach() time.Duration {
	return [tiers]time.Duration{Window, day, event.MaxStatsWindow}[t]
}

// period counts steps since the Unix epoch, so days are those of UTC.
func (t tier) period(at time.Time) int64 { return at.Unix() / int64(t.step()/time.Second) }

func (t tier) start(period int64) time.Time {
	return time.Unix(period*int64(t.step()/time.Second), 0).UTC()
}

// span is the periods that a window touches, in the finest tier that has them all.
type span struct {
	tier
	first, last int64
}

func spanOf(now time.Time, window time.Duration) span {
	t := byMinute
	for t < byDay && window > t.reach() {
		t++
	}
	return span{t, t.period(now.Add(-min(window, t.reach()))), t.period(now)}
}

// The places of what a cell counts. Nodes and files rely on them: add at the end.
const (
	atDelivered = iota
	atRetried
	atDead
	atDropped
	atAccepted // events that the outbox has not counted as usage, below feature level 4
	_          // unused
	_          // unused
	atOutcomes
	atTook   = atOutcomes + len(classes)
	atBilled = atTook + buckets + 1 // accepted events that the outbox also counts as usage; the place before it is unused
	places   = atBilled + 1
)

// sum is the figures of cells, by place.
type sum [places]uint64

// append encodes the places that are not 0. Each is its value times two; plus one if the
// number of places that were skipped follows.
func (s *sum) append(b []byte) []byte {
	next := 0
	for i, n := range s {
		switch {
		case n == 0:
			continue
		case i == next:
			b = binary.AppendUvarint(b, n<<1)
		default:
			b = append(binary.AppendUvarint(b, n<<1|1), byte(i-next))
		}
		next = i + 1
	}
	return b
}

// add adds encoded figures, but for those that only later releases count.
func (s *sum) add(b []byte) {
	for at := 0; ; at++ {
		n, size := binary.Uvarint(b)
		if size <= 0 {
			return
		}
		if b = b[size:]; n&1 == 1 && len(b) > 0 {
			at, b = at+int(b[0]), b[1:]
		}
		if at >= places {
			return
		}
		s[at] += n >> 1
	}
}

func (s *sum) at(place int) int64 { return int64(s[place]) } //nolint:gosec // far below 2^63

func (s *sum) accepted() int64 { return s.at(atAccepted) + s.at(atBilled) }

// cell is what one run has counted of a pair in one period. Only that run changes it, so
// of two copies the one with the higher version is right.
type cell struct {
	period  int64
	run     uint64 // its place in table.runs, or a key of Page.Runs
	version uint64
	figures []byte // see sum.append
}

// cells are encoded one after the other, the newest period first. A month of a large
// platform has millions, which as objects would take ten times the memory.
type cells []byte

func (cs cells) append(c cell) cells {
	for _, n := range [...]uint64{uint64(c.period), c.run, c.version, uint64(len(c.figures))} { //nolint:gosec // next converts it back
		cs = binary.AppendUvarint(cs, n)
	}
	return append(cs, c.figures...)
}

// next returns the first cell and its size, which is 0 at the end and at malformed bytes.
func (cs cells) next() (c cell, size int) {
	var head [4]uint64
	for i := range head {
		n, read := binary.Uvarint(cs[size:])
		if read <= 0 {
			return c, 0
		}
		head[i], size = n, size+read
	}
	if head[3] > uint64(len(cs)-size) {
		return c, 0
	}
	end := size + int(head[3])                                       //nolint:gosec // checked above
	return cell{int64(head[0]), head[1], head[2], cs[size:end]}, end //nolint:gosec // as append had it
}

// since yields the cells from the newest back to a period.
func (cs cells) since(first int64) iter.Seq[cell] {
	return func(yield func(cell) bool) {
		for rest := cs; ; {
			c, size := rest.next()
			if size == 0 || c.period < first || !yield(c) {
				return
			}
			rest = rest[size:]
		}
	}
}

// spot is where a cell is, or would be: then from equals to.
type spot struct {
	period   int // where the cells of its period begin
	from, to int
}

// find looks for a cell from an offset on, before which all are newer.
func (cs cells) find(offset int, period int64, run uint64) (cell, spot) {
	at := spot{offset, offset, offset}
	for {
		c, size := cs[at.from:].next()
		switch {
		case size == 0 || c.period < period:
			at.to = at.from
			return cell{}, at
		case c.period > period:
			at.period = at.from + size
		case c.run == run:
			at.to = at.from + size
			return c, at
		}
		at.from += size
	}
}

// put replaces what is at a spot. It grows by an eighth, where append would double.
func (cs cells) put(at spot, encoded cells) cells {
	out := cs
	size := len(cs) + len(encoded) - (at.to - at.from)
	if size > cap(cs) {
		out = append(room(size+size/8), cs[:at.from]...)
	}
	out = out[:size]
	copy(out[at.from+len(encoded):], cs[at.to:])
	copy(out[at.from:], encoded)
	return out
}

// room returns empty cells whose capacity is all that was allocated for them.
func room(size int) cells { return append(cells(nil), make(cells, size)...)[:0] }

// only keeps the cells from a period on whose runs keep agrees to, in place.
func (cs cells) only(first int64, keep func(run uint64) bool) cells {
	out := cs[:0]
	for rest := cs; ; {
		c, size := rest.next()
		if size == 0 || c.period < first {
			break
		}
		if keep(c.run) {
			out = append(out, rest[:size]...)
		}
		rest = rest[size:]
	}
	if len(out) < cap(out)-cap(out)/4 {
		return append(cells(nil), out...)
	}
	return out
}
