package idfile

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
)

// A file is: the head; the records by key; the samples, unary and lows of the
// index; a sum over head and index. Numbers are in little endian.
const (
	magic     = "belfry-ids-1\n"
	headBytes = len(magic) + 3*8 // magic, number of the file, buckets, records
	readAhead = 256 << 10
)

// File is an immutable file of records. Its methods may be called from any
// goroutine while somebody holds it.
type File struct {
	Number uint64 // its name in the directory

	path  string
	f     *os.File
	index *index
	holds atomic.Int64
	gone  atomic.Bool
}

func pathOf(dir string, number uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%016x%s", number, suffix))
}

// Open opens a file that was written whole, and reads its index. The caller
// holds it once.
func Open(dir string, number uint64) (*File, error) {
	path := pathOf(dir, number)
	f, err := os.Open(path) //nolint:gosec // in the data directory, which is the operator's
	if err != nil {
		return nil, err
	}
	x, err := readIndex(f, number)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}
	return newFile(path, number, f, x), nil
}

func newFile(path string, number uint64, f *os.File, x *index) *File {
	file := &File{Number: number, path: path, f: f, index: x}
	file.holds.Store(1)
	return file
}

func readIndex(f *os.File, number uint64) (*index, error) {
	st, err := f.Stat()
	if err != nil {
		return nil, err
	}
	sum := crc32.New(castagnoli)
	head := make([]byte, headBytes)
	if _, err := f.ReadAt(head, 0); err != nil {
		return nil, errors.Join(ErrDamaged, err)
	}
	_, _ = sum.Write(head)
	numbers := head[len(magic):]
	buckets, keys := binary.LittleEndian.Uint64(numbers[8:]), binary.LittleEndian.Uint64(numbers[16:])
	samples, unary, lows := indexSizes(buckets, keys)
	size := uint64(st.Size()) //nolint:gosec // never negative
	if string(head[:len(magic)]) != magic || binary.LittleEndian.Uint64(numbers) != number ||
		buckets/8 > size || keys > size || size != uint64(headBytes)+keys*RecordBytes+4*samples+8*unary+lows+4 {
		return nil, ErrDamaged
	}
	from := int64(headBytes) + int64(keys)*RecordBytes //nolint:gosec // within the file
	r := bufio.NewReaderSize(io.NewSectionReader(f, from, st.Size()-from), readAhead)
	x := &index{
		buckets: buckets, keys: uint32(keys), samples: make([]uint32, samples), unary: make([]uint64, unary), lows: make([]byte, lows), //nolint:gosec // writers stop at 2^32
	}
	var word [8]byte
	for i := range x.samples {
		if _, err := io.ReadFull(r, word[:4]); err != nil {
			return nil, err
		}
		_, _ = sum.Write(word[:4])
		x.samples[i] = binary.LittleEndian.Uint32(word[:4])
	}
	for i := range x.unary {
		if _, err := io.ReadFull(r, word[:]); err != nil {
			return nil, err
		}
		_, _ = sum.Write(word[:])
		x.unary[i] = binary.LittleEndian.Uint64(word[:])
	}
	if _, err := io.ReadFull(r, x.lows); err != nil {
		return nil, err
	}
	_, _ = sum.Write(x.lows)
	if _, err := io.ReadFull(r, word[:4]); err != nil {
		return nil, err
	}
	if binary.LittleEndian.Uint32(word[:4]) != sum.Sum32() {
		return nil, ErrDamaged
	}
	return x, nil
}

// Len is how many records the file has.
func (f *File) Len() int { return int(f.index.keys) }

// Find gives the record of a key that ends after now, if the file has one. It
// reads RecordBytes from the disk for each record that the index takes for it.
func (f *File) Find(key *[16]byte, now int64) (r Record, ok bool, err error) {
	var b [RecordBytes]byte
	for place, may := f.index.find(key, 0); may; place, may = f.index.find(key, place+1) {
		if _, err := f.f.ReadAt(b[:], int64(headBytes)+int64(place)*RecordBytes); err != nil { //nolint:gosec // within the file
			return Record{}, false, fmt.Errorf("%s: record %d: %w", f.path, place, err)
		}
		if err := r.Decode(b[:]); err != nil {
			return Record{}, false, fmt.Errorf("%s: record %d: %w", f.path, place, err)
		}
		if r.Key == *key && r.End > now {
			return r, true, nil
		}
	}
	return Record{}, false, nil
}

// Hold keeps the file readable until Release is called once more. The caller
// knows that somebody else holds it.
func (f *File) Hold() { f.holds.Add(1) }

// Release gives back a hold. With the last one the file is closed and, after
// Remove, deleted.
func (f *File) Release() error {
	if f.holds.Add(-1) > 0 {
		return nil
	}
	err := f.f.Close()
	if f.gone.Load() {
		err = errors.Join(err, os.Remove(f.path))
	}
	return err
}

// Remove gives back a hold and has the file deleted when nobody reads it any
// more.
func (f *File) Remove() error {
	f.gone.Store(true)
	return f.Release()
}

// Reader reads the records of a file by key.
type Reader struct {
	f    *File
	r    *bufio.Reader
	left uint32
	b    [RecordBytes]byte
}

// Records begins to read all records. The file must be held until the end.
func (f *File) Records() *Reader {
	n := int64(f.index.keys) * RecordBytes
	return &Reader{f: f, r: bufio.NewReaderSize(io.NewSectionReader(f.f, int64(headBytes), n), readAhead), left: f.index.keys}
}

// Next gives the next record; ok is false after the last one.
func (r *Reader) Next(rec *Record) (ok bool, err error) {
	if r.left == 0 {
		return false, nil
	}
	if _, err := io.ReadFull(r.r, r.b[:]); err != nil {
		return false, fmt.Errorf("%s: %w", r.f.path, err)
	}
	if err := rec.Decode(r.b[:]); err != nil {
		return false, fmt.Errorf("%s: %w", r.f.path, err)
	}
	r.left--
	return true, nil
}

// Verify reads all records, until ctx ends, which is no error.
func (f *File) Verify(ctx context.Context) error {
	var rec Record
	r := f.Records()
	for ctx.Err() == nil {
		if more, err := r.Next(&rec); err != nil || !more {
			return err
		}
	}
	return nil
}
