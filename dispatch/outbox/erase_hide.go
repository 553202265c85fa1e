package outbox

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Running reports whether a running erasure selects an event. An error says that this node
// cannot tell yet. It is called for every delivery.
type Running func(e *event.Event, acceptedAt time.Time) (bool, error)

// Hide makes known the erasures whose events have yet to be removed.
func (set *Set) Hide(r Running) { set.erasing.running.Store(&r) }

// Hidden asks what Hide was given. Such an event must be neither shown nor sent.
func (set *Set) Hidden(e *event.Event, acceptedAt time.Time) (bool, error) {
	//mutant:erased-only-when-dropped
	if r := set.erasing.running.Load(); r != nil {
		return (*r)(e, acceptedAt)
	}
	return false, nil
}

// Erased reports whether one of ds, which are of one Take, has been erased since, or may be
// Hidden. It takes no lock before the first erasure.
func (set *Set) Erased(ds []Delivery) bool {
	for i := range ds { // first: when they are no longer hidden, they are gone
		if hidden, err := set.Hidden(&ds[i].Event, ds[i].AcceptedAt); hidden || err != nil {
			return true
		}
	}
	s := set.Store(ds[0].Group)
	if s.erasures.Load() == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range ds {
		if !s.st.known(deliveryKey(ds[i].ID)) {
			return true
		}
	}
	return false
}
