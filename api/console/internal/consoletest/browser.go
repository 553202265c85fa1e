//go:build browser

package consoletest

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/web"
)

const (
	// PageTimeout is the timeout for opening a page and interacting with it.
	PageTimeout = 40 * time.Second
	// looksLife is the timeout for checking a page in all looks (themes and widths).
	looksLife = 3 * time.Minute
)

// chromium is the browser that all tests of a test binary share.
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
	// SignedIn makes every request carry the test session's cookie, in place of the browser's cookies.
	SignedIn atomic.Bool
	// base is the prefix of the pages' paths: the console's or the portal's.
	base string
}

// NewBrowser starts a test server and opens a tab. It skips the test if something that it needs is
// missing.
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

// serve passes a request to the handler given to Show, with a session if SignedIn is set.
func (b *Browser) serve(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == blankPath || r.URL.Path == "/favicon.ico" { // browsers request it for a page without an icon
		w.Header().Set("Content-Type", "text/html")
		return
	}
	h := b.handler.Load()
	if h == nil {
		http.NotFound(w, r)
		return
	}
	if b.SignedIn.Load() {
		r.Header.Set("Cookie", fmt.Sprint(SessionCookie, "; blf_theme=", b.theme.Load()))
	}
	(*h).ServeHTTP(w, r)
}

// Show makes the test server serve h.
func (b *Browser) Show(h http.Handler) { b.handler.Store(&h) }

// showFixture makes the test server serve a console with the fixture's API.
func (b *Browser) showFixture(tb testing.TB, f Fixture) {
	tb.Helper()
	api := f.api()
	b.base = web.Prefix
	if f.Portal {
		b.base = Portal
		api.AsCustomer()
	}
	if strings.HasPrefix(f.Screen, "/sign-in/") {
		b.Show(NewWithSignOn(tb, api))
	} else {
		b.Show(New(tb, api))
	}
	b.SignedIn.Store(!strings.HasPrefix(f.Screen, "/sign-in"))
}

// Quiet fails the test if the browser's console has messages or another host was contacted.
func (b *Browser) Quiet(t *testing.T) {
	t.Helper()
	b.Tab.Quiet(t, b.Server.URL)
}

// Open loads the page at path in the look l.
func (b *Browser) Open(ctx context.Context, l browsertest.Look, path string) error {
	b.theme.Store(l.Theme)
	if err := b.As(ctx, l); err != nil {
		return err
	}
	return chromedp.Do(ctx, chromedp.Navigate(b.Server.URL+b.base+path))
}

// Sound runs axe on the current page and reports each flaw as a test error.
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
