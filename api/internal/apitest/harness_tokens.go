package apitest

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api"
)

// TokenPath is the OAuth2 token endpoint.
const TokenPath = "/auth/1/oauth2/token" //nolint:gosec // a path

// TokenForm is the form that KeyManage gets a token with, changed by pairs of
// name and value; an empty value drops the member.
func TokenForm(pairs ...string) string {
	id, _ := api.HashKey(KeyManage)
	f := url.Values{"grant_type": {"client_credentials"}, "client_id": {id}, "client_secret": {KeyManage}}
	for i := 0; i < len(pairs); i += 2 {
		f.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			f.Del(pairs[i])
		}
	}
	return f.Encode()
}

// AskToken posts a form to the token endpoint.
func (h *Harness) AskToken(t *testing.T, form string, status int, header map[string]string) string {
	t.Helper()
	all := map[string]string{"Content-Type": TypeForm}
	maps.Copy(all, header)
	return Scenario{Method: "POST", URL: TokenPath, Body: form, Header: all, Status: status}.On(t, h)
}

// Bearer returns the token that a form gets at TokenPath.
func (h *Harness) Bearer(t *testing.T, form string) string {
	t.Helper()
	var out struct {
		AccessToken string `json:"access_token"`
	}
	if err := json.Unmarshal([]byte(h.AskToken(t, form, 200, nil)), &out); err != nil {
		t.Fatal(err)
	}
	return out.AccessToken
}

// With makes a GET of the profiles with an Authorization header.
func (h *Harness) With(t *testing.T, authorization string, status int) {
	t.Helper()
	Scenario{Method: "GET", URL: Profiles, Header: map[string]string{"Authorization": authorization}, Status: status}.On(t, h)
}

// BasicOf is the Authorization header of a user.
func BasicOf(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

// Renewed gives the token that comes of a renewal.
func (h *Harness) Renewed(t *testing.T, authorization string) string {
	t.Helper()
	body := Scenario{Method: "POST", URL: SessionPath + "/renewal", Header: map[string]string{"Authorization": authorization}, Status: 200}.On(t, h)
	_, token, _ := strings.Cut(body, `"token":"`)
	token, _, _ = strings.Cut(token, `"`)
	return token
}
