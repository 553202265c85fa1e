//go:build browser

package browsertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// Frame waits for an iframe of another site whose address begins with prefix, and
// returns it as a tab.
func (t *Tab) Frame(tb testing.TB, prefix string) *Tab {
	tb.Helper()
	// chromedp misses the document of a frame that is still loading.
	t.ByMouse(tb).Until(`performance.getEntriesByType("resource").some(e => e.initiatorType === "iframe")`)
	for late := time.After(stepLife); ; {
		targets, err := chromedp.Targets(t.Ctx)
		if err != nil {
			tb.Fatal(err)
		}
		for _, found := range targets {
			if found.Type != "iframe" || !strings.HasPrefix(found.URL, prefix) {
				continue
			}
			ctx, cancel := chromedp.NewContext(t.Ctx, chromedp.WithTargetID(found.TargetID))
			tb.Cleanup(cancel)
			return listenTo(ctx, tb)
		}
		select {
		case <-time.After(between):
		case <-late:
			tb.Fatalf("no iframe at %s in %s", prefix, stepLife)
		}
	}
}

// LookAtFrame checks one of the tab's frames with axe. If BELFRY_SCREENSHOTS names a folder, it also
// saves a picture of the tab there.
func (t *Tab) LookAtFrame(tb testing.TB, frame *Tab, name string) {
	tb.Helper()
	if flaws, err := frame.Flaws(frame.Ctx, AllRules); err != nil || len(flaws) > 0 {
		tb.Errorf("%s: %v %v", name, flaws, err)
	}
	dir := os.Getenv("BELFRY_SCREENSHOTS")
	if dir == "" {
		return
	}
	picture, err := chromedp.Run(t.Ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, name+".png"), picture, 0o600) //nolint:gosec // the developer names the folder
	}
	if err != nil {
		tb.Fatal(err)
	}
}
