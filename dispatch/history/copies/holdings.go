package copies

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
	"sort"
	"time"

	"example.com/belfry/dispatch/history"
)

// segment is one version of a segment on one node. Times are Unix nanoseconds, and zero
// while it has no record.
type segment struct {
	ID      uint64 `json:"id"`
	Version uint64 `json:"v,omitempty"`
	Size    int64  `json:"size,omitempty"`
	// Oldest is when its oldest event was accepted, To when its last record was made.
	Oldest  int64 `json:"oldest,omitempty"`
	To      int64 `json:"to,omitempty"`
	Own     bool  `json:"own,omitempty"`
	Sealed  bool  `json:"sealed,omitempty"`
	Damaged bool  `json:"damaged,omitempty"`
	// Records and Accounts distinguish versions from which different accounts were trimmed. State files of releases
	// 0.3 and 0.4 have neither.
	Records  int64  `json:"records,omitempty"`
	Accounts uint64 `json:"accounts,omitempty"`
	// Trimmed reports that the node has removed the segment. With Merged, the node has its records under another id.
	// With Early, it was removed because the disk had no space for the log's configured size.
	Trimmed bool `json:"trimmed,omitempty"`
	Merged  bool `json:"merged,omitempty"`
	Early   bool `json:"early,omitempty"`
}

func segmentOf(s history.Segment) segment {
	return segment{
		ID: s.ID, Version: s.Version, Size: s.Size, Oldest: nanos(s.Accepted), To: nanos(s.To),
		Own: s.Own, Sealed: s.Sealed, Damaged: s.Damaged, Records: s.Records, Accounts: s.Accounts,
	}
}

func nanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// trimmed is what stays listed of it when the node has removed it.
func (s segment) trimmed() segment { return segment{ID: s.ID, To: s.To, Sealed: true, Trimmed: true} }

// growing reports whether the node still adds records to it.
func (s segment) growing() bool { return s.Own && !s.Sealed }

// readable reports whether it has records that can be read.
func (s segment) readable() bool { return s.To != 0 && !s.Damaged && !s.Trimmed }

// covers reports whether its node has every record of other, or has trimmed them.
func (s segment) covers(other segment) bool { return !s.Damaged && (s.To >= other.To || s.growing()) }

// has reports whether the node with s has every record of other on its disk.
func (s segment) has(other segment) bool {
	return s.covers(other) && (!s.Trimmed || s.Merged) && !s.thinner(other)
}

// thinner reports whether s ends with the same record as other but has lost more to trimming, so that a log would
// replace s with other.
func (s segment) thinner(other segment) bool {
	if s.To != other.To || s.Records == 0 {
		return false
	}
	return s.Records < other.Records || s.Records == other.Records && s.Accounts != 0 && s.Accounts < other.Accounts
}

// continues reports whether it is the unfinished copy of other.
func (s segment) continues(other segment) bool {
	return s.Version == other.Version && !s.Sealed && !s.Own && !s.Damaged
}

// outranks reports whether the segment s of node has a better claim to stay than other of
// otherNode. Every node computes the same order, so the best two copies are never dropped.
func (s segment) outranks(node string, other segment, otherNode string) bool {
	return cmp.Or(cmp.Compare(s.To, other.To), first(s.Damaged, other.Damaged), first(other.Own, s.Own),
		cmp.Compare(lot(s.ID, node), lot(s.ID, otherNode)), cmp.Compare(node, otherNode)) > 0
}

// first orders true before false.
func first(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// lot breaks ties between nodes, differently for each segment.
func lot(id uint64, node string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(binary.BigEndian.AppendUint64([]byte(node), id))
	return h.Sum64()
}

// segments are those of one node, ordered by id. The list is replaced, never changed.
type segments []segment

func sorted(parts ...segments) segments {
	all := slices.Concat(parts...)
	slices.SortFunc(all, func(a, b segment) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Version, b.Version), cmp.Compare(a.To, b.To)) // trimmed ones have no version
	})
	return all
}

// of returns the versions of a segment.
func (l segments) of(id uint64) segments {
	from := sort.Search(len(l), func(i int) bool { return l[i].ID >= id })
	to := from
	for to < len(l) && l[to].ID == id {
		to++
	}
	return l[from:to]
}

func (l segments) where(keep func(segment) bool) (out segments) {
	for _, s := range l {
		if keep(s) {
			out = append(out, s)
		}
	}
	return out
}

func (l segments) sealed() segments { return l.where(func(s segment) bool { return s.Sealed }) }
func (l segments) open() segments   { return l.where(func(s segment) bool { return !s.Sealed }) }

func (l segments) covers(s segment) bool {
	return slices.ContainsFunc(l.of(s.ID), func(x segment) bool { return x.covers(s) })
}

func (l segments) has(s segment) bool {
	return slices.ContainsFunc(l.of(s.ID), func(x segment) bool { return x.has(s) })
}

// unfinished returns the unfinished copy of s; without one, an empty segment.
func (l segments) unfinished(s segment) segment {
	for _, x := range l.of(s.ID) {
		if x.continues(s) {
			return x
		}
	}
	return segment{}
}

// best returns the fullest readable version of each segment, if keep accepts it.
func (l segments) best(keep func(segment) bool) (out segments) {
	var best segment
	for i, s := range l {
		if s.readable() && (s.To > best.To || best.thinner(s) || s.To == best.To && s.Sealed && !s.thinner(best)) {
			best = s
		}
		if i+1 < len(l) && l[i+1].ID == s.ID {
			continue
		}
		if best.readable() && keep(best) {
			out = append(out, best)
		}
		best = segment{}
	}
	return out
}

func (l segments) bytes() (n int64) {
	for _, s := range l {
		n += s.Size
	}
	return n
}

// holdings is what one log of one node has.
type holdings struct {
	LogID     string   `json:"logId"` // empty: the node has not reported yet
	Segments  segments `json:"segments,omitempty"`
	Migrating bool     `json:"migrating,omitempty"`
	Uncopied  int64    `json:"uncopied,omitempty"` // as its node has reported
	// Room has the log's limits and size. It is zero until the node has reported it.
	Room history.Room `json:"room,omitzero"`
}

// missingFrom returns the segments that none of the others has. A growing segment counts
// as there if a copy is less than Promise behind, because reports are not made at one instant,
// unless its node has said that it cannot send it.
func (h holdings) missingFrom(others []segments) segments {
	missing := func(s segment) bool {
		if s.growing() && h.Uncopied == 0 {
			s.To -= int64(Promise)
		}
		return !slices.ContainsFunc(others, func(l segments) bool { return l.covers(s) })
	}
	return append(h.Segments.best(missing), h.Segments.where(func(s segment) bool { return s.Damaged && missing(s) })...)
}
