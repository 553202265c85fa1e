package events_test

import (
	"testing"
	"time"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Lists, files and a 404 say what the history lacks. A node that is not needed makes no file incomplete.
func TestHistory_coverage(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)
	whole := event.Coverage{HistoryFrom: at}
	short := whole
	short.Add(event.Gap{Reason: event.GapExpired, To: at})
	const said = `"incomplete":true,"gaps":[{"reason":"EXPIRED","to":"2026-11-01T00:00:00Z"}],"historyFrom":"2026-11-01T00:00:00Z"`
	rec := event.Record{
		Event:      event.Event{ID: "e", Channel: "SMS", Name: "DELIVERY", Erased: true},
		Deliveries: []event.Delivery{{DeliveryID: "d", Status: event.StatusDropped, OutcomeUnknown: true}},
	}
	h, archive, _ := apitest.WatchHarness(t)
	for _, c := range []struct {
		event.Coverage
		form        rest.ExportForm
		has, hasNot []string
	}{
		{whole, rest.FormPage, []string{`"erased":true`, `"outcomeUnknown":true`, `"unreachableNodes":["n3"],"historyFrom"`}, []string{"incomplete"}},
		{whole, rest.FormCSV, nil, []string{"incomplete"}},
		{whole, rest.FormNDJSON, nil, []string{"incomplete"}},
		{short, rest.FormPage, []string{said}, nil},
		{short, rest.FormCSV, []string{`"# incomplete: history before 2026-11-01T00:00:00Z has expired"`}, nil},
		{short, rest.FormNDJSON, []string{`{"incomplete":{"gaps":[{"reason":"EXPIRED"`}, nil},
	} {
		archive.Page[apitest.Acme] = event.Page{Records: []event.Record{rec}, Unreachable: []string{"n3"}, Coverage: c.Coverage}
		apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(c.form), Has: c.has, HasNot: c.hasNot}.On(t, h)
	}

	h, plane := apitest.EventsHarness(t)
	plane.Records["acme/e"] = rec
	apitest.Scenario{Method: "GET", URL: apitest.EventsPath + "/e", Key: apitest.KeyFull, Status: 200, Has: []string{`"erased":true,"payload":{}`}}.On(t, h)
	plane.Fail = model.Errorf(model.CodeNotFound, "none; it has expired").WithCause(&event.NotInHistoryError{Coverage: short})
	apitest.Scenario{Method: "GET", URL: apitest.EventsPath + "/e", Key: apitest.KeyFull, Status: 404, Has: []string{"none; it has expired", said}}.On(t, h)
}
