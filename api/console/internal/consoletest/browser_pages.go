//go:build browser

package consoletest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
)

// TestInBrowser opens every fixture in Chromium: light and dark, with and without forced colours,
// narrow and wide. axe must find nothing, nothing may be wider than the window, the browser's
// console must stay empty, and no other host may be contacted.
//
// BELFRY_SCREENS limits it to a list of screen paths. If BELFRY_SCREENSHOTS names a folder, it also
// writes a picture of each look there.
func (p Pages) TestInBrowser(t *testing.T) {
	t.Helper()
	t.Parallel()
	tabs := make(chan *Browser, parallelTabs)
	for range parallelTabs {
		tabs <- NewBrowser(t)
	}
	only := strings.Fields(os.Getenv("BELFRY_SCREENS"))
	for _, f := range append(p.short(), p.Public...) {
		if len(only) > 0 && !slices.Contains(only, f.Screen) {
			continue
		}
		t.Run(f.name(), func(t *testing.T) {
			t.Parallel()
			b := <-tabs
			defer func() { tabs <- b }()
			b.showFixture(t, f)
			b.check(t, f)
		})
	}
}

// parallelTabs is how many pages are checked at a time.
const parallelTabs = 3

// check checks a fixture's page in each of its looks. The page is loaded once; each look only changes
// the window size and the colours.
func (b *Browser) check(t *testing.T, f Fixture) {
	t.Helper()
	ctx, cancel := context.WithTimeout(b.Ctx, looksLife)
	defer cancel()
	looks := browsertest.Looks()
	if !f.everyLook() {
		// These fixtures differ in content, not in colours, and a narrow window reveals any overflow.
		looks = []browsertest.Look{browsertest.Narrow}
	}
	if err := b.Open(ctx, looks[0], f.Path); err != nil {
		t.Fatal(err)
	}
	if err := chromedp.Do(ctx, chromedp.WaitReady("main")); err != nil {
		t.Fatal(err)
	}
	for _, l := range looks {
		if err := b.As(ctx, l); err != nil {
			t.Fatal(err)
		}
		found, err := b.Flaws(ctx, l.Breaks())
		if err != nil {
			t.Fatalf("%s: %v", l, err)
		}
		for _, v := range found {
			t.Errorf("%s: %s", l, v)
		}
		b.photograph(ctx, t, strings.NewReplacer("{", "", "}", "", "/", "-").Replace(f.Screen[1:])+"-"+f.Kind, l)
	}
	if err := b.Tall(ctx); err != nil {
		t.Fatal(err)
	}
	found, err := b.Flaws(ctx, browsertest.TargetRules)
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range found {
		t.Errorf("in a higher font: %s", v)
	}
	// Leave the page before the server gets another fixture, because it may reload itself.
	if err := chromedp.Do(ctx, chromedp.Navigate(b.Server.URL+blankPath)); err != nil {
		t.Fatal(err)
	}
	var but []string
	if f.Status >= http.StatusBadRequest { // the browser logs such a status as an error
		but = []string{"the server responded with a status of 4"}
	}
	b.Tab.Quiet(t, b.Server.URL, but...)
}

// Screenshots writes a light and a dark picture of the current page, if BELFRY_SCREENSHOTS names a folder.
func (b *Browser) Screenshots(ctx context.Context, t *testing.T, name string) {
	t.Helper()
	if os.Getenv(screenshotsVariable) == "" {
		return
	}
	for _, theme := range []string{"light", "dark"} {
		l := browsertest.Look{Theme: theme, Width: browsertest.Wide.Width, Height: browsertest.Wide.Height}
		if err := b.As(ctx, l); err != nil {
			t.Fatal(err)
		}
		b.photograph(ctx, t, name, l)
	}
}

const screenshotsVariable = "BELFRY_SCREENSHOTS"

// photograph writes a picture of the whole page, which is shown in the look l, if pictures are wanted.
func (b *Browser) photograph(ctx context.Context, t *testing.T, name string, l browsertest.Look) {
	t.Helper()
	dir := os.Getenv(screenshotsVariable)
	if dir == "" || l.Forced {
		return
	}
	shot, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, fmt.Sprintf("%s-%s-%d.png", strings.TrimPrefix(name, "-"), l.Theme, l.Width))
	if err := errors.Join(os.MkdirAll(dir, 0o750), os.WriteFile(file, shot, 0o600)); err != nil { //nolint:gosec // the developer names the folder
		t.Fatal(err)
	}
}
