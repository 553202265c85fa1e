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

// When the session of the example's frame has ended, the page gets a new link: by itself if the
// customer follows a link, and after one click if a form or an open page would otherwise vanish.
func TestBrowser_frameAfterSession(t *testing.T) {
	t.Parallel()
	const key, links = "the-key-of-the-operator", "/accounts/1/accounts/acme/portal-links"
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

	// The portal has the application's origin, so that the test can reach the frame from the page.
	routes.Handle("/portal/", httputil.NewSingleHostReverseProxy(node))
	routes.HandleFunc("/{$}", func(w http.ResponseWriter, r *http.Request) {
		var link struct{ URL string }
		if err := c.Do(r.Context(), http.MethodPost, links, map[string]bool{"createAccount": true, "embedded": true}, &link); err != nil {
			t.Error(err)
		}
		w.Header().Set("Cache-Control", "no-store")
		fmt.Fprint(w, strings.NewReplacer("$customer", "acme", "$portal", html.EscapeString(link.URL)).Replace(page))
	})

	const frame = `document.querySelector("iframe")?.contentDocument`
	ended := "none"
	// revokeNext waits for the frame of a new link, and ends its session.
	revokeNext := func() {
		t.Helper()
		u.Until(frame + `.querySelector(".endpoint-form") && ` + frame + `.readyState === "complete" && !` + frame + `.URL.includes("` + ended + `")`)
		u.Until(`(document.querySelector("output").value = ` + frame + `.URL.split("/")[4], true)`)
		ended = u.Text("output")
		if err := c.Do(t.Context(), http.MethodDelete, links+"/"+ended, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	click := func(selector string) { u.Until(`(` + frame + `.querySelector('` + selector + `').click(), true)`) }
	see := func(text string) { u.Until(frame + `.body?.innerText.includes("` + text + `")`) }

	u.Go(app.URL)
	revokeNext()
	click(`.portal-tabs a[href$="/events"]`)

	revokeNext()
	u.Until(`(` + frame + `.querySelector(".endpoint-form").submit(), true)`)
	see("Your last change was not saved.")
	click(".door .primary")

	revokeNext()
	see("Your session has ended. This page is out of date.")
	click("#state a")

	revokeNext()
}
