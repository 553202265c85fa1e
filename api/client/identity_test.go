package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"example.com/belfry/fsm/model"
)

// handlerTransport answers requests in memory.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	return w.Result(), nil
}

func clientOf(t *testing.T, o Options, h http.HandlerFunc) *Client {
	t.Helper()
	o.BaseURLs, o.Key, o.Transport = []string{"http://a/prefix"}, Secret(testKey), handlerTransport(h)
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func always(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

// callAll calls every method that takes a context, and returns the errors by name. Downloads go to out.
func callAll(t *testing.T, c *Client, out io.Writer) map[string]error {
	t.Helper()
	given := map[reflect.Type]any{
		reflect.TypeFor[context.Context](): t.Context(), reflect.TypeFor[io.Writer](): out, reflect.TypeFor[string](): "x",
	}
	errs := map[string]error{}
	for _, v := range []reflect.Value{reflect.ValueOf(c), reflect.ValueOf(c.Catalogue())} {
		for m, f := range v.Methods() {
			if f.Type().NumIn() == 0 || f.Type().In(0) != reflect.TypeFor[context.Context]() {
				continue
			}
			var args []reflect.Value
			for in := range f.Type().Ins() {
				arg := reflect.Zero(in)
				if value, ok := given[in]; ok {
					arg = reflect.ValueOf(value)
				}
				args = append(args, arg)
			}
			if f.Type().IsVariadic() {
				args = args[:len(args)-1]
			}
			results := f.Call(args)
			errs[m.Name], _ = reflect.TypeAssert[error](results[len(results)-1])
		}
	}
	errs["Do"] = c.Do(t.Context(), http.MethodDelete, "/x", nil, nil)
	return errs
}

// INV client-foreign-answer.
func TestForeignAnswer_everyMethod(t *testing.T) {
	t.Parallel()
	for _, r := range []reply{
		{status: 200, body: `{"received":true}`},
		{status: 200, body: "{}"},
		{status: 200, body: "<html>Sign in</html>"},
		{status: 200, body: "ok"},
		{status: 200},
		{status: 202, body: "null"},
		{status: 204},
		{status: 302, body: "{}"},
		{status: 404, body: "{}"},
		{status: 503, body: "{}"},
	} {
		var out bytes.Buffer
		for name, err := range callAll(t, clientOf(t, Options{}, always(r.status, r.body)), &out) {
			if err == nil || r.status < 300 && !errors.Is(err, ErrNotBelfry) {
				t.Errorf("%s after %d %q: %v", name, r.status, r.body, err)
			}
		}
		if out.Len() > 0 {
			t.Errorf("downloaded %q", out.String())
		}
	}
}

func TestForeignAnswer_publisher(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := NewPublisher(clientOf(t, Options{}, always(202, `{"events":[{}]}`)), PublisherOptions{})
		defer p.Close(t.Context())
		if _, err := p.Publish(t.Context(), Event{Event: "DELIVERY"}); !errors.Is(err, ErrNotBelfry) {
			t.Errorf("got %v", err)
		}
	})
}

// INV client-check-first.
func TestCheckFirst_everyMethod(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{CheckFirst: true}, func(_ http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || len(r.Header) > 0 || r.URL.RawQuery != "" {
			t.Errorf("sent %s %s with %v", r.Method, r.URL, r.Header)
		}
	})
	for name, err := range callAll(t, c.AsAccount("acme"), io.Discard) {
		if !errors.Is(err, ErrNotBelfry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestIdentity_behindProxies(t *testing.T) {
	t.Parallel()
	hidden := func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" && r.URL.Path != "/prefix/livez" {
			w.Header().Set("Www-Authenticate", `App realm="belfry", Basic realm="belfry"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
	}
	// except is a node for which a proxy answers the paths that contain part.
	except := func(part string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.URL.Path, part) {
				asNode(hidden)(w, r)
			}
		}
	}
	for name, tc := range map[string]struct {
		server    http.HandlerFunc
		anyServer bool
		want      model.Code
		requests  int // for two calls
	}{
		"a node":                 {server: asNode(hidden), requests: 3},
		"the proxy's own /livez": {server: except("livez"), requests: 4},
		"a hidden header":        {server: hidden, requests: 6},
		"the proxy's own page":   {server: except("profiles"), want: model.CodeUnknownOutcome, requests: 5},
		"no node is up":          {server: always(503, ""), want: model.CodeUnavailable, requests: 4},
		"any server":             {server: always(204, ""), anyServer: true, requests: 2},
	} {
		requests := 0
		c := clientOf(t, Options{CheckFirst: true, AnyServer: tc.anyServer}, func(w http.ResponseWriter, r *http.Request) {
			requests++
			tc.server(w, r)
		})
		for range 2 {
			if err := c.DeleteProfile(t.Context(), "shop"); model.CodeOf(err) != tc.want {
				t.Errorf("%s: %v, want the code %q", name, err, tc.want)
			}
		}
		if requests != tc.requests {
			t.Errorf("%s: %d requests, want %d", name, requests, tc.requests)
		}
	}
}

func TestMetrics_ofTheAdminAddress(t *testing.T) {
	t.Parallel()
	if _, err := clientOf(t, Options{}, always(200, "# TYPE belfry_up gauge\nbelfry_up 1\n")).Metrics(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestDo_pages(t *testing.T) {
	t.Parallel()
	page := always(200, "<html>Sign in</html>")
	node := func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/auth/1/session") {
			w.Header().Set("Www-Authenticate", `App realm="belfry"`)
			asNode(always(401, ""))(w, r)
			return
		}
		page(w, r)
	}
	for _, path := range []string{"/console/sign-in", "/portal/"} {
		if err := clientOf(t, Options{}, node).Do(t.Context(), http.MethodGet, path, nil, nil); err != nil {
			t.Errorf("%s of a node: %v", path, err)
		}
		if err := clientOf(t, Options{}, page).Do(t.Context(), http.MethodGet, path, nil, nil); !errors.Is(err, ErrNotBelfry) {
			t.Errorf("%s of another server: %v", path, err)
		}
	}
}

func TestDo_needsAPath(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("sent %s", r.URL) })
	if err := c.Do(t.Context(), http.MethodGet, "events/1/stats", nil, nil); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("got %v", err)
	}
}
