package webhook

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestTokenLife(t *testing.T) {
	t.Parallel()
	for raw, want := range map[string]time.Duration{
		`3600`: time.Hour, `"3600"`: time.Hour, `0.5`: 500 * time.Millisecond, ``: defaultTokenLife, `null`: defaultTokenLife, `0`: defaultTokenLife,
		`-1`: defaultTokenLife, `"soon"`: defaultTokenLife, `{}`: defaultTokenLife, `" 60 "`: time.Minute, `"NaN"`: defaultTokenLife, `"-Inf"`: defaultTokenLife,
		`86400`: maxTokenLife, `86401`: maxTokenLife, `1e300`: maxTokenLife, `"Inf"`: maxTokenLife,
	} {
		if got := tokenLife(json.RawMessage(raw)); got != want {
			t.Errorf("%s: %s, want %s", raw, got, want)
		}
	}
}

func TestParseToken(t *testing.T) {
	t.Parallel()
	padded := func(n int) string {
		head := `{"access_token":"t","pad":"`
		return head + strings.Repeat("x", n-len(head)-2) + `"}`
	}
	for _, tt := range []struct {
		name   string
		status int
		body   string
		want   string // "": fine
	}{
		{"minimal", 200, `{"access_token":"t"}`, ""},
		{"created", 201, `{"access_token":"t","token_type":"bEARER"}`, ""},
		{"at the limit", 200, padded(maxTokenBody), ""},
		{"above", 200, padded(maxTokenBody + 1), "the token response exceeds 64 KiB"},
		{"empty", 200, ``, "the token response contains no access token"},
		{"html", 200, `<html>secret</html>`, "the token response contains no access token"},
		{"no token", 200, `{"access_token":""}`, "the token response contains no access token"},
		{"line break", 200, `{"access_token":"a\r\nX-Admin: 1"}`, "the token response contains no access token"},
		{"type of Apigee", 200, `{"access_token":"t","token_type":"BearerToken"}`, ""},
		{"type of Azure DevOps", 200, `{"access_token":"t","token_type":"jwt-bearer"}`, ""},
		{"type null", 200, `{"access_token":"t","token_type":null,"refresh_token":null,"scope":["a","b"]}`, ""},
		{"byte order mark", 200, "\xef\xbb\xbf" + `{"access_token":"t"}`, ""},
		{"form", 200, `access_token=t&expires_in=60&token_type=bearer`, ""},
		{"form with an error", 200, `error=bad_refresh_token`, "the token endpoint returned 200 with the error bad_refresh_token"},
		{"error with 200", 200, `{"error":"invalid_grant","error_description":"secret"}`, "the token endpoint returned 200 with the error invalid_grant"},
		{"unknown error with 200", 200, `{"error":"hunter2"}`, "the token response contains no access token"},
		{"dpop", 200, `{"access_token":"t","token_type":"DPoP"}`, "the token endpoint issues tokens of a type other than Bearer"},
		{"mac", 200, `{"access_token":"t","token_type":"mac"}`, "the token endpoint issues tokens of a type other than Bearer"},
		{"redirect", 302, `{"access_token":"t"}`, "the token endpoint returned 302: redirects are not followed; configure the URL that it redirects to"},
		{"known error", 400, `{"error":"invalid_grant"}`, "the token endpoint returned 400 (invalid_grant)"},
		{"unknown error", 400, `{"error":"password hunter2 is wrong"}`, "the token endpoint returned 400"},
		{"unavailable", 503, ``, "the token endpoint returned 503"},
	} {
		a := answer{status: tt.status, body: []byte(tt.body), header: http.Header{"Content-Type": {"application/json"}}}
		if strings.HasPrefix(tt.name, "form") {
			a.header.Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
		}
		r, f := parseToken(a)
		if (f == nil) != (tt.want == "") || f != nil && f.text != tt.want || f == nil && r.access.Reveal() != "t" {
			t.Errorf("%s: %v", tt.name, f)
		}
	}
}
