package nodetest

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
)

// NewHook starts a webhook on a real socket.
func NewHook(tb testing.TB) *dispatchtest.Receiver {
	tb.Helper()
	return dispatchtest.New(tb, dispatchtest.Options{})
}

// RefusingHook starts a webhook that answers every request with 400.
func RefusingHook(tb testing.TB) *dispatchtest.Receiver {
	tb.Helper()
	h := NewHook(tb)
	h.Always(dispatchtest.Answer{Status: http.StatusBadRequest})
	return h
}

// HeldHook starts a webhook that answers nothing until release is closed, and then
// passes on the body of every request.
func HeldHook(tb testing.TB) (address string, release chan struct{}, bodies chan []byte) {
	tb.Helper()
	release, bodies = make(chan struct{}), make(chan []byte, 10_000)
	h := NewHook(tb)
	h.Always(dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		select {
		case <-release:
			bodies <- a.Body
		case <-a.Gone:
		}
		return dispatchtest.Answer{}
	}})
	return h.URL, release, bodies
}

// AwaitMessages waits until a HeldHook has given each of the ids, however they are batched.
func AwaitMessages(tb testing.TB, bodies chan []byte, ids ...string) {
	tb.Helper()
	missing, timeout := slices.Clone(ids), time.After(30*time.Second)
	for len(missing) > 0 {
		select {
		case body := <-bodies:
			got := MessageIDs(tb, body)
			missing = slices.DeleteFunc(missing, func(id string) bool { return slices.Contains(got, id) })
		case <-timeout:
			tb.Fatalf("of the messages %v, %v did not arrive in 30 s", ids, missing)
		}
	}
}

// MessageIDs returns the ids of the reports in the body of a webhook request.
func MessageIDs(tb testing.TB, body []byte) (ids []string) {
	tb.Helper()
	var batch struct{ Results []struct{ MessageID string } }
	if err := json.Unmarshal(body, &batch); err != nil || len(batch.Results) == 0 {
		tb.Fatalf("%q: %v", body, err)
	}
	for _, r := range batch.Results {
		ids = append(ids, r.MessageID)
	}
	return ids
}

// NumbersAt returns the numbers in the requests that a webhook got, without those of retries.
func NumbersAt(tb testing.TB, h *dispatchtest.Receiver, member string) (numbers []int) {
	tb.Helper()
	seen := map[string]bool{}
	for _, a := range h.Arrivals() {
		var body struct{ Results []map[string]int }
		if err := json.Unmarshal(a.Body, &body); err != nil {
			tb.Fatalf("%s: %v", a.Body, err)
		}
		if id := a.Header.Get("Webhook-Id"); !seen[id] {
			seen[id] = true
			for _, r := range body.Results {
				numbers = append(numbers, r[member])
			}
		}
	}
	return numbers
}
