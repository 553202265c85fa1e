package api

import (
	"testing"
	"time"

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
	h, archive, _ := watchHarness(t)
	for _, c := range []struct {
		event.Coverage
		form        exportForm
		has, hasNot []string
	}{
		{whole, formPage, []string{`"erased":true`, `"outcomeUnknown":true`, `"unreachableNodes":["n3"],"historyFrom"`}, []string{"incomplete"}},
		{whole, formCSV, nil, []string{"incomplete"}},
		{whole, formNDJSON, nil, []string{"incomplete"}},
		{short, formPage, []string{said}, nil},
		{short, formCSV, []string{`"# incomplete: history before 2026-11-01T00:00:00Z has expired"`}, nil},
		{short, formNDJSON, []string{`{"incomplete":{"gaps":[{"reason":"EXPIRED"`}, nil},
	} {
		archive.page[accAcme] = event.Page{Records: []event.Record{rec}, Unreachable: []string{"n3"}, Coverage: c.Coverage}
		scenario{method: "GET", url: eventsPath, key: keyFull, status: 200, header: asked(c.form), has: c.has, hasNot: c.hasNot}.on(t, h)
	}

	h, plane := eventsHarness(t)
	plane.records["acme/e"] = rec
	scenario{method: "GET", url: eventsPath + "/e", key: keyFull, status: 200, has: []string{`"erased":true,"payload":{}`}}.on(t, h)
	plane.fail = model.Errorf(model.CodeNotFound, "none; it has expired").WithCause(&event.NotInHistoryError{Coverage: short})
	scenario{method: "GET", url: eventsPath + "/e", key: keyFull, status: 404, has: []string{"none; it has expired", said}}.on(t, h)
}
