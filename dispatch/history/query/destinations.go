package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
)

type destinationsQuery struct {
	Account    string   `json:"account"`
	ProfileIDs []string `json:"profileIds"`
}

// Destinations gathers the states. This node counts as one that did not answer
// when its dispatcher has not in time.
func (s *Service) Destinations(ctx context.Context, account string, profileIDs []string) (event.DestinationStates, error) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	var st event.DestinationStates
	q := destinationsQuery{account, profileIDs}
	st.Unreachable = gather(ctx, s, methodDestinations, q, func(found []event.DestinationState) {
		st.Destinations = append(st.Destinations, found...)
	})
	own, err := s.serveDestinations(ctx, q)
	if err != nil {
		st.Unreachable = append(st.Unreachable, s.o.NodeID)
		slices.Sort(st.Unreachable)
	}
	st.Destinations = append(st.Destinations, own...)
	slices.SortFunc(st.Destinations, func(a, b event.DestinationState) int {
		return cmp.Or(cmp.Compare(a.ProfileID, b.ProfileID), cmp.Compare(a.NodeID, b.NodeID))
	})
	return st, nil
}

// serveDestinations returns the states of the webhooks that this node delivers to. The dispatcher knows only the
// failures that it has seen at the current URL, so the start of an incident is taken from the statistics, as in
// Activity.
func (s *Service) serveDestinations(ctx context.Context, q destinationsQuery) ([]event.DestinationState, error) {
	states, err := s.o.Deliveries.Destinations(ctx, q.Account, q.ProfileIDs)
	for i := range states {
		if st := &states[i]; st.Incident != nil {
			for _, a := range s.o.Stats.Activity(q.Account, []string{st.ProfileID}) {
				if in := *st.Incident; !a.FailingSince.IsZero() && !a.FailingSince.After(in.At) {
					in.Since = a.FailingSince
					st.Incident = &in
				}
			}
		}
	}
	return states, err
}
