package fsm

import (
	"reflect"

	"example.com/belfry/fsm/model"
)

// storedRouting returns a routing mode as it is stored: ALL is empty, as in the rows of every release.
func storedRouting(r model.Routing) model.Routing {
	if r == model.RoutingAll {
		return ""
	}
	return r
}

// isolateListener keeps a new subscription of a temporary profile out of the default group, where it
// would take events from the real receivers. "belfry listen" of release 0.3 sets no group.
func (t *txn) isolateListener(s *model.Subscription) {
	if a, _ := accounts.get(t.tx, key(s.Account)); a.Routing == model.RoutingBest && s.GroupID == "" {
		if p, _ := t.referredProfile(*s); p.Temporary {
			s.GroupID = p.ID
		}
	}
}

// sameRouting reports whether two versions of a subscription give the same events to the same profile.
func sameRouting(a, b model.Subscription) bool {
	a.Name, a.Rerouted, a.Meta = b.Name, b.Rerouted, b.Meta
	return reflect.DeepEqual(a, b)
}
