package event

import (
	"reflect"
	"testing"
	"time"
)

func TestEvent_Erase(t *testing.T) {
	t.Parallel()
	at, number := time.Unix(1767607200, 0), "41793026727"
	e := Event{
		Account: "acme", ID: "e1", GivenID: true, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at,
		CloudEventID: number, ApplicationID: number, EntityID: number, CallsConfigurationID: number, Resource: number, User: number,
		OrderingKey: number, Webhook: &Webhook{URL: "https://example.com/" + number}, Payload: []byte(`{"to":"` + number + `"}`),
	}
	e.Erase()
	if want := (Event{Account: "acme", ID: "e1", GivenID: true, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Erased: true}); !reflect.DeepEqual(e, want) {
		t.Errorf("left: %+v", e)
	}
	echo := []HeaderField{{Name: "X-To", Value: number}}
	a := Attempt{Attempt: 2, At: at, StatusCode: 400, Outcome: "failed", Error: number, Response: number, RequestHeaders: echo, ResponseHeaders: echo}
	a.Erase()
	if want := (Attempt{Attempt: 2, At: at, StatusCode: 400, Outcome: "failed"}); !reflect.DeepEqual(a, want) {
		t.Errorf("left: %+v", a)
	}
}
