// Package boltfile provides maintenance that bbolt lacks for its files. Before a file is
// opened, [Check] verifies its pages and [RewriteEnds] makes its last writes durable.
// A [Sweeper] returns free pages to the file system, and [Wipe] clears deleted data.
// See DESIGN.md.
package boltfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"math"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
)

const (
	// MaxSweep bounds the time of one Sweep, in which the file takes no writes.
	MaxSweep = 50 * time.Millisecond
)

// ErrBusy says that somebody reads an older state of the file, whose pages may be
// among those that are free by now. Try again later.
var ErrBusy = errors.New("the file is being read")

var errNoMeta = errors.New("the beginning of the file does not say what is free")

// Usage is what a file takes of its file system.
type Usage struct {
	Allocated int64 // bytes in blocks
	Spare     int64 // of these, bytes in pages that are free
}

// UsageOf says what an open database takes. It is cheap.
func UsageOf(db *bolt.DB) (Usage, error) {
	var size, page int64
	if err := db.View(func(tx *bolt.Tx) error {
		size, page = tx.Size(), int64(db.Info().PageSize)
		return nil
	}); err != nil {
		return Usage{}, err
	}
	s := db.Stats()
	f, err := os.Stat(db.Path())
	if err != nil {
		return Usage{}, err
	}
	u := Usage{Allocated: allocated(f)}
	used := size - int64(s.FreePageN+s.PendingPageN)*page
	u.Spare = max(0, u.Allocated-used)
	return u, nil
}

// Sweeper gives back the free pages of one file. Sweeps go on where the last one
// ended. It is not safe for concurrent use.
type Sweeper struct {
	next uint64 // page
	// punch makes a hole; nil: in the file. Tests count them.
	punch func(f *os.File, at, n int64) error
}

// Sweep makes holes for MaxSweep at most, while no write transaction can run, and
// reports whether it came to the end of the file. The caller sees to it that nobody begins
// to read before Sweep has begun and has not been counted by bbolt yet: it holds the
// lock that its readers take. An error that is errors.ErrUnsupported says that the
// file system knows no holes.
func (s *Sweeper) Sweep(db *bolt.DB) (all bool, err error) {
	// What the last transaction freed belongs to the state before it, which bbolt
	// goes back to when it finds the last one torn. So that one must be on disk.
	if db.NoSync {
		if err := db.Sync(); err != nil {
			return false, err
		}
	}
	tx, err := db.Begin(true)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, tx.Rollback()) }()
	// Who begins to read from here on reads the last state.
	if db.Stats().OpenTxN > 0 {
		return false, ErrBusy
	}
	f, err := os.OpenFile(db.Path(), os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	return s.sweep(f, tx.ID()-1, time.Now().Add(MaxSweep))
}

// SweepFile makes holes in a file that nobody has open; the caller holds its lock.
// What the file says last must be on disk.
func SweepFile(f *os.File) error {
	_, err := (&Sweeper{}).sweep(f, -1, time.Time{})
	return err
}

// sweep goes by the state of transaction last; -1: the newest.
func (s *Sweeper) sweep(f *os.File, last int, until time.Time) (all bool, err error) {
	m, ok := ReadMeta(f)
	if !ok || last >= 0 && m.Tx != uint64(last) {
		return false, errNoMeta
	}
	free, err := m.free(f)
	if m.Freelist == NoFreelist && last < 0 { // too slow while writers wait
		free, err = m.unused(f, readAhead)
	}
	if err != nil {
		return false, err
	}
	punch := s.punch
	if punch == nil {
		punch = punchHole
	}
	begun := false
	for _, sp := range free {
		if sp.first < s.next {
			continue
		}
		if begun && !until.IsZero() && !time.Now().Before(until) {
			s.next = sp.first
			return false, nil
		}
		begun = true
		if err := punch(f, int64(sp.first)*m.PageSize, int64(sp.pages)*m.PageSize); err != nil { //nolint:gosec // within the file
			return false, err
		}
	}
	s.next = 0
	return true, nil
}

// span is some free pages side by side.
type span struct{ first, pages uint64 }

// appendPage adds a page to the last span, if it follows that, or else begins another.
func appendPage(spans []span, id uint64) []span {
	if last := len(spans) - 1; last >= 0 && spans[last].first+spans[last].pages == id {
		spans[last].pages++
		return spans
	}
	return append(spans, span{id, 1})
}

// free reads the list of free pages.
func (m Meta) free(f io.ReaderAt) ([]span, error) {
	if m.Freelist == NoFreelist {
		return nil, nil
	}
	head := make([]byte, HeaderBytes+8)
	at := int64(m.Freelist) * m.PageSize //nolint:gosec // within the file
	if _, err := f.ReadAt(head, at); err != nil {
		return nil, fmt.Errorf("read the list of free pages: %w", err)
	}
	o := binary.NativeEndian
	n, skip := uint64(o.Uint16(head[10:])), int64(HeaderBytes)
	if o.Uint64(head) != m.Freelist || o.Uint16(head[8:]) != FreelistPage {
		return nil, fmt.Errorf("page %d is not the list of free pages", m.Freelist)
	}
	if n == math.MaxUint16 { // then the number is the first element
		n, skip = o.Uint64(head[HeaderBytes:]), skip+8
	}
	if n > m.Pages {
		return nil, fmt.Errorf("%d of %d pages are said to be free", n, m.Pages)
	}
	ids := make([]byte, 8*n)
	if _, err := f.ReadAt(ids, at+skip); err != nil {
		return nil, fmt.Errorf("read the list of free pages: %w", err)
	}
	var out []span
	for ; len(ids) > 0; ids = ids[8:] {
		id := o.Uint64(ids)
		if id < 2 || id >= m.Pages {
			return nil, fmt.Errorf("page %d is said to be free", id)
		}
		out = appendPage(out, id)
	}
	return out, nil
}

// The two pages at the beginning of a bbolt file say which pages are in use. These
// are the offsets in such a page, which are part of the file format.
const (
	// HeaderBytes begin every page.
	HeaderBytes = 16
	// FreelistPage is the kind of a page that lists free ones.
	FreelistPage = 0x10
	// NoFreelist stands for the list of free pages in a file that has none.
	NoFreelist = math.MaxUint64

	magic       = 0xED0CDAED
	version     = 2
	offVersion  = HeaderBytes + 4
	offPageSize = HeaderBytes + 8
	offRoot     = HeaderBytes + 16
	offFreelist = HeaderBytes + 32
	offPages    = HeaderBytes + 40
	offTx       = HeaderBytes + 48
	offChecksum = HeaderBytes + 56
	metaBytes   = offChecksum + 8
)

// Meta is what such a page says.
type Meta struct {
	// Root and Freelist are pages, Pages is how many there are.
	Root, Freelist, Pages, Tx uint64
	PageSize                  int64
}

// ReadMeta gives the newer one of those that are whole. The second begins at the
// page size, which the first may not tell any more; these are all there are.
func ReadMeta(r io.ReaderAt) (newest Meta, ok bool) {
	for _, at := range []int64{0, 1 << 12, 1 << 13, 1 << 14, 1 << 16} {
		b := make([]byte, metaBytes)
		if _, err := r.ReadAt(b, at); err != nil {
			continue
		}
		if m, whole := readMeta(b); whole && (at == 0 || at == m.PageSize) && (!ok || m.Tx >= newest.Tx) {
			newest, ok = m, true
		}
	}
	return newest, ok
}

// readMeta reads one, in the byte order of the machine.
func readMeta(b []byte) (Meta, bool) {
	o := binary.NativeEndian
	h := fnv.New64a()
	_, _ = h.Write(b[HeaderBytes:offChecksum])
	ok := o.Uint32(b[HeaderBytes:]) == magic && o.Uint32(b[offVersion:]) == version && o.Uint64(b[offChecksum:]) == h.Sum64()
	return Meta{
		Root: o.Uint64(b[offRoot:]), Freelist: o.Uint64(b[offFreelist:]), Pages: o.Uint64(b[offPages:]), Tx: o.Uint64(b[offTx:]),
		PageSize: int64(o.Uint32(b[offPageSize:])),
	}, ok
}
