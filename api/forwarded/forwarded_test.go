package forwarded

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

var trusted = Proxies{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8")}

func TestProxies_Client(t *testing.T) {
	t.Parallel()
	const proxy, stranger = "10.0.0.1:4711", "203.0.113.9:4711"
	for name, tt := range map[string]struct {
		remote string
		header http.Header
		tls    bool
		want   string // origin and address
	}{
		"nothing said":             {proxy, nil, false, "http://node:8600 10.0.0.1"},
		"own TLS":                  {proxy, nil, true, "https://node:8600 10.0.0.1"},
		"stranger is not believed": {stranger, http.Header{"X-Forwarded-For": {"198.51.100.7"}, "X-Forwarded-Proto": {"https"}, "X-Forwarded-Host": {"a"}, "Forwarded": {"for=198.51.100.7"}}, false, "http://node:8600 203.0.113.9"},
		"usual":                    {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7"}, "X-Forwarded-Proto": {"https"}, "X-Forwarded-Host": {"belfry.example"}}, false, "https://belfry.example 198.51.100.7"},
		"port of the scheme":       {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7:99"}, "X-Forwarded-Proto": {"HTTPS"}, "X-Forwarded-Host": {"belfry.example:443"}}, false, "https://belfry.example 198.51.100.7"},
		"http behind TLS":          {proxy, http.Header{"X-Forwarded-Proto": {"http"}, "X-Forwarded-For": {"2001:db8::1"}}, true, "http://node:8600 2001:db8::1"},
		"spoofed beginning":        {proxy, http.Header{"X-Forwarded-For": {"1.2.3.4, 198.51.100.7, 10.0.0.2"}}, false, "http://node:8600 198.51.100.7"},
		"two lines":                {proxy, http.Header{"X-Forwarded-For": {"1.2.3.4", "198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"garbage before":           {proxy, http.Header{"X-Forwarded-For": {"<b>, 198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"garbage":                  {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7, <b>"}}, false, "http://node:8600 invalid IP"},
		"empty":                    {proxy, http.Header{"X-Forwarded-For": {""}}, false, "http://node:8600 invalid IP"},
		"all trusted":              {proxy, http.Header{"X-Forwarded-For": {"10.9.9.9, 10.0.0.2"}}, false, "http://node:8600 10.9.9.9"},
		"mapped":                   {"[::ffff:10.0.0.1]:1", http.Header{"X-Forwarded-For": {"::ffff:198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"entries of each proxy":    {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7, 10.0.0.2"}, "X-Forwarded-Proto": {"https, http"}, "X-Forwarded-Host": {"a, b"}}, false, "https://a 198.51.100.7"},
		"bad scheme and host":      {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7"}, "X-Forwarded-Proto": {"javascript"}, "X-Forwarded-Host": {"a/<b>"}}, false, "http://node:8600 198.51.100.7"},
		"host too long":            {proxy, http.Header{"X-Forwarded-Host": {strings.Repeat("a", maxHost+1)}, "X-Forwarded-For": {"198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"most proxies":             {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7" + strings.Repeat(",10.0.0.2", maxHops-1)}}, false, "http://node:8600 198.51.100.7"},
		"too many proxies":         {proxy, http.Header{"X-Forwarded-For": {"198.51.100.7" + strings.Repeat(",10.0.0.2", maxHops)}}, false, "http://node:8600 invalid IP"},
		"standard":                 {proxy, http.Header{"Forwarded": {`for="[2001:db8::17]:4711";proto=https;host="belfry.example:8443", FOR=10.0.0.2 ; by=x`}}, false, "https://belfry.example:8443 2001:db8::17"},
		"standard, hidden":         {proxy, http.Header{"Forwarded": {"for=_secret;proto=https"}}, false, "https://node:8600 invalid IP"},
		"standard, open quote":     {proxy, http.Header{"Forwarded": {`for=1.2.3.4;x=", for=198.51.100.7`}}, false, "http://node:8600 invalid IP"},
		"standard, own line":       {proxy, http.Header{"Forwarded": {`for=1.2.3.4;x="`, "for=198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"standard, twice":          {proxy, http.Header{"Forwarded": {"for=1.2.3.4;for=198.51.100.7"}}, false, "http://node:8600 invalid IP"},
		"scheme alone":             {proxy, http.Header{"X-Forwarded-Proto": {"https"}}, false, "https://node:8600 10.0.0.1"},
		"host alone":               {proxy, http.Header{"X-Forwarded-Host": {"a:80"}}, false, "http://a 10.0.0.1"},
		"scheme of a stranger":     {stranger, http.Header{"X-Forwarded-Proto": {"https"}}, false, "http://node:8600 203.0.113.9"},
		"scheme alone, spoofed":    {proxy, http.Header{"X-Forwarded-Proto": {"http", "https"}}, false, "https://node:8600 10.0.0.1"},
		"scheme beside standard":   {proxy, http.Header{"Forwarded": {"for=198.51.100.7, for=10.0.0.2"}, "X-Forwarded-Proto": {"https, http"}, "X-Forwarded-Host": {"a"}}, false, "https://a 198.51.100.7"},
		"scheme beside both":       {proxy, http.Header{"Forwarded": {"for=198.51.100.7"}, "X-Forwarded-For": {"198.51.100.7"}, "X-Forwarded-Proto": {"https"}}, false, "https://node:8600 198.51.100.7"},
		"standard goes first":      {proxy, http.Header{"Forwarded": {"for=198.51.100.7;proto=https;host=a"}, "X-Forwarded-Proto": {"http"}, "X-Forwarded-Host": {"b"}}, false, "https://a 198.51.100.7"},
		"both agree":               {proxy, http.Header{"Forwarded": {"for=198.51.100.7"}, "X-Forwarded-For": {"198.51.100.7"}}, false, "http://node:8600 198.51.100.7"},
		"both, one from a client":  {proxy, http.Header{"Forwarded": {"for=1.2.3.4"}, "X-Forwarded-For": {"198.51.100.7"}}, false, "http://node:8600 invalid IP"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://node:8600/", nil)
			r.RemoteAddr = tt.remote
			if tt.header != nil {
				r.Header = tt.header
			}
			if tt.tls {
				r.TLS = &tls.ConnectionState{}
			}
			c := trusted.Client(r)
			if got := c.Origin() + " " + c.Addr.String(); got != tt.want {
				t.Errorf("%s, want %s", got, tt.want)
			}
			again := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
			again.RemoteAddr = c.Remote
			if got := trusted.Client(again).Addr; got != c.Addr {
				t.Errorf("a request in its name comes from %s", got)
			}
		})
	}
}

// Whatever a client writes, the entry that the trusted proxy adds decides, or
// nobody does.
func FuzzProxies_Client(f *testing.F) {
	for _, s := range []string{"", `for="`, `for=1.2.3.4;x="`, `for=1.2.3.4;x="\`, `,`, `;`, `for=`, `for=10.0.0.1,`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, written string) {
		for name, added := range map[string]string{"X-Forwarded-For": "198.51.100.7", "Forwarded": `for=198.51.100.7;proto=https;host="a:1"`} {
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
			r.RemoteAddr = "10.0.0.1:1"
			r.Header.Set(name, written+", "+added)
			if got := trusted.Client(r).Addr; got.IsValid() && got.String() != "198.51.100.7" {
				t.Errorf("%s: %q makes the client %s", name, written, got)
			}
		}
	})
}
