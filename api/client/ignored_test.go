package client

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestKeepIgnored(t *testing.T) {
	t.Parallel()
	srv := httptest.NewServer(asNode(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			w.Header().Set("Belfry-Ignored-Members", "rateLimt, x")
			w.Header().Set("Belfry-Ignored-Events", "NOPE")
		}
	}))
	t.Cleanup(srv.Close)
	c, err := New(Options{BaseURLs: []string{srv.URL}})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, call := range []struct {
		method string
		want   []string
	}{{http.MethodPost, []string{"rateLimt", "x", "NOPE"}}, {http.MethodGet, nil}} {
		if err := c.Do(KeepIgnored(t.Context(), &names), call.method, "/x", nil, nil); err != nil || !slices.Equal(names, call.want) {
			t.Errorf("%s: %q, %v; want %q", call.method, names, err, call.want)
		}
	}
}
