package api_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
)

// The page lists what fails, with ?verbose what does not, and the same as JSON
// on request.
func TestReady(t *testing.T) {
	t.Parallel()
	var broken atomic.Bool
	h := apitest.New(t, func(o *api.Options) {
		o.Ready = []api.Check{
			{Name: "cluster", Run: func(context.Context) error { return nil }},
			{Name: "disk", Run: func(context.Context) error {
				if broken.Load() {
					return errors.New("no space\nleft")
				}
				return nil
			}},
		}
	})
	ask := func(accept, query string, status int) string {
		t.Helper()
		sc := apitest.Scenario{Method: "GET", URL: "/readyz" + query, Header: map[string]string{"Accept": accept}, Status: status, Headers: map[string]string{"Retry-After": ""}}
		if status == 503 {
			sc.Headers["Retry-After"] = "1"
		}
		return sc.On(t, h)
	}
	for _, row := range []struct {
		broken, drains  bool
		status          int
		short, long     string
		failed          []string
		word, firstFail string
	}{
		{false, false, 200, "ok\n", "[+]draining ok\n[+]cluster ok\n[+]disk ok\nok\n", nil, "ok", ""},
		{true, false, 503, "[-]disk failed: no space left\nfailed\n", "[+]draining ok\n[+]cluster ok\n[-]disk failed: no space left\nfailed\n", []string{"disk"}, "failed", "no space left"},
		{true, true, 503, "[-]draining failed: " + api.ErrDraining.Error() + "\n[-]disk failed: no space left\nfailed\n", "", []string{"draining", "disk"}, "failed", api.ErrDraining.Error()},
		{false, true, 503, "[-]draining failed: " + api.ErrDraining.Error() + "\nfailed\n", "", []string{"draining"}, "failed", api.ErrDraining.Error()},
		{false, false, 200, "ok\n", "", nil, "ok", ""},
	} {
		broken.Store(row.broken)
		h.SetDraining(row.drains)
		if got := ask("*/*", "", row.status); got != row.short {
			t.Errorf("got %q, want %q", got, row.short)
		}
		if got := ask("", "?verbose", row.status); row.long != "" && got != row.long {
			t.Errorf("verbose: got %q, want %q", got, row.long)
		}
		var out api.ReadyOut
		if err := json.Unmarshal([]byte(ask(apitest.TypeJSON, "", row.status)), &out); err != nil {
			t.Fatal(err)
		}
		var failed []string
		for _, c := range out.Checks {
			if !c.OK {
				failed = append(failed, c.Name)
			}
		}
		if out.Status != row.word || len(out.Checks) != 3 || !slices.Equal(failed, row.failed) {
			t.Errorf("as JSON: %+v", out)
		}
		h.Must(t, "GET", "/livez", "", "", 200)
		h.Must(t, "GET", apitest.Profiles, apitest.KeyManage, "", 200) // a draining node still serves
	}
}

// The node is alive while it is not ready or stops, until only a restart can help.
func TestLive(t *testing.T) {
	t.Parallel()
	var hangs error
	h := apitest.New(t, func(o *api.Options) {
		o.Ready = []api.Check{{Name: "cluster", Run: func(context.Context) error { return errors.New("no leader") }}}
		o.Alive = func() error { return hangs }
	})
	h.SetDraining(true)
	h.Must(t, "GET", "/readyz", "", "", 503)
	h.Must(t, "GET", "/livez", "", "", 200)
	hangs = errors.New("the dispatcher has not answered for 5m0s")
	if body := h.Must(t, "GET", "/livez", "", "", 503); body != "failed: the dispatcher has not answered for 5m0s\n" {
		t.Errorf("got %q", body)
	}
}

// Checks run at once and within a limit of time together.
func TestReady_slowChecks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		slow := func(ctx context.Context) error { <-ctx.Done(); return context.Cause(ctx) }
		h := apitest.New(t, func(o *api.Options) { o.Ready = []api.Check{{Name: "one", Run: slow}, {Name: "two", Run: slow}} })
		start := time.Now()
		body := h.Must(t, "GET", "/readyz", "", "", 503)
		want := "[-]one failed: context deadline exceeded\n[-]two failed: context deadline exceeded\nfailed\n"
		if diff := cmp.Diff(want, body); diff != "" || time.Since(start) != api.CheckTimeout {
			t.Errorf("after %v: %s", time.Since(start), diff)
		}
	})
}

// The address of the document and the pages need no key and cannot run code.
func TestPages(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Version = "v1 <script>" })
	for url, want := range map[string][]string{
		"/":     {"v1 &lt;script&gt;", `href="/console/"`, `href="/docs"`, `href="/openapi.yaml"`, `href="/readyz?verbose"`, `href="/metrics"`},
		"/docs": {"v1 &lt;script&gt;", "$KEY", "$API/events/1/events", "Scope: <code>events:write</code>", "<code>any valid credentials</code>", "<code>none needed</code>"},
	} {
		res := h.Do(t, apitest.Scenario{Method: "GET", URL: url})
		policy := res.Header().Get("Content-Security-Policy")
		if res.Code != 200 || res.Header().Get("Content-Type") != "text/html; charset=utf-8" || !strings.HasPrefix(policy, "default-src 'none'; style-src 'sha256-") || strings.Contains(policy, "unsafe") {
			t.Errorf("%s: %d %v", url, res.Code, res.Header())
		}
		for _, w := range want {
			if !strings.Contains(res.Body.String(), w) {
				t.Errorf("%s lacks %s", url, w)
			}
		}
		for _, bad := range []string{"<script", `href="http`, "src=", "url(", "//cdn", "<img", "onclick"} { // examples name addresses
			if strings.Contains(res.Body.String(), bad) {
				t.Errorf("%s has %s", url, bad)
			}
		}
	}
	doc := apitest.Scenario{Method: "GET", URL: "/openapi.yaml", Status: 200, Headers: map[string]string{"Content-Type": "application/yaml", "Cache-Control": "no-cache"}}.On(t, h)
	if doc != string(api.OpenAPI()) {
		t.Error("the document is not the one of the package")
	}
	for _, url := range []string{"/", "/docs", "/openapi.yaml", "/livez", "/readyz", "/metrics"} {
		apitest.Scenario{Method: "POST", URL: url, Status: 405, Headers: map[string]string{"Allow": "OPTIONS, GET, HEAD"}}.On(t, h)
	}
}

// A warning is told, and the node stays ready.
func TestReady_warning(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) {
		o.Ready = []api.Check{{Name: "one", Run: func(context.Context) error { return nil }}}
		o.Warnings = []api.Check{{Name: "disk", Run: func(context.Context) error { return errors.New("nearly full") }}}
	})
	if got := h.Must(t, "GET", "/readyz", "", "", 200); got != "ok\n" {
		t.Errorf("got %q", got)
	}
	if got, want := h.Must(t, "GET", "/readyz?verbose", "", "", 200), "[+]draining ok\n[+]one ok\n[!]disk warning: nearly full\nok\n"; got != want {
		t.Errorf("verbose: got %q, want %q", got, want)
	}
}

func TestReady_balancer(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) {
		o.Balancer = []api.Check{{Name: "room", Run: func(context.Context) error { return errors.New("nearly full") }}}
	})
	h.Must(t, "GET", "/readyz", "", "", 200)
	if got, want := h.Must(t, "GET", "/readyz?balancer", "", "", 503), "[-]room failed: nearly full\nfailed\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStartingServer(t *testing.T) {
	t.Parallel()
	server := api.StartingServer("n1", time.Hour, hclog.NewNullLogger(), func(context.Context) error { return errors.New("it waits") })
	if server.IdleTimeout != time.Hour || server.ReadHeaderTimeout == 0 {
		t.Errorf("timeouts: idle %s, header %s", server.IdleTimeout, server.ReadHeaderTimeout)
	}
	for _, tt := range []struct {
		method, path, accept string
		status               int
		body                 string
	}{
		{"GET", "/livez", "", 200, "ok\n"},
		{"HEAD", "/livez", "", 200, ""},
		{"GET", "/readyz", "", 503, "[-]start failed: it waits\nfailed\n"},
		{"GET", "/readyz", apitest.TypeJSON, 503, `{"name":"start","ok":false,"error":"it waits"}`},
		{"POST", "/events/1/events", "", 503, `"code":"unavailable"`},
		{"GET", apitest.Profiles, "", 503, `"serviceException"`},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(tt.method, tt.path, nil)
		r.Header.Set("Accept", tt.accept)
		server.Handler.ServeHTTP(w, r)
		retry := w.Header().Get("Retry-After") != ""
		if w.Code != tt.status || !strings.Contains(w.Body.String(), tt.body) || w.Header().Get(apitest.HeaderNode) != "n1" || retry != (tt.status == 503) {
			t.Errorf("%s %s: %d %v %s", tt.method, tt.path, w.Code, w.Header(), w.Body)
		}
	}
}
