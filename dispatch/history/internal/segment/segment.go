package segment

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"example.com/belfry/fsm/datafile"
)

// Summary is what is known of a segment without reading it.
type Summary struct {
	Origin Origin
	Sealed bool
	Size   int64 // of the file
	// From and To are when its first and last record were made. Whole is To, or when the
	// last record before a damaged one was. A rewrite keeps all three.
	From, To, Whole int64
	// Oldest and Newest bound Key.At. In a copy without an index they are the ends of time.
	Oldest, Newest  int64
	Records, Blocks int
	Raw             int64 // bytes before compression; only if it is sealed
}

// Segment is one file. Its methods may be called from any goroutine, and return ErrGone once
// it is closed.
type Segment struct {
	Name

	dir      *Dir
	damaged  atomic.Bool
	indexed  atomic.Bool  // the segment is sealed
	modified atomic.Int64 // when the sealed file was last written, as far as is known
	indexing sync.Mutex   // one catchUp at a time; taken before mu

	mu      sync.RWMutex // guards what follows
	path    string
	sum     Summary
	open    *openIndex   // nil once it is sealed or closed
	sealed  *sealedIndex // nil until it is sealed, and once it is closed
	file    *os.File     // while it grows
	parsed  int64        // where its last whole frame ends
	dirty   bool         // written since the last Sync
	broken  bool         // a block of it is lost
	written bool         // by a Writer, which knows Oldest and Newest
	marker  string       // see LeaveMarker
	ended   bool         // its frames lead up to an index
}

// Summary returns the present state.
func (s *Segment) Summary() Summary {
	s.mu.RLock()
	defer s.mu.RUnlock()
	sum := s.sum
	if !sum.Sealed && !s.written {
		sum.Oldest, sum.Newest = math.MinInt64, math.MaxInt64
	}
	return sum
}

// Damaged reports whether a read has met damage.
func (s *Segment) Damaged() bool { return s.damaged.Load() }

// view calls f with the index. A damaged one may send f out of bounds, and a failing disk
// makes mapped memory fault.
func (s *Segment) view(f func(x index) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var x index
	switch {
	case s.sealed != nil:
		x = s.sealed
	case s.open != nil:
		x = s.open
	default:
		return ErrGone
	}
	err := datafile.Guard(func() error { return f(x) }, func(reason any) error { return fmt.Errorf("%w: %v", ErrDamaged, reason) })
	if errors.Is(err, ErrDamaged) {
		s.damaged.Store(true)
	}
	return err
}

// search is view once all blocks are indexed.
func (s *Segment) search(f func(x index)) error {
	if !s.indexed.Load() {
		if err := s.catchUp(); err != nil {
			return err
		}
	}
	return s.view(func(x index) error { f(x); return nil })
}

// Events appends the places of the records with a Key.Event, in their order.
func (s *Segment) Events(places []int, hash uint32) ([]int, error) {
	err := s.search(func(x index) { places = x.events(places, hash) })
	return places, err
}

// Places is a set of places.
type Places [(MaxRecords + 63) / 64]uint64

// Add adds a place.
func (p *Places) Add(place int) { p[place/64] |= 1 << (place % 64) }

// Has reports whether a place is in the set.
func (p *Places) Has(place int) bool { return p[place/64]&(1<<(place%64)) != 0 }

// addRange adds the places from one up to another.
func (p *Places) addRange(from, end int) {
	for from < end {
		n := min(64-from%64, end-from)
		p[from/64] |= (1<<n - 1) << (from % 64)
		from += n
	}
}

// Values returns the places of all blocks that have one value of each group; nil: none has.
func (s *Segment) Values(groups ...[]uint32) (places *Places, err error) {
	err = s.search(func(x index) {
		var found []int
		for i, group := range groups {
			var blocks []int
			for _, hash := range group {
				blocks = x.values(blocks, hash)
			}
			slices.Sort(blocks)
			if i > 0 {
				blocks = slices.DeleteFunc(blocks, func(b int) bool { _, has := slices.BinarySearch(found, b); return !has })
			}
			if found = blocks; len(found) == 0 {
				return
			}
		}
		places = new(Places)
		for _, i := range found {
			end := s.sum.Records
			if i+1 < x.blocks() {
				_, end = x.block(i + 1)
			}
			_, first := x.block(i)
			places.addRange(first, end)
		}
	})
	return places, err
}

// HasValue reports whether a block has a value. It is false if the index cannot be read.
func (s *Segment) HasValue(hash uint32) (has bool) {
	_ = s.search(func(x index) { has = len(x.values(nil, hash)) > 0 }) // the next read meets the error again
	return has
}

// Rows visits the records of an account (nil: of all) whose At lies in [from, to] and that pass a sieve,
// roughly from the newest. visit returns the from for the rest, and must not call the segment.
func (s *Segment) Rows(account *uint64, from, to int64, v Sieve, visit func(Row) (from int64)) error {
	return s.search(func(x index) { x.rows(account, from, to, &v, visit) })
}

// Uses visits the accounts of a sealed segment. visit must not call the segment.
func (s *Segment) Uses(visit func(Use)) error {
	return s.view(func(index) error {
		for i := 0; s.sealed != nil && i < s.sealed.accounts(); i++ {
			visit(s.sealed.use(i))
		}
		return nil
	})
}

// Block reads the block that has a place.
func (s *Segment) Block(place int) (b *Block, err error) {
	var body []byte
	var first int
	if err := s.view(func(x index) error {
		var at int64
		at, first = x.block(sort.Search(x.blocks(), func(i int) bool { _, first := x.block(i); return first > place }) - 1)
		return s.withFile(func(f *os.File) (err error) {
			_, body, _, err = readFrame(f, at, s.sum.Size)
			return err
		})
	}); err != nil {
		return nil, err
	}
	if b, err = decodeBlock(body, s.dir.decoder); err == nil {
		b.First = first
		if first <= place && place < b.End() {
			return b, nil
		}
		err = fmt.Errorf("%w: no block has record %d", ErrDamaged, place)
	}
	s.damaged.Store(true)
	return nil, err
}

// withFile opens the file for a moment, unless it is open. The caller holds mu.
func (s *Segment) withFile(read func(*os.File) error) error {
	if s.file != nil {
		return read(s.file)
	}
	f, err := os.Open(s.path)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	} else if err != nil {
		return err
	}
	return errors.Join(read(f), f.Close())
}

// Bytes returns up to most bytes of the file, and whether they are the last of a sealed one.
func (s *Segment) Bytes(at int64, most int) (b []byte, end bool, err error) {
	err = s.view(func(index) error {
		b = make([]byte, max(0, min(int64(most), s.sum.Size-at)))
		end = s.sum.Sealed && at+int64(len(b)) == s.sum.Size
		return s.withFile(func(f *os.File) error { return readAt(f, b, at) })
	})
	return b, end, err
}

// Verify checks every frame of a sealed segment.
func (s *Segment) Verify() error {
	for at := int64(0); at < s.Summary().Size; {
		if err := s.view(func(index) error {
			return s.withFile(func(f *os.File) (err error) {
				_, _, at, err = readFrame(f, at, s.sum.Size)
				return err
			})
		}); err != nil {
			return err
		}
	}
	return nil
}

// Check detects that the file was deleted or truncated, and verifies a sealed file that was modified.
func (s *Segment) Check() error {
	var written bool
	err := s.view(func(index) error {
		info, err := os.Stat(s.path)
		if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() < s.sum.Size {
			return fmt.Errorf("%w: its file is missing or too short", ErrDamaged)
		}
		if err == nil && s.sum.Sealed {
			at := info.ModTime().UnixNano()
			written = s.modified.Swap(at) != at
		}
		return err
	})
	if written {
		return s.Verify()
	}
	return err
}

// Sync writes what has been appended to the disk.
func (s *Segment) Sync() error {
	s.mu.Lock()
	f, dirty := s.file, s.dirty
	s.dirty = false
	s.mu.Unlock()
	if f == nil || !dirty {
		return nil
	}
	if err := f.Sync(); err != nil && !errors.Is(err, os.ErrClosed) { // whoever closed it has synced or removed it
		return err
	}
	return datafile.SyncDir(s.dir.path)
}

// Close releases the segment. It is idempotent.
func (s *Segment) Close() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sealed != nil {
		err = unix.Munmap(s.sealed.mapped)
	}
	if s.file != nil {
		err = errors.Join(err, s.file.Close())
	}
	s.open, s.sealed, s.file = nil, nil, nil
	return err
}

// LeaveMarker makes Remove leave an empty file at path, which must be in the same folder. That needs no free disk
// space.
func (s *Segment) LeaveMarker(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.marker = path
}

// Remove closes the segment and deletes its file.
func (s *Segment) Remove() error {
	errClose := s.Close()
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.marker != "" && os.Rename(s.path, s.marker) == nil {
		if err := errors.Join(s.dir.Sync(), os.Truncate(s.marker, 0)); !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(errClose, err)
		}
	}
	if err := os.Remove(s.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(errClose, err)
	}
	return errClose
}
