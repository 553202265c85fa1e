package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/datafile"
)

// A state machine that keeps its state on disk needs no second copy there. Snapshots
// of one with GroupSpec.Flush are therefore marks: they say up to which index its file
// is complete, so that raft can truncate the log. A full snapshot is taken only when a
// follower needs it.
//
// INV cluster-mark-after-flush: a mark is written only when the file of the state machine holds
// everything up to its index.

// markMagic begins a mark; the index of the last command follows, and nothing
// else.
var markMagic = [8]byte{'b', 'e', 'l', 'f', 'm', 'r', 'k', '1'}

// mark is the FSMSnapshot of a mark.
type mark struct{ index uint64 }

// Persist writes the mark.
func (m mark) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(binary.BigEndian.AppendUint64(markMagic[:], m.index)); err != nil {
		return errors.Join(fmt.Errorf("write mark: %w", err), sink.Cancel())
	}
	return sink.Close()
}

// Release does nothing: a mark holds nothing.
func (mark) Release() {}

// markStore is a snapshot store whose snapshots may be marks. Opening a mark, which
// raft does to send it to a follower, returns a full snapshot.
type markStore struct {
	raft.SnapshotStore

	// whole takes a full snapshot.
	whole func() error
}

// Open opens the snapshot or, for a mark, one that is taken now.
func (s *markStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	isMark, err := s.isMark(id)
	if err != nil {
		return nil, nil, err
	}
	if !isMark {
		return s.SnapshotStore.Open(id)
	}
	if err := s.whole(); err != nil {
		return nil, nil, fmt.Errorf("take a full snapshot: %w", err)
	}
	snaps, err := s.List()
	if err != nil {
		return nil, nil, err
	}
	for _, m := range snaps { // newest first; a mark may have come meanwhile
		if isMark, err = s.isMark(m.ID); err != nil {
			return nil, nil, err
		}
		if !isMark {
			return s.SnapshotStore.Open(m.ID)
		}
	}
	return nil, nil, errors.New("the full snapshot was already replaced; the next attempt takes another")
}

func (s *markStore) isMark(id string) (bool, error) {
	_, r, err := s.SnapshotStore.Open(id)
	if err != nil {
		return false, err
	}
	h, err := readSnapshotHeader(r)
	return h.mark, errors.Join(err, r.Close())
}

// errOnlyMark is returned when raft tries to restore a mark.
var errOnlyMark = errors.New("the snapshot only refers to the state file, which is missing or older: " + datafile.AdviceDamaged)
