package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
)

// checkedLog stores a checksum with every entry. bbolt has none of its pages, and raft-wal
// verifies only its last batch: an altered entry would be applied as it is.
//
// INV raftstore-entry-intact: an entry that is read is the one that was written, or an error.
type checkedLog struct {
	raft.LogStore // on disk

	path      string
	highWater *highWater
}

// entryChecksum covers everything of an entry that raft uses.
func entryChecksum(e *raft.Log) []byte {
	var head [8 + 8 + 1 + 8 + 4]byte
	binary.BigEndian.PutUint64(head[:], e.Index)
	binary.BigEndian.PutUint64(head[8:], e.Term)
	head[16] = byte(e.Type)
	binary.BigEndian.PutUint64(head[17:], uint64(e.AppendedAt.Unix()))       //nolint:gosec // any number will do
	binary.BigEndian.PutUint32(head[25:], uint32(e.AppendedAt.Nanosecond())) //nolint:gosec // below 2^30
	return binary.BigEndian.AppendUint32(nil, crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, e.Data))
}

// StoreLog appends one entry.
func (l *checkedLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

// StoreLogs appends entries. Those that it is given are shared with readers and
// stay as they are.
func (l *checkedLog) StoreLogs(es []*raft.Log) error {
	if len(es) == 0 {
		return nil
	}
	with, out := make([]raft.Log, len(es)), make([]*raft.Log, len(es))
	for i, e := range es {
		with[i] = *e
		with[i].Extensions = entryChecksum(e)
		out[i] = &with[i]
	}
	if err := l.closeGap(es[0].Index); err != nil {
		return err
	}
	if err := l.LogStore.StoreLogs(out); err != nil {
		return err
	}
	return l.highWater.stored(es[len(es)-1].Index)
}

// closeGap deletes the log when the next entry would leave a gap after it. Raft leaves
// one where it continues after another node's snapshot. The log must not call itself monotonic
// instead: raft would delete the entries after a snapshot too, and go on as if it had them.
//
// INV raftstore-no-gaps: a log has no gaps, so a gap that is found is damage.
func (l *checkedLog) closeGap(next uint64) error {
	last, err := l.LastIndex()
	//mutant:log-with-a-gap
	if err != nil || last == 0 || next <= last+1 {
		return err
	}
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	return l.DeleteRange(first, last)
}

// GetLog reads one entry. It returns raft.ErrLogNotFound for one that is not
// there, and an error with ErrDamaged for one that is not as it was written:
// raft ends the process with it, as it can go on with none of them.
func (l *checkedLog) GetLog(index uint64, e *raft.Log) error {
	err := guarded(l.path, func() error { return l.LogStore.GetLog(index, e) })
	switch {
	//mutant:entries-believed
	case err == nil && e.Index == index && string(e.Extensions) == string(entryChecksum(e)):
		e.Extensions = nil
		return nil
	case err == nil:
		err = errChecksum
	case errors.Is(err, raft.ErrLogNotFound):
		return err
	}
	// raft-wal still reads deleted entries of its last segment, which may have been scrubbed.
	if first, ferr := l.FirstIndex(); ferr == nil && index < first {
		return raft.ErrLogNotFound
	}
	return Damaged(l.path, fmt.Errorf("entry %d: %w", index, err))
}

// DeleteRange deletes entries at one end of the log.
func (l *checkedLog) DeleteRange(from, to uint64) error {
	first, err := l.FirstIndex()
	if err != nil || first == 0 { // raft also compacts an empty log, from index 0
		return err
	}
	if err := l.highWater.truncate(first, from, to); err != nil {
		return err
	}
	return l.LogStore.DeleteRange(from, to)
}

// check reads all entries: from the first to the last each must be there, and
// the last must not be below the high-water mark.
func (l *checkedLog) check() error {
	first, err := l.FirstIndex()
	if err != nil {
		return Damaged(l.path, err)
	}
	last, err := l.LastIndex()
	if err != nil {
		return Damaged(l.path, err)
	}
	//mutant:log-without-its-end
	if had := l.highWater.now.last; last < had {
		return Damaged(l.path, fmt.Errorf("it ends with entry %d and had entry %d", last, had))
	}
	if first > last || first == 0 && last > 0 {
		return Damaged(l.path, fmt.Errorf("it begins with entry %d and ends with %d", first, last))
	}
	for i := first; i <= last && last > 0; i++ {
		var e raft.Log
		if err := l.GetLog(i, &e); err != nil {
			return Damaged(l.path, fmt.Errorf("entry %d of %d to %d: %w", i, first, last, err))
		}
	}
	return nil
}

// The keys under which raft keeps what it must not forget.
var (
	keyTerm      = []byte("CurrentTerm")
	keyVoteTerm  = []byte("LastVoteTerm")
	keyCandidate = []byte("LastVoteCand")
)

// checkedStable stores a checksum with every value.
//
// INV raftstore-vote-remembered: a node knows the newest term and vote it has stored, or
// does not start: with older ones it could vote twice.
type checkedStable struct {
	raft.StableStore // on disk

	path      string
	highWater *highWater
}

// valueChecksum covers the key too, so that values cannot be swapped.
func valueChecksum(key, value []byte) []byte {
	return binary.BigEndian.AppendUint32(nil, crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, value))
}

// Set stores value under key.
func (s *checkedStable) Set(key, value []byte) error {
	with := append(append(make([]byte, 0, len(value)+crc32.Size), value...), valueChecksum(key, value)...)
	if err := s.StableStore.Set(key, with); err != nil {
		return err
	}
	if string(key) == string(keyCandidate) {
		return s.highWater.votedFor(value)
	}
	return nil
}

// Get gives the value of key. Of one that was never set the error is that of
// the store, which raft knows by its text.
func (s *checkedStable) Get(key []byte) ([]byte, error) {
	with, err := s.StableStore.Get(key)
	if err != nil {
		return nil, err
	}
	//mutant:votes-believed
	if n := len(with) - crc32.Size; n >= 0 && string(with[n:]) == string(valueChecksum(key, with[:n])) {
		return with[:n], nil
	}
	return nil, Damaged(s.path, fmt.Errorf("the value of %s does not match its checksum", key))
}

// SetUint64 stores a number.
func (s *checkedStable) SetUint64(key []byte, n uint64) error {
	if err := s.Set(key, binary.BigEndian.AppendUint64(nil, n)); err != nil {
		return err
	}
	switch string(key) {
	case string(keyTerm):
		return s.highWater.term(n)
	case string(keyVoteTerm):
		return s.highWater.voted(n)
	}
	return nil
}

// GetUint64 gives a number; see Get.
func (s *checkedStable) GetUint64(key []byte) (uint64, error) {
	b, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	if len(b) != 8 {
		return 0, Damaged(s.path, fmt.Errorf("the value of %s is not a number", key))
	}
	return binary.BigEndian.Uint64(b), nil
}

// check compares what is stored with the high-water marks.
func (s *checkedStable) check() error {
	number := func(key []byte) (uint64, error) {
		n, err := s.GetUint64(key)
		if isNotFound(err) {
			return 0, nil
		}
		return n, err
	}
	term, err := number(keyTerm)
	if err != nil {
		return Damaged(s.path, err)
	}
	voted, err := number(keyVoteTerm)
	if err != nil {
		return Damaged(s.path, err)
	}
	candidate, err := s.Get(keyCandidate)
	if err != nil && !isNotFound(err) {
		return Damaged(s.path, err)
	}
	//mutant:votes-of-yesterday
	had := s.highWater.now
	switch {
	case term < had.term:
		return Damaged(s.path, fmt.Errorf("its term is %d and was %d", term, had.term))
	case voted < had.voteTerm:
		return Damaged(s.path, fmt.Errorf("its last vote is for term %d, but was for term %d", voted, had.voteTerm))
	case voted == had.voteTerm && had.candidate != 0 && candidateChecksum(candidate) != had.candidate:
		return Damaged(s.path, fmt.Errorf("its vote of term %d is for another candidate", voted))
	}
	return nil
}

// isNotFound knows the error for a key that was never set, as raft does.
func isNotFound(err error) bool { return err != nil && err.Error() == "not found" }
