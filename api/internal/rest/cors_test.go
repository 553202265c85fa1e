package rest_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
)

func TestCORS(t *testing.T) {
	t.Parallel()
	const app, other = "https://app.example.com", "https://app.example.com.evil.example"
	preflight := func(origin string) map[string]string {
		return map[string]string{"Origin": origin, "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization,ce-id"}
	}
	for _, tc := range []struct {
		name, method, url string
		origins           []string
		header            map[string]string
		status            int
		want              map[string]string // "" means absent
	}{
		{"off", "GET", apitest.Profiles, nil, map[string]string{"Origin": app}, 200, map[string]string{"Access-Control-Allow-Origin": "", "Vary": ""}},
		{"off, preflight", "OPTIONS", apitest.Profiles, nil, preflight(app), 405, map[string]string{"Access-Control-Allow-Origin": ""}},
		{"named", "GET", apitest.Profiles, []string{"http://localhost:3000", app}, map[string]string{"Origin": app}, 200, map[string]string{
			"Access-Control-Allow-Origin": app, "Vary": "Origin", "Access-Control-Expose-Headers": rest.ExposedHeaders, "Access-Control-Allow-Credentials": "",
		}},
		{"refused request", "GET", apitest.Profiles + "/none", []string{app}, map[string]string{"Origin": app}, 404, map[string]string{"Access-Control-Allow-Origin": app}},
		{"another origin", "GET", apitest.Profiles, []string{app}, map[string]string{"Origin": other}, 200, map[string]string{"Access-Control-Allow-Origin": "", "Vary": "Origin"}},
		{"no page", "GET", apitest.Profiles, []string{app}, nil, 200, map[string]string{"Access-Control-Allow-Origin": "", "Vary": "Origin"}},
		{"preflight", "OPTIONS", apitest.Profiles, []string{app}, preflight(app), 204, map[string]string{
			"Access-Control-Allow-Origin": app, "Access-Control-Allow-Methods": "DELETE, GET, HEAD, PATCH, POST, PUT", "Access-Control-Allow-Headers": "authorization,ce-id", "Access-Control-Max-Age": rest.PreflightAge,
			"Access-Control-Allow-Credentials": "",
		}},
		{"preflight of another", "OPTIONS", apitest.Profiles, []string{app}, preflight(other), 405, map[string]string{"Access-Control-Allow-Origin": "", "Access-Control-Allow-Methods": ""}},
		{"no preflight", "OPTIONS", apitest.Profiles, []string{app}, map[string]string{"Origin": app}, 405, map[string]string{"Access-Control-Allow-Origin": app}},
		{"every origin", "GET", apitest.Profiles, []string{rest.AnyOrigin}, map[string]string{"Origin": other}, 200, map[string]string{"Access-Control-Allow-Origin": "*", "Access-Control-Allow-Credentials": "", "Vary": ""}},
		{"metrics", "GET", apitest.MetricsPath, []string{rest.AnyOrigin}, map[string]string{"Origin": app}, 200, map[string]string{"Access-Control-Allow-Origin": ""}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t, func(o *api.Options) { o.Origins = tc.origins })
			r, w := httptest.NewRequestWithContext(t.Context(), tc.method, tc.url, http.NoBody), httptest.NewRecorder()
			r.Header.Set("Authorization", "App "+apitest.KeyRead)
			for name, value := range tc.header {
				r.Header.Set(name, value)
			}
			h.ServeHTTP(w, r)
			if w.Code != tc.status {
				t.Errorf("status %d, want %d: %s", w.Code, tc.status, w.Body)
			}
			for name, want := range tc.want {
				if got := w.Header().Get(name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
		})
	}
}

// Pages can read every header that the document names.
func TestCORS_exposesDocumented(t *testing.T) {
	t.Parallel()
	exposed := ", " + strings.ToLower(rest.ExposedHeaders) + ", "
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			for status, res := range op.Responses.Map() {
				for name := range res.Value.Headers {
					if !strings.Contains(exposed, ", "+strings.ToLower(name)+", ") {
						t.Errorf("%s %s %s: %s cannot be read", method, path, status, http.CanonicalHeaderKey(name))
					}
				}
			}
		}
	}
}
