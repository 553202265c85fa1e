package events

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const destinationsPath = "/events/1/destinations"

// destinationHandler serves the states of destinations.
type destinationHandler struct {
	destinations rest.Destinations
}

func (h *destinationHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: destinationsPath, Scope: model.ScopeEventsRead, Frequent: true, Handle: h.listDestinations}}
}

func (h *destinationHandler) listDestinations(r *rest.Request) error {
	p := r.StrictQuery()
	ids, account := idsParam(p, "profileId", event.MaxDestinations), r.Caller.Account
	if err := p.Err(); err != nil {
		return err
	}
	addActivity := h.askActivity(r.Context(), account, ids)
	st, err := h.destinations.Destinations(r.Context(), account, ids)
	addActivity(&st)
	if err != nil {
		return err
	}
	maskIncidents(st.Destinations, r.Leaderless())
	st.Destinations, st.Unreachable = rest.NonNil(st.Destinations), rest.NonNil(st.Unreachable)
	return r.JSON(http.StatusOK, st)
}

// idsParam gives a parameter that comes once for each of several ids, at least once.
func idsParam(p *rest.QueryReader, name string, most int) []string {
	p.Knows(name)
	ids := p.Request.Query[name]
	switch {
	case len(ids) == 0:
		p.Violations.Add(name, "is required")
	case len(ids) > most:
		p.Violations.Add(name, "must be given at most %d times", most)
		return nil
	}
	for _, id := range ids {
		if msg := model.CheckID(id); msg != "" {
			p.Violations.Add(name, "%s", msg)
			return nil
		}
	}
	return ids
}

// askActivity starts to ask the nodes, so that one that hangs is waited for only once.
// add waits for the answers and adds them to the states.
func (h *destinationHandler) askActivity(ctx context.Context, account string, profileIDs []string) (add func(*event.DestinationStates)) {
	var latest map[string]event.Activity
	done := make(chan struct{})
	go func() {
		defer close(done)
		// The states name the nodes that are away.
		latest, _ = h.destinations.Activity(ctx, account, profileIDs)
	}()
	return func(st *event.DestinationStates) {
		<-done
		for _, id := range slices.Sorted(maps.Keys(latest)) {
			st.Activity = append(st.Activity, latest[id])
		}
	}
}
