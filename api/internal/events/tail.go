package events

import (
	"cmp"
	"net/http"
	"slices"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	tailPath        = "/events/1/tail"
	typeEventStream = "text/event-stream"
)

// tailHandler serves live tails.
type tailHandler struct {
	watcher rest.Watcher
	tails   *fairshare.Slots
}

func (h *tailHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: tailPath, Scope: model.ScopeEventsRead, Handle: h.tailEvents}}
}

// tailEvents streams what happens to the account's events until the client
// goes, stops reading, loses its rights, or the node is drained.
func (h *tailHandler) tailEvents(r *rest.Request) error {
	f, err := h.tailFilter(r)
	if err != nil {
		return err
	}
	ctx, leave, err := h.tails.Acquire(r.Context(), r.Caller.Account)
	if err != nil {
		return err
	}
	defer leave()
	out := tailWriter{Stream: rest.NewStream(r)}
	r.Header().Set("Content-Type", typeEventStream)
	r.Header().Set("X-Accel-Buffering", "no")
	r.Response.WriteHeader(http.StatusOK)
	if r.HTTP.Method == http.MethodHead {
		return nil
	}
	if err := out.start(); err != nil {
		return nil // the client is gone: there is nobody to tell
	}
	defer out.End()
	ctx, stop := r.WhileAllowed(ctx)
	defer stop()
	err = h.watcher.Tail(ctx, r.Caller.Account, f, func(b event.TailBatch) error {
		// INV api-tail-ends: what comes after the end of a tail is not sent, even if the
		// watcher has not noticed yet.
		if err := cmp.Or(ctx.Err(), r.Recheck()); err != nil {
			stop()
			return err
		}
		return out.batch(b)
	})
	if out.Broken || ctx.Err() != nil {
		return nil // the ordinary ends of a tail
	}
	return err
}

// tailFilter reads the query of a tail.
func (h *tailHandler) tailFilter(r *rest.Request) (event.TailFilter, error) {
	p := r.StrictQuery()
	f := event.TailFilter{
		Kind: rest.Choice(p, "kind", event.TailAccepted, event.TailAttempt), Channel: p.Text("channel"), Name: p.Text("event"), Resource: p.Text("resource"),
		ApplicationID: p.Text("applicationId"), EntityID: p.Text("entityId"), User: p.Text("user"), OrderingKey: p.Text("orderingKey"),
		ProfileID: p.Text("profileId"), SubscriptionID: p.Text("subscriptionId"),
		Status: rest.Choice(p, "status", deliveryStates...),
	}
	checkHistoryFilter(r.Catalogue(), f.Channel, f.Name, "", &p.Violations)
	return f, p.Err()
}

// tailWriter writes the stream of a tail.
type tailWriter struct {
	rest.Stream
	unreachable []string
}

// start sends the headers, so that the client knows that it is heard.
func (w *tailWriter) start() error {
	w.Buf.WriteString(": keep-alive\n\n")
	return w.Flush()
}

// batch sends one batch.
func (w *tailWriter) batch(b event.TailBatch) error {
	if b.Dropped > 0 {
		w.entry("dropped", map[string]uint64{"dropped": b.Dropped})
	}
	nodes := slices.Sorted(slices.Values(b.Unreachable))
	if !slices.Equal(nodes, w.unreachable) {
		w.unreachable = nodes
		w.entry("nodes", map[string][]string{"unreachableNodes": rest.NonNil(nodes)})
	}
	for i := range b.Entries {
		w.entry(string(b.Entries[i].Kind), &b.Entries[i])
	}
	if w.Buf.Len() == 0 {
		w.Buf.WriteString(": keep-alive\n\n")
	}
	return w.Flush()
}

func (w *tailWriter) entry(name string, data any) {
	b, err := event.Marshal(data)
	if err != nil {
		w.Log.Error("cannot encode an entry of a live tail", "requestId", w.Request.ID, "error", err)
		return
	}
	w.Buf.WriteString("event: " + name + "\ndata: ")
	w.Buf.Write(b) // on one line: Marshal escapes line breaks
	w.Buf.WriteString("\n\n")
}
