package idfile

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// The index of a file is a compressed copy of the beginnings of its keys. Keys
// are hashes, so a key falls into one of about as many buckets as there are
// records, and all are equally full. Of a key in its bucket lowBits more are
// kept. How many keys each bucket has is written in unary: as many ones, and a
// zero. For every sampleStep buckets it is known how many keys are before them.
//
// That takes lowBits + 2.5 bits for each key, and a key that the file does not
// have is taken for one of it once in 2^lowBits.
const (
	lowBits    = 12
	lowMask    = 1<<lowBits - 1
	sampleStep = 64
)

// index finds the places of records by key.
type index struct {
	buckets uint64
	keys    uint32
	samples []uint32 // keys before each sampleStep-th bucket
	unary   []uint64
	lows    []byte // lowBits for each key: two of them in three bytes
}

// split gives the bucket of a key and what is kept of it there. Both rise with
// the key.
func split(key *[16]byte, buckets uint64) (bucket, low uint64) {
	v, _ := bits.Mul64(binary.BigEndian.Uint64(key[:8]), buckets<<lowBits)
	return v >> lowBits, v & lowMask
}

// indexSizes are the lengths of the parts of an index.
func indexSizes(buckets, keys uint64) (samples, unary, lows uint64) {
	return buckets/sampleStep + 1, (buckets+keys)/64 + 1, (keys + 1) / 2 * 3
}

// indexer makes an index of keys that come in order.
type indexer struct {
	index

	next uint64 // the bucket after the last one that has its zero
}

// newIndexer begins an index for about this many keys.
func newIndexer(buckets uint64) *indexer {
	return &indexer{index: index{buckets: max(1, buckets), samples: []uint32{0}}}
}

func (x *indexer) add(key *[16]byte) {
	bucket, low := split(key, x.buckets)
	x.close(bucket)
	at := x.next + uint64(x.keys)
	x.grow(at)
	x.unary[at/64] |= 1 << (at % 64)
	if x.keys%2 == 0 {
		x.lows = append(x.lows, byte(low), byte(low>>8), 0) //nolint:gosec // the parts are meant
	} else {
		n := len(x.lows)
		x.lows[n-2] |= byte(low << 4) //nolint:gosec // the lowest four bits
		x.lows[n-1] = byte(low >> 4)  //nolint:gosec // of lowBits
	}
	x.keys++
}

func (x *indexer) grow(at uint64) {
	for uint64(len(x.unary)) <= at/64 {
		x.unary = append(x.unary, 0)
	}
}

// close ends the buckets before this one.
func (x *indexer) close(bucket uint64) {
	for x.next < bucket {
		x.next++
		if x.next%sampleStep == 0 {
			x.samples = append(x.samples, x.keys)
		}
	}
}

// finish gives the index, whose parts have the lengths that indexSizes says.
func (x *indexer) finish() *index {
	x.close(x.buckets)
	x.grow(x.buckets + uint64(x.keys))
	x.samples, x.unary, x.lows = slices.Clone(x.samples), slices.Clone(x.unary), slices.Clone(x.lows) // without what they had to grow
	return &x.index
}

func (x *index) low(i uint64) uint64 {
	pair := binary.LittleEndian.Uint16(x.lows[i/2*3+i%2:])
	if i%2 == 0 {
		return uint64(pair) & lowMask
	}
	return uint64(pair) >> 4
}

// find gives the first record from place from on that may have the key.
// from is 0, or one more than what was found before.
func (x *index) find(key *[16]byte, from uint64) (place uint64, ok bool) {
	bucket, low := split(key, x.buckets)
	// The zeros before the bucket's part of unary are as many as buckets before it.
	at := bucket&^(sampleStep-1) + uint64(x.samples[bucket/sampleStep])
	word, skip := at/64, bucket%sampleStep
	zeros := ^x.unary[word] &^ (1<<(at%64) - 1)
	for n := uint64(bits.OnesCount64(zeros)); n < skip; n = uint64(bits.OnesCount64(zeros)) { //nolint:gosec // at most 64
		skip -= n
		word++
		zeros = ^x.unary[word]
	}
	if skip > 0 {
		for ; skip > 1; skip-- {
			zeros &= zeros - 1
		}
		at = word*64 + uint64(bits.TrailingZeros64(zeros)) + 1 //nolint:gosec // at most 64
	}
	for ; x.unary[at/64]&(1<<(at%64)) != 0; at++ {
		if place = at - bucket; place >= from && x.low(place) == low {
			return place, true
		}
	}
	return 0, false
}
