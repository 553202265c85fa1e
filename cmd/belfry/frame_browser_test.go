//go:build browser

package main

import (
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/browsertest"
)

// A person switches to another customer and presses Back. The example's page then shows that
// customer's portal, although the browser remembers the address of the previous frame.
func TestBrowser_frameAfterBack(t *testing.T) {
	t.Parallel()
	const key = "the-key-of-the-operator"
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	u := chromium.Tab(t).ByMouse(t)
	routes := http.NewServeMux()
	app := httptest.NewServer(routes)
	t.Cleanup(app.Close)
	port := freeBase(t, 1)
	node := &url.URL{Scheme: "http", Host: fmt.Sprint("127.0.0.1:", port)}
	start(t, t.TempDir(), []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--dev", "--bootstrap", "--node-id", "n1", "--data-dir", "n1", "--api-addr", node.Host,
		"--peer-addr", fmt.Sprint("127.0.0.1:", port+100), "--portal-url", app.URL, "--portal-frame-origin", app.URL).waitFor(t, "is serving")
	c, err := client.New(client.Options{BaseURLs: []string{node.String()}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	page := readFile(t, examplePlatform+"/page.html")

	// The portal has the application's origin, so that the test can read the frame from the page.
	routes.Handle("/portal/", httputil.NewSingleHostReverseProxy(node))
	routes.HandleFunc("/switch", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "customer=beta; HttpOnly")
		fmt.Fprint(w, `<html><button onclick="history.back()">Back</button>`)
	})
	routes.HandleFunc("/{$}", func(w http.ResponseWriter, r *http.Request) {
		customer := "alpha"
		if len(r.CookiesNamed("customer")) > 0 {
			customer = "beta"
		}
		var link struct{ URL string }
		if err := c.Do(r.Context(), http.MethodPost, "/accounts/1/accounts/"+customer+"/portal-links", map[string]bool{"createAccount": true, "embedded": true}, &link); err != nil {
			t.Error(err)
		}
		w.Header().Set("Cache-Control", "no-store")
		fmt.Fprint(w, strings.NewReplacer("$customer", customer, "$portal", html.EscapeString(link.URL)).Replace(page))
	})

	const account = `document.querySelector("iframe")?.contentDocument.querySelector(".portal-account")?.innerText`
	u.Go(app.URL)
	u.Until(account + ` === "Account alpha"`)
	u.Go(app.URL + "/switch")
	u.Press("button")
	u.See("Billing · beta")
	u.Until(account + ` === "Account beta"`)
}
