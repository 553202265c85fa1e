package api

import (
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/api/forwarded"
)

// WithHSTS tells browsers to reach a node only over HTTPS (RFC 6797); it redirects and refuses no request.
//
// It adds Strict-Transport-Security to the responses of next whose client uses TLS, with this node or with one
// of the proxies. Section 7.2 forbids the header in other responses. It does not include subdomains, which may be
// other services. With a maxAge of 0 it returns next.
func WithHSTS(next http.Handler, maxAge time.Duration, proxies forwarded.Proxies) http.Handler {
	if maxAge == 0 {
		return next
	}
	value := "max-age=" + strconv.FormatInt(int64(maxAge/time.Second), 10)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if proxies.Client(r).HTTPS {
			w.Header().Set("Strict-Transport-Security", value)
		}
		next.ServeHTTP(w, r)
	})
}
