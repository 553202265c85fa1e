package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/fsm/datafile"
)

// StateMachine is the state of a group, which it keeps on disk. It gets only commands, never
// configuration entries, and its responses are nil, []byte or error.
type StateMachine interface {
	raft.BatchingFSM
	// AppliedIndex is that of the last command in the state; entries up to it must be skipped. At
	// start, the state is restored only from a snapshot that is newer.
	AppliedIndex() uint64
}

// snapshotMagic begins every snapshot; the index of the last command follows.
var snapshotMagic = [8]byte{'b', 'e', 'l', 'f', 's', 'n', 'p', '1'}

const snapshotHeader = len(snapshotMagic) + 8

// machine sits between raft and a group's state machine. It passes on only commands,
// tracks the index of the last one and wakes those who wait for it. Snapshots carry
// that index, because raft's own also counts entries that no state machine sees.
type machine struct {
	inner   StateMachine
	applied indexWaiter
	// committed is called with every batch before it is applied: raft passes on only
	// committed entries.
	committed func(commands []*raft.Log)
	// finished, when set, is called after every batch. The batch counts as applied once it returns.
	finished func(last uint64, took time.Duration)
	// restored is called when a snapshot has replaced the state, while raft waits.
	restored func()
	// restoreErr is why the state machine refused the last snapshot. The error of raft.NewRaft leaves
	// that out.
	restoreErr error
	// flush, when set, brings the state file up to date, and snapshots are marks
	// unless wanted is above 0.
	flush  func() error
	wanted atomic.Int32
}

var _ raft.BatchingFSM = (*machine)(nil)

func newMachine(inner StateMachine) *machine {
	return &machine{inner: inner, applied: indexWaiter{at: inner.AppliedIndex()}, restored: func() {}}
}

// Apply applies one entry.
func (m *machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies the commands among ls.
func (m *machine) ApplyBatch(ls []*raft.Log) []any {
	commands := make([]*raft.Log, 0, len(ls))
	for _, l := range ls {
		if l.Type == raft.LogCommand {
			commands = append(commands, l)
		}
	}
	if len(commands) == 0 {
		return make([]any, len(ls))
	}
	last := commands[len(commands)-1]
	m.committed(commands)
	begin := time.Now()
	answers := m.inner.ApplyBatch(commands)
	if len(answers) != len(commands) {
		panic(fmt.Sprintf("state machine gave %d answers for %d commands", len(answers), len(commands)))
	}
	if m.finished != nil {
		m.finished(last.Index, time.Since(begin))
	}
	m.applied.advance(last.Index)
	if len(commands) == len(ls) {
		return answers
	}
	out := make([]any, 0, len(ls))
	for _, l := range ls {
		if l.Type == raft.LogCommand {
			out, answers = append(out, answers[0]), answers[1:]
		} else {
			out = append(out, nil)
		}
	}
	return out
}

// Snapshot returns the state with the index of its last command, or a mark.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	if m.flush != nil && m.wanted.Load() == 0 {
		if err := m.flush(); err != nil { // INV cluster-mark-after-flush
			return nil, err
		}
		return mark{m.applied.index()}, nil
	}
	s, err := m.inner.Snapshot()
	if err != nil {
		return nil, err
	}
	return &snapshot{FSMSnapshot: s, index: m.applied.index()}, nil
}

type snapshot struct {
	raft.FSMSnapshot

	index uint64
}

// Persist writes the header and then what the state machine writes.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	b := binary.BigEndian.AppendUint64(snapshotMagic[:], s.index)
	if _, err := sink.Write(b); err != nil {
		return errors.Join(fmt.Errorf("write snapshot header: %w", err), sink.Cancel())
	}
	return s.FSMSnapshot.Persist(sink)
}

// Restore replaces the state.
func (m *machine) Restore(r io.ReadCloser) error {
	h, err := readSnapshotHeader(r)
	switch {
	case err != nil:
		return err
	case h.mark:
		return errOnlyMark
	}
	if m.restoreErr = m.inner.Restore(r); m.restoreErr != nil {
		return m.restoreErr
	}
	m.applied.set(h.index)
	m.restored()
	return nil
}

// snapshotHead is what every snapshot begins with.
type snapshotHead struct {
	index uint64
	mark  bool // nothing follows
}

func readSnapshotHeader(r io.Reader) (snapshotHead, error) {
	var b [snapshotHeader]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return snapshotHead{}, fmt.Errorf("read snapshot header: %w", err)
	}
	magic := [8]byte(b[:8])
	if magic != snapshotMagic && magic != markMagic {
		return snapshotHead{}, errors.New("this is not a belfry snapshot, or it was written by a newer version")
	}
	return snapshotHead{index: binary.BigEndian.Uint64(b[8:]), mark: magic == markMagic}, nil
}

// skipRestore decides whether a state machine keeps its state at start. It
// does unless the newest snapshot is ahead of it: then its file was lost or is old, and
// the entries in between may be gone from the log.
func skipRestore(fsm StateMachine, s raftstore.Stores) (bool, error) {
	have := fsm.AppliedIndex()
	last, err := s.Log.LastIndex()
	if err != nil {
		return false, raftstore.Damaged("read the last log index", err)
	}
	snaps, err := s.Snapshots.List()
	if err != nil {
		return false, fmt.Errorf("list snapshots: %w", err)
	}
	skip := true
	if len(snaps) > 0 {
		last = max(last, snaps[0].Index)
		_, r, err := s.Snapshots.Open(snaps[0].ID)
		if err != nil {
			return false, fmt.Errorf("open snapshot %s: %w", snaps[0].ID, err)
		}
		h, err := readSnapshotHeader(r)
		if err = errors.Join(err, r.Close()); err != nil {
			return false, raftstore.Damaged("snapshot "+snaps[0].ID, err)
		}
		if skip = have >= h.index; !skip && h.mark {
			return false, fmt.Errorf("the state is at index %d, but it was at %d: %w", have, h.index, errOnlyMark)
		}
	}
	// INV cluster-state-behind-log: a state machine is never ahead of its log, as it would
	// skip different entries with the same indices.
	if have > last {
		return false, fmt.Errorf("the state is at index %d but the raft log ends at %d: the data directory mixes files from two different copies; %s", have, last, datafile.AdviceDamaged)
	}
	return skip, nil
}

// indexWaiter is an index that only grows, except by set, and those who wait for it.
type indexWaiter struct {
	mu      sync.Mutex
	at      uint64
	waiters []waiter // by index
}

type waiter struct {
	index uint64
	ch    chan struct{}
}

func (w *indexWaiter) index() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.at
}

func (w *indexWaiter) advance(to uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if to > w.at {
		w.at = to
		w.release()
	}
}

func (w *indexWaiter) set(to uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.at = to
	w.release()
}

func (w *indexWaiter) release() {
	for len(w.waiters) > 0 && w.waiters[0].index <= w.at {
		close(w.waiters[0].ch)
		w.waiters = w.waiters[1:]
	}
}

func (w *indexWaiter) wait(ctx context.Context, index uint64) error {
	w.mu.Lock()
	if w.at >= index {
		w.mu.Unlock()
		return nil
	}
	ch := make(chan struct{})
	place := sort.Search(len(w.waiters), func(i int) bool { return w.waiters[i].index > index })
	w.waiters = slices.Insert(w.waiters, place, waiter{index, ch})
	w.mu.Unlock()
	select {
	case <-ch:
		return nil
	case <-ctx.Done():
		w.mu.Lock()
		defer w.mu.Unlock()
		w.waiters = slices.DeleteFunc(w.waiters, func(x waiter) bool { return x.ch == ch })
		return context.Cause(ctx)
	}
}
