package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// slowPause is the minimum time between two transfers that may not help.
const slowPause = 30 * time.Second

// slowLog times the writes to a log. Raft lets a node lead that cannot write, because
// heartbeats need no disk (hashicorp/raft issue 503, pull request 683).
type slowLog struct {
	raft.LogStore

	writes *pace
}

func (l *slowLog) watch(f func() error) error {
	begin := time.Now()
	l.writes.begin(begin)
	err := f()
	now := time.Now()
	l.writes.note(now, now.Sub(begin))
	return err
}

// StoreLog appends one entry.
func (l *slowLog) StoreLog(e *raft.Log) error {
	return l.watch(func() error { return l.LogStore.StoreLog(e) })
}

// StoreLogs appends entries.
func (l *slowLog) StoreLogs(es []*raft.Log) error {
	return l.watch(func() error { return l.LogStore.StoreLogs(es) })
}

// seldom is a rate limit of one in slowPause. The zero value is ready to use.
type seldom struct{ last atomic.Int64 }

func (s *seldom) pass(now time.Time) bool {
	last := s.last.Load()
	return (last == 0 || now.UnixNano()-last >= int64(slowPause)) && s.last.CompareAndSwap(last, now.UnixNano())
}
