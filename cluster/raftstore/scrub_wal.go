package raftstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

// The layout of a segment of raft-wal: a header, then frames, each with its kind in the first byte of
// its header and its length in the last four. A commit frame ends each write, and has a checksum of it
// instead of a length. An index frame before it seals the segment.
const (
	segmentName   = "%020d-%016x.wal" // first index, number
	segmentHeader = 32
	frameHeader   = 8 // frames are padded to a multiple of it
)

const (
	// After each scrubBytes that were overwritten comes a sync and scrubPause, so that the log's own
	// syncs find little to write.
	scrubBytes = 4 << 20
	scrubPause = 20 * time.Millisecond
	scrubBlock = 16 << 10
)

// walScrubber overwrites deleted entries. raft-wal removes only whole segments, and beginning
// another one would need free space.
type walScrubber struct {
	dir string
	log raft.LogStore
	// inherited are the segments that may end with a write which a crash has cut off.
	inherited []segmentFile
}

type segmentFile struct {
	path     string
	base, id uint64
}

func listSegments(dir string) (all []segmentFile, newest uint64, _ error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		s := segmentFile{path: filepath.Join(dir, e.Name())}
		if _, err := fmt.Sscanf(e.Name(), segmentName, &s.base, &s.id); err == nil {
			all, newest = append(all, s), max(newest, s.id)
		}
	}
	return all, newest, err
}

func (w *walScrubber) scrub(ctx context.Context, index uint64, idle func(step func() error) error) error {
	last, err := w.log.LastIndex()
	if err != nil {
		return err
	}
	all, newest, err := listSegments(w.dir)
	if err != nil {
		return err
	}
	for _, s := range all {
		if s.base > index {
			continue
		}
		if err := s.edit(func(e *segmentEdit) error {
			// A start verifies the checksum of the last write, and drops that write if it differs.
			if s.id == newest && !e.writtenAfter(index, last) {
				return fmt.Errorf("entry %d belongs to the last write", index)
			}
			return e.clearEntries(ctx, index)
		}); err != nil {
			return err
		}
		if i := slices.Index(w.inherited, s); i >= 0 {
			if err := idle(func() error { return w.clearRest(s) }); err != nil {
				return err
			}
			w.inherited = slices.Delete(w.inherited, i, i+1)
		}
	}
	return datafile.SyncDir(w.dir) // raft-wal has removed older segments
}

// clearRest clears what follows the last write of a segment. The log must not change meanwhile.
func (w *walScrubber) clearRest(s segmentFile) error {
	last, err := w.log.LastIndex()
	if err != nil {
		return err
	}
	_, newest, err := listSegments(w.dir)
	if err != nil {
		return err
	}
	return s.edit(func(e *segmentEdit) error {
		sealed := false
		for f := range e.frames {
			if f.kind == segment.FrameCommit && (sealed || s.id == newest && f.index == last) {
				return e.clear(f.to, len(e.content))
			}
			sealed = f.kind == segment.FrameIndex
		}
		return errors.New("its last write was not found")
	})
}

// segmentEdit is a segment that is being scrubbed.
type segmentEdit struct {
	file     *os.File
	content  []byte // mapped
	base     uint64
	unsynced int
}

// edit calls change and syncs the file, unless that has been removed or is empty.
func (s segmentFile) edit(change func(*segmentEdit) error) (err error) {
	f, err := os.OpenFile(s.path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			err = fmt.Errorf("%s: %w", s.path, err)
		}
	}()
	st, err := f.Stat()
	if err != nil || st.Size() == 0 {
		return err
	}
	e := &segmentEdit{file: f, base: s.base}
	if e.content, err = syscall.Mmap(int(f.Fd()), 0, int(st.Size()), syscall.PROT_READ, syscall.MAP_SHARED); err != nil {
		return err
	}
	return errors.Join(guarded(s.path, func() error { return change(e) }), syscall.Munmap(e.content), f.Sync())
}

// frame is a part of a segment.
type frame struct {
	kind     byte
	from, to int    // what follows its header
	index    uint64 // of this entry, or of the last one before it
}

func (e *segmentEdit) frames(yield func(frame) bool) {
	f := frame{to: segmentHeader, index: e.base - 1}
	for f.to+frameHeader <= len(e.content) {
		header := e.content[f.to:]
		f.kind, f.from = header[0], f.to+frameHeader
		f.to = f.from + (int(binary.LittleEndian.Uint32(header[4:]))+frameHeader-1)/frameHeader*frameHeader
		switch f.kind {
		case segment.FrameEntry:
			f.index++
		case segment.FrameCommit:
			f.to = f.from
		case segment.FrameIndex:
		default:
			return
		}
		if f.to > len(e.content) || !yield(f) {
			return
		}
	}
}

// writtenAfter reports whether an entry up to last came with a later write than that at index.
func (e *segmentEdit) writtenAfter(index, last uint64) bool {
	for f := range e.frames {
		if f.kind == segment.FrameCommit && f.index >= index {
			return f.index < last
		}
	}
	return false
}

// clearEntries clears the entries up to index. Their headers stay, by which later ones are found.
func (e *segmentEdit) clearEntries(ctx context.Context, index uint64) error {
	for f := range e.frames {
		if f.index > index || f.kind == segment.FrameIndex {
			break
		}
		if err := e.clear(f.from, f.to); err != nil {
			return err
		}
		if e.unsynced < scrubBytes {
			continue
		}
		if err := e.file.Sync(); err != nil {
			return err
		}
		if !job.Sleep(ctx, scrubPause) {
			return context.Cause(ctx)
		}
		e.unsynced = 0
	}
	return nil
}

// clear writes zeros where there is anything else.
func (e *segmentEdit) clear(from, to int) error {
	for ; from < to; from += scrubBlock {
		block := e.content[from:min(to, from+scrubBlock)]
		if bytes.Count(block, []byte{0}) == len(block) {
			continue
		}
		if _, err := e.file.WriteAt(make([]byte, len(block)), int64(from)); err != nil {
			return err
		}
		e.unsynced += len(block)
	}
	return nil
}
