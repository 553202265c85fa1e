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

// A key is made by the keyboard alone: the page that shows it is sound, has a
// button that copies it, and nothing else has it. Then it is deleted by a
// dialog that asks for its name.
func TestBrowser_keyShownOnce(t *testing.T) {
	t.Parallel()
	const secret = "blf_CANARY-of-a-new-key"
	b := consoletest.NewBrowser(t)
	api := fakeapi.New()
	fakeapi.AccessOf("billing", 1)(api)
	api.Set("POST /accounts/1/accounts/acme/keys", map[string]any{"keyId": "k1", "accountId": "acme", "name": "billing", "scopes": []string{"events:write"}, "cidrs": []string{}, "key": secret})
	api.Set("DELETE /accounts/1/accounts/acme/keys/k1", nil)
	b.Show(consoletest.New(t, api))
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Narrow, "/new-key"); err != nil {
		t.Fatal(err)
	}
	err := chromedp.Do(ctx,
		chromedp.WaitVisible(`#f-name`), chromedp.Focus(`#f-name`), browsertest.Keys("billing\t "), browsertest.Keys("\r"),
		chromedp.WaitVisible(`.shown-once blf-copy button`))
	if err != nil {
		t.Fatal(err)
	}
	b.Sound(ctx, t)
	b.Screenshots(ctx, t, "key-created")
	where, err := chromedp.Run(ctx, chromedp.Evaluate[string](`location.href + " " + document.cookie`))
	if err != nil || strings.Contains(where, "CANARY") {
		t.Errorf("address and cookies: %s, %v", where, err)
	}
	err = chromedp.Do(ctx,
		chromedp.Focus(`.shown-once .button.primary`), browsertest.Keys("\r"),
		chromedp.WaitVisible(`a[data-dialog]`), chromedp.Focus(`a[data-dialog]`), browsertest.Keys("\r"),
		chromedp.WaitVisible(`dialog #f-confirm`), browsertest.Keys("billing\r"),
		chromedp.WaitVisible(`#list`))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(api.Seen("DELETE /accounts/1/accounts/acme/keys/k1")); n != 1 {
		t.Errorf("the key was deleted %d times", n)
	}
	b.Quiet(t)
}
