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
		if p := h.pairs[id]; p != nil && id != "" && id != ofAccount {
			out = append(out, event.Activity{ProfileID: id, DeliveredAt: p.deliveredAt.UTC(), FailedAt: p.failedAt.UTC()})
		}
	}
	return out
}
