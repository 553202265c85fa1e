package dense

// ageSlack is how many stale elements a list may keep beyond the number of its
// live ones.
const ageSlack = 16

// AgeList is a queue, oldest first, whose elements can become stale anywhere.
// Stale ones are dropped from the front at once and from the middle when there
// are many. Its methods never overwrite an element, so what Rest returned can
// be read without the lock. They call stale once for each element that they drop.
type AgeList[T any] struct {
	items []T
	head  int
	live  int
}

// Len returns the number of live elements.
func (q *AgeList[T]) Len() int { return q.live }

// Replace replaces the elements by the same live ones in another order.
func (q *AgeList[T]) Replace(live []T) { q.items, q.head = live, 0 }

// Push appends a live element.
func (q *AgeList[T]) Push(v T) {
	q.items = append(q.items, v)
	q.live++
}

// First returns the oldest live element, or the zero T.
func (q *AgeList[T]) First() (v T) {
	if q.head < len(q.items) {
		v = q.items[q.head]
	}
	return v
}

// Dropped records that one element became stale.
func (q *AgeList[T]) Dropped(stale func(T) bool) {
	q.live--
	for q.head < len(q.items) && stale(q.items[q.head]) {
		q.head++
	}
	if len(q.items)-q.live <= q.live+ageSlack {
		return
	}
	var kept []T
	if q.live > 0 {
		kept = make([]T, 0, q.live+q.live/4)
	}
	for _, v := range q.items[q.head:] {
		if !stale(v) {
			kept = append(kept, v)
		}
	}
	q.items, q.head = kept, 0
}

// Rest returns the elements from the oldest live one on; stale ones may be
// among them.
func (q *AgeList[T]) Rest() []T { return q.items[q.head:len(q.items):len(q.items)] }

// Gather replaces the first n elements of Rest by live, the live ones among them. Unlike the other
// methods it overwrites elements.
func (q *AgeList[T]) Gather(n int, live []T) {
	from := q.head + n - len(live)
	copy(q.items[from:], live)
	clear(q.items[q.head:from])
	q.head = from
}
