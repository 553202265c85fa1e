package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"example.com/belfry/fsm/datafile"
)

// The name and the first bytes of the file are part of the format.
const (
	highWaterFile  = "witness"
	highWaterMagic = "belfwit1" // marks and a checksum follow
	highWaterBytes = len(highWaterMagic) + 4*8 + crc32.Size
)

// highWater keeps the high-water marks of a raft group's files in a file of its own.
// A log that was truncated, altered or replaced by an old copy looks like one that
// never had more. A node that accepted it would have forgotten what it acknowledged,
// and could vote for a leader that lacks it too.
//
// The file is not synced when a mark rises: after a power failure it may be too low,
// never too high. It is synced before the log is truncated.
type highWater struct {
	path string
	file *os.File

	mu  sync.Mutex
	now marks
}

// marks are the highest values that were stored.
type marks struct {
	last      uint64 // index of the last entry
	term      uint64
	voteTerm  uint64 // of the last vote
	candidate uint64 // checksum of who got it; 0: unknown
}

// candidateChecksum is never 0.
func candidateChecksum(b []byte) uint64 { return 1<<32 | uint64(crc32.Checksum(b, castagnoli)) }

// openHighWater opens the marks of dir, or creates them at zero.
func openHighWater(dir string) (*highWater, error) {
	h := &highWater{path: filepath.Join(dir, highWaterFile)}
	b, err := os.ReadFile(h.path)
	switch {
	case errors.Is(err, fs.ErrNotExist) || err == nil && empty(b):
		if err := datafile.Write(h.path, h.now.encode()); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, fmt.Errorf("open the high-water marks: %w", err)
	default:
		if h.now, err = decodeMarks(b); err != nil {
			return nil, Damaged(h.path, err)
		}
	}
	if h.file, err = os.OpenFile(h.path, os.O_RDWR, 0); err != nil {
		return nil, fmt.Errorf("open the high-water marks: %w", err)
	}
	return h, nil
}

// empty reports whether a power failure took what was written.
func empty(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }

func (m marks) encode() []byte {
	b := append(make([]byte, 0, highWaterBytes), highWaterMagic...)
	for _, n := range []uint64{m.last, m.term, m.voteTerm, m.candidate} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeMarks(b []byte) (marks, error) {
	if len(b) != highWaterBytes {
		return marks{}, fmt.Errorf("it has %d bytes and should have %d: %w", len(b), highWaterBytes, io.ErrUnexpectedEOF)
	}
	n := func(i int) uint64 { return binary.BigEndian.Uint64(b[len(highWaterMagic)+8*i:]) }
	m := marks{last: n(0), term: n(1), voteTerm: n(2), candidate: n(3)}
	if string(m.encode()) != string(b) {
		return marks{}, errChecksum
	}
	return m, nil
}

// change changes the marks and writes them.
func (h *highWater) change(f func(*marks)) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	f(&h.now)
	if _, err := h.file.WriteAt(h.now.encode(), 0); err != nil {
		return fmt.Errorf("write %s: %w", h.path, err)
	}
	return nil
}

func (h *highWater) stored(last uint64) error {
	return h.change(func(m *marks) { m.last = max(m.last, last) })
}

func (h *highWater) term(n uint64) error { return h.change(func(m *marks) { m.term = n }) }

// voted is called with the term of a vote first, and votedFor with the candidate then.
func (h *highWater) voted(term uint64) error {
	return h.change(func(m *marks) { m.voteTerm, m.candidate = term, 0 })
}

func (h *highWater) votedFor(candidate []byte) error {
	return h.change(func(m *marks) { m.candidate = candidateChecksum(candidate) })
}

// truncate is called before the entries from..to of a log that begins with first are
// deleted.
func (h *highWater) truncate(first, from, to uint64) error {
	h.mu.Lock()
	end := h.now.last
	h.mu.Unlock()
	if to < end {
		return nil
	}
	if from <= first {
		from = 1 // nothing is left
	}
	if err := h.change(func(m *marks) { m.last = min(m.last, from-1) }); err != nil {
		return err
	}
	if err := h.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", h.path, err)
	}
	return nil
}

func (h *highWater) close() error { return h.file.Close() }
