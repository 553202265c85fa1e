package outbox

import (
	"bufio"
	"context"
	"errors"
	"fmt"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/hashed"
)

// DigestAt returns the SHA-256 of the logical content, with the log index that it
// belongs to. Replicas that applied the same commands have the same digest,
// regardless of flushes.
//
// It flushes, then reads the whole file; files of event ids are covered by the
// checksums of their parts. Flushes continue unless the file has to be remapped, but
// a restore waits, so bound it by ctx. When ctx ends it returns the cause.
func (s *Store) DigestAt(ctx context.Context) (index uint64, sum [32]byte, err error) {
	tx, err := s.afterFlush()
	if err != nil {
		return 0, sum, err
	}
	defer func() { err = errors.Join(err, tx.Rollback()) }()
	if index, err = readMeta(tx.Bucket(bucketMeta), metaIndex); err != nil {
		return 0, sum, err
	}
	h := hashed.Until(ctx)
	w := bufio.NewWriterSize(h, 64<<10)
	if err = errors.Join(writeContent(w, tx, false), w.Flush()); err != nil {
		return 0, sum, err
	}
	h.Sum(sum[:0])
	return index, sum, nil
}

// afterFlush begins a transaction that sees everything applied so far.
func (s *Store) afterFlush() (*bolt.Tx, error) {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	if err := s.flushLocked(); err != nil {
		return nil, err
	}
	tx, err := s.db.Begin(false)
	if err != nil {
		return nil, fmt.Errorf("outbox: digest: %w", err)
	}
	return tx, nil
}
