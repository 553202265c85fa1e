package attemptlog

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
)

const (
	// segmentsPerBytes and segmentsPerAge are the least number of segments that
	// a full log is divided into. Segments are removed as a whole, so the
	// limits are kept to within one of these parts.
	segmentsPerBytes = 64
	segmentsPerAge   = 72
	// maxSegmentBytes limits the index of the open segment, which takes about
	// 30 bytes of memory per record, and what one transaction copies.
	maxSegmentBytes = 64 << 20

	// segmentFormat is the first byte of a segment's row.
	segmentFormat = 1
	// maxNumber limits the numbers in a row, so that sums do not overflow.
	maxNumber = 1 << 60
)

// segment is a run of consecutive records in a bucket of its own. Records are
// added to the last segment only, and removed with their segment.
type segment struct {
	first    uint64 // number of its first record, and its key
	count    uint64 // of records
	bytes    int64
	from, to time.Time // when its first and its last record were made
	closed   bool      // its index is in the file, and it gets no more records
	// counted: it is closed and lists its bytes by account; only in memory.
	counted bool
}

// end is the number after its last record.
func (s *segment) end() uint64 { return s.first + s.count }

func encodeSegment(s *segment) []byte {
	b := codec.AppendUint([]byte{segmentFormat}, s.count)
	b = codec.AppendUint(b, uint64(s.bytes)) //nolint:gosec // a sum of sizes
	b = codec.AppendTime(codec.AppendTime(b, s.from), s.to)
	return codec.AppendBool(b, s.closed)
}

func decodeSegment(key, b []byte) (segment, error) {
	if len(key) != 8 {
		return segment{}, fmt.Errorf("%w: segment %x", errDamaged, key)
	}
	r := codec.NewReader(b)
	if r.Byte() != segmentFormat {
		r.Fail()
	}
	s := segment{first: binary.BigEndian.Uint64(key), count: r.Uint(), bytes: int64(r.Int(maxNumber))}
	s.from, s.to = r.Time(), r.Time()
	s.closed = r.Bool()
	if err := r.Done(); err != nil || s.first == 0 || s.first > maxNumber || s.count == 0 || s.count > math.MaxUint32 {
		return segment{}, fmt.Errorf("%w: segment %x", errDamaged, key)
	}
	return s, nil
}

// table is the directory of segments, in memory.
type table struct {
	segments []segment // oldest first; all but the last are closed
	open     openIndex // of the last segment, unless that is closed
	next     uint64    // number of the next record
	bytes    int64     // of all segments
	uses     uses      // of the open segment and those that are counted
}

// isOpen reports whether the last segment takes more records.
func (t *table) isOpen() bool {
	return len(t.segments) > 0 && !t.segments[len(t.segments)-1].closed
}

// segmentOf returns the index of the segment that contains a record; -1: none
// does.
func (t *table) segmentOf(number uint64) int {
	i := sort.Search(len(t.segments), func(i int) bool { return t.segments[i].end() > number })
	if i == len(t.segments) || number < t.segments[i].first {
		return -1
	}
	return i
}

// load reads the table, and the records of the open segment for its index.
func (l *Log) load(tx *bolt.Tx) error {
	t := table{next: 1, uses: uses{}}
	records, lists := tx.Bucket(bucketRecords), tx.Bucket(bucketLists)
	err := tx.Bucket(bucketSegments).ForEach(func(k, v []byte) error {
		s, err := decodeSegment(k, v)
		if err != nil {
			return err
		}
		if s.first < t.next || len(t.segments) > 0 && t.isOpen() || records.Bucket(k) == nil || lists.Bucket(k) == nil {
			return fmt.Errorf("%w: segment %x is out of place", errDamaged, k)
		}
		if s.closed {
			b := records.Bucket(k).Get(usesKey)
			if s.counted = checkUses(b, s.bytes); s.counted {
				t.uses.addAll(b, 1)
			}
		}
		t.segments = append(t.segments, s)
		t.next = s.end()
		t.bytes += s.bytes
		return nil
	})
	if err != nil {
		return err
	}
	if t.isOpen() {
		s := &t.segments[len(t.segments)-1]
		if err := l.index(&t.open, s, records.Bucket(number8(s.first)), lists.Bucket(number8(s.first))); err != nil {
			return err
		}
		for account, n := range t.open.uses {
			t.uses.add(account, n)
		}
	}
	l.table = t
	return nil
}

// index rebuilds the index of the open segment, and finds the events that its list lacks.
//
// INV attemptlog-list-complete: they are listed before the next read.
func (l *Log) index(x *openIndex, s *segment, b, list *bolt.Bucket) error {
	number := s.first
	var accounts []uint64 // of the records
	c := b.Cursor()
	for k, v := c.First(); k != nil; k, v = c.Next() {
		if len(k) != 8 || binary.BigEndian.Uint64(k) != number || number == s.end() {
			return fmt.Errorf("%w: record %x is out of place", errDamaged, k)
		}
		distance, rec := splitRecord(v)
		var hash, account uint64 // unreadable records are not found
		size := int64(len(v)) + overhead
		if distance == 0 {
			if at, name, id, ok := nameOf(rec); ok {
				hash, account = l.opts.hash(string(name), string(id)), accountHash(string(name))
				size += listed(string(name), at, string(id))
				if key := timeKey(string(name), at, string(id)); !at.IsZero() && bytes.Compare(list.Get(key), k) < 0 {
					x.unlisted = append(x.unlisted, listEntry{key, number})
				}
			}
		} else if off := number - s.first; distance <= off {
			hash, account = x.hashes[off-distance], accounts[off-distance]
		}
		x.add(hash, distance == 0)
		x.uses.add(account, size)
		accounts = append(accounts, account)
		number++
	}
	if number != s.end() {
		return fmt.Errorf("%w: segment %d has %d records", errDamaged, s.first, number-s.first)
	}
	x.values.complete(s, b)
	return nil
}

// openIndex finds records of the open segment by the hash of their event. It
// has no pointers for the garbage collector to follow. Records count from 1
// here; 0 is none.
type openIndex struct {
	hashes []uint64
	before []uint32 // the previous record with the same hash
	heads  map[uint64]head
	uses   uses // of the segment
	values valueIndex
	// unlisted are not in the segment's list yet. They are the only part with pointers.
	unlisted []listEntry
}

// head is the last records of a hash.
type head struct{ record, event uint32 }

func (x *openIndex) init() {
	if x.heads == nil {
		x.heads, x.uses = map[uint64]head{}, uses{}
	}
}

func (x *openIndex) add(hash uint64, isEvent bool) {
	x.init()
	h := x.heads[hash]
	x.hashes, x.before = append(x.hashes, hash), append(x.before, h.record)
	h.record = uint32(len(x.hashes)) //nolint:gosec // bounded by maxSegmentBytes
	if isEvent {
		h.event = h.record
	}
	x.heads[hash] = h
}

// find appends the places of a hash's records, in order of time.
func (x *openIndex) find(out []uint32, hash uint64) []uint32 {
	for r := x.heads[hash].record; r > 0; r = x.before[r-1] {
		out = append(out, r-1)
	}
	slices.Reverse(out)
	return out
}

// reset empties the index and keeps its memory for the next segment.
func (x *openIndex) reset() {
	x.hashes, x.before, x.values = x.hashes[:0], x.before[:0], x.values[:0]
	x.unlisted = nil
	clear(x.heads)
	clear(x.uses)
}

// rowSize is the size of a row in the index of a closed segment: hash and place
// of a record. The rows are sorted.
const rowSize = 8 + 4

// rows encodes the index for the file.
func (x *openIndex) rows() []byte {
	order := make([]uint32, len(x.hashes))
	for i := range order {
		order[i] = uint32(i)
	}
	slices.SortFunc(order, func(a, b uint32) int {
		return cmp.Or(cmp.Compare(x.hashes[a], x.hashes[b]), cmp.Compare(a, b))
	})
	b := make([]byte, 0, len(order)*rowSize)
	for _, i := range order {
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, x.hashes[i]), i)
	}
	return b
}

// hashesOf returns the hashes of count records from the index rows.
func hashesOf(rows []byte, count uint64) []uint64 {
	hashes := make([]uint64, count)
	for row := range slices.Chunk(rows[:len(rows)/rowSize*rowSize], rowSize) {
		if place := binary.BigEndian.Uint32(row[8:]); uint64(place) < count {
			hashes[place] = binary.BigEndian.Uint64(row)
		}
	}
	return hashes
}

// findRows is find for a closed segment. It ignores an incomplete row at the
// end.
func findRows(out []uint32, rows []byte, hash uint64) []uint32 {
	n := len(rows) / rowSize
	i := sort.Search(n, func(i int) bool { return binary.BigEndian.Uint64(rows[i*rowSize:]) >= hash })
	for ; i < n && binary.BigEndian.Uint64(rows[i*rowSize:]) == hash; i++ {
		out = append(out, binary.BigEndian.Uint32(rows[i*rowSize+8:]))
	}
	return out
}
