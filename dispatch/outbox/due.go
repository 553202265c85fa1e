package outbox

import "time"

// NextDue returns the time before which Take hands out nothing of a lane, without taking anything. It
// may be in the past. ok is false if no delivery of the lane is due or has a time to wait for.
func (set *Set) NextDue(k LaneKey) (due time.Time, ok bool) {
	var first int64
	for _, s := range set.Of(k.Account) {
		if at, has := s.nextDue(k); has && (!ok || at < first) {
			first, ok = at, true
		}
	}
	return time.Unix(0, first).UTC(), ok
}

func (s *Store) nextDue(k LaneKey) (at int64, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.st.lanes[k.Partition][laneName{k.Account, k.Destination}]
	if l == nil {
		return 0, false
	}
	if l.order == OrderStrict {
		s.st.sortLane(l)
		if first := l.all.First(); first != nil {
			return first.when.dueAt(), true
		}
	}
	l.tidy()
	if l.out > 0 || l.parked.live > 0 || l.head < len(l.fifo) {
		return 0, true
	}
	for _, h := range l.retry {
		if len(h) > 0 && (!ok || h[0].at < at) {
			at, ok = h[0].at, true
		}
	}
	return at, ok
}

// Queued returns how many deliveries of a lane are in flight or could be sent: all but the retries that are due
// after now.
func (set *Set) Queued(k LaneKey, now time.Time) (n int) {
	for _, s := range set.Of(k.Account) {
		s.mu.Lock()
		if l := s.st.lanes[k.Partition][laneName{k.Account, k.Destination}]; l != nil {
			n += l.live() - l.retry[1].after(unixNano(now))
		}
		s.mu.Unlock()
	}
	return max(0, n)
}

// after counts the entries that are due later than now. A few may be stale.
func (h *retryHeap) after(now int64) (n int) {
	for _, e := range *h {
		if e.at > now {
			n++
		}
	}
	return n
}
