package event

import (
	"encoding/json"
	"testing"
)

func TestEvent_Results(t *testing.T) {
	t.Parallel()
	const messages, events = `,"messageCount":2,"pendingMessageCount":0`, `,"eventCount":2,"pendingEventCount":0`
	for _, tc := range []struct{ channel, name, counts string }{
		{"SMS", "INBOUND_MESSAGE", messages},
		{"MMS", "INBOUND_MESSAGE", messages},
		{"WHATSAPP", "INBOUND_MESSAGE", messages},
		{"RCS", "INBOUND_MESSAGE", messages},
		{"RCS", "SUGGESTION", messages},
		{"RCS", "TYPING_INDICATOR", events},
		{"RCS", "CONVERSATION_STARTED", events},
		{"RCS", "SENDER_UPDATE", ""},
		{"INSTAGRAM", "INBOUND_MESSAGE", messages},
		{"APPLE_MESSAGES_FOR_BUSINESS", "TYPING_INDICATOR", messages},
		{"RCS", "PROVIDER_UPDATE", ""},
		{"RCS", "SEEN", ""},
		{"SMS", "DELIVERY", ""},
	} {
		for counted, counts := range map[bool]string{true: tc.counts, false: ""} {
			e := Event{Channel: tc.channel, Name: tc.name, Counted: counted}
			got, want := e.Results(json.RawMessage(`{"a": "&"}`), json.RawMessage(`{}`)), `{"results":[{"a": "&"},{}]`+counts+`}`
			if string(got) != want || len(got) != e.ResultsOverhead(2)+len(`{"a": "&"},{}`) {
				t.Errorf("%+v: %s with an overhead of %d, want %s", tc, got, e.ResultsOverhead(2), want)
			}
		}
	}
}
