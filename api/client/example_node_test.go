package client_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

const key = "blf_example"

// nodes is what the examples talk to: it answers as a node does.
var nodes = []string{httptest.NewServer(newExampleNode()).URL}

func newExampleNode() http.Handler {
	var mu sync.Mutex
	seen := map[string]bool{}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /events/1/events", func(w http.ResponseWriter, r *http.Request) {
		var es []client.Event
		if json.NewDecoder(r.Body).Decode(&es) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		out := make([]client.Receipt, len(es))
		for i, e := range es {
			out[i] = client.Receipt{EventID: e.EventID, Status: event.Accepted, Deliveries: 1}
			if seen[e.EventID] {
				out[i].Status = event.Duplicate
			}
			seen[e.EventID] = true
		}
		w.WriteHeader(http.StatusAccepted)
		_ = json.NewEncoder(w).Encode(map[string]any{"events": out})
	})
	mux.HandleFunc("POST /subscriptions/1/subscription/SMS", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusCreated)
		_, _ = io.WriteString(w, `{"subscriptionId":"shop-sms","profile":{"profileId":"shop-hook"}}`)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Belfry-Node", "n1")
		mux.ServeHTTP(w, r)
	})
}
