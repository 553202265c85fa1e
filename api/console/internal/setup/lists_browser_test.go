//go:build browser

package setup_test

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// What is typed into a filter and refused is said at its field while one goes on
// typing, and is gone when it is right again.
func TestBrowser_refusedFilter(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api := fakeapi.New().Set("GET /subscriptions/1/profiles", func(r *http.Request) any {
		if r.URL.Query().Get("search") == "wrong" {
			return model.Invalid("search", "must be right")
		}
		return fakeapi.Paged([]client.Profile{fakeapi.ProfileNamed("orders", "https://example.com/hook", "", "")})(r)
	})
	b.Show(consoletest.New(t, api))
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Narrow, "/profiles"); err != nil {
		t.Fatal(err)
	}
	if err := chromedp.Do(ctx, chromedp.SendKeys("#f-q", "wrong"), chromedp.WaitVisible("#f-q-error")); err != nil {
		t.Fatal(err)
	}
	const held = `document.activeElement.id === "f-q" && document.activeElement.value === "wrong" && document.activeElement.getAttribute("aria-invalid") === "true" &&
		document.activeElement.getAttribute("aria-describedby") === "f-q-error" && !document.querySelector("#list table")`
	if ok, err := chromedp.Run(ctx, chromedp.Evaluate[bool](held)); err != nil || !ok {
		t.Errorf("the field lost what was typed, the focus, or is not named as wrong (%v)", err)
	}
	b.Sound(ctx, t)
	if err := chromedp.Do(ctx, chromedp.KeyEvent("\b"), chromedp.WaitNotPresent("#f-q-error"), chromedp.WaitVisible("#list table")); err != nil {
		t.Fatal(err)
	}
	if ok, err := chromedp.Run(ctx, chromedp.Evaluate[bool](`!document.querySelector("[aria-invalid], .field.bad") && document.activeElement.value === "wron"`)); err != nil || !ok {
		t.Errorf("the field is still wrong (%v)", err)
	}
	b.Tab.Quiet(t, b.Server.URL, "422 (Unprocessable Entity)")
}

// The live tail says at the field which of its filters is refused.
func TestBrowser_refusedTail(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	b.Show(consoletest.New(t, fakeapi.New().Set("GET "+"/events/1/tail", model.Invalid("/profileId", "must be shorter"))))
	ctx, cancel := context.WithTimeout(b.Ctx, consoletest.PageTimeout)
	defer cancel()
	if err := b.Open(ctx, browsertest.Narrow, "/tail?profileId=long"); err != nil {
		t.Fatal(err)
	}
	if err := chromedp.Do(ctx, chromedp.WaitVisible("#f-profileId-error")); err != nil {
		t.Fatal(err)
	}
	if got, err := chromedp.Run(ctx, chromedp.Evaluate[string](`document.querySelector(".field.bad").innerText + document.querySelector("#f-profileId").value`)); err != nil || got != "Profile\nMust be shorterlong" {
		t.Errorf("the field says %q (%v)", got, err)
	}
	b.Sound(ctx, t)
	b.Tab.Quiet(t, b.Server.URL, "400 (Bad Request)")
}

// A slow answer to what was typed or chosen first does not take the place of the
// answer to what came after it.
func TestBrowser_latestInputWins(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, path, field, first, then, want string
	}{
		{"filter", "/subscriptions", "#f-q", "a", "ll-s", `location.search.includes("q=all-s") && !document.querySelector('#list a[href$="/calls"]')`},
		{"channel", "/new-subscription", "#f-channel", kb.End, kb.Home + kb.ArrowDown, `!!document.querySelector('#events input[name="events"]')`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := consoletest.NewBrowser(t)
			c, u := consoletest.New(t, flowAPI()), b.ByKeyboard(t)
			var asked atomic.Bool
			held := make(chan struct{})
			b.Show(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Hx-Request") == "" || asked.Swap(true) {
					c.ServeHTTP(w, r)
					return
				}
				close(held)
				<-r.Context().Done()
			}))
			if err := b.Open(b.Ctx, browsertest.Wide, tt.path); err != nil {
				t.Fatal(err)
			}
			u.Until(`!document.querySelector("` + tt.field + `").focus()`)
			u.Type(tt.first)
			select {
			case <-held:
			case <-time.After(consoletest.PageTimeout):
				t.Fatal("the page asks for nothing")
			}
			u.Type(tt.then)
			u.Until(tt.want)
			b.Quiet(t)
		})
	}
}
