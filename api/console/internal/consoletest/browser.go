//go:build browser

package consoletest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/web"
)

const (
	// PageLife bounds one page with what is done on it.
	PageLife = 40 * time.Second
	// looksLife bounds one page with all of its looks.
	looksLife = 3 * time.Minute
)

// chromium is that of all tests of this package.
var chromium browsertest.Browser

// RunWithBrowser runs the tests of a package, then closes the Chromium that they shared. Call it from TestMain.
func RunWithBrowser(m *testing.M) {
	m.Run()
	chromium.Close()
}

// Browser is a tab and the test server that it opens pages from.
type Browser struct {
	*browsertest.Tab
	Server  *httptest.Server
	handler atomic.Pointer[http.Handler]
	theme   atomic.Value // string
	// SignedIn: requests get the cookie of a session, whatever the browser has.
	SignedIn atomic.Bool
	// base is what the paths of pages follow.
	base string
}

// NewBrowser opens a tab, or skips the test with what is missing.
func NewBrowser(tb testing.TB) *Browser {
	tb.Helper()
	b := &Browser{base: web.Prefix}
	b.theme.Store("light")
	b.SignedIn.Store(true)
	b.Server = httptest.NewServer(http.HandlerFunc(b.serve))
	tb.Cleanup(b.Server.Close)
	b.Tab = chromium.Tab(tb)
	return b
}

// blankPath is an empty page of the same server: about:blank would cost a new
// process of the browser for every page.
const blankPath = "/blank"

// serve is the console of the moment, for somebody who is signed in.
func (b *Browser) serve(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == blankPath || r.URL.Path == "/favicon.ico" { // which a page without an icon is asked for
		w.Header().Set("Content-Type", "text/html")
		return
	}
	h := b.handler.Load()
	if h == nil {
		http.NotFound(w, r)
		return
	}
	if b.SignedIn.Load() {
		r.Header.Set("Cookie", SessionCookie)
		r.AddCookie(&http.Cookie{Name: "blf_theme", Value: b.theme.Load().(string)})
	}
	(*h).ServeHTTP(w, r)
}

func (b *Browser) Show(h http.Handler) { b.handler.Store(&h) }

// showFixture has the server show what is behind a fixture.
func (b *Browser) showFixture(tb testing.TB, f Fixture) {
	tb.Helper()
	api := f.api()
	if b.base = web.Prefix; f.Portal {
		b.base = Portal
		api.AsCustomer()
	}
	b.Show(New(tb, api))
	b.SignedIn.Store(f.Screen != "/sign-in")
}

func (b *Browser) Quiet(t *testing.T) {
	t.Helper()
	b.Tab.Quiet(t, b.Server.URL)
}

// Open shows a page.
func (b *Browser) Open(ctx context.Context, l browsertest.Look, path string) error {
	b.theme.Store(l.Theme)
	if err := b.As(ctx, l); err != nil {
		return err
	}
	return chromedp.Do(ctx, chromedp.Navigate(b.Server.URL+b.base+path))
}

// Sound has axe look at the page that is shown.
func (b *Browser) Sound(ctx context.Context, t *testing.T) {
	t.Helper()
	found, err := b.Flaws(ctx, browsertest.AllRules)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range found {
		t.Error(v)
	}
}
