// Package eventindex finds the outbox's events by their keys. The index is local to a node, and lasts as long
// as its process. See DESIGN.md.
package eventindex

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"os"
	"sync"
)

// An entry is four bytes: the number of an event in its run, and the part of a key's hash that its bucket
// does not imply.
const (
	numberBits = 13
	bucketBits = 9
	entryBytes = 4
	seqBytes   = 8

	// RunEvents and runEntries are the sizes at which a run is full and moves to the file.
	RunEvents  = 1 << numberBits
	runEntries = 1 << 19
)

// Index maps keys to events. It is safe for concurrent use, but only one goroutine may add.
type Index struct {
	dir  string
	seed maphash.Seed

	mu      sync.RWMutex // guards what follows
	file    *os.File     // nil until a run is full
	size    int64
	runs    []*run // never changed, only appended to
	seqs    []uint64
	buckets [1 << bucketBits][]byte // of the open run, like seqs
	entries int                     // in buckets
	events  int
	next    uint64
}

// run is consecutive events in the file: their sequence numbers, then the buckets.
type run struct {
	first uint64 // its first sequence number
	at    int64
	// starts says where each bucket begins, counted from at, and where the last one ends.
	starts [1<<bucketBits + 1]uint32
}

// New returns an empty index whose file, once it needs one, is in dir.
func New(dir string) *Index { return &Index{dir: dir, seed: maphash.MakeSeed()} }

// split returns the bucket of a key, and its entry for the first event of a run.
func (x *Index) split(key uint32) (bucket int, entry uint32) {
	hash := maphash.Comparable(x.seed, key)
	return int(hash >> (64 - bucketBits)), uint32(hash) << numberBits //nolint:gosec // parts of a hash
}

// Size returns how many events were added, and the lowest sequence number that may be added next.
func (x *Index) Size() (events int, next uint64) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.events, x.next
}

// Add adds an event. No event between it and the last one may be added later.
func (x *Index) Add(seq uint64, keys []uint32) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.seqs) == RunEvents || x.entries >= runEntries {
		if err := x.seal(); err != nil {
			return fmt.Errorf("write the index of the outbox: %w", err)
		}
	}
	for _, key := range keys {
		bucket, entry := x.split(key)
		x.buckets[bucket] = binary.LittleEndian.AppendUint32(x.buckets[bucket], entry|uint32(len(x.seqs))) //nolint:gosec // below RunEvents
	}
	x.seqs, x.next = append(x.seqs, seq), seq+1
	x.entries, x.events = x.entries+len(keys), x.events+1
	return nil
}

// seal moves the open run to the file. After an error the run is still open.
func (x *Index) seal() error {
	if x.file == nil {
		f, err := os.CreateTemp(x.dir, "index-*.tmp")
		if err != nil {
			return err
		}
		if err := os.Remove(f.Name()); err != nil {
			return errors.Join(err, f.Close())
		}
		x.file = f
	}
	r, b := &run{first: x.seqs[0], at: x.size}, make([]byte, 0, len(x.seqs)*seqBytes+x.entries*entryBytes)
	for _, seq := range x.seqs {
		b = binary.LittleEndian.AppendUint64(b, seq)
	}
	r.starts[0] = uint32(len(b)) //nolint:gosec // a run has a few MiB
	for i := range x.buckets {
		b = append(b, x.buckets[i]...)
		r.starts[i+1] = uint32(len(b)) //nolint:gosec // likewise
	}
	if _, err := x.file.WriteAt(b, x.size); err != nil {
		return err
	}
	clear(x.buckets[:])
	x.runs, x.size, x.seqs, x.entries = append(x.runs, r), x.size+int64(len(b)), nil, 0
	return nil
}

// Close frees the file at once. The garbage collector frees that of an index which is only dropped, when its last
// Matches is gone. Close is idempotent.
func (x *Index) Close() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.file == nil {
		return nil
	}
	if err := x.file.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}
