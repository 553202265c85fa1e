package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
)

// Wipe removes what was deleted from the open bbolt file at path. It reads and writes the file only
// in steps, which idle runs while nobody else uses it.
type Wipe func(ctx context.Context, path string, idle func(step func() error) error) error

// scrubber removes what a group's files still hold of deleted entries.
type scrubber struct {
	// mu is held for reading by whoever uses raft.db or changes the wal.
	mu  sync.RWMutex
	dir string
	log raft.LogStore // on disk
	wal *walScrubber  // nil: the log is in raft.db
}

// scrub implements Stores.Scrub.
//
// INV raftstore-scrubbed: when it returns nil, no file holds an entry up to index or a snapshot from
// before it, and everything later is as it was, also after a crash in between.
func (s *scrubber) scrub(ctx context.Context, index uint64, wipe Wipe) error {
	if first, err := s.log.FirstIndex(); err != nil || first <= index {
		return errors.Join(err, fmt.Errorf("the log begins with entry %d, not after %d", first, index))
	}
	if err := removeSnapshots(filepath.Join(s.dir, snapshotsDir), index); err != nil {
		return fmt.Errorf("remove older snapshots: %w", err)
	}
	if s.wal != nil {
		return s.wal.scrub(ctx, index, s.idle)
	}
	return wipe(ctx, filepath.Join(s.dir, stableFile), s.idle)
}

func (s *scrubber) idle(step func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return step()
}

// removeSnapshots removes the snapshots before index, unfinished ones included. Each is first renamed
// to an unfinished one, oldest first: a start refuses one of the newest that is there in part.
func removeSnapshots(dir string, index uint64) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var old []snapshotID
	replaced := false
	for _, e := range entries {
		switch id, err := parseSnapshotID(e.Name()); {
		case err != nil: // not of raft
		case id.index < index:
			old = append(old, id)
		case !strings.HasSuffix(id.name, unfinished):
			replaced = true
		}
	}
	if !replaced {
		return fmt.Errorf("there is no snapshot from entry %d on", index)
	}
	slices.SortFunc(old, snapshotID.compare)
	for _, id := range old {
		doomed := filepath.Join(dir, strings.TrimSuffix(id.name, unfinished)+unfinished)
		if !strings.HasSuffix(id.name, unfinished) {
			if err := os.Rename(filepath.Join(dir, id.name), doomed); err != nil && !errors.Is(err, fs.ErrNotExist) { // raft removes old ones too
				return err
			}
			if err := datafile.SyncDir(dir); err != nil {
				return err
			}
		}
		if err := os.RemoveAll(doomed); err != nil {
			return err
		}
	}
	return datafile.SyncDir(dir)
}

// pausedLog is a log that a scrubber can hold up.
type pausedLog struct {
	log raft.LogStore
	mu  *sync.RWMutex
}

// FirstIndex implements raft.LogStore.
func (l pausedLog) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.log.FirstIndex()
}

// LastIndex implements raft.LogStore.
func (l pausedLog) LastIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.log.LastIndex()
}

// GetLog implements raft.LogStore.
func (l pausedLog) GetLog(index uint64, e *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.log.GetLog(index, e)
}

// StoreLog implements raft.LogStore.
func (l pausedLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (l pausedLog) StoreLogs(es []*raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.log.StoreLogs(es)
}

// DeleteRange implements raft.LogStore.
func (l pausedLog) DeleteRange(from, to uint64) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.log.DeleteRange(from, to)
}

// pausedStable is a stable store that a scrubber can hold up. checkedStable keeps numbers with
// Set and Get.
type pausedStable struct {
	raft.StableStore

	mu *sync.RWMutex
}

// Set implements raft.StableStore.
func (s pausedStable) Set(key, value []byte) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.StableStore.Set(key, value)
}

// Get implements raft.StableStore.
func (s pausedStable) Get(key []byte) ([]byte, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.StableStore.Get(key)
}
