package attemptlog

import (
	"bytes"
	"encoding/binary"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
)

// valuesFormat is the last byte of valuesKey, so that an index of another format is not
// seen, and made anew.
const valuesFormat = 2

// valuesKey sorts after usesKey in a closed segment. Segments of earlier versions get
// theirs when they are first searched.
var valuesKey = append(bytes.Repeat([]byte{0xff}, 10), valuesFormat)

// olderValuesKey has an index without the own ids of CloudEvents.
var olderValuesKey = append(bytes.Repeat([]byte{0xff}, 10), 1)

// valueIndex has a row for each record of a segment, in their order: 32 bits of the hash
// of its account, the second in which its event was accepted, the number of its values,
// and their hashes. It is searched from end to end, so that writing only appends.
type valueIndex []byte

const (
	valueHead = 4 + 4 + 2
	valueSize = 4
)

// valueRow is a row of a valueIndex.
type valueRow []byte

func (r valueRow) isOf(account uint64) bool {
	return binary.LittleEndian.Uint32(r) == uint32(account) //nolint:gosec // a part of a hash
}

func (r valueRow) second() int64 { return int64(binary.LittleEndian.Uint32(r[4:])) }

func (r valueRow) count() uint16 { return binary.LittleEndian.Uint16(r[8:]) }

func (r valueRow) has(hash uint32) bool {
	for b := r[valueHead:]; len(b) >= valueSize; b = b[valueSize:] {
		if binary.LittleEndian.Uint32(b) == hash {
			return true
		}
	}
	return false
}

// rows runs over the rows with their places. It ignores an incomplete one at the end.
func (x *valueIndex) rows(yield func(uint64, valueRow) bool) {
	for place, rest := uint64(0), valueRow(*x); len(rest) >= valueHead; place++ {
		size := valueHead + int(rest.count())*valueSize
		if size > len(rest) || !yield(place, rest[:size]) {
			return
		}
		rest = rest[size:]
	}
}

// begin adds a row without values, and returns where it is.
func (x *valueIndex) begin(account uint64, acceptedAt time.Time) (row int) {
	row = len(*x)
	*x = binary.LittleEndian.AppendUint32(*x, uint32(account))           //nolint:gosec // a part of a hash
	*x = binary.LittleEndian.AppendUint32(*x, uint32(acceptedAt.Unix())) //nolint:gosec // until 2106
	*x = binary.LittleEndian.AppendUint16(*x, 0)
	return row
}

// extend adds a value to the last row.
func (x *valueIndex) extend(row int, hash uint32) {
	*x = binary.LittleEndian.AppendUint32(*x, hash)
	r := valueRow((*x)[row:])
	binary.LittleEndian.PutUint16(r[8:], r.count()+1)
}

func (x *valueIndex) addEvent(account uint64, acceptedAt time.Time, e *event.Event) {
	row := x.begin(account, acceptedAt)
	for hash := range e.ValueHashes {
		x.extend(row, hash)
	}
}

func (x *valueIndex) addEntry(account uint64, acceptedAt time.Time, e *Entry) {
	row := x.begin(account, acceptedAt)
	x.extend(row, event.ValueHash([]byte(e.DeliveryID)))
	x.extend(row, event.ValueHash([]byte(e.URL)))
	if a := e.Attempt; a != nil && a.WebhookID != e.DeliveryID {
		x.extend(row, event.ValueHash([]byte(a.WebhookID)))
	}
}

// complete adds the rows that are missing for the stored records of a segment.
func (x *valueIndex) complete(s *segment, records *bolt.Bucket) {
	number := s.first
	for range x.rows {
		number++
	}
	for p := (part{cursor: records.Cursor()}); number < s.end(); number++ {
		if err := x.addStored(&p, number); err != nil {
			x.begin(0, time.Time{}) // what cannot be read is not found
		}
	}
}

func (x *valueIndex) addStored(p *part, number uint64) error {
	distance, rec := p.get(number)
	if distance == 0 {
		e, acceptedAt, err := decodeEvent(rec)
		if err == nil {
			x.addEvent(accountHash(e.Account), acceptedAt, &e)
		}
		return err
	}
	of, ok := p.hit(number - distance)
	if !ok {
		return errFormat
	}
	e, _, err := decodeEntry(rec)
	if err == nil {
		x.addEntry(accountHash(of.Account), of.AcceptedAt, &e)
	}
	return err
}
