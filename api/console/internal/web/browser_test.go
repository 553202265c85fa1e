//go:build browser

package web_test

import (
	"context"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// Every element of the console that a script gives behaviour to can be used by
// the keyboard alone: palette, help, search, menus.
func TestBrowser_keyboard(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api := fakeapi.New().Set("GET /search/1/results", map[string]any{})
	fakeapi.BusyOverview("orders", 1)(api)
	b.Show(consoletest.New(t, api))
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Wide, "/"); err != nil {
		t.Fatal(err)
	}
	value := func(js string) string {
		t.Helper()
		s, err := chromedp.Run(ctx, chromedp.Evaluate[string](js))
		if err != nil {
			t.Fatalf("%s: %v", js, err)
		}
		return s
	}
	press := func(keys string, opts ...chromedp.KeyOption) {
		t.Helper()
		if err := chromedp.Do(ctx, chromedp.KeyEvent(keys, opts...)); err != nil {
			t.Fatal(err)
		}
	}
	press("\t")
	if got := value(`document.activeElement.className`); got != "skip" {
		t.Errorf("the first stop is %q, not the skip link", got)
	}
	press("?")
	if got := value(`document.querySelector("dialog[open]")?.innerText || ""`); !strings.Contains(got, "Keyboard shortcuts") {
		t.Errorf("? shows %q", got)
	}
	press("\x1b")
	press("k", chromedp.KeyModifiers(2)) // Ctrl
	if err := chromedp.Do(ctx, chromedp.WaitVisible(`[role="option"]`)); err != nil {
		t.Fatal(err)
	}
	press("display")
	press("\r")
	if err := chromedp.Do(ctx, chromedp.WaitVisible(`input[name="theme"]`)); err != nil {
		t.Fatalf("the palette does not go to a screen: %v", err)
	}
	press("go")
	if err := chromedp.Do(ctx, chromedp.WaitVisible(`.tiles`)); err != nil {
		t.Fatalf("g o does not go to the overview: %v", err)
	}
	b.Quiet(t)
}

// A sign-in by the form, the page, and the sign-out, with the browser's own
// cookies.
func TestBrowser_signIn(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api := fakeapi.New().Set("DELETE /auth/1/session", nil)
	fakeapi.BusyOverview("orders", 1)(api)
	b.Show(consoletest.New(t, api))
	b.SignedIn.Store(false)
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Wide, "/settings"); err != nil {
		t.Fatal(err)
	}
	err := chromedp.Do(ctx,
		chromedp.WaitVisible(`#f-key`), chromedp.SendKeys(`#f-key`, fakeapi.Key+"\r"),
		chromedp.WaitVisible(`input[name="theme"]`),
		chromedp.Click(`details.menu summary`), chromedp.WaitVisible(`.menu-body form button`), chromedp.Click(`.menu-body form button`),
		chromedp.WaitVisible(`#f-key`))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(api.Seen("DELETE /auth/1/session")); n != 1 {
		t.Errorf("the token was ended %d times", n)
	}
	b.Quiet(t)
}

// BenchmarkPaint measures the first contentful paint of the overview on loopback. The aim is at most 300 ms.
func BenchmarkPaint(b *testing.B) {
	tab, api := consoletest.NewBrowser(b), fakeapi.New()
	fakeapi.BusyOverview("orders", 1)(api)
	tab.Show(consoletest.New(b, api))
	paint := func() float64 {
		ctx, cancel := context.WithTimeout(tab.Ctx, consoletest.PageTimeout)
		defer cancel()
		if err := tab.Open(ctx, browsertest.Wide, "/"); err != nil {
			b.Fatal(err)
		}
		ms, err := chromedp.Run(ctx, chromedp.Poll[float64](`performance.getEntriesByName("first-contentful-paint")[0]?.startTime`))
		if err != nil {
			b.Fatal(err)
		}
		return ms
	}
	paint() // shares the processors with the start of the browser
	var sum float64
	for b.Loop() {
		sum += paint()
	}
	b.ReportMetric(sum/float64(b.N), "ms/paint")
}
