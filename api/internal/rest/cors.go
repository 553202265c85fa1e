package rest

import (
	"maps"
	"net/http"
	"slices"
	"strings"
)

// AnyOrigin as one of Options.Origins allows every page.
const AnyOrigin = "*"

// preflightAge is how long a browser may keep the answer to a preflight, in seconds.
const preflightAge = "600"

// exposedHeaders are those of our answers that a page may read.
var exposedHeaders = strings.Join([]string{
	"Accept-Encoding", "Allow", "Belfry-Error-Code", HeaderIgnored, headerIgnoredMembers, headerWarning, HeaderRemoved, headerNode, headerStaleness, "Content-Disposition", "ETag",
	"Location", HeaderPreferenceApplied, "RateLimit", "RateLimit-Policy", "Retry-After", "WWW-Authenticate", headerRequestID,
}, ", ")

// cors lets pages of other origins call the API, where the operator has named
// them. It reports whether the request was a preflight and is answered.
//
// INV api-no-cookies: no answer allows credentials, and no route looks at cookies, so a
// page has what it knows a key for and nothing of whoever looks at it.
func (s *Router) cors(r *Request) (answered bool) {
	origin, h := r.HTTP.Header.Get("Origin"), r.Header()
	switch {
	case len(s.o.Origins) == 0 || r.HTTP.URL.Path == MetricsPath:
		return false
	case slices.Contains(s.o.Origins, AnyOrigin):
		h.Set("Access-Control-Allow-Origin", AnyOrigin)
	default:
		h.Add("Vary", "Origin")
		if !slices.Contains(s.o.Origins, origin) {
			return false
		}
		h.Set("Access-Control-Allow-Origin", origin)
	}
	if r.HTTP.Method != http.MethodOptions || origin == "" || r.HTTP.Header.Get("Access-Control-Request-Method") == "" {
		h.Set("Access-Control-Expose-Headers", exposedHeaders)
		return false
	}
	h.Add("Vary", "Access-Control-Request-Headers")
	h.Set("Access-Control-Allow-Methods", s.methods)
	// Whatever the page wants to send: CloudEvents have headers of any name.
	if asked := r.HTTP.Header.Get("Access-Control-Request-Headers"); asked != "" {
		h.Set("Access-Control-Allow-Headers", asked)
	}
	h.Set("Access-Control-Max-Age", preflightAge)
	r.Response.WriteHeader(http.StatusNoContent)
	return true
}

// methodsOf names the methods of a table.
func methodsOf(table []Route) string {
	methods := map[string]bool{http.MethodHead: true}
	for i := range table {
		methods[table[i].Method] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(methods)), ", ")
}

// MetricsPath is where metrics are served. Pages of other origins can never read it.
const MetricsPath = "/metrics"
