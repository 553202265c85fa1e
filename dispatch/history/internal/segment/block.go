package segment

import (
	"fmt"
	"math"

	"github.com/klauspost/compress/zstd"

	"example.com/belfry/dispatch/codec"
)

// BlockBytes is how much is compressed together. More would save little, and every read
// decompresses a whole block.
const BlockBytes = 64 << 10

// Record is what a segment stores. Times are Unix nanoseconds.
type Record struct {
	Made int64 // rises strictly within a segment
	// Head and Body are compressed apart, so that a list reads no Body.
	Head, Body []byte

	// Key and Values go to the index. Blocks do not have them.
	Key    Key
	Values []uint32
}

// Key is what a record is found by.
type Key struct {
	Account uint64
	At      int64 // its place in the account's list
	Event   uint32
	Tag     uint16
	Sign    uint64 // like Tag, it only rules records out
}

// blockHead begins a block: the number of its records, when the first and the last were
// made, and the size of the compressed heads.
const blockHead = 2 + 8 + 8 + 4

// draft is a block that is being filled.
type draft struct {
	heads, bodies []byte
	count         int
	first, last   int64
}

func (d *draft) add(r *Record) {
	if d.count == 0 {
		d.first, d.last = r.Made, r.Made
	}
	d.heads = codec.AppendCount(codec.AppendBytes(codec.AppendCount(d.heads, int(r.Made-d.last)), r.Head), len(r.Body))
	d.bodies = append(d.bodies, r.Body...)
	d.count, d.last = d.count+1, r.Made
}

func (d *draft) size() int { return len(d.heads) + len(d.bodies) }

func (d *draft) frame(b []byte, z *zstd.Encoder) []byte {
	b = put32(put64(put64(put16(beginFrame(b, kindBlock), d.count), d.first), d.last), 0)
	b = z.EncodeAll(d.heads, b)
	put32(b[:frameHead+blockHead-4], len(b)-frameHead-blockHead)
	return endFrame(z.EncodeAll(d.bodies, b))
}

// Block is a run of records. It is not safe for concurrent use.
type Block struct {
	// First is the place of the first record in its segment.
	First int
	// Size is about how much memory it takes once a Body has been read.
	Size int

	records []stored
	packed  []byte // the bodies; nil once they are decompressed
	bodies  []byte
	decoder *zstd.Decoder
}

type stored struct {
	made     int64
	head     []byte
	from, to int // of the body
}

func decodeBlock(body []byte, z *zstd.Decoder) (*Block, error) {
	if len(body) < blockHead || get32(body[blockHead-4:]) > len(body)-blockHead {
		return nil, ErrDamaged
	}
	end := blockHead + get32(body[blockHead-4:])
	heads, err := z.DecodeAll(body[blockHead:end], nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	b := &Block{records: make([]stored, get16(body)), packed: body[end:], decoder: z}
	r, last := codec.NewReader(heads), stored{made: get64(body[2:])}
	for i := range b.records {
		last = stored{made: last.made + int64(r.Int(math.MaxInt)), head: r.View(maxFrame), from: last.to, to: last.to + r.Int(maxFrame)}
		b.records[i] = last
	}
	if err := r.Done(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	b.Size = len(body) + len(heads) + last.to
	return b, nil
}

// End is the place behind the last record.
func (b *Block) End() int { return b.First + len(b.records) }

// Head returns a record without its Body.
func (b *Block) Head(place int) (made int64, head []byte) {
	r := &b.records[place-b.First]
	return r.made, r.head
}

// Body returns the Body of a record, which must not be changed.
func (b *Block) Body(place int) (body []byte, err error) {
	r := &b.records[place-b.First]
	if r.from == r.to {
		return nil, nil
	}
	if b.packed != nil {
		if b.bodies, err = b.decoder.DecodeAll(b.packed, nil); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		b.packed = nil
	}
	if r.to > len(b.bodies) {
		return nil, ErrDamaged
	}
	return b.bodies[r.from:r.to:r.to], nil
}
