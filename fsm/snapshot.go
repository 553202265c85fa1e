package fsm

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// The snapshot stream: magic, store format (1), applied index (8), then per
// pair a 1, bucket number (1), key and value each behind its uvarint length, in
// bucket and key order; then a 0, the number of pairs (8) and the SHA-256 of
// all that came before. From feature level 3 on the format is levelFormat, and the
// level (8) follows it: builds below it refuse the stream by its head.
const (
	snapshotMagic = "BELFRYS1"
	levelFormat   = 4 // 2 and 3 are those of backups with events
	restoreSuffix = ".restore"

	maxSnapshotKey   = 4 << 10
	maxSnapshotValue = 8 << 20
	restoreBatch     = 20_000 // pairs per transaction
)

type snapshot struct {
	s  *Store
	f  *file
	tx *bbolt.Tx
}

// Snapshot captures the state at the applied index. It does not hold up Apply:
// Persist reads from a transaction of its own.
func (s *Store) Snapshot() (raft.FSMSnapshot, error) {
	f, err := s.acquire()
	if err != nil {
		return nil, err
	}
	tx, err := f.db.Begin(false)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("begin snapshot: %w", err), s.release(f))
	}
	return &snapshot{s: s, f: f, tx: tx}, nil
}

// Persist writes the stream to sink and closes it, or cancels it.
func (p *snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := writeState(sink, p.tx); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

// Release ends the snapshot's transaction. Raft calls it once.
func (p *snapshot) Release() {
	if p.tx == nil {
		return
	}
	if err := errors.Join(p.tx.Rollback(), p.s.release(p.f)); err != nil {
		p.s.o.Logger.Warn("release snapshot", "err", err)
	}
	p.tx = nil
}

// DigestAt returns the applied index and the SHA-256 of the snapshot stream, which is equal on all
// nodes at an equal index, however the log was cut into batches (INV fsm-equal-digest). It reads the
// whole state and holds up nothing; it ends with the cause when ctx does.
func (s *Store) DigestAt(ctx context.Context) (index uint64, sum [32]byte, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		index = readUint(tx.Bucket(bMeta).Get(kApplied))
		sum, err = writeState(whileAlive{ctx, io.Discard}, tx)
		return err
	})
	return index, sum, err
}

func writeState(w io.Writer, tx *bbolt.Tx) (sum [32]byte, err error) {
	return writeRows(w, tx, func(bucket []byte) iter.Seq2[[]byte, []byte] { return scan(tx, bucket, nil) })
}

func writeRows(w io.Writer, tx *bbolt.Tx, rows func(bucket []byte) iter.Seq2[[]byte, []byte]) (sum [32]byte, err error) {
	h := sha256.New()
	b := bufio.NewWriterSize(io.MultiWriter(w, h), 64<<10)
	head := append([]byte(snapshotMagic), storeFormat)
	level := levelIn(tx)
	if isDrill(tx) {
		head = append(append([]byte(snapshotMagic), drillFormat), be64(level)...)
	} else if level >= model.LevelThree {
		head = append(append([]byte(snapshotMagic), levelFormat), be64(level)...)
	}
	head = append(head, be64(readUint(tx.Bucket(bMeta).Get(kApplied)))...)
	_, _ = b.Write(head) // a bufio.Writer keeps its first error for Flush
	var n uint64
	var buf []byte
	//mutant:snapshot-without-a-table
	for i, name := range buckets {
		for k, v := range rows(name) {
			buf = append(buf[:0], 1, byte(i)) //nolint:gosec // some twenty buckets
			buf = append(binary.AppendUvarint(buf, uint64(len(k))), k...)
			buf = binary.AppendUvarint(buf, uint64(len(v)))
			_, _ = b.Write(buf)
			if _, err := b.Write(v); err != nil {
				return sum, err
			}
			n++
		}
	}
	_, _ = b.Write(append([]byte{0}, be64(n)...))
	if err := b.Flush(); err != nil {
		return sum, err
	}
	sum = [32]byte(h.Sum(nil))
	_, err = w.Write(sum[:])
	return sum, err
}

// Restore replaces the state by that of a stream. It writes a new file beside
// the old one, verifies all of it, and only then renames it into place: a bad
// stream leaves the old state as it was. Then it calls Restored on the
// observers. It closes r.
func (s *Store) Restore(r io.ReadCloser) (err error) {
	defer func() { err = errors.Join(err, r.Close()) }()
	tmp := s.o.Path + restoreSuffix
	if err := os.Remove(tmp); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("restore: %w", err)
	}
	o := s.o
	o.NoSync = true // one sync at the end is enough for a file that is new
	db, err := openFile(o, tmp)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	index, err := readState(r, db)
	if err == nil {
		err = s.install(db, tmp)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("restore: %w", err), db.Close(), os.Remove(tmp))
	}
	s.applied.Store(index)
	s.o.Logger.Info("state restored", "index", index)
	return db.View(func(tx *bbolt.Tx) error { s.restored(tx); return nil })
}

// install puts the finished file in the place of the one in use.
func (s *Store) install(db *bbolt.DB, tmp string) error {
	if !s.o.NoSync {
		if err := db.Sync(); err != nil {
			return err
		}
		db.NoSync, db.NoGrowSync = false, false
	}
	var catalogue *model.Catalogue
	if err := db.View(func(tx *bbolt.Tx) error { catalogue = readCatalogue(tx, nil, nil); return nil }); err != nil {
		return err
	}
	s.swapMu.Lock()
	defer s.swapMu.Unlock()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return errClosed
	}
	if err := os.Rename(tmp, s.o.Path); err != nil {
		s.mu.Unlock()
		return err
	}
	old := s.file
	s.file = &file{db: db, uses: 1}
	s.catalogue.Store(catalogue)
	s.decoded.Store(&decoded{}) // nobody can read the new file before the unlock
	s.mu.Unlock()
	if err := s.release(old); err != nil {
		s.o.Logger.Warn("close the state file that was replaced", "err", err)
	}
	if err := datafile.SyncDir(filepath.Dir(s.o.Path)); err != nil {
		panic("fsm: sync the directory of the state file: " + err.Error())
	}
	return nil
}

var (
	errStream = errors.New("the snapshot is damaged")
	errEarly  = fmt.Errorf("%w: it is truncated", errStream)
)

// readState fills db from the stream and returns its index.
func readState(r io.Reader, db *bbolt.DB) (uint64, error) {
	d := &streamReader{r: bufio.NewReaderSize(r, 64<<10), sum: sha256.New()}
	index, err := d.head()
	if err != nil {
		return 0, err
	}
	for done := false; !done; {
		err := db.Update(func(tx *bbolt.Tx) (err error) {
			done, err = d.pairs(tx)
			if err == nil && done {
				err = errors.Join(tx.Bucket(bMeta).Put(kApplied, be64(index)), putDrillFormat(tx))
			}
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	want := d.sum.Sum(nil)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(d.r, got); err != nil || !bytes.Equal(got, want) {
		return 0, fmt.Errorf("%w: its digest does not match", errStream)
	}
	if _, err := d.r.ReadByte(); !errors.Is(err, io.EOF) {
		return 0, fmt.Errorf("%w: it has trailing data", errStream)
	}
	return index, db.Update(checkSum)
}

// streamReader reads and sums; its first error stays.
type streamReader struct {
	r      *bufio.Reader
	sum    hash.Hash
	err    error
	n      uint64
	bucket int
	last   []byte
	one    [1]byte
}

// head reads the head of a stream that this build understands, and returns its index.
func (d *streamReader) head() (index uint64, err error) {
	head := d.bytes(len(snapshotMagic) + 1 + 8)
	if d.err != nil {
		return 0, d.err
	}
	switch format, number := head[len(snapshotMagic)], readUint(head[len(snapshotMagic)+1:]); {
	case string(head[:len(snapshotMagic)]) != snapshotMagic:
		return 0, fmt.Errorf("%w: it does not start with the snapshot header", errStream)
	case format == storeFormat:
		return number, nil
	case format != levelFormat && format != drillFormat:
		return 0, fmt.Errorf("the snapshot has format %d, this version of belfry reads %d and %d", format, storeFormat, levelFormat)
	case number > model.FeatureLevel:
		return 0, fmt.Errorf("it needs feature level %d, and this version of belfry supports only %d: use the version that wrote it, or a later one", number, model.FeatureLevel)
	}
	return readUint(d.bytes(8)), d.err
}

// believed is how many bytes there is room made for before they are there.
const believed = 64 << 10

func (d *streamReader) bytes(n int) []byte {
	if d.err != nil {
		return nil
	}
	if n <= believed {
		b := make([]byte, n)
		if _, err := io.ReadFull(d.r, b); err != nil {
			d.err = errEarly
			return nil
		}
		_, _ = d.sum.Write(b)
		return b
	}
	// Grow with what arrives: a length is not believed before its bytes are.
	var b bytes.Buffer
	if _, err := io.CopyN(&b, d.r, int64(n)); err != nil {
		d.err = errEarly
		return nil
	}
	_, _ = d.sum.Write(b.Bytes())
	return b.Bytes()
}

// ReadByte is what most of a stream is read with, so it makes no garbage.
func (d *streamReader) ReadByte() (byte, error) {
	if d.err != nil {
		return 0, d.err
	}
	b, err := d.r.ReadByte()
	if err != nil {
		d.err = errEarly
		return 0, d.err
	}
	d.one[0] = b
	_, _ = d.sum.Write(d.one[:])
	return b, nil
}

func (d *streamReader) size(most uint64) int {
	n, err := binary.ReadUvarint(d)
	if (err != nil || n > most) && d.err == nil {
		d.err = fmt.Errorf("%w: a length is over its limit", errStream)
	}
	return int(min(n, most)) //nolint:gosec // limits are far below 2³¹
}

// pairs reads up to restoreBatch pairs and reports whether they were the last.
func (d *streamReader) pairs(tx *bbolt.Tx) (bool, error) {
	for range restoreBatch {
		switch mark, _ := d.ReadByte(); {
		case d.err != nil:
			return false, d.err
		case mark == 0:
			if n := d.bytes(8); d.err == nil && readUint(n) != d.n {
				d.err = fmt.Errorf("%w: pairs are missing", errStream)
			}
			return true, d.err
		case mark != 1:
			return false, errStream
		}
		number, _ := d.ReadByte() // d.err has it
		bucket := int(number)
		k := d.bytes(d.size(maxSnapshotKey))
		v := d.bytes(d.size(maxSnapshotValue))
		switch {
		case d.err != nil:
			return false, d.err
		case bucket >= len(buckets) || len(k) == 0:
			return false, errStream
		case bucket < d.bucket || bucket == d.bucket && bytes.Compare(k, d.last) <= 0:
			return false, fmt.Errorf("%w: it is not in order", errStream)
		}
		if bucket != d.bucket {
			tx.Bucket(buckets[bucket]).FillPercent = 0.9
		}
		d.bucket, d.last = bucket, k
		if err := tx.Bucket(buckets[bucket]).Put(k, v); err != nil {
			return false, err
		}
		d.n++
	}
	return false, nil
}
