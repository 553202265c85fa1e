package event

import (
	"errors"
	"strings"
)

// ErrPlainHTTP is the cause of an error that refuses a URL only because the service requires HTTPS.
var ErrPlainHTTP = errors.New("this service does not allow plain HTTP")

// PlainHTTP reports whether a URL has the scheme http, in any case.
func PlainHTTP(url string) bool {
	scheme, _, _ := strings.Cut(url, ":")
	return strings.EqualFold(scheme, "http")
}
