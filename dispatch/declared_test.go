package dispatch

import (
	"encoding/json"
	"slices"
	"testing"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// INV event-form-fixed-at-acceptance.
func TestTakeBatch_declared(t *testing.T) {
	t.Parallel()
	for _, of := range [][2]string{{"BILLING", "invoice.paid"}, {"BILLING", "INBOUND_MESSAGE"}, {"SMS", "added"}, {"EMAIL", "added"}} {
		var queue []outbox.Delivery
		for i, batched := range []bool{true, false, true, false} {
			n := string(rune('0' + i))
			c := model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: of[0], Events: []model.EventType{
				{Name: of[1], Batched: batched, Example: json.RawMessage(`{"n": ` + n + `}`)},
			}}})
			e := event.Event{Channel: of[0], Name: of[1], Payload: sample.Of(c, of[0], of[1]), Counted: true}
			e.Declare(c)
			queue = append(queue, outbox.Delivery{ID: n, Seq: uint64(i + 1), Event: outbox.ReadEvent(codec.NewReader(outbox.AppendEvent(nil, &e)))})
		}
		var bodies []string
		for len(queue) > 0 {
			var q request
			q, queue = takeBatch(queue, grouping{limit: 10, maxBytes: MaxBatchBytes})
			bodies = append(bodies, string(q.body()))
		}
		if want := []string{`{"results":[{"n":0},{"n":2}]}`, `{"n":1}`, `{"n":3}`}; !slices.Equal(bodies, want) {
			t.Errorf("%s: %q, want %q", of, bodies, want)
		}
	}
}
