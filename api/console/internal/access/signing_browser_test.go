//go:build browser

package access_test

import (
	"context"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// The page that shows a signing secret is only ever the answer to a button.
func TestBrowser_signingSecretRevealed(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api, _ := fakeapi.WithShop()
	api.Set("GET /events/1/profiles/crm/signing-secret", map[string]any{
		"secretKey": "whsec_a418S1VyFR5IBsmXAKdQuXmMpUVOiKE1dd4iCz6xWTqh", "previousSecretKey": "whsec_vv39dtcq0h7iUe71HL006cWXqRWE8WaiQxX+a/KGWAZT",
		"previousSecretKeyValidUntil": "2026-11-27T12:00:00Z", "inUse": true,
	})
	b.Show(consoletest.New(t, api))
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Narrow, "/profiles/crm?tab=secret"); err != nil {
		t.Fatal(err)
	}
	const reveal = `form[action$="/secret"] button`
	if err := chromedp.Do(ctx, chromedp.WaitVisible(reveal), chromedp.Focus(reveal), browsertest.Keys("\r"), chromedp.WaitVisible(`#secret > .code blf-copy button`)); err != nil {
		t.Fatal(err)
	}
	b.Sound(ctx, t)
	b.Screenshots(ctx, t, "profiles-id-signing-secret")
	where, err := chromedp.Run(ctx, chromedp.Evaluate[string](`location.href + " " + document.cookie`))
	if err != nil || strings.Contains(where, "whsec_") {
		t.Errorf("address and cookies: %s, %v", where, err)
	}
	b.Quiet(t)
}
