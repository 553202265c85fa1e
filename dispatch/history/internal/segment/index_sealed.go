package segment

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"sort"

	"golang.org/x/sys/unix"
)

// The sizes of the entries of an index, in the order of its parts.
const (
	pairSize    = 4 + 2         // hash, and place or block: first of events, then of values
	rowSize     = 8 + 2 + 2     // At, place, Tag; by account and At
	useSize     = 8 + 4 + 2 + 2 // account, bytes, the end of its rows, Tags
	spanSize    = 4 + 2         // where a block is, and its first place
	trailerSize = 7*8 + 4*4 + 4
)

// The sizes of the entries in the frame of signs, which comes before the index.
const (
	signSize  = 8     // in the order of the rows
	timesSize = 8 + 8 // the oldest and the newest At of a block
)

// sealedIndex is the index of a sealed segment, mapped from its file. So a month of history
// takes no heap and no descriptors, and opens without being read.
type sealedIndex struct {
	mapped                              []byte
	at                                  int64 // of its frame
	byEvent, byValue, list, uses, spans []byte
	signs, times                        []byte // nil: it has none
}

func appendTrailer(b []byte, s Summary, values, accounts int) []byte {
	from := len(b)
	for _, v := range [...]int64{s.Size, s.From, s.To, s.Whole, s.Oldest, s.Newest, s.Raw} {
		b = put64(b, v)
	}
	for _, v := range [...]int{s.Records, values, accounts, s.Blocks} {
		b = put32(b, v)
	}
	return put32(b, int(checksum(kindIndex, b[from:])))
}

// mapIndex reads header and trailer of a sealed file. The caller holds mu, or alone knows s.
func (s *Segment) mapIndex() (err error) {
	f, err := os.Open(s.path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	sum := Summary{Size: info.Size(), Sealed: true}
	_, header, _, err := readFrame(f, 0, sum.Size)
	if err == nil {
		sum.Origin, err = decodeHeader(header)
	}
	t := make([]byte, trailerSize)
	if err := errors.Join(err, readAt(f, t, sum.Size-trailerSize)); err != nil {
		return err
	}
	x := &sealedIndex{}
	for i, v := range [...]*int64{&x.at, &sum.From, &sum.To, &sum.Whole, &sum.Oldest, &sum.Newest, &sum.Raw} {
		*v = get64(t[i*8:])
	}
	counts := t[7*8:]
	sum.Records, sum.Blocks = get32(counts), get32(counts[12:])
	sizes := [...]int{sum.Records * pairSize, get32(counts[4:]) * pairSize, sum.Records * rowSize, get32(counts[8:]) * useSize, sum.Blocks * spanSize}
	if int(checksum(kindIndex, t[:trailerSize-4])) != get32(t[trailerSize-4:]) || x.at < 0 ||
		x.at+int64(frameHead+sizes[0]+sizes[1]+sizes[2]+sizes[3]+sizes[4]+trailerSize) != sum.Size {
		return fmt.Errorf("%w: its index cannot be found", ErrDamaged)
	}
	signsBytes := sum.Records*signSize + sum.Blocks*timesSize
	signsAt := x.at - int64(frameHead+signsBytes)
	page := max(0, signsAt) &^ int64(os.Getpagesize()-1)
	if x.mapped, err = unix.Mmap(int(f.Fd()), page, int(sum.Size-page), unix.PROT_READ, unix.MAP_SHARED); err != nil {
		return fmt.Errorf("map %s: %w", s.path, err)
	}
	if signsAt > 0 && readAt(f, t[:frameHead], signsAt) == nil && t[0] == kindSigns && get32(t[1:]) == signsBytes {
		x.signs = x.mapped[signsAt-page+frameHead : x.at-page]
		x.times = x.signs[sum.Records*signSize:]
	}
	rest := x.mapped[x.at-page+frameHead:]
	for i, part := range [...]*[]byte{&x.byEvent, &x.byValue, &x.list, &x.uses, &x.spans} {
		*part, rest = rest[:sizes[i]:sizes[i]], rest[sizes[i]:]
	}
	s.sum, s.sealed, s.open = sum, x, nil
	s.modified.Store(info.ModTime().UnixNano())
	s.indexed.Store(true)
	return nil
}

// find appends what sorted pairs have for a hash. Hashes are spread evenly, so it begins where
// this one should be: a look-up asks every segment, and then touches one page of each.
func find(out []int, pairs []byte, hash uint32) []int {
	n, want := len(pairs)/pairSize, int(hash)
	if n == 0 {
		return out
	}
	at := func(i int) int { return get32(pairs[i*pairSize:]) }
	guess := want * n >> 32
	guess = min(max(guess+(want-at(guess))*n>>32, 0), n-1)
	low, high := guess, guess
	for step := 4; low > 0 && at(low) >= want; step *= 2 {
		low = max(low-step, 0)
	}
	for step := 4; high < n && at(high) < want; step *= 2 {
		high = min(high+step, n)
	}
	for i := low + sort.Search(high-low, func(i int) bool { return at(low+i) >= want }); i < n && at(i) == want; i++ {
		out = append(out, get16(pairs[i*pairSize+4:]))
	}
	return out
}

func (x *sealedIndex) events(places []int, hash uint32) []int { return find(places, x.byEvent, hash) }

func (x *sealedIndex) values(blocks []int, hash uint32) []int { return find(blocks, x.byValue, hash) }

func (x *sealedIndex) row(i int) Row {
	b := x.list[i*rowSize:]
	return Row{At: get64(b), Place: get16(b[8:]), Tag: uint16(get16(b[10:]))} //nolint:gosec // two bytes
}

func (x *sealedIndex) accounts() int { return len(x.uses) / useSize }

func (x *sealedIndex) account(i int) uint64 { return uint64(get64(x.uses[i*useSize:])) } //nolint:gosec // a hash

// end returns where the rows of an account end; those of the first begin at end(-1).
func (x *sealedIndex) end(i int) int {
	if i < 0 {
		return 0
	}
	return get16(x.uses[i*useSize+12:])
}

func (x *sealedIndex) use(i int) Use {
	b := x.uses[i*useSize:]
	return Use{Account: x.account(i), Bytes: int64(get32(b[8:])), Newest: x.row(x.end(i) - 1), Tags: uint16(get16(b[14:]))} //nolint:gosec // two bytes
}

// period is the times from one to another, inclusive.
type period struct{ from, to int64 }

// periods returns when the records in some whole blocks were accepted, newest first and without overlaps.
func (x *sealedIndex) periods(places *Places) (all []period) {
	if places == nil || x.times == nil {
		return []period{{math.MinInt64, math.MaxInt64}}
	}
	for i := range x.blocks() {
		if _, first := x.block(i); places.Has(first) {
			all = append(all, period{get64(x.times[i*timesSize:]), get64(x.times[i*timesSize+8:])})
		}
	}
	slices.SortFunc(all, func(a, b period) int { return cmp.Compare(b.to, a.to) })
	merged := all[:0]
	for _, p := range all {
		if last := len(merged) - 1; last >= 0 && p.to >= merged[last].from {
			merged[last].from = min(merged[last].from, p.from)
		} else {
			merged = append(merged, p)
		}
	}
	return merged
}

func (x *sealedIndex) rows(account *uint64, from, to int64, v *Sieve, visit func(Row) int64) {
	i := 0
	if account != nil {
		i = sort.Search(x.accounts(), func(i int) bool { return x.account(i) >= *account })
	}
	var periods []period
	for ; i < x.accounts() && (account == nil || x.account(i) == *account); i++ {
		if periods == nil {
			periods = x.periods(v.Places)
		}
		for k := 0; k < len(periods) && periods[k].to >= from; k++ {
			from = x.rowsOf(i, period{max(from, periods[k].from), min(to, periods[k].to)}, from, v, visit)
		}
	}
}

// rowsOf is rows for the i-th account, in a period. It returns the last result of visit, or else from.
func (x *sealedIndex) rowsOf(i int, p period, from int64, v *Sieve, visit func(Row) int64) int64 {
	first, n := x.end(i-1), x.end(i)-x.end(i-1)
	oldest := first + sort.Search(n, func(k int) bool { return x.row(first+k).At >= p.from })
	for k := first + sort.Search(n, func(k int) bool { return x.row(first+k).At > p.to }) - 1; k >= oldest; k-- {
		if placeAndTag := binary.BigEndian.Uint32(x.list[k*rowSize+8:]); !v.passes(int(placeAndTag>>16), uint16(placeAndTag)) { //nolint:gosec // its lower half
			continue
		}
		if x.signs != nil && binary.BigEndian.Uint64(x.signs[k*signSize:])&v.SignMask != v.Sign {
			continue
		}
		r := x.row(k)
		if r.At < from {
			break
		}
		from = visit(r)
	}
	return from
}

func (x *sealedIndex) blocks() int { return len(x.spans) / spanSize }

func (x *sealedIndex) block(i int) (at int64, first int) {
	return int64(get32(x.spans[i*spanSize:])), get16(x.spans[i*spanSize+4:])
}
