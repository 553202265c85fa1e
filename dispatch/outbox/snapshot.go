package outbox

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/hashed"
)

// The format of a snapshot: magic; for each entry the number of its bucket
// (from 1), then key and value with their lengths; from feature level 2 on the
// files of event ids, see snapshot_ids.go; a zero byte; SHA-256 of everything
// before it.
const snapshotMagic = "belfry-outbox-4\n"

const (
	// restoreBatch is how many entries one transaction of a restore writes.
	restoreBatch = 20_000
	// maxSnapshotField bounds a key or value, so that a damaged stream cannot
	// allocate more than the largest event takes.
	maxSnapshotField = maxPayload + 1<<20
)

var errSnapshot = errors.New("the snapshot is damaged")

// snapshot is a read transaction: the file at one point in time. Its files of
// event ids are kept until it is released.
type snapshot struct {
	tx  *bolt.Tx
	ids []partFile
}

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if err := writeSnapshot(sink, s.tx, s.ids); err != nil {
		return errors.Join(fmt.Errorf("outbox: snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() {
	_ = s.tx.Rollback()
	_ = release(s.ids)
	s.ids = nil
}

func writeSnapshot(w io.Writer, tx *bolt.Tx, files []partFile) error {
	sum := sha256.New()
	bw := bufio.NewWriterSize(io.MultiWriter(w, sum), 64<<10)
	if _, err := bw.WriteString(snapshotMagic); err != nil {
		return err
	}
	if err := writeContent(bw, tx, true); err != nil {
		return err
	}
	if len(files) > 0 { // sending them may take a while; the database must be able to grow meanwhile
		if err := tx.Rollback(); err != nil {
			return err
		}
	}
	for _, f := range files {
		if err := writeIDs(bw, f); err != nil {
			return err
		}
	}
	if err := errors.Join(bw.WriteByte(0), bw.Flush()); err != nil {
		return err
	}
	_, err := w.Write(sum.Sum(nil))
	return err
}

// writeContent streams the logical content, sorted by bucket and key. Without
// the index it is what all replicas have in common: the parts of settled event
// ids, not the place of each receipt.
func writeContent(w *bufio.Writer, tx *bolt.Tx, withIndex bool) error {
	var head []byte
	inParts := tx.Bucket(bucketMeta).Get(metaEventIDs) != nil
	//mutant:ids-not-in-snapshot
	for i, name := range buckets {
		b := tx.Bucket(name)
		if b == nil {
			continue
		}
		err := b.ForEach(func(k, v []byte) error {
			if !withIndex && (i == 0 && bytes.Equal(k, metaIndex) || inParts && bytes.Equal(name, bucketReceipts) && settledRow(k, v)) {
				return nil
			}
			head = append(head[:0], byte(i+1)) //nolint:gosec // there are nine buckets
			head = binary.AppendUvarint(head, uint64(len(k)))
			head = append(head, k...)
			head = binary.AppendUvarint(head, uint64(len(v)))
			_, err := w.Write(head)
			if err == nil {
				_, err = w.Write(v)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// readSnapshot fills db, which is empty, and then verifies the checksum: use db
// only if the error is nil. files creates the files of event ids.
func readSnapshot(ctx context.Context, r io.Reader, db *bolt.DB, files *idsMaker) error {
	h := hashed.NewReader(r)
	magic := make([]byte, len(snapshotMagic))
	if _, err := io.ReadFull(h, magic); err != nil || string(magic) != snapshotMagic {
		return errSnapshot
	}
	for done := false; !done; {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := db.Update(func(tx *bolt.Tx) (err error) {
			done, err = readEntries(tx, h, files)
			return err
		})
		if err != nil {
			return fmt.Errorf("%w: %w", errSnapshot, err)
		}
	}
	if !h.Intact() {
		return errSnapshot
	}
	return db.Update(func(tx *bolt.Tx) error {
		if tx.Bucket(bucketMeta).Get(metaEventIDs) == nil {
			return nil
		}
		return createParts(tx) // a snapshot has their content only
	})
}

func readEntries(tx *bolt.Tx, h *hashed.Reader, files *idsMaker) (done bool, err error) {
	for range restoreBatch {
		n, err := h.ReadByte()
		if err != nil {
			return false, err
		}
		if n == 0 {
			return true, nil
		}
		if n == idsTag {
			if err := files.read(tx, h); err != nil {
				return false, err
			}
			continue
		}
		if int(n) > len(buckets) {
			return false, errSnapshot
		}
		k, err := h.Field(maxSnapshotField)
		if err != nil {
			return false, err
		}
		v, err := h.Field(maxSnapshotField)
		if err != nil {
			return false, err
		}
		b, err := tx.CreateBucketIfNotExists(buckets[n-1])
		if err != nil {
			return false, err
		}
		b.FillPercent = 0.9 // keys come in order
		if err := b.Put(k, v); err != nil {
			return false, err
		}
	}
	return false, nil
}
