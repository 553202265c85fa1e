package books

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestInbox_deaths(t *testing.T) {
	t.Parallel()
	h := newInbox(nil)
	for _, n := range []struct{ id, name, body string }{
		{"one", died, `{"profileId":"p"}`},
		{"many", died, `{"profileId":"p","count":5}`},
		{"many", died, `{"profileId":"p","count":5}`},
		{"other", died, `{"profileId":"q"}`},
		{"failing", failing, `{"profileId":"p"}`},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(n.body))
		r.SetPathValue("path", "shop")
		r.Header = http.Header{"Belfry-Event-Id": {n.id}, "Belfry-Event": {n.name}}
		h.ServeHTTP(httptest.NewRecorder(), r)
	}
	if got := h.deaths("shop", "p"); got != 6 {
		t.Errorf("got %d, want 6", got)
	}
}
