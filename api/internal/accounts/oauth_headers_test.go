package accounts

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"example.com/belfry/api/internal/rest"
)

// Two Authorization headers are no credentials.
func TestToken_twoHeaders(t *testing.T) {
	t.Parallel()
	r := &rest.Request{HTTP: httptest.NewRequest(http.MethodPost, "/auth/1/oauth2/token", nil)}
	r.HTTP.Header.Add("Authorization", "Basic YTpi")
	r.HTTP.Header.Add("Authorization", "Basic YTpi")
	if _, _, ok := new(sessionHandler).clientCredentials(r, url.Values{}); ok {
		t.Error("two Authorization headers are taken")
	}
}
