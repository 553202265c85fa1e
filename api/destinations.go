package api

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const destinationsPath = "/events/1/destinations"

// Destinations says how the webhooks of profiles are, as the nodes know that
// deliver to them.
type Destinations interface {
	// Destinations asks all nodes, and names those that did not answer. A
	// profile of which nothing is known is missing. profileIDs are from 1 to
	// event.MaxDestinations.
	Destinations(ctx context.Context, account string, profileIDs []string) (event.DestinationStates, error)
}

// destinationHandler serves the states of destinations.
type destinationHandler struct {
	destinations Destinations
	activities   Activities
}

func (h *destinationHandler) routes() []route {
	return requires(h.destinations, "destinations are not available on this node yet: try again later", []route{{method: http.MethodGet, path: destinationsPath, scope: model.ScopeEventsRead, frequent: true, handle: h.listDestinations}})
}

func (h *destinationHandler) listDestinations(r *request) error {
	p := r.strictQuery()
	ids, account := idsParam(p, "profileId", event.MaxDestinations), r.caller.account
	if err := p.err(); err != nil {
		return err
	}
	addActivity := h.askActivity(r.ctx(), account, ids)
	st, err := h.destinations.Destinations(r.ctx(), account, ids)
	addActivity(&st)
	if err != nil {
		return err
	}
	st.Destinations, st.Unreachable = listOf(st.Destinations), listOf(st.Unreachable)
	return r.json(http.StatusOK, st)
}

// idsParam gives a parameter that comes once for each of several ids, at least once.
func idsParam(p *queryReader, name string, most int) []string {
	p.knows(name)
	ids := p.r.query[name]
	switch {
	case len(ids) == 0:
		p.v.Add(name, "is required")
	case len(ids) > most:
		p.v.Add(name, "must be given at most %d times", most)
		return nil
	}
	for _, id := range ids {
		if msg := model.CheckID(id); msg != "" {
			p.v.Add(name, "%s", msg)
			return nil
		}
	}
	return ids
}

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
