// Package segment stores opaque records in append-only files of compressed blocks, each
// with an index at its end. A [Dir] holds the files, a [Writer] fills one, and a [Segment]
// reads one. See DESIGN.md.
package segment

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"example.com/belfry/fsm/datafile"
)

// The endings of file names.
const (
	extSealed = ".seg"
	extOpen   = ".open" // it has no index yet
	extDraft  = ".tmp"  // it does not count until it is sealed
)

var (
	// ErrGone means that the segment has been removed or closed.
	ErrGone = errors.New("the segment is gone")
	// ErrDamaged means that a file does not hold what was written.
	ErrDamaged = errors.New("the segment is damaged")
)

// Name identifies a file. All copies and rewrites of a segment share the ID. Files with the
// same Version have the same bytes, as far as each goes.
type Name struct{ ID, Version uint64 }

// Random returns an ID or a Version.
func Random() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // it never fails
	return binary.BigEndian.Uint64(b[:])
}

// Dir is a folder of segments.
type Dir struct {
	path     string
	describe func(*Record)
	encoder  *zstd.Encoder
	decoder  *zstd.Decoder
}

// NewDir reads nothing yet. describe sets Key and Values of a record from its Head and Body,
// for segments that have no index.
func NewDir(path string, describe func(*Record)) (*Dir, error) {
	const atOnce = 2 // a rewrite does not hold up the writer or a reader
	encoder, errEncoder := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(atOnce),
		zstd.WithEncoderCRC(false), zstd.WithWindowSize(2*BlockBytes), zstd.WithLowerEncoderMem(true), zstd.WithAllLitEntropyCompression(true))
	decoder, errDecoder := zstd.NewReader(nil, zstd.WithDecoderConcurrency(atOnce), zstd.WithDecoderMaxMemory(maxFrame))
	return &Dir{path: path, describe: describe, encoder: encoder, decoder: decoder}, errors.Join(errEncoder, errDecoder)
}

func (d *Dir) file(n Name, ext string) string {
	return filepath.Join(d.path, fmt.Sprintf("%016x-%016x%s", n.ID, n.Version, ext))
}

// Load opens the segments of the folder and removes drafts. A file without a readable index
// is opened as far as its blocks can be read.
func (d *Dir) Load() (all []*Segment, err error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		var n Name
		base, ext, _ := strings.Cut(e.Name(), ".")
		if _, err := fmt.Sscanf(base, "%016x-%016x", &n.ID, &n.Version); err != nil || filepath.Base(d.file(n, "."+ext)) != e.Name() {
			continue
		}
		s := &Segment{Name: n, dir: d, path: d.file(n, "."+ext)}
		switch "." + ext {
		case extDraft:
			err, s = os.Remove(s.path), nil
		case extSealed:
			if err = s.mapIndex(); errors.Is(err, ErrDamaged) {
				err = s.recover(true)
			}
		case extOpen:
			err = s.recover(false)
		default:
			continue
		}
		if err != nil {
			for _, s := range all {
				err = errors.Join(err, s.Close())
			}
			return nil, err
		}
		if s != nil {
			all = append(all, s)
		}
	}
	return all, nil
}

// create makes an empty segment.
func (d *Dir) create(n Name, ext string) (*Segment, error) {
	s := &Segment{Name: n, dir: d, path: d.file(n, ext), open: newOpenIndex()}
	var err error
	s.file, err = os.OpenFile(s.path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	return s, err
}

// Sync makes the names of the files durable.
func (d *Dir) Sync() error { return datafile.SyncDir(d.path) }
