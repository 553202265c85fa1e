package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"time"

	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// finishSealing repairs a wal that is not open, if its process ended while it sealed a segment.
// raft-wal seals with the write that fills a segment, and only afterwards notes that and begins the
// next. Without the note it takes the sealed one for its last, and refuses every write for good.
//
// INV raftstore-writable-after-crash: a log that opens takes entries.
func finishSealing(dir string) (err error) {
	all, newest, err := listSegments(dir)
	if err != nil || len(all) == 0 {
		return err
	}
	file, sealed := all[slices.IndexFunc(all, func(s segmentFile) bool { return s.id == newest })], false
	if err := file.edit(func(e *segmentEdit) error {
		for f := range e.frames {
			sealed = sealed || f.kind == segment.FrameIndex
		}
		return nil
	}); err != nil || !sealed {
		return err
	}
	var meta metadb.BoltMetaDB
	defer func() { err = errors.Join(err, meta.Close()) }()
	state, err := meta.Load(dir)
	if err != nil || len(state.Segments) == 0 {
		return err
	}
	tail := &state.Segments[len(state.Segments)-1]
	if tail.ID != file.id {
		return nil // the note was made, and raft-wal creates the file
	}
	w, err := segment.NewFiler(dir, walfs.New()).RecoverTail(*tail)
	if err != nil {
		return err
	}
	last := w.LastIndex()
	if err := w.Close(); err != nil {
		return err
	}
	return file.edit(func(e *segmentEdit) error {
		before, end, ok := e.lastWrite(last)
		switch {
		case !ok:
			return fmt.Errorf("the write of entry %d was not found", last)
		case before.kind != segment.FrameIndex: // the write that was to seal it is not whole
			return e.clear(end, len(e.content))
		}
		next := types.SegmentInfo{
			ID: state.NextSegmentID, BaseIndex: last + 1, MinIndex: last + 1, Codec: tail.Codec, SizeLimit: tail.SizeLimit, CreateTime: time.Now(),
		}
		tail.MaxIndex, tail.IndexStart, tail.SealTime = last, uint64(before.from), next.CreateTime //nolint:gosec // an offset
		if err := e.file.Sync(); err != nil {
			return err
		}
		return meta.CommitState(types.PersistentState{NextSegmentID: next.ID + 1, Segments: append(state.Segments, next)})
	})
}

// lastWrite returns the last frame of the write that ends with the entry last, and where that write
// ends. 0 stands for a segment without entries.
func (e *segmentEdit) lastWrite(last uint64) (before frame, end int, ok bool) {
	if last == 0 {
		return before, segmentHeader, true
	}
	for f := range e.frames {
		if f.kind == segment.FrameCommit && f.index == last {
			return before, f.to, true
		}
		before = f
	}
	return before, 0, false
}
