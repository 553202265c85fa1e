package api

import (
	"context"
	"maps"
	"slices"

	"example.com/belfry/dispatch/event"
)

// Activities says when profiles last took a delivery and last failed.
type Activities interface {
	// Activity asks all nodes about the given profiles, or about all of the account's if
	// none is given, and names the nodes that did not answer.
	Activity(ctx context.Context, account string, profileIDs []string) (latest map[string]event.Activity, unreachable []string)
}

// askActivity starts to ask the nodes, so that one that hangs is waited for only once.
// add waits for the answers and adds them to the states.
func (h *destinationHandler) askActivity(ctx context.Context, account string, profileIDs []string) (add func(*event.DestinationStates)) {
	var latest map[string]event.Activity
	done := make(chan struct{})
	go func() {
		defer close(done)
		if h.activities != nil {
			// The states name the nodes that are away; one of an earlier release is not.
			latest, _ = h.activities.Activity(ctx, account, profileIDs)
		}
	}()
	return func(st *event.DestinationStates) {
		<-done
		for _, id := range slices.Sorted(maps.Keys(latest)) {
			st.Activity = append(st.Activity, latest[id])
		}
	}
}
