package fsm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Backup writes the whole state at one index to w, in the form of a snapshot,
// and returns the index. Secrets stay sealed in it, as they are stored. What was
// written before an error is useless, and ReadBackup reports that. It blocks
// nothing; it ends with the cause when ctx does.
func (s *Store) Backup(ctx context.Context, w io.Writer) (index uint64, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		index = readUint(tx.Bucket(bMeta).Get(kApplied))
		_, err := writeState(whileAlive{ctx, w}, tx)
		return err
	})
	return index, err
}

// DatedBackup is Store.Backup with one more row, which says when it was taken. A row, unlike a
// new format, leaves the backup readable for older builds.
func DatedBackup(ctx context.Context, s *Store, at time.Time, w io.Writer) (index uint64, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		index = readUint(tx.Bucket(bMeta).Get(kApplied))
		_, err := writeRows(whileAlive{ctx, w}, tx, func(bucket []byte) iter.Seq2[[]byte, []byte] {
			if !bytes.Equal(bucket, bCluster) {
				return scan(tx, bucket, nil)
			}
			return func(yield func(k, v []byte) bool) {
				for k, v := range scan(tx, bucket, nil) {
					if !bytes.Equal(k, kTaken) && !yield(k, v) {
						return
					}
				}
				yield(kTaken, timedRow(at, be64(index)))
			}
		})
		return err
	})
	return index, err
}

// Taken returns the time at which a DatedBackup was taken, or zero. It ignores a row with another
// index: that is left from an earlier backup, which an older build has restored.
func (v view) Taken() time.Time {
	if at, index := readTimedRow(v.tx, kTaken); readUint(index) == v.index {
		return at
	}
	return time.Time{}
}

// timedRow encodes a row that begins with a time in Unix milliseconds.
func timedRow(at time.Time, rest []byte) []byte {
	return append(be64(uint64(at.UnixMilli())), rest...)
}

func readTimedRow(tx *bbolt.Tx, k []byte) (at time.Time, rest []byte) {
	row := tx.Bucket(bCluster).Get(k)
	if len(row) < 8 {
		return at, nil
	}
	return time.UnixMilli(int64(readUint(row[:8]))).UTC(), row[8:] //nolint:gosec // timedRow converted it from an int64
}

// BackupView is the configuration in a backup, with what that says about itself.
type BackupView interface {
	model.View
	FeatureLevel() uint64
	HasAuthority() bool
	Taken() time.Time
	Identity() Identity
}

// ReadBackup reads a backup to its end and returns its index. It needs as much room in dir as
// the backup has. The error of one that is damaged, cut short or of another version says so. If
// it is whole, see is called with its contents, unless it is nil.
func ReadBackup(r io.Reader, dir string, see func(BackupView) error) (index uint64, err error) {
	tmp, err := os.MkdirTemp(dir, "backup-*")
	if err != nil {
		return 0, fmt.Errorf("check the backup: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	db, err := openFile(Options{NoSync: true, Offline: true}, filepath.Join(tmp, "state.db"))
	if err != nil {
		return 0, err
	}
	index, err = readState(r, db)
	if err == nil && see != nil {
		err = db.View(func(tx *bbolt.Tx) error { return see(view{tx: tx, index: index}) })
	}
	return index, errors.Join(err, db.Close())
}

// FeatureLevel is the level that a build needs to use what the view has.
func (v view) FeatureLevel() uint64 { return levelIn(v.tx) }

// HasAuthority reports whether the cluster issues the certificates of its nodes.
func (v view) HasAuthority() bool { return v.tx.Bucket(bCluster).Get(kAuthority) != nil }

// whileAlive writes to w until ctx ends.
type whileAlive struct {
	ctx context.Context //nolint:containedctx // io.Writer takes none
	w   io.Writer
}

// Write implements io.Writer.
func (a whileAlive) Write(p []byte) (int, error) {
	if a.ctx.Err() != nil {
		return 0, context.Cause(a.ctx)
	}
	return a.w.Write(p)
}
