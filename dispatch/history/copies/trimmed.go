package copies

import (
	"slices"
	"time"
)

// A log accepts a segment that another has trimmed only while 1/spareShare of its size stays free, and only if the
// segment has 1/spareShare of the age limit left, or spareAge. Otherwise the log would trim it again at once.
const (
	spareShare = 16
	spareAge   = 2 * time.Minute
)

// fits reports whether the log h would keep s if its size limit were size.
//
// INV copies-no-ping-pong: a trimmed segment is sent only to a log in which it pushes nothing out.
func (h holdings) fits(s segment, size int64, now time.Time) bool {
	age, needs := now.Sub(time.Unix(0, s.To)), s.Size-h.Segments.unfinished(s).Size
	return h.Room.Used+needs <= size-size/spareShare && age <= h.Room.MaxAge-min(h.Room.MaxAge/spareShare, spareAge)
}

// smaller reports whether the log h has a lower size or age limit than other.
func (h holdings) smaller(other *holdings) bool {
	return h.Room.MaxBytes > 0 && (h.Room.MaxBytes < other.Room.MaxBytes || h.Room.MaxAge < other.Room.MaxAge)
}

// needsCopy reports whether the segment s of the log h needs a new copy, because its other holder has trimmed it.
// It needs none if it is beyond the configured limits of all other logs: logs trim at different times, so full
// logs always have such segments. That exception does not apply if all other logs are smaller than h. c.mu is
// held.
//
// INV copies-green-is-true: the state is not COPIED while a record lacks its copy because of a full disk.
func (c *copier) needsCopy(h *holdings, s segment) bool {
	others := []*holdings{&c.self}
	for _, p := range c.peers {
		others = append(others, &p.holdings)
	}
	others = slices.DeleteFunc(others, func(o *holdings) bool { return o == h })
	trimmed, fits, smaller, now := false, false, true, c.o.Now()
	for _, o := range others {
		if o.Segments.has(s) {
			return false
		}
		trimmed = trimmed || o.Segments.covers(s)
		fits = fits || o.fits(s, o.Room.MaxBytes, now) || slices.ContainsFunc(o.Segments.of(s.ID), func(x segment) bool { return x.Early })
		smaller = smaller && o.smaller(h)
	}
	return trimmed && (fits || smaller)
}

// accountsFor reports whether the list says what has become of every record of s. A shorter version does
// not: if it took the place of a trimmed one, the rest would count as never copied, or as lost.
func (l segments) accountsFor(s segment) bool {
	return slices.ContainsFunc(l.of(s.ID), func(x segment) bool { return x.Damaged || x.covers(s) })
}

// trimmed returns the segments that this log has removed and still lists. A segment stays listed while another
// node has it, so that it is not sent straight back. A segment that was removed for a full disk is unlisted once
// the disk has space, and is then copied back as to a new node. c.mu is held.
func (c *copier) trimmed(have segments) (gone segments) {
	capped := c.self.Room.Limit < c.self.Room.MaxBytes
	for _, s := range c.self.Segments {
		if s.To == 0 || !s.Sealed && !s.Own || s.Damaged || have.accountsFor(s) || !c.heldElsewhere(s.ID) {
			continue
		}
		if !s.Trimmed {
			s = s.trimmed()
			s.Merged = c.source.Log.Merged(s.ID)
			s.Early = capped && !s.Merged && c.o.Now().Sub(time.Unix(0, s.To)) < c.self.Room.MaxAge
		}
		if capped || !s.Early {
			gone = append(gone, s)
		}
	}
	return gone
}
