package events

import (
	"encoding/json"
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// payloadChecker validates payloads. Its zero value is ready.
type payloadChecker struct{ schemas payloadschema.Cache }

// newPayloadChecker returns a checker whose cache of schemas may use a share of memory bytes. reg may be nil.
func newPayloadChecker(memory int64, reg prometheus.Registerer) *payloadChecker {
	c := &payloadChecker{schemas: payloadschema.Cache{Memory: memory}}
	if reg != nil {
		reg.MustRegister(
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "belfry_schema_cache_bytes", Help: "Estimated memory of the compiled schemas that validate payloads.",
			}, func() float64 { return float64(c.schemas.Usage().Bytes) }),
			prometheus.NewCounterFunc(prometheus.CounterOpts{
				Name: "belfry_schema_cache_evictions_total", Help: "Compiled schemas dropped for lack of memory. While it rises, events wait for schemas to be compiled again.",
			}, func() float64 { return float64(c.schemas.Usage().Evictions) }),
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "belfry_schema_cache_limit_bytes", Help: "Memory that compiled schemas can take.",
			}, func() float64 { return float64(c.schemas.Usage().Limit) }),
		)
	}
	return c
}

// check is event.Options.CheckPayload.
func (c *payloadChecker) check(schema, payload json.RawMessage) *event.Error {
	s, err := c.schemas.Compile(schema)
	if err != nil { // it compiled when it was stored, with the library of that release
		return &event.Error{Reason: "cannot be validated, because the schema of its event type is not valid: " + err.Error()}
	}
	if e, ok := errors.AsType[*payloadschema.Error](s.Check(payload)); ok {
		return &event.Error{Pointer: e.Pointer, Reason: e.Reason}
	}
	return nil
}

// decodeCurrent decodes events with a catalogue that has every change that was answered, on
// any node, and leaves the request refreshed.
//
// INV api-events-meet-current-catalogue: a node that a change has passed over neither rejects
// a type that it does not know yet, nor accepts an event by an earlier state of its type.
func decodeCurrent(r *rest.Request, decode func(*model.Catalogue) ([]*event.Event, error)) ([]*event.Event, error) {
	used := r.Catalogue()
	es, err := decode(used)
	var behind error
	switch e, refused := errors.AsType[*event.Error](err); {
	case err == nil:
		behind = r.Refresh()
	case refused && e.ByCatalogue && !r.StateIsFresh():
		behind = r.CatchUp() // not refresh, which leaves it to the publisher to reject when there is no leader
	}
	if behind != nil {
		return nil, behind
	}
	if now := r.Catalogue(); now != used {
		es, err = decode(now)
	}
	return es, eventError(err)
}

// checkHistoryFilter is CheckCatalogue for a filter of accepted events. They outlive a deleted type
// or channel, so no name is refused once the platform has declared a catalogue.
func checkHistoryFilter(c *model.Catalogue, channel, name, at string, v *model.Violations) {
	if c.Undeclared() {
		rest.CheckCatalogue(c, channel, name, at, v)
	}
}
