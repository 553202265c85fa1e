// Package watermark stores the highest log position known of each raft server. These watermarks
// reveal a node whose data directory was rolled back. [Open] returns the [Store] of one group.
package watermark

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"sync"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport"
)

// castagnoli is the polynomial of the checksums.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const (
	// magic begins the file; records follow.
	magic = "belfpee1"
	// recordBytes is the size of a record: kind, length of the id, id, term, index, checksum.
	recordBytes = 1 + 1 + transport.MaxServerID + 8 + 8 + crc32.Size
	// maxRecords is how many marks a group keeps: several for each of its 64 members at most,
	// and some of removed servers, which are evicted first.
	maxRecords = 8 * 64
)

// Position is the term and index of the last entry of a log. It never goes back, as
// entries are replaced only by those of a later term.
type Position struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Before reports whether p is earlier than o.
func (p Position) Before(o Position) bool {
	return p.Term < o.Term || p.Term == o.Term && p.Index < o.Index
}

// Max returns the later of two positions.
func Max(p, o Position) Position {
	if p.Before(o) {
		return o
	}
	return p
}

// Kind says what a mark measures.
type Kind byte

// The kinds are stored in files, so their numbers never change.
const (
	Log        Kind = 1 // how far the server's log has been
	Generation Kind = 2 // the generation of its data: a number and a random part
	Peak       Kind = 3 // of this node: how far its log was before its end was deleted
)

type key struct {
	kind Kind
	id   raft.ServerID
}

type record struct {
	Position
	slot int // in the file
}

// Store holds the marks of one raft group. A mark is written at once and synced later, so
// replication does not wait for it, it survives the process, and a power failure loses only
// what came after the last Sync.
type Store struct {
	file raftstore.NoteFile // nil: the marks end with the process

	mu    sync.Mutex
	all   map[key]record
	dirty bool
}

// Open reads the marks in file. One that was torn by a power failure counts as missing.
func Open(file raftstore.NoteFile) (*Store, error) {
	s := &Store{file: file, all: map[key]record{}}
	if file == nil {
		return s, nil
	}
	b, err := io.ReadAll(io.NewSectionReader(file, 0, int64(len(magic)+maxRecords*recordBytes)))
	if err != nil {
		return nil, fmt.Errorf("read the log positions of other nodes: %w", err)
	}
	if b, ok := bytes.CutPrefix(b, []byte(magic)); ok {
		s.load(b)
	} else if _, err := file.WriteAt([]byte(magic), 0); err != nil {
		return nil, fmt.Errorf("create the file with the log positions of other nodes: %w", err)
	}
	return s, nil
}

func (s *Store) load(b []byte) {
	for slot := 0; len(b) >= recordBytes; slot, b = slot+1, b[recordBytes:] {
		if k, p, ok := decode(b[:recordBytes]); ok && s.all[k].Before(p) {
			s.all[k] = record{p, slot}
		}
	}
}

func encode(k key, p Position) []byte {
	b := make([]byte, 2+transport.MaxServerID, recordBytes)
	b[0], b[1] = byte(k.kind), byte(len(k.id)) //nolint:gosec // Raise has checked it
	copy(b[2:], k.id)
	b = binary.BigEndian.AppendUint64(b, p.Term)
	b = binary.BigEndian.AppendUint64(b, p.Index)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decode(b []byte) (k key, p Position, ok bool) {
	body := recordBytes - crc32.Size
	if b[0] == 0 || int(b[1]) > transport.MaxServerID || binary.BigEndian.Uint32(b[body:]) != crc32.Checksum(b[:body], castagnoli) {
		return k, p, false
	}
	k = key{Kind(b[0]), raft.ServerID(b[2 : 2+int(b[1])])}
	return k, Position{binary.BigEndian.Uint64(b[body-16:]), binary.BigEndian.Uint64(b[body-8:])}, true
}

// Get returns a mark, or the zero Position.
func (s *Store) Get(kind Kind, id raft.ServerID) Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[key{kind, id}].Position
}

// Raise records p if it is later than the mark so far. The marks of members are never
// evicted to make room.
func (s *Store) Raise(kind Kind, id raft.ServerID, p Position, members func() []raft.Server) error {
	k := key{kind, id}
	s.mu.Lock()
	defer s.mu.Unlock()
	old, known := s.all[k]
	if !old.Before(p) || id == "" || len(id) > transport.MaxServerID {
		return nil
	}
	if !known {
		var ok bool
		if old.slot, ok = s.slot(members); !ok {
			return errors.New("there is no room for the log position of another node")
		}
	}
	s.all[k] = record{p, old.slot}
	if s.file == nil {
		return nil
	}
	s.dirty = true
	if _, err := s.file.WriteAt(encode(k, p), int64(len(magic)+old.slot*recordBytes)); err != nil {
		return fmt.Errorf("write the log positions of other nodes: %w", err)
	}
	return nil
}

// slot finds room for one more mark. s.mu is held.
func (s *Store) slot(members func() []raft.Server) (int, bool) {
	used := make([]bool, maxRecords)
	for x := range maps.Values(s.all) {
		used[x.slot] = true
	}
	for i, u := range used {
		if !u {
			return i, true
		}
	}
	in := map[raft.ServerID]bool{}
	for _, m := range members() {
		in[m.ID] = true
	}
	for k, x := range s.all {
		if !in[k.id] {
			delete(s.all, k)
			return x.slot, true
		}
	}
	return 0, false
}

// Sync makes the marks survive a power failure.
func (s *Store) Sync() error {
	s.mu.Lock()
	dirty := s.dirty
	s.dirty = false
	s.mu.Unlock()
	if !dirty {
		return nil
	}
	if err := s.file.Sync(); err != nil {
		return fmt.Errorf("sync the log positions of other nodes: %w", err)
	}
	return nil
}

// PeakLog records how far the log was before its end is deleted. Raft then stores
// entries of a later term there; if the process ends in between, the log is shorter
// than others know it, although nothing is lost.
type PeakLog struct {
	raft.LogStore

	// Record must have saved the position when it returns.
	Record func(Position) error
}

// DeleteRange deletes entries at one end of the log.
func (l *PeakLog) DeleteRange(from, to uint64) error {
	last, err := l.LastIndex()
	if err != nil {
		return err
	}
	if last > 0 && to >= last {
		var e raft.Log
		if err := l.GetLog(last, &e); err != nil {
			return err
		}
		if err := l.Record(Position{e.Term, e.Index}); err != nil {
			return err
		}
	}
	return l.LogStore.DeleteRange(from, to)
}
