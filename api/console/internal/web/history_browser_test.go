//go:build browser

package web_test

import (
	"net/http"
	"sync/atomic"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// A form that came back with errors is not sent again by a reload, or by Back from a later page.
func TestBrowser_backSendsNothing(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Billed(api.AsCustomer())
	c, b := consoletest.New(t, api), consoletest.NewBrowser(t)
	var posts atomic.Int32
	b.Show(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			posts.Add(1)
		}
		c.ServeHTTP(w, r)
	}))
	u := b.ByMouse(t)
	reject := func() {
		u.Go(b.Server.URL + consoletest.Portal + "/new-endpoint")
		u.Fill("#f-webhook-notifyUrl", "https://a.example/")
		u.Press(".endpoint-form .primary")
		u.See("Select at least one event type")
		u.Until(`document.readyState === "complete"`)
	}
	const form = `document.querySelector(".endpoint-form") !== null`

	reject()
	u.Until(`(window.old = true, setTimeout(() => location.reload()), true)`)
	u.Until(`!window.old && ` + form)
	reject()
	u.Go(b.Server.URL + consoletest.Portal + "/settings")
	u.Until(`(setTimeout(() => history.back()), true)`)
	u.Until(form)
	if n := posts.Load(); n != 2 {
		t.Errorf("two forms were sent %d times", n)
	}
}
