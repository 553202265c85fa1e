package raftstore

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
)

// ErrLogFailed is what Run returns, wrapped, when the log of a raft group could
// not be written. The node may be started again on the same data directory once
// its disk can be written.
var ErrLogFailed = errors.New("the raft log could not be written: check the disk of this node for free space and errors, then restart the node")

// FailStopLog refuses all writes after one that failed.
//
// INV raftstore-fail-stop: a log is not written after a failed write until a new start has
// read what it holds. Nobody knows whether the failed write is there: bbolt, for
// one, shows it when only its last sync has failed, while raft assumes that it is not.
// Raft would overwrite its first entries and leave the last ones behind them, with
// older terms; after the next start this node would take those for the end of its log,
// and vote for a leader that lacks what this node has acknowledged.
type FailStopLog struct {
	raft.LogStore

	failed func(error)

	mu  sync.Mutex
	err error
}

// NewFailStopLog wraps a log. failed is called once, with the first failure, and must
// not block.
func NewFailStopLog(log raft.LogStore, failed func(error)) *FailStopLog {
	return &FailStopLog{LogStore: log, failed: failed}
}

// write runs f unless a write has failed. Entries are written by one goroutine of
// raft, so none begins while another fails; another one deletes old entries,
// which may go on meanwhile.
func (l *FailStopLog) write(f func() error) error {
	if err := l.failure(); err != nil {
		return err
	}
	err := f()
	if err == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err = fmt.Errorf("%w: %w", ErrLogFailed, err)
		l.failed(l.err)
	}
	return l.err
}

func (l *FailStopLog) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// StoreLog appends one entry.
func (l *FailStopLog) StoreLog(e *raft.Log) error {
	return l.write(func() error { return l.LogStore.StoreLog(e) })
}

// StoreLogs appends entries.
func (l *FailStopLog) StoreLogs(es []*raft.Log) error {
	return l.write(func() error { return l.LogStore.StoreLogs(es) })
}

// DeleteRange deletes entries at one end of the log.
func (l *FailStopLog) DeleteRange(from, to uint64) error {
	return l.write(func() error { return l.LogStore.DeleteRange(from, to) })
}
