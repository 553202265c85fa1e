package segment

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
)

// MaxRecords is how many records a segment holds, so that a place takes two bytes.
const MaxRecords = math.MaxUint16

// Row is a record in the list of its account.
type Row struct {
	At    int64
	Place int
	Tag   uint16
}

// Sieve rules out records without reading them. The zero value lets all pass.
type Sieve struct {
	Places *Places // from Segment.Values; nil: all
	// The bits of a record's Tag and Sign that a mask has must be these. Segments up to release 0.5 have no signs,
	// and their records pass.
	TagMask, Tag   uint16
	SignMask, Sign uint64
}

func (v *Sieve) passes(place int, tag uint16) bool {
	return (v.Places == nil || v.Places.Has(place)) && tag&v.TagMask == v.Tag
}

// Use is an account's part of a segment.
type Use struct {
	Account uint64
	Bytes   int64
	Newest  Row
	Tags    uint16 // the bits that all its records have
}

// index finds records.
type index interface {
	// events appends the places of the records with a Key.Event.
	events(places []int, hash uint32) []int
	// values appends the blocks that have a value.
	values(blocks []int, hash uint32) []int
	// rows passes on those of an account, or of all, that lie in [from, to] and pass a sieve. It skips those
	// before the time that visit returns.
	rows(account *uint64, from, to int64, v *Sieve, visit func(Row) (from int64))
	blocks() int
	// block returns where a block begins in the file, and the place of its first record.
	block(i int) (at int64, first int)
}

// openIndex is the index of a segment that is not sealed. It has no pointers for the garbage
// collector to follow.
type openIndex struct {
	spans   []span // of all blocks that are whole
	indexed int    // how many of them the rest covers

	keys    []Key
	last    map[uint32]uint16 // by Key.Event: its last place, plus one
	earlier []uint16          // by place: the one before with the same Key.Event, likewise
	hashes  []uint64          // value << 16 | block
	ends    []int             // by block: where its hashes end
	weights map[uint64]int64  // bytes by account
}

type span struct {
	at    int64
	first int
}

func newOpenIndex() *openIndex {
	return &openIndex{last: map[uint32]uint16{}, weights: map[uint64]int64{}}
}

// add indexes the next block. It sorts values.
func (x *openIndex) add(keys []Key, values []uint32) {
	for _, k := range keys {
		x.keys, x.earlier = append(x.keys, k), append(x.earlier, x.last[k.Event])
		x.last[k.Event] = uint16(len(x.keys)) //nolint:gosec // at most MaxRecords
	}
	slices.Sort(values)
	for _, v := range slices.Compact(values) {
		x.hashes = append(x.hashes, uint64(v)<<16|uint64(x.indexed)) //nolint:gosec // at most MaxRecords
	}
	x.ends = append(x.ends, len(x.hashes))
	x.indexed++
}

func (x *openIndex) events(places []int, hash uint32) []int {
	from := len(places)
	for p := x.last[hash]; p > 0; p = x.earlier[p-1] {
		places = append(places, int(p-1))
	}
	slices.Reverse(places[from:])
	return places
}

func (x *openIndex) values(blocks []int, hash uint32) []int {
	from := 0
	for block, end := range x.ends {
		if _, has := slices.BinarySearch(x.hashes[from:end], uint64(hash)<<16|uint64(block)); has {
			blocks = append(blocks, block)
		}
		from = end
	}
	return blocks
}

func (x *openIndex) rows(account *uint64, from, to int64, v *Sieve, visit func(Row) int64) {
	for place := len(x.keys) - 1; place >= 0; place-- {
		k := &x.keys[place]
		if v.passes(place, k.Tag) && k.Sign&v.SignMask == v.Sign && (account == nil || k.Account == *account) && from <= k.At && k.At <= to {
			from = visit(Row{At: k.At, Place: place, Tag: k.Tag})
		}
	}
}

func (x *openIndex) blocks() int { return len(x.spans) }

func (x *openIndex) block(i int) (at int64, first int) { return x.spans[i].at, x.spans[i].first }

// indexBytes is what the index will take in the file, apart from the accounts.
func (x *openIndex) indexBytes() int64 {
	return int64(len(x.keys)*(pairSize+rowSize+signSize) + len(x.hashes)*pairSize + len(x.spans)*(spanSize+timesSize))
}

// signsFrame encodes the signs of the records in an order, and the times of each block. It returns nil without signs.
func (x *openIndex) signsFrame(order []int) []byte {
	if !slices.ContainsFunc(x.keys, func(k Key) bool { return k.Sign != 0 }) {
		return nil
	}
	b := beginFrame(nil, kindSigns)
	for _, place := range order {
		b = binary.BigEndian.AppendUint64(b, x.keys[place].Sign)
	}
	for i, sp := range x.spans {
		end := len(x.keys)
		if i+1 < len(x.spans) {
			end = x.spans[i+1].first
		}
		byTime := func(a, b Key) int { return cmp.Compare(a.At, b.At) }
		b = put64(put64(b, slices.MinFunc(x.keys[sp.first:end], byTime).At), slices.MaxFunc(x.keys[sp.first:end], byTime).At)
	}
	return endFrame(b)
}

// frames encodes the signs, if there are any, and the index of a segment whose blocks end at s.Size.
func (x *openIndex) frames(s Summary) []byte {
	b := beginFrame(make([]byte, 0, x.indexBytes()+int64(len(x.weights)*useSize+frameHead+trailerSize)), kindIndex)
	events, order := make([]uint64, len(x.keys)), make([]int, len(x.keys))
	for place, k := range x.keys {
		events[place], order[place] = uint64(k.Event)<<16|uint64(place), place
	}
	for _, pairs := range [][]uint64{events, slices.Clone(x.hashes)} {
		slices.Sort(pairs)
		for _, p := range pairs {
			b = put16(put32(b, int(p>>16)), int(p&math.MaxUint16))
		}
	}
	slices.SortFunc(order, func(i, j int) int {
		if a, b := &x.keys[i], &x.keys[j]; a.Account != b.Account {
			return cmp.Compare(a.Account, b.Account)
		} else if a.At != b.At {
			return cmp.Compare(a.At, b.At)
		}
		return i - j
	})
	signs := x.signsFrame(order)
	s.Size += int64(len(signs))
	var uses []byte
	tags := math.MaxUint16
	for i, place := range order {
		k := &x.keys[place]
		b, tags = put16(put16(put64(b, k.At), place), int(k.Tag)), tags&int(k.Tag)
		if i+1 == len(order) || x.keys[order[i+1]].Account != k.Account {
			uses = put16(put16(put32(put64(uses, int64(k.Account)), int(x.weights[k.Account])+useSize), i+1), tags) //nolint:gosec // a hash
			tags = math.MaxUint16
		}
	}
	b = append(b, uses...)
	for _, sp := range x.spans {
		b = put16(put32(b, int(sp.at)), sp.first)
	}
	return append(signs, endFrame(appendTrailer(b, s, len(x.hashes), len(uses)/useSize))...)
}
