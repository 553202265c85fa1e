// Package bufpool keeps memory that every event would otherwise allocate anew. What is put back must
// not be referred to any more; when in doubt, such as after an error, leave it to the collector.
package bufpool

import "sync"

// MaxItems is the largest capacity of a slice that is used again.
const MaxItems = 4096

// maxExcess is how many times the room that was asked for a slice of Lists may have.
const maxExcess = 4

// Pool is a sync.Pool of one type. The zero value is ready.
type Pool[T any] struct{ pool sync.Pool }

// Get returns a value as it was put back, or a new one.
func (p *Pool[T]) Get() *T {
	if v, ok := p.pool.Get().(*T); ok {
		return v
	}
	return new(T)
}

// Put takes a value back.
func (p *Pool[T]) Put(v *T) { p.pool.Put(v) }

// Emptied returns s without its items, so that they can be collected, or nil if it is too large to keep.
func Emptied[S ~[]T, T any](s S) S {
	if cap(s) > MaxItems {
		return nil
	}
	clear(s)
	return s[:0]
}

// Lists is a pool of slices. The zero value is ready.
type Lists[T any] struct{ pool Pool[[]T] }

// Get returns an empty slice with room for n items. It is never far larger, or many small
// users could each hold what a large one has left.
func (l *Lists[T]) Get(n int) []T {
	if s := *l.pool.Get(); n <= cap(s) && cap(s) <= maxExcess*n {
		return s
	}
	return make([]T, 0, n)
}

// Put takes a slice back.
func (l *Lists[T]) Put(s []T) { l.pool.Put(new(Emptied(s))) }
