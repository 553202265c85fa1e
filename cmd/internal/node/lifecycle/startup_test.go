package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestStartup(t *testing.T) {
	t.Parallel()
	var s Startup
	h := s.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, s.Reason(r.Context())) }))
	answers := func(want string) {
		t.Helper()
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
		if w.Body.String() != want {
			t.Errorf("%q, want %q", w.Body, want)
		}
	}
	answers("the node is starting")
	s.Step("reading", nil)
	answers("the node is reading")
	why := errors.New("no leader")
	s.Step("waiting", func(context.Context) error { return why })
	answers("the node is waiting: no leader")
	why = nil
	answers("the node is waiting")
	s.Finish(http.NotFoundHandler())
	answers("404 page not found\n")
}
