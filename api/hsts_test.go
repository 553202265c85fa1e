package api

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"example.com/belfry/api/forwarded"
)

func TestWithHSTS(t *testing.T) {
	t.Parallel()
	const proxy, stranger, year = "10.0.0.1:1", "192.0.2.1:1", 365 * 24 * time.Hour
	for _, c := range []struct {
		name, scheme, from, forwardedProto string
		maxAge                             time.Duration
		want                               string
	}{
		{"own TLS", "https", stranger, "", year, "max-age=31536000"},
		{"off", "https", stranger, "", 0, ""},
		{"plain", "http", stranger, "", year, ""},
		{"TLS to the proxy", "http", proxy, "https", time.Minute, "max-age=60"},
		{"TLS only behind the proxy", "https", proxy, "http", year, ""},
		{"untrusted proxy", "http", stranger, "https", year, ""},
	} {
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, c.scheme+"://belfry.example/", nil), httptest.NewRecorder()
		r.RemoteAddr = c.from
		r.Header.Set("X-Forwarded-Proto", c.forwardedProto)
		WithHSTS(http.NotFoundHandler(), c.maxAge, forwarded.Proxies{netip.MustParsePrefix("10.0.0.0/8")}).ServeHTTP(w, r)
		if got := w.Result().Header.Get("Strict-Transport-Security"); got != c.want || w.Code != http.StatusNotFound {
			t.Errorf("%s: %d with %q, want %q", c.name, w.Code, got, c.want)
		}
	}
}
