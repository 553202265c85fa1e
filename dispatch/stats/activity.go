package stats

import (
	"maps"
	"slices"

	"example.com/belfry/dispatch/event"
)

// Activity returns the last delivery and failure of the given profiles, or of all of
// the account's if none is given. Unlike the counts it does not end with Window.
func (r *Recorder) Activity(account string, profileIDs []string) (out []event.Activity) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.accounts[account]
	if h == nil {
		return nil
	}
	if len(profileIDs) == 0 {
		profileIDs = slices.Collect(maps.Keys(h.pairs))
	}
	for _, id := range profileIDs {
		if e := h.pairs[id]; e != nil && id != "" && id != ofAccount {
			p := e.Value.(*pair)
			out = append(out, event.Activity{ProfileID: id, DeliveredAt: p.deliveredAt.UTC(), FailedAt: p.failedAt.UTC()})
		}
	}
	return out
}

// inUse is the pair of the last call of slot. The caller holds mu.
func (r *Recorder) inUse() *pair { return r.order.Front().Value.(*pair) }
