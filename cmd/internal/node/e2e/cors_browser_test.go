//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// callingPage posts an event, reads a list and asks for what is not there, and shows
// what it could read of the answers.
const callingPage = `<!doctype html><title>shop</title><pre id="out"></pre><script>
const api = %q, key = "App " + %q;
const call = async (what, path, init) => {
	let said;
	try {
		const res = await fetch(api + path, {...init, headers: {Authorization: key, ...init.headers}});
		said = [res.status, res.headers.has("RateLimit"), res.headers.has("X-Request-Id"), (await res.text()).length > 0].join(" ");
	} catch (e) { said = "blocked"; }
	document.querySelector("#out").textContent += what + ": " + said + "\n";
};
(async () => {
	await call("post", "/events/1/events", {method: "POST", headers: {"Content-Type": "application/json", "ce-id": "1", "ce-source": "/shop", "ce-type": "SMS.DELIVERY", "ce-specversion": "1.0"}, body: "{}"});
	await call("list", "/subscriptions/1/profiles", {});
	await call("delete", "/subscriptions/1/profiles/none", {method: "DELETE"});
	await call("session", "/subscriptions/1/profiles", {credentials: "include"});
	await call("metrics", "/metrics", {});
	await call("console", "/console/", {});
	document.title = "done";
})();
</script>`

// A page of an origin that the operator has named calls the API from a browser; it
// gets nothing by the visitor's session, and other pages get nothing at all.
func TestBrowser_otherOrigins(t *testing.T) {
	t.Parallel()
	var api string
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = fmt.Fprintf(w, callingPage, api, nodetest.AdminKey)
	})
	named, other := httptest.NewServer(page), httptest.NewServer(page)
	t.Cleanup(named.Close)
	t.Cleanup(other.Close)
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.CORSOrigin = []string{named.URL} })
	api = "http://" + c.Nodes[0].APIAddr()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	u := chromium.Tab(t).ByMouse(t)
	for url, want := range map[string]string{
		named.URL: "post: 202 true true true\nlist: 200 true true true\ndelete: 404 true true true\nsession: blocked\nmetrics: blocked\nconsole: blocked",
		other.URL: "post: blocked\nlist: blocked\ndelete: blocked\nsession: blocked\nmetrics: blocked\nconsole: blocked",
	} {
		u.Go(url)
		u.Until(`document.title === "done"`)
		if got := strings.TrimSpace(u.Text("#out")); got != want {
			t.Errorf("%s:\n%s\nwant:\n%s", url, got, want)
		}
	}
}
