package outbox

// TakeAhead hands out the deliveries of a lane with OrderStrict that follow those that are taken
// in a group, as far as they are in no request yet. It is not their turn: the caller may bundle
// them, and must release them instead of sending them. Only Limit and MaxBytes of o count.
func (set *Set) TakeAhead(group int, k LaneKey, o TakeOptions) ([]Delivery, error) {
	s := set.Store(group)
	s.mu.Lock()
	t := taking{st: s.st, lane: s.st.laneFor(k, OrderStrict), o: TakeOptions{Limit: o.Limit, MaxBytes: o.MaxBytes, Order: OrderStrict}}
	var copies []rowCopy
	if t.lane != nil {
		t.ahead()
		copies = t.copies(nil)
	}
	s.mu.Unlock()
	b, err := s.handOut(Batch{}, t.rows, copies)
	inGroup(group, b.Deliveries)
	return b.Deliveries, err
}

func (t *taking) ahead() {
	t.surface(t.lane.out + t.o.Limit)
	for _, r := range t.lane.all.Rest() {
		if r.stale() || r.flags&taken != 0 {
			continue
		}
		if t.full() || !r.unassigned() || t.behindParked(r) {
			return
		}
		t.add(r)
	}
}
