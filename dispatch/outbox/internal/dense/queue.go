package dense

import "slices"

// Queue is a queue of pointers that releases memory as it drains.
type Queue[T any] struct {
	items []*T
	head  int
}

// Push appends an element.
func (q *Queue[T]) Push(v *T) { q.items = append(q.items, v) }

// Len returns the number of elements.
func (q *Queue[T]) Len() int { return len(q.items) - q.head }

// First returns the oldest element. The queue must not be empty.
func (q *Queue[T]) First() *T { return q.items[q.head] }

// Pop removes and returns the oldest element.
func (q *Queue[T]) Pop() *T {
	v := q.items[q.head]
	q.items[q.head] = nil
	q.head++
	if q.head > 64 && q.head > len(q.items)/2 {
		q.compact()
	}
	return v
}

// DeleteFunc removes the elements for which del returns true.
func (q *Queue[T]) DeleteFunc(del func(*T) bool) {
	q.compact()
	q.items = slices.DeleteFunc(q.items, del)
}

func (q *Queue[T]) compact() {
	q.items, q.head = append(make([]*T, 0, q.Len()), q.items[q.head:]...), 0
}
