package events_test

import (
	"net/url"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

var sampleEvaluations = event.Evaluations{WebhookIDSuffix: "_0123456789ab", Results: []event.Evaluation{
	{EventID: "report-4", Channel: "SMS", Name: "DELIVERY", Passes: true, Payload: []byte(`{"id":"m-4"}`)},
	{EventID: "report-3", Channel: "SMS", Name: "DELIVERY", Reason: `is false; payload.price.pricePerMessage is 0.01`},
	{EventID: "report-2", Channel: "SMS", Name: "DELIVERY", Reason: "fails (cannot evaluate string > double)", FilterError: "cannot evaluate string > double"},
	{EventID: "report-1", Channel: "SMS", Name: "DELIVERY", Passes: true, TransformError: "no such key: messageId"},
}}

func expressionFixtures() []consoletest.Fixture {
	return []consoletest.Fixture{
		{Screen: "/expressions", Path: "/expressions", Kind: "empty", Want: []string{"Enter an expression"}},
		{
			Screen: "/expressions", Kind: "one", API: func(f *fakeapi.API) { f.Set("POST "+"/events/1/evaluate", sampleEvaluations) },
			Path: "/expressions?" + url.Values{"channel": {"SMS"}, "filter": {"payload.price.pricePerMessage > 0.05"}, "transform": {`{"id": payload.messageId}`}}.Encode(),
			Want: []string{"2 of 4 events", "filtered out", "error, dead letter", "no such key"},
		},
	}
}
