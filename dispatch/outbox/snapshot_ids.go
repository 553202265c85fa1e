package outbox

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"sync/atomic"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/idfile"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/hashed"
)

// idsTag begins a file of event ids, in place of a bucket number. The part, the
// number of records and the records follow.
const idsTag = 255

func writeIDs(w *bufio.Writer, f partFile) error {
	head := binary.AppendUvarint([]byte{idsTag}, f.part)
	head = binary.AppendUvarint(head, uint64(f.Len())) //nolint:gosec // never negative
	if _, err := w.Write(head); err != nil {
		return err
	}
	var rec idfile.Record
	b := make([]byte, 0, idfile.RecordBytes)
	r := f.Records()
	for {
		more, err := r.Next(&rec)
		if err != nil || !more {
			return err
		}
		if _, err := w.Write(rec.Append(b)); err != nil {
			return err
		}
	}
}

// idsMaker writes the files of event ids of a snapshot.
type idsMaker struct {
	dir    string
	next   *atomic.Uint64 // number of the next file
	noSync bool
	made   []*idfile.File
}

func (m *idsMaker) read(tx *bolt.Tx, h *hashed.Reader) error {
	part, err := binary.ReadUvarint(h)
	if err != nil {
		return err
	}
	n, err := binary.ReadUvarint(h)
	if err != nil {
		return err
	}
	if n > math.MaxUint32 {
		return errSnapshot
	}
	number := m.next.Add(1)
	w, err := idfile.NewWriter(m.dir, number, int(n), m.noSync)
	if err != nil {
		return err
	}
	if err := copyIDs(w, h, n); err != nil {
		return errors.Join(err, w.Abort())
	}
	f, err := w.Close()
	if err != nil {
		return err
	}
	m.made = append(m.made, f)
	b, err := tx.CreateBucketIfNotExists(bucketFiles)
	if err != nil {
		return err
	}
	k, v := seqKey(number), seqKey(part)
	return b.Put(k, boltrow.AppendChecksum(v, k, v))
}

func copyIDs(w *idfile.Writer, r io.Reader, n uint64) error {
	var rec idfile.Record
	b := make([]byte, idfile.RecordBytes)
	for range n {
		if _, err := io.ReadFull(r, b); err != nil {
			return err
		}
		if err := rec.Decode(b); err != nil {
			return err
		}
		if err := w.Add(&rec); err != nil {
			return err
		}
	}
	return nil
}

// close completes the files.
func (m *idsMaker) close() error {
	var errs []error
	for _, f := range m.made {
		errs = append(errs, f.Release())
	}
	return errors.Join(errs...)
}

// abandon deletes the files of a snapshot that failed.
func (m *idsMaker) abandon() error {
	var errs []error
	for _, f := range m.made {
		errs = append(errs, f.Remove())
	}
	return errors.Join(errs...)
}

// settledRow reports whether a row of the bucket receipts belongs to a settled
// id.
func settledRow(k, stored []byte) bool {
	v, err := boltrow.Check(k, stored)
	if err != nil {
		return false // so that the digest differs
	}
	rec, err := decodeReceipt(k, v)
	return err == nil && rec.order > 0
}
