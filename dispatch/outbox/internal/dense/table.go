// Package dense has the outbox's containers for millions of small values. They take little memory, and
// none of the garbage collector's time if the values have no pointers.
package dense

import "encoding/binary"

// Key identifies a value of a Table. It must be a hash.
type Key [16]byte

// Half returns the first half of the key.
func (k Key) Half() uint64 { return binary.BigEndian.Uint64(k[:8]) }

// named is a pointer to a value that has a key.
type named[T any] interface {
	*T
	Name() Key
}

const tableChunk = 4096 // values

// Table is a hash map for values without pointers: chunks that the garbage
// collector does not scan, and an index of 4 bytes per entry that is a third to
// three quarters full. A value keeps its place until it is released. The zero
// Table is empty.
type Table[T any, P named[T]] struct {
	chunks []*[tableChunk]T
	free   []uint32
	top    uint32 // places ever used
	// index maps keys to places plus one, with linear probing. Keys are hashes,
	// so half of one serves as hash.
	index []uint32
	live  int // values in the index
}

// Len returns how many keys are in the index.
func (t *Table[T, P]) Len() int { return t.live }

// Top returns how many places were ever used. All places are below it.
func (t *Table[T, P]) Top() uint32 { return t.top }

// At returns the value at a place.
func (t *Table[T, P]) At(place uint32) *T { return &t.chunks[place/tableChunk][place%tableChunk] }

func (t *Table[T, P]) nameAt(place uint32) Key { return P(t.At(place)).Name() }

// find returns the entry of the index for k, or the empty one where k belongs.
func (t *Table[T, P]) find(k Key) (i int, found bool) {
	if len(t.index) == 0 {
		return 0, false
	}
	mask := len(t.index) - 1
	for i = int(k.Half()) & mask; t.index[i] != 0; i = (i + 1) & mask { //nolint:gosec // masked
		if t.nameAt(t.index[i]-1) == k {
			return i, true
		}
	}
	return i, false
}

// Place returns the place of a key's value.
func (t *Table[T, P]) Place(k Key) (place uint32, ok bool) {
	i, ok := t.find(k)
	if !ok {
		return 0, false
	}
	return t.index[i] - 1, true
}

// Add stores a value whose key is not in use.
func (t *Table[T, P]) Add(v T) (place uint32) {
	if 4*(t.live+1) > 3*len(t.index) {
		t.grow()
	}
	if n := len(t.free); n > 0 {
		place, t.free = t.free[n-1], t.free[:n-1]
	} else {
		place = t.top
		t.top++
		if int(place/tableChunk) == len(t.chunks) {
			t.chunks = append(t.chunks, new([tableChunk]T))
		}
	}
	*t.At(place) = v
	i, _ := t.find(P(&v).Name())
	t.index[i] = place + 1
	t.live++
	return place
}

func (t *Table[T, P]) grow() {
	old := t.index
	t.index = make([]uint32, max(1024, 2*len(old)))
	for _, e := range old {
		if e != 0 {
			i, _ := t.find(t.nameAt(e - 1))
			t.index[i] = e
		}
	}
}

// Unlist removes a key from the index and closes the gap. The place stays in
// use.
func (t *Table[T, P]) Unlist(k Key) {
	i, ok := t.find(k)
	if !ok {
		return
	}
	mask := len(t.index) - 1
	t.index[i] = 0
	for j := (i + 1) & mask; t.index[j] != 0; j = (j + 1) & mask {
		home := int(t.nameAt(t.index[j]-1).Half()) & mask //nolint:gosec // masked
		if (j-home)&mask >= (j-i)&mask {
			t.index[i], t.index[j] = t.index[j], 0
			i = j
		}
	}
	t.live--
}

// Release frees the place of a value that is no longer in the index.
func (t *Table[T, P]) Release(place uint32) {
	var zero T
	*t.At(place) = zero
	t.free = append(t.free, place)
	if len(t.free) == int(t.top) {
		*t = Table[T, P]{}
	}
}
