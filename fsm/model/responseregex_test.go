package model

import (
	"regexp"
	"strings"
	"testing"
)

func TestAcceptsStatus(t *testing.T) {
	t.Parallel()
	example, other := regexp.MustCompile("[1-9][0-9]"), regexp.MustCompile("[1-9][0-9]+")
	for status, want := range map[int]bool{200: true, 302: true, 404: true, 407: true, 408: false, 410: true, 429: false, 499: true, 500: false, 503: false, 599: false} {
		if got := AcceptsStatus(example, status); got != want || !AcceptsStatus(other, status) {
			t.Errorf("%d: the example accepts it: %t, another pattern: %t", status, got, AcceptsStatus(other, status))
		}
	}
}

func TestResponseRegexWarning(t *testing.T) {
	t.Parallel()
	for expr, want := range map[string]string{
		"": "", "(": "", "^2": "", `2\d\d`: "", "200|404|410": "", "[1-9][0-9]": "",
		"200|429": "status 429:", "20": "status 520:", "^(408|50[0-2])": "status 408, 500, 501, 502:", ".*": "status 408, 429, 500, 501 and 98 more:",
	} {
		if got := ResponseRegexWarning(expr); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: %q, want %q", expr, got, want)
		}
	}
}
