//go:build browser

package web_test

import (
	"net/http"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// An open page notices a node that hangs, its return, a proxy without a node and the
// end of its session, and keeps what it shows meanwhile.
func TestBrowser_losesItsNode(t *testing.T) {
	t.Parallel()
	b, api := consoletest.NewBrowser(t), fakeapi.New().Set(fakeapi.HealthRoute, fakeapi.Troubled("orders"))
	c, u := consoletest.New(t, api), b.ByMouse(t)
	back := make(chan struct{})
	b.Show(c)
	if err := b.Open(b.Ctx, browsertest.Wide, "/"); err != nil {
		t.Fatal(err)
	}
	b.Show(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case <-back:
			c.ServeHTTP(w, r)
		}
	}))
	u.See("Node n1 is not responding.")
	b.Show(c)
	close(back)
	u.Until(`!document.documentElement.dataset.lost`)
	b.Show(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	u.Until(`document.body.dispatchEvent(new CustomEvent("blf-poll"))`)
	u.Until(`document.documentElement.dataset.lost === "gone"`)
	api.Set("GET /auth/1/session", model.Errorf(model.CodeUnauthorized, "expired"))
	b.Show(c)
	u.See("Your session has ended.")
	u.See("No successful deliveries since")
}
