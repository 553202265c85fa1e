package apitest

import (
	"encoding/json"
	"fmt"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
)

// The smallest valid event, and the media type of several in lines.
const (
	SmallestEvent = `{"channel":"SMS","event":"DELIVERY","payload":{}}`
	NDJSON        = "application/x-ndjson; charset=utf-8"
)

// EventsHarness is a harness with an empty event plane.
func EventsHarness(t *testing.T, change ...func(*api.Options)) (*Harness, *FakeEvents) {
	t.Helper()
	plane := &FakeEvents{Events: map[string]*event.Event{}, Records: map[string]event.Record{}}
	return New(t, append([]func(*api.Options){func(o *api.Options) { o.Events = plane }}, change...)...), plane
}

// Publish posts body with a media type and returns the answer's body.
func (h *Harness) Publish(t *testing.T, media, body string, status int) string {
	t.Helper()
	return Scenario{Method: "POST", URL: EventsPath, Key: KeyFull, Body: body, Header: map[string]string{"Content-Type": media}, Status: status}.On(t, h)
}

// RefusalOf reads the errors of a problem, by pointer.
func RefusalOf(t *testing.T, body string) (p rest.Problem, at map[string]string) {
	t.Helper()
	if err := json.Unmarshal([]byte(body), &p); err != nil {
		t.Fatalf("%v\n%s", err, body)
	}
	at = map[string]string{}
	for _, e := range p.Errors {
		at[e.Pointer] = e.Detail
	}
	return p, at
}

// WithoutID is a problem without what differs from request to request.
func WithoutID(t *testing.T, body string) string {
	t.Helper()
	p, _ := RefusalOf(t, body)
	p.RequestID = ""
	return fmt.Sprintf("%+v", p)
}

// AcceptHeader is the header that asks for a list in a form.
func AcceptHeader(form rest.ExportForm) map[string]string {
	return map[string]string{"Accept": string(form)}
}
