package events_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

var platformTypes = model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{
	{Name: "BILLING", Own: true, Events: []model.EventType{
		{Name: "invoice.paid", Example: json.RawMessage(`{"id": "in_1"}`), Schema: json.RawMessage(`{"required":["id"]}`)},
		{Name: "invoice.checked", Validate: true, Schema: json.RawMessage(`{"required":["id"],"properties":{"id":{"type":"string"}}}`)},
		{Name: "usage", Batched: true},
		{Name: "shared"},
		{Name: "old", Archived: true},
		{Name: "moved", Archived: true},
		{Name: "SMS.DELIVERY"},
		{Name: "SMS.other"},
	}},
	{Name: "SHOP", Own: true, Events: []model.EventType{{Name: "orders/create"}, {Name: "shared"}, {Name: "moved"}}},
	{Name: "CLOSED", Own: true, Archived: true, Events: []model.EventType{{Name: "closed"}}},
	{Name: "EMPTY", Own: true},
	{Name: "SMS", Events: []model.EventType{{Name: "added"}}},
})

func withPlatformTypes(o *api.Options) {
	o.Catalogue = func() *model.Catalogue { return platformTypes }
}

// outcomeOf posts one event and says what was accepted, or where and why it was rejected.
func outcomeOf(t *testing.T, h *apitest.Harness, plane *apitest.FakeEvents, header map[string]string, body string) string {
	t.Helper()
	clear(plane.Events)
	res := h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.EventsPath, Key: apitest.KeyFull, Body: body, Header: header, OffSpec: header != nil})
	for _, e := range plane.Events {
		return e.Channel + " " + e.Name + map[bool]string{true: " batched", false: " bare"}[e.Batches()]
	}
	_, at := apitest.RefusalOf(t, res.Body.String())
	for pointer, reason := range at {
		return pointer + " " + reason
	}
	return res.Body.String()
}

func TestPublish_declaredTypes(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t, withPlatformTypes)
	const checked = `{"event":"invoice.checked","payload":{"id":"in_1"}}`
	for body, want := range map[string]string{
		`{"channel":"BILLING","event":"invoice.paid","payload":{}}`:       "BILLING invoice.paid bare",
		`{"event":"orders/create","payload":{}}`:                          "SHOP orders/create bare",
		`{"event":"usage","payload":{}}`:                                  "BILLING usage batched",
		`{"event":"moved","payload":{}}`:                                  "SHOP moved bare",
		`{"channel":"SMS","event":"added","payload":{}}`:                  "SMS added bare",
		`{"channel":"SHOP","event":"shared","payload":{}}`:                "SHOP shared bare",
		apitest.SmallestEvent:                                             "SMS DELIVERY batched",
		checked:                                                           "BILLING invoice.checked bare",
		`{"event":"shared","payload":{}}`:                                 "/channel is required, because several channels have this event: BILLING, SHOP",
		`{"event":"added","payload":{}}`:                                  "/channel is required, because no own channel has this event",
		`{"event":"Invoice.Paid","payload":{}}`:                           "/channel is required, because no own channel has this event",
		`{"payload":{}}`:                                                  "/event must not be null",
		`{"channel":"BILLING","event":"invoice.*","payload":{}}`:          "/event is not an event of this channel",
		`{"event":"old","payload":{}}`:                                    "/event is an archived event type",
		`{"event":"closed","payload":{}}`:                                 "/event is an archived event type",
		`{"channel":"BILLING","event":"moved","payload":{}}`:              "/event is an archived event type",
		`{"event":"usage","batched":false,"payload":{}}`:                  "/batched is not a known event field",
		`{"event":"invoice.checked","payload":{"id":1}}`:                  "/payload/id must be of type string, not number",
		`[` + checked + `,{"event":"invoice.checked","payload":{"a":1}}]`: "/1/payload/id is required",
	} {
		if got := outcomeOf(t, h, plane, nil, body); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}
}

func TestPublish_declaredCloudTypes(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t, withPlatformTypes)
	for kind, want := range map[string]string{
		"invoice.paid":         "BILLING invoice.paid bare",
		"BILLING.invoice.paid": "BILLING invoice.paid bare",
		"orders/create":        "SHOP orders/create bare",
		"usage":                "BILLING usage batched",
		"SMS.DELIVERY":         "SMS DELIVERY batched",
		"BILLING.SMS.DELIVERY": "BILLING SMS.DELIVERY bare",
		"SMS.other":            "BILLING SMS.other bare",
		"SMS.added":            "SMS added bare",
		"SHOP.shared":          "SHOP shared bare",
		"shared":               "/type must have the form CHANNEL.EVENT, because several channels have this event: BILLING, SHOP",
		"old":                  "/type is an archived event type",
		"BILLING.old":          "/type is an archived event type",
		"BILLING.none":         "/type does not name an event of this channel",
		"invoice.PAID":         "/type is not an event of an own channel",
		"invoice.checked":      "/data/id is required",
	} {
		one := fmt.Sprintf(`{"specversion":"1.0","id":"1","source":"/s","type":%q,"data":{}}`, kind)
		for mode, got := range map[string]string{
			"structured": outcomeOf(t, h, plane, map[string]string{"Content-Type": apitest.TypeCloudEvent}, one),
			"binary":     outcomeOf(t, h, plane, map[string]string{"Ce-Specversion": "1.0", "Ce-Id": "1", "Ce-Source": "/s", "Ce-Type": kind}, `{}`),
			"batch":      strings.TrimPrefix(outcomeOf(t, h, plane, map[string]string{"Content-Type": apitest.TypeCloudBatch}, "["+one+"]"), "/0"),
		} {
			if !strings.HasPrefix(got, want) {
				t.Errorf("%s, %s: %s, want %s", kind, mode, got, want)
			}
		}
	}
}

// remembering knows the events whose payload has the member "sent".
type remembering struct{ rest.Events }

func (remembering) Repeats(e *event.Event) bool {
	return e.Account != "" && e.ID != "" && strings.Contains(string(e.Payload), "sent")
}

// INV event-repeat-passes.
func TestPublish_repeatAfterTypeChanged(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t, withPlatformTypes, func(o *api.Options) { o.Events = remembering{o.Events} })
	for _, c := range []struct{ kind, payload, want string }{
		{"old", `{"sent":1}`, "BILLING old bare"},
		{"old", `{}`, "is an archived event type"},
		{"invoice.checked", `{"sent":1}`, "BILLING invoice.checked bare"},
		{"invoice.checked", `{}`, "/id is required"},
	} {
		for form, got := range map[string]string{
			"plain":  outcomeOf(t, h, plane, nil, fmt.Sprintf(`{"eventId":"1","event":%q,"payload":%s}`, c.kind, c.payload)),
			"binary": outcomeOf(t, h, plane, map[string]string{"Ce-Specversion": "1.0", "Ce-Id": "1", "Ce-Source": "/s", "Ce-Type": c.kind}, c.payload),
		} {
			if !strings.Contains(got, c.want) {
				t.Errorf("%s %s, %s: %s, want %s", c.kind, c.payload, form, got, c.want)
			}
		}
	}
	h.Publish(t, apitest.TypeJSON, `{"event":"old","payload":{"sent":1}}`, 400)
	h.Publish(t, apitest.TypeJSON, `[{"eventId":"1","event":"old","payload":{"sent":1}},{"eventId":"2","event":"old","payload":{}}]`, 400)
}

// INV api-events-meet-current-catalogue.
func TestPublish_catalogueChangedElsewhere(t *testing.T) {
	t.Parallel()
	var current atomic.Pointer[model.Catalogue]
	cluster := &apitest.FakeCluster{}
	h, plane := apitest.EventsHarness(t, func(o *api.Options) { o.Catalogue, o.Cluster = current.Load, apitest.PassedOver{FakeCluster: cluster} })
	for _, c := range []struct {
		to   model.EventType
		want string
	}{
		{model.EventType{Name: "e"}, "BILLING e bare"},
		{model.EventType{Name: "e", Batched: true}, "BILLING e batched"},
		{model.EventType{Name: "e", Archived: true}, "/event is an archived event type"},
		{model.EventType{Name: "e"}, "BILLING e bare"},
	} {
		cluster.OnCatchUp = func() {
			current.Store(model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: "BILLING", Own: true, Events: []model.EventType{c.to}}}))
		}
		if got := outcomeOf(t, h, plane, nil, `{"event":"e","payload":{}}`); !strings.HasPrefix(got, c.want) {
			t.Errorf("%+v: %s, want %s", c.to, got, c.want)
		}
	}
	cluster.Err = model.Errorf(model.CodeUnavailable, "no quorum")
	h.Publish(t, apitest.TypeJSON, `{"event":"later","payload":{}}`, 503)
	h.Publish(t, apitest.TypeJSON, `{"event":"e","payload":1}`, 400)
}

func TestReaders_declaredTypes(t *testing.T) {
	t.Parallel()
	h, archive, watcher := apitest.WatchHarness(t, withPlatformTypes, func(o *api.Options) { o.Events = &apitest.FakeEvents{} })
	for query, want := range map[string]event.Filter{
		"event=orders%2Fcreate":        {Name: "orders/create"},
		"channel=BILLING&event=old":    {Channel: "BILLING", Name: "old"},
		"channel=DELETED&event=erased": {Channel: "DELETED", Name: "erased"},
	} {
		h.Must(t, "GET", apitest.EventsPath+"?"+query, apitest.KeyFull, "", 200)
		if archive.Asked.Filter != want {
			t.Errorf("%s: searched for %+v", query, archive.Asked.Filter)
		}
		h.Must(t, "GET", "/events/1/dead-letters?"+query, apitest.KeyFull, "", 200)
	}
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, `{"event":"invoice.checked"}`, 200)
	if watcher.Matched.Channel != "BILLING" {
		t.Errorf("matched %+v", watcher.Matched)
	}
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, `{"event":"invoice.checked","payload":{}}`, 400)
	for of, want := range map[string]string{
		`"channel":"BILLING","event":"invoice.paid"`: `"payload":{"was":{"id":"in_1"}}`,
		`"event":"invoice.paid"`:                     `"payload":{"was":{"id":"in_1"}}`,
		`"channel":"SHOP"`:                           `"payload":{"was":{}}`,
		`"channel":"EMPTY"`:                          `"results":[]`,
		`"channel":"SHOP","event":"erased"`:          `"results":[]`,
	} {
		if got := h.Must(t, "POST", apitest.EvaluatePath, apitest.KeyFull, `{"transform":"{'was':payload}",`+of+`}`, 200); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", of, got, want)
		}
	}
}
