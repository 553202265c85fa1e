package history

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// This file writes the history as releases 0.1 and 0.2 did. Tests in cmd/internal/node and chaos/drill use files of
// the releases themselves.

// runEvents is how many events each run of releasedFile has.
const runEvents = 20

// releasedFile returns the path of a file with n events, and a log with the same records. The file lacks its oldest
// runs, as many as trimmed says.
func releasedFile(t *testing.T, n, trimmed int) (string, *Log) {
	t.Helper()
	l, path := open(t, Options{}), filepath.Join(t.TempDir(), "attempts.db")
	for i := range n {
		note(l, "acme", fmt.Sprint("e", i), i, report(i))
		note(l, "acme", fmt.Sprint("e", i), i, report(i), func(_ *event.Event, e *Entry) { e.DeliveryID += "b" })
	}
	items := l.buffer.take()
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true, PageSize: 16 << 10})
	must(t, err)
	must(t, db.Update(func(tx *bolt.Tx) error {
		must(t, new(released).prepare(tx))
		first := uint64(1 + trimmed*3*runEvents) // an event and its two entries
		for some := range slices.Chunk(items[trimmed*2*runEvents:], 2*runEvents) {
			r := run{first: first, from: timeOf(some[0].made)}
			for _, it := range some {
				must(t, r.add(tx, &it.stored))
			}
			if len(some) == 2*runEvents {
				must(t, r.close(tx))
			}
			must(t, r.save(tx))
			first += r.count
		}
		return tx.DeleteBucket(bucketTaken)
	}), db.Close())
	l.buffer.putBack(items, MaxBuffered)
	flush(t, l)
	return path, l
}

func appendEvent(b []byte, e *event.Event, acceptedAt time.Time) []byte {
	head := *e
	head.Payload = nil
	b = codec.AppendTime(append(b, format), acceptedAt)
	b = codec.AppendBytes(b, outbox.AppendEvent(nil, &head))
	return codec.AppendBytes(b, e.Payload)
}

// timeKey is the key of an event in its account's list, ordered by time and id.
func timeKey(account string, at time.Time, eventID string) []byte {
	b := codec.AppendString(make([]byte, 0, len(account)+len(eventID)+16), account)
	b = binary.BigEndian.AppendUint64(b, uint64(at.Unix())^1<<63)
	b = binary.BigEndian.AppendUint32(b, uint32(at.Nanosecond()))
	return append(b, eventID...)
}

// add writes an entry, after its event unless the run lists that.
func (r *run) add(tx *bolt.Tx, s *stored) error {
	records, errRecords := tx.Bucket(bucketRecords).CreateBucketIfNotExists(r.key())
	list, errList := tx.Bucket(bucketLists).CreateBucketIfNotExists(r.key())
	if err := errors.Join(errRecords, errList); err != nil {
		return err
	}
	records.FillPercent, r.to = 1, timeOf(s.made)
	put := func(rec []byte) error {
		r.count++
		r.bytes += int64(len(rec))
		return records.Put(number8(r.first+r.count-1), rec)
	}
	e, at := &s.event, s.entry.AcceptedAt
	key := timeKey(e.Account, at, e.ID)
	ofEvent := list.Get(key)
	if len(ofEvent) != 8 {
		ofEvent = number8(r.first + r.count)
		err := put(appendEvent([]byte{0}, e, at))
		if !at.IsZero() {
			err = errors.Join(err, list.Put(key, ofEvent))
		}
		if err != nil {
			return err
		}
	}
	distance := r.first + r.count - binary.BigEndian.Uint64(ofEvent)
	return put(appendEntry(codec.AppendUint(nil, distance), &s.entry, appendHeaders(nil, e.ID, &s.entry)))
}

// close writes the index of a run: sorted rows of the hash of an event and the place of a record.
func (r *run) close(tx *bolt.Tx) error {
	records := tx.Bucket(bucketRecords).Bucket(r.key())
	var rows [][]byte
	hashes := map[uint64]uint64{}
	for number := r.first; number < r.first+r.count; number++ {
		of, rec := record(records, number)
		if e, _, err := decodeEvent(rec); of == number && err == nil {
			hashes[of] = hashOf(e.Account, e.ID)
		}
		rows = append(rows, binary.BigEndian.AppendUint32(number8(hashes[of]), uint32(number-r.first)))
	}
	slices.SortFunc(rows, bytes.Compare)
	r.closed = true
	return errors.Join(records.Put(bytes.Repeat([]byte{0xff}, 9), slices.Concat(rows...)), r.save(tx))
}
