package subscriptions_test

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

// What was stored before such rules stays, as long as it is not changed.
func TestTyped_stored(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p","webhook":{"notifyUrl":" https://a.example/in\u00a0"}}`, 201)
	stored := h.Config.Profiles[apitest.JoinPath("acme", "p")]
	if stored.URL != "https://a.example/in" {
		t.Errorf("stored %q", stored.URL)
	}
	h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, `{"subscriptionId":"s","profile":{"profileId":"p"},"events":["DELIVERY"],"resources":["Basel "],"criteria":[{"entityId":" eu"}]}`, 201)
	sub := h.Config.Subs[apitest.JoinPath("acme", "SMS", "s")]
	if !slices.Equal(sub.Resources, []string{"Basel"}) || sub.Criteria[0].EntityID != "eu" || len(sub.Events) != 1 {
		t.Errorf("stored %+v", sub)
	}

	stored.URL, sub.Resources = "https://a.example/\u200b", []string{"Basel ", "B\u200bern"}
	h.Config.Profiles[apitest.JoinPath("acme", "p")], h.Config.Subs[apitest.JoinPath("acme", "SMS", "s")] = stored, sub
	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, `{"webhook":{"notifyUrl":"https://a.example/\u200b"},"windowSize":20}`, 200)
	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, `{"webhook":{"notifyUrl":"https://b.example/\u200b"}}`, 400)
	h.Must(t, "PUT", apitest.SubsSMS+"/s", apitest.KeyManage, `{"profile":{"profileId":"p"},"events":[],"resources":["Basel ","B\u200bern"," Chur"]}`, 200)
	if got := h.Config.Subs[apitest.JoinPath("acme", "SMS", "s")].Resources; !slices.Equal(got, []string{"Basel ", "B\u200bern", "Chur"}) {
		t.Errorf("stored %q", got)
	}
	h.Must(t, "PUT", apitest.SubsSMS+"/s", apitest.KeyManage, `{"profile":{"profileId":"p"},"events":[],"resources":["Ch\u200bur"]}`, 400)
}

// The contract ignores unknown members; the answer names them.
func TestIgnoredMembers(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	post := func(body string) string {
		req := httptest.NewRequestWithContext(t.Context(), "POST", apitest.Profiles, strings.NewReader(body))
		req.Header.Set("Content-Type", apitest.TypeJSON)
		req.Header.Set("Authorization", "App "+apitest.KeyManage)
		res := httptest.NewRecorder()
		h.ServeHTTP(res, req)
		return strings.TrimSpace(res.Result().Status + " " + res.Header().Get(apitest.HeaderIgnoredMembers))
	}
	for body, want := range map[string]string{
		`{"profileId":"a",` + apitest.Hook + `}`:                                                       "201 Created",
		`{"profileId":"b","webhook":{"notifyUrl":"https://a.example/","maxBucketSize":5},"x\r\n,y":1}`: "201 Created webhook.maxBucketSize, x???y",
		`{"profileId":"c","resource":1}`:                                                               "400 Bad Request",
	} {
		if got := post(body); got != want {
			t.Errorf("%s: %q, want %q", body, got, want)
		}
	}
}

// The URL of a token endpoint is stored without white space around it, and refused
// with what cannot be seen; one that was stored with it comes back as it is.
func TestTyped_tokenURL(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const clean = `"tokenUrl":"https://id.acme.example/token"`
	body := func(id, url string) string {
		return fmt.Sprintf(`{"authId":%q,"type":"OAUTH","credentials":{"grantType":"client_credentials","tokenUrl":"%s"}}`, id, url)
	}
	shows := func(id, want string) {
		t.Helper()
		if got := h.Must(t, "GET", apitest.Security+"/"+id, apitest.KeyRead, "", 200); !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
	h.Must(t, "POST", apitest.Security, apitest.KeyManage, body("s", ` https://id.acme.example/token\r\n`), 201)
	shows("s", clean)
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"tokenUrl":"https://other.acme.example/"}}`, 200)
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"tokenUrl":"https://id.acme.example/token\n"}}`, 200)
	shows("s", clean)
	const hidden = `https://id.acme.example/\u200btoken`
	for method, at := range map[string]string{"POST": apitest.Security, "PUT": apitest.Security + "/s"} {
		if e := apitest.ReadContractError(t, h.Must(t, method, at, apitest.KeyManage, body("new", hidden), 400)); !strings.Contains(strings.Join(e.Errors["credentials.tokenUrl"], " "), "U+200B") {
			t.Errorf("%s: %v", method, e.Errors)
		}
	}
	e := apitest.ReadContractError(t, h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":"new",%s,"security":%s}`, apitest.Hook, body("new", hidden)), 400))
	if len(e.Errors["security.credentials.tokenUrl"]) != 1 {
		t.Error(e.Errors)
	}
	old := h.Config.StoredSecurity[apitest.JoinPath("acme", "s")]
	old.TokenURL = "https://id.acme.example/token\u200b"
	h.Config.StoredSecurity[apitest.JoinPath("acme", "s")] = old
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"tokenUrl":"https://id.acme.example/token\u200b","scope":"x"}}`, 200)
}
