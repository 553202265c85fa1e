package history

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// The file of releases 0.1 and 0.2 has runs of numbered records, keyed by their first number.
var (
	bucketRuns    = []byte("segments") // → run
	bucketRecords = []byte("records")  // → a bucket: number → record
	bucketLists   = []byte("lists")    // → a bucket: the account and time of an event → number of its record
	// bucketTaken, which the releases ignore, has how many records of a run the folder has too.
	bucketTaken = []byte("taken")
	// bucketOlder exists in files of a layout that no release has.
	bucketOlder = []byte("age")
)

const (
	// segmentFormat is the first byte of a run's row.
	segmentFormat = 1
	// maxNumber limits the numbers in a row, so that sums do not overflow.
	maxNumber = 1 << 60
)

// run is what the releases call a segment.
type run struct {
	first, count, taken uint64
	bytes               int64
	from, to            time.Time // when its first and its last record were made
	closed              bool      // it has its index
}

func (r *run) key() []byte { return number8(r.first) }

func number8(n uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 0, 8), n) }

func (r *run) save(tx *bolt.Tx) error {
	b := codec.AppendUint(codec.AppendUint([]byte{segmentFormat}, r.count), uint64(r.bytes)) //nolint:gosec // a sum of sizes
	b = codec.AppendBool(codec.AppendTime(codec.AppendTime(b, r.from), r.to), r.closed)
	// With its time, because a release that has emptied the file numbers from 1 again.
	taken := codec.AppendTime(codec.AppendUint(nil, r.taken), r.from)
	return errors.Join(tx.Bucket(bucketRuns).Put(r.key(), b), tx.Bucket(bucketTaken).Put(r.key(), taken))
}

func loadRuns(tx *bolt.Tx) (runs []run, err error) {
	err = tx.Bucket(bucketRuns).ForEach(func(key, b []byte) error {
		in := codec.NewReader(b)
		if len(key) != 8 || in.Byte() != segmentFormat {
			return fmt.Errorf("%w: segment %x", errDamaged, key)
		}
		r := run{first: binary.BigEndian.Uint64(key), count: in.Uint(), bytes: int64(in.Int(maxNumber)), from: in.Time(), to: in.Time(), closed: in.Bool()}
		if in.Done() != nil || r.first == 0 || r.first > maxNumber || r.count == 0 || r.count > math.MaxUint32 ||
			tx.Bucket(bucketRecords).Bucket(key) == nil || tx.Bucket(bucketLists).Bucket(key) == nil {
			return fmt.Errorf("%w: segment %x", errDamaged, key)
		}
		in = codec.NewReader(tx.Bucket(bucketTaken).Get(key))
		taken := in.Uint()
		if in.Time().Equal(r.from) {
			r.taken = taken
		}
		runs = append(runs, r)
		return nil
	})
	return runs, err
}

// record returns a record, and the number of its event's: it begins with the distance to that.
func record(records *bolt.Bucket, number uint64) (ofEvent uint64, rec []byte) {
	v := records.Get(number8(number))
	distance, n := binary.Uvarint(v)
	if n <= 0 {
		return number, nil // which no decoder accepts
	}
	return number - distance, v[n:]
}

func decodeEvent(b []byte) (e event.Event, acceptedAt time.Time, err error) {
	r := codec.NewReader(b)
	if r.Byte() != format {
		r.Fail()
	}
	acceptedAt = r.Time()
	head := codec.NewReader(r.View(maxField))
	if e = outbox.ReadEvent(head); head.Done() != nil || e.Payload != nil {
		r.Fail()
	}
	e.Payload = r.Bytes(maxCount)
	return e, acceptedAt, r.Done()
}

// read passes on the records from taken up to end. Those that cannot be read are left out.
func (r *run) read(tx *bolt.Tx, end uint64, unmatched bool, visit func(*stored) error) error {
	records, made := tx.Bucket(bucketRecords).Bucket(r.key()), instant(r.from)-1
	for number := r.first + r.taken; number < r.first+end; number++ {
		of, rec := record(records, number)
		if (of == number) != unmatched {
			continue
		}
		var s stored
		in := codec.NewReader(nil)
		if !unmatched {
			in = codec.NewReader(rec)
			s.entry, s.headers = readEntry(in)
			_, rec = record(records, of)
		}
		var err error
		if s.event, s.entry.AcceptedAt, err = decodeEvent(rec); err != nil || in.Done() != nil {
			continue
		}
		at := s.entry.AcceptedAt
		if a := s.entry.Attempt; a != nil {
			at = a.At
		}
		made = max(made+1, min(instant(at), instant(r.to))) // the file has no time for each
		s.made = made
		if err := visit(&s); err != nil {
			return err
		}
	}
	return nil
}
