package api

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestWarnings_responseRegex(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	warning := func(id string) string { return "profile " + id + ": " + model.ResponseRegexWarning("200|503") }
	const lax = `"responseRegex":"200|503",` + hook
	for _, tc := range []struct {
		method, url, body string
		status            int
		want              string
	}{
		{http.MethodPost, profiles, `{"profileId":"p",` + lax + `}`, 201, warning("p")},
		{http.MethodPost, profiles, `{"profileId":"q","windowSize":-1,` + lax + `}`, 400, ""},
		{http.MethodGet, profiles + "/p", "", 200, warning("p")},
		{http.MethodPut, profiles + "/p", `{"windowSize":50}`, 200, warning("p")},
		{http.MethodPut, profiles + "/p", `{"responseRegex":"[1-9][0-9]"}`, 200, ""},
		{http.MethodPut, profiles + "/p", `{"responseRegex":"200|503"}`, 200, warning("p")},
		{http.MethodPut, configurationPath + "?dryRun=true", `{"profiles":[{"profileId":"p",` + lax + `}]}`, 200, warning("p")},
		{http.MethodPut, profiles + "/p", `{"responseRegex":null}`, 200, ""},
		{http.MethodPost, contractPrefix + "/subscription/SMS", `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"q",` + lax + `}}`, 201, warning("q")},
	} {
		scenario{method: tc.method, url: tc.url, key: keyManage, body: tc.body, status: tc.status, headers: map[string]string{headerWarning: tc.want}}.on(t, h)
	}
}

func TestWarnings_limit(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{maxWarnings: maxWarnings, maxWarnings + 1: maxWarnings + 1, maxWarnings + 2: maxWarnings + 1} {
		var list []string
		for i := range n {
			list = append(list, jsonf(`{"profileId":"p%d","responseRegex":".",%s}`, i, hook))
		}
		res := newHarness(t).do(t, scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: `{"profiles":[` + strings.Join(list, ",") + `]}`})
		if got := res.Header().Values(headerWarning); len(got) != want || (got[want-1] == moreWarnings) != (n > maxWarnings) {
			t.Errorf("%d profiles: status %d, warnings %q", n, res.Code, got)
		}
	}
}
