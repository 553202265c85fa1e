package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/datafile"
)

// magic begins the first frame of a file.
const magic = "belfry-history-1"

// A frame is its kind, the length of its body, a checksum of kind and body, and the body.
const (
	kindHeader = 'H'
	kindBlock  = 'B'
	kindSigns  = 'S'
	kindIndex  = 'I'

	frameHead = 1 + 4 + 4
	// maxFrame is above the largest payload and request body together.
	maxFrame = 256 << 20
)

func checksum(kind byte, body []byte) uint32 {
	return crc32.Update(uint32(kind), crc32.MakeTable(crc32.Castagnoli), body)
}

// beginFrame leaves room for what endFrame fills in.
func beginFrame(b []byte, kind byte) []byte { return append(b[:0], kind, 0, 0, 0, 0, 0, 0, 0, 0) }

func endFrame(b []byte) []byte {
	put32(b[:1], len(b)-frameHead)
	binary.BigEndian.PutUint32(b[5:], checksum(b[0], b[frameHead:]))
	return b
}

// errShort means that a frame goes on beyond the end of the file.
var errShort = fmt.Errorf("%w: it ends inside a frame", ErrDamaged)

// readFrame reads the frame at an offset. next is also set if only the checksum is wrong.
func readFrame(f io.ReaderAt, at, size int64) (kind byte, body []byte, next int64, err error) {
	var head [frameHead]byte
	if at+frameHead > size {
		return 0, nil, 0, errShort
	}
	if err := readAt(f, head[:], at); err != nil {
		return 0, nil, 0, err
	}
	n := get32(head[1:])
	if next = at + frameHead + int64(n); next > size || n > maxFrame {
		return head[0], nil, 0, errShort
	}
	body = make([]byte, n)
	if err := readAt(f, body, at+frameHead); err != nil {
		return 0, nil, 0, err
	}
	if checksum(head[0], body) != binary.BigEndian.Uint32(head[5:]) {
		return head[0], nil, next, fmt.Errorf("%w: wrong checksum at byte %d", ErrDamaged, at)
	}
	return head[0], body, next, nil
}

func readAt(f io.ReaderAt, b []byte, at int64) error {
	_, err := f.ReadAt(b, at)
	if err == nil || datafile.Lacking(err) != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// Origin says who recorded a segment.
type Origin struct {
	Node string
	Log  string // the node's folder, which a replacement does not have
}

func headerFrame(o Origin) []byte {
	return endFrame(codec.AppendString(codec.AppendString(append(beginFrame(nil, kindHeader), magic...), o.Node), o.Log))
}

func decodeHeader(body []byte) (o Origin, err error) {
	r := codec.NewReader(body)
	var got [len(magic)]byte
	r.Fixed(got[:])
	o = Origin{Node: r.String(math.MaxUint16), Log: r.String(math.MaxUint16)}
	if string(got[:]) != magic || r.Done() != nil {
		return Origin{}, errors.Join(ErrDamaged, codec.ErrMalformed)
	}
	return o, nil
}

// The numbers below are bounded by MaxRecords and maxFrame, or are times.

func put16(b []byte, v int) []byte   { return binary.BigEndian.AppendUint16(b, uint16(v)) } //nolint:gosec // see above
func put32(b []byte, v int) []byte   { return binary.BigEndian.AppendUint32(b, uint32(v)) } //nolint:gosec // see above
func put64(b []byte, v int64) []byte { return binary.BigEndian.AppendUint64(b, uint64(v)) } //nolint:gosec // see above
func get16(b []byte) int             { return int(binary.BigEndian.Uint16(b)) }
func get32(b []byte) int             { return int(binary.BigEndian.Uint32(b)) }
func get64(b []byte) int64           { return int64(binary.BigEndian.Uint64(b)) } //nolint:gosec // see above
