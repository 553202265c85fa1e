package api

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
	"Accept-Encoding", "Allow", "Belfry-Error-Code", headerIgnored, headerIgnoredMembers, headerWarning, headerRemoved, headerNode, headerStaleness, "Content-Disposition", "ETag",
	"Location", headerPreferenceApplied, "RateLimit", "RateLimit-Policy", "Retry-After", "WWW-Authenticate", headerRequestID,
}, ", ")

// cors lets pages of other origins call the API, where the operator has named
// them. It reports whether the request was a preflight and is answered.
//
// INV api-no-cookies: no answer allows credentials, and no route looks at cookies, so a
// page has what it knows a key for and nothing of whoever looks at it.
func (s *router) cors(r *request) (answered bool) {
	origin, h := r.http.Header.Get("Origin"), r.header()
	switch {
	case len(s.o.Origins) == 0 || r.http.URL.Path == metricsPath:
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
	if r.http.Method != http.MethodOptions || origin == "" || r.http.Header.Get("Access-Control-Request-Method") == "" {
		h.Set("Access-Control-Expose-Headers", exposedHeaders)
		return false
	}
	h.Add("Vary", "Access-Control-Request-Headers")
	h.Set("Access-Control-Allow-Methods", s.methods)
	// Whatever the page wants to send: CloudEvents have headers of any name.
	if asked := r.http.Header.Get("Access-Control-Request-Headers"); asked != "" {
		h.Set("Access-Control-Allow-Headers", asked)
	}
	h.Set("Access-Control-Max-Age", preflightAge)
	r.w.WriteHeader(http.StatusNoContent)
	return true
}

// methodsOf names the methods of a table.
func methodsOf(table []route) string {
	methods := map[string]bool{http.MethodHead: true}
	for i := range table {
		methods[table[i].method] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(methods)), ", ")
}
