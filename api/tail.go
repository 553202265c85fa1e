package api

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	tailPath        = "/events/1/tail"
	typeEventStream = "text/event-stream"
)

// TailHeartbeat is the longest that a Watcher lets a tail be silent.
const TailHeartbeat = 15 * time.Second

// tailHandler serves live tails.
type tailHandler struct {
	watcher Watcher
	tails   *fairshare.Slots
}

func (h *tailHandler) routes() []route {
	return requires(h.watcher, noWatcher, []route{{method: http.MethodGet, path: tailPath, scope: model.ScopeEventsRead, handle: h.tailEvents}})
}

// tailEvents streams what happens to the account's events until the client
// goes, stops reading, loses its rights, or the node is drained.
func (h *tailHandler) tailEvents(r *request) error {
	f, err := h.tailFilter(r)
	if err != nil {
		return err
	}
	ctx, leave, err := h.tails.Acquire(r.ctx(), r.caller.account)
	if err != nil {
		return err
	}
	defer leave()
	out := tailWriter{stream: newStream(r)}
	r.header().Set("Content-Type", typeEventStream)
	r.header().Set("X-Accel-Buffering", "no")
	r.w.WriteHeader(http.StatusOK)
	if r.http.Method == http.MethodHead {
		return nil
	}
	if err := out.start(); err != nil {
		return nil // the client is gone: there is nobody to tell
	}
	defer out.end()
	ctx, stop := r.whileAllowed(ctx)
	defer stop()
	err = h.watcher.Tail(ctx, r.caller.account, f, func(b event.TailBatch) error {
		// INV api-tail-ends: what comes after the end of a tail is not sent, even if the
		// watcher has not noticed yet.
		if err := cmp.Or(ctx.Err(), r.recheck()); err != nil {
			stop()
			return err
		}
		return out.batch(b)
	})
	if out.broken || ctx.Err() != nil {
		return nil // the ordinary ends of a tail
	}
	return err
}

// tailFilter reads the query of a tail.
func (h *tailHandler) tailFilter(r *request) (event.TailFilter, error) {
	p := r.strictQuery()
	f := event.TailFilter{
		Kind: choice(p, "kind", event.TailAccepted, event.TailAttempt), Channel: p.text("channel"), Name: p.text("event"), Resource: p.text("resource"),
		ApplicationID: p.text("applicationId"), EntityID: p.text("entityId"), User: p.text("user"), OrderingKey: p.text("orderingKey"),
		ProfileID: p.text("profileId"), SubscriptionID: p.text("subscriptionId"),
		Status: choice(p, "status", deliveryStates...),
	}
	checkHistoryFilter(r.catalogue(), f.Channel, f.Name, "", &p.v)
	return f, p.err()
}

// tailWriter writes the stream of a tail.
type tailWriter struct {
	stream
	unreachable []string
}

// start sends the headers, so that the client knows that it is heard.
func (w *tailWriter) start() error {
	w.buf.WriteString(": keep-alive\n\n")
	return w.flush()
}

// batch sends one batch.
func (w *tailWriter) batch(b event.TailBatch) error {
	if b.Dropped > 0 {
		w.entry("dropped", map[string]uint64{"dropped": b.Dropped})
	}
	nodes := slices.Sorted(slices.Values(b.Unreachable))
	if !slices.Equal(nodes, w.unreachable) {
		w.unreachable = nodes
		w.entry("nodes", map[string][]string{"unreachableNodes": listOf(nodes)})
	}
	for i := range b.Entries {
		w.entry(string(b.Entries[i].Kind), &b.Entries[i])
	}
	if w.buf.Len() == 0 {
		w.buf.WriteString(": keep-alive\n\n")
	}
	return w.flush()
}

func (w *tailWriter) entry(name string, data any) {
	b, err := event.Marshal(data)
	if err != nil {
		w.log.Error("cannot encode an entry of a live tail", "requestId", w.r.id, "error", err)
		return
	}
	w.buf.WriteString("event: " + name + "\ndata: ")
	w.buf.Write(b) // on one line: Marshal escapes line breaks
	w.buf.WriteString("\n\n")
}
