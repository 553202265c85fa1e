package outbox

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// Running reports whether a running erasure selects an event. It returns an error if this node cannot tell
// yet. It is called for every delivery.
type Running func(e *event.Event, acceptedAt time.Time) (bool, error)

// Hide registers the function that recognises the events of running erasures, so that they are hidden before
// they are removed.
func (set *Set) Hide(r Running) { set.erasing.running.Store(&r) }

// Hidden reports whether a running erasure selects an event, by calling the function registered with Hide.
// Such an event must be neither shown nor sent.
func (set *Set) Hidden(e *event.Event, acceptedAt time.Time) (bool, error) {
	//mutant:erased-only-when-dropped
	if r := set.erasing.running.Load(); r != nil {
		return (*r)(e, acceptedAt)
	}
	return false, nil
}

// Erased reports whether one of ds, which come from one Take, has been erased since, or may be selected by a
// running erasure. It takes no lock before the first erasure.
func (set *Set) Erased(ds []Delivery) bool {
	for i := range ds { // checked first: an event stops being hidden only after its removal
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
