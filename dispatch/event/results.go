package event

import (
	"encoding/json"
	"slices"
	"strconv"
)

const resultsOpen, resultsClose = `{"results":[`, `]}`

// These follow the delivery's id in the webhook-id of a request that has another body than usual.
const (
	// MarkBare marks a payload that batches and was sent without its envelope.
	MarkBare = "_bare"
	// MarkForm marks a payload that was sent as a form.
	MarkForm = "_form"
)

// counts are the names of the members beside results.
type counts struct{ sent, pending string }

// countsOf is zero for the events whose bodies have only results. The outbox applies
// commands by it, so a change needs a feature level. An event that a level builds in has
// that one: before, it can only be a declared event, which gets no counts.
func countsOf(channel, name string) counts {
	switch {
	case name == "INBOUND_MESSAGE", channel == "RCS" && name == "SUGGESTION", channel == "APPLE_MESSAGES_FOR_BUSINESS" && name == "TYPING_INDICATOR":
		return counts{"messageCount", "pendingMessageCount"}
	case channel == "RCS" && (name == "TYPING_INDICATOR" || name == "CONVERSATION_STARTED"):
		return counts{"eventCount", "pendingEventCount"}
	}
	return counts{}
}

// HasCounts reports whether the contract has counts beside the results of such events.
func HasCounts(channel, name string) bool { return countsOf(channel, name) != counts{} }

// Results is the JSON body of a request with payloads of e's family, if that batches:
// {"results":[…]} and, if e is Counted, the counts. The bytes of a payload are never changed.
//
// The pending count is always 0: a body must be the same in every attempt, and what
// waits is sent without the receiver asking for it.
func (e *Event) Results(payloads ...json.RawMessage) []byte { return e.AppendResults(nil, payloads...) }

// AppendResults appends what Results returns.
func (e *Event) AppendResults(b []byte, payloads ...json.RawMessage) []byte {
	size := e.ResultsOverhead(len(payloads)) + len(payloads)
	for _, p := range payloads {
		size += len(p)
	}
	b = append(slices.Grow(b, size), resultsOpen...)
	for i, p := range payloads {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, p...)
	}
	return append(b, e.afterResults(len(payloads))...)
}

// ResultsOverhead is how many bytes Results adds to n payloads and the commas between them.
func (e *Event) ResultsOverhead(n int) int { return len(resultsOpen) + len(e.afterResults(n)) }

func (e *Event) afterResults(n int) string {
	c := countsOf(e.Channel, e.Name)
	if !e.Counted || e.Declared || c == (counts{}) {
		return resultsClose
	}
	return `],"` + c.sent + `":` + strconv.Itoa(n) + `,"` + c.pending + `":0}`
}
