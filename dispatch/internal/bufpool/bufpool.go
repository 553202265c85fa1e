// Package bufpool pools the buffers and structs that every event would otherwise allocate. Nothing may refer
// to a value after it is put back; when in doubt, such as after an error, leave it to the garbage collector.
package bufpool

import "sync"

// MaxItems is the largest capacity of a slice that is used again.
const MaxItems = 4096

// maxExcess is the largest factor by which the capacity of a slice from Lists.Get exceeds the requested one.
const maxExcess = 4

// Pool is a sync.Pool of one type. The zero value is ready.
type Pool[T any] struct{ pool sync.Pool }

// Get returns a pooled value, which is not reset, or a new one.
func (p *Pool[T]) Get() *T {
	if v, ok := p.pool.Get().(*T); ok {
		return v
	}
	return new(T)
}

// Put returns v to the pool.
func (p *Pool[T]) Put(v *T) { p.pool.Put(v) }

// Emptied zeroes the items of s, so that what they point to can be collected, and returns s with length 0. It
// returns nil if the capacity exceeds MaxItems.
func Emptied[S ~[]T, T any](s S) S {
	if cap(s) > MaxItems {
		return nil
	}
	clear(s)
	return s[:0]
}

// Lists is a pool of slices. The zero value is ready.
type Lists[T any] struct{ pool Pool[[]T] }

// Get returns an empty slice with a capacity of at least n. The capacity is never far larger, or many small
// requests could each hold a large slice.
func (l *Lists[T]) Get(n int) []T {
	if s := *l.pool.Get(); n <= cap(s) && cap(s) <= maxExcess*n {
		return s
	}
	return make([]T, 0, n)
}

// Put empties s and returns it to the pool.
func (l *Lists[T]) Put(s []T) { l.pool.Put(new(Emptied(s))) }
