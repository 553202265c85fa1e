// Package codec provides the length-prefixed binary encoding of outbox commands, rows on
// disk and history records. The Append functions write values, and a [Reader] reads them.
//
// Every value has exactly one encoding, so equal values give equal bytes. The Reader
// rejects any other form.
package codec

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// ErrMalformed is the error of a reader whose input is not canonical,
// truncated, or longer than what was read.
var ErrMalformed = errors.New("malformed encoding")

// AppendString appends s with its length.
func AppendString(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// AppendBytes appends p with its length.
func AppendBytes(b, p []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(p)))
	return append(b, p...)
}

// AppendUint appends an unsigned number of variable length.
func AppendUint(b []byte, v uint64) []byte { return binary.AppendUvarint(b, v) }

// AppendCount appends a length or count, which is never negative.
func AppendCount(b []byte, n int) []byte { return binary.AppendUvarint(b, uint64(max(n, 0))) }

// AppendBool appends one byte, 0 or 1.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// AppendTime appends t to the nanosecond. The location is not kept.
func AppendTime(b []byte, t time.Time) []byte {
	b = binary.AppendVarint(b, t.Unix())
	return AppendCount(b, t.Nanosecond())
}

// Reader reads what the Append functions wrote. The first error sticks and
// every later read returns zero values; look at it once with Done. The zero
// Reader is at the end of an empty input.
type Reader struct {
	b   []byte
	err error
}

// NewReader reads from b. Nothing that is read shares memory with b.
func NewReader(b []byte) *Reader { return &Reader{b: b} }

// Done returns ErrMalformed when anything went wrong or input is left over.
func (r *Reader) Done() error {
	if r.err == nil && len(r.b) != 0 {
		r.err = ErrMalformed
	}
	return r.err
}

// Failed reports whether a read went wrong already.
func (r *Reader) Failed() bool { return r.err != nil }

// More reports whether there is input left and nothing went wrong.
func (r *Reader) More() bool { return r.err == nil && len(r.b) > 0 }

// Fail makes the reader fail: for values that are out of their range.
func (r *Reader) Fail() {
	r.err = ErrMalformed
	r.b = nil
}

// Uint reads an unsigned number. A longer form than the shortest is refused.
func (r *Reader) Uint() uint64 {
	v, n := binary.Uvarint(r.b)
	if r.err != nil || n <= 0 || n > 1 && r.b[n-1] == 0 {
		r.Fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

// Int reads an unsigned number that must be at most limit.
func (r *Reader) Int(limit int) int {
	v := r.Uint()
	if v > uint64(max(limit, 0)) {
		r.Fail()
		return 0
	}
	return int(v) //nolint:gosec // bounded by limit, which is an int
}

// Count reads the number of items that follow. Every item takes at least one
// byte, so a count beyond the rest of the input is refused before anything is
// allocated for it.
func (r *Reader) Count() int { return r.Int(len(r.b)) }

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if r.err != nil || len(r.b) == 0 {
		r.Fail()
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

// Bool reads one byte that must be 0 or 1.
func (r *Reader) Bool() bool {
	v := r.Byte()
	if v > 1 {
		r.Fail()
	}
	return v == 1
}

// take returns the next n bytes of the input itself.
func (r *Reader) take(n int) []byte {
	if r.err != nil || n < 0 || n > len(r.b) {
		r.Fail()
		return nil
	}
	v := r.b[:n]
	r.b = r.b[n:]
	return v
}

// String reads a string of at most limit bytes.
func (r *Reader) String(limit int) string { return string(r.take(r.Int(limit))) }

// Bytes reads a copy of a byte slice of at most limit bytes; nil when empty.
func (r *Reader) Bytes(limit int) []byte {
	v := r.take(r.Int(limit))
	if len(v) == 0 {
		return nil
	}
	return append(make([]byte, 0, len(v)), v...)
}

// View is Bytes without the copy: the result is a part of what is being read.
func (r *Reader) View(limit int) []byte { return r.take(r.Int(limit)) }

// Fixed fills dst.
func (r *Reader) Fixed(dst []byte) { copy(dst, r.take(len(dst))) }

// Time reads a time, in UTC.
func (r *Reader) Time() time.Time {
	sec, n := binary.Varint(r.b)
	if r.err != nil || n <= 0 || n > 1 && r.b[n-1] == 0 {
		r.Fail()
		return time.Time{}
	}
	r.b = r.b[n:]
	nsec := r.Int(int(time.Second) - 1)
	if r.err != nil {
		return time.Time{}
	}
	return time.Unix(sec, int64(nsec)).UTC()
}

// AppendLists appends three lists of strings as one list, with an empty string as the separator. Only the
// third list may contain empty strings. Trailing empty lists take no space, so the first list alone is
// encoded like a plain list.
func AppendLists(b []byte, first, second, third []string) []byte {
	between := []string{""}
	parts := [][]string{first, between, second, between, third}
	for len(parts) > 1 && len(parts[len(parts)-1]) == 0 {
		parts = parts[:len(parts)-2]
	}
	n := 0
	for _, part := range parts {
		n += len(part)
	}
	b = AppendCount(b, n)
	for _, part := range parts {
		for _, s := range part {
			b = AppendString(b, s)
		}
	}
	return b
}

// Lists is the inverse of AppendLists, for strings of at most limit bytes.
func (r *Reader) Lists(limit int) (first, second, third []string) {
	for n := r.Count(); n > 0 && !r.Failed(); n-- {
		first = append(first, r.String(limit))
	}
	first, second = cutList(first)
	second, third = cutList(second)
	return first, second, third
}

// cutList splits a list at its first empty string, unless that string is the last item.
func cutList(list []string) (before, after []string) {
	switch i := slices.Index(list, ""); i {
	case -1, len(list) - 1:
		return list, nil
	case 0:
		return nil, list[1:]
	default:
		return list[:i:i], list[i+1:]
	}
}
