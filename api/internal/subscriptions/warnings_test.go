package subscriptions_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func TestWarnings_responseRegex(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	warning := func(id string) string { return "profile " + id + ": " + model.ResponseRegexWarning("200|503") }
	const lax = `"responseRegex":"200|503",` + apitest.Hook
	for _, tc := range []struct {
		method, url, body string
		status            int
		want              string
	}{
		{http.MethodPost, apitest.Profiles, `{"profileId":"p",` + lax + `}`, 201, warning("p")},
		{http.MethodPost, apitest.Profiles, `{"profileId":"q","windowSize":-1,` + lax + `}`, 400, ""},
		{http.MethodGet, apitest.Profiles + "/p", "", 200, warning("p")},
		{http.MethodPut, apitest.Profiles + "/p", `{"windowSize":50}`, 200, warning("p")},
		{http.MethodPut, apitest.Profiles + "/p", `{"responseRegex":"[1-9][0-9]"}`, 200, ""},
		{http.MethodPut, apitest.Profiles + "/p", `{"responseRegex":"200|503"}`, 200, warning("p")},
		{http.MethodPut, apitest.ConfigurationPath + "?dryRun=true", `{"profiles":[{"profileId":"p",` + lax + `}]}`, 200, warning("p")},
		{http.MethodPut, apitest.Profiles + "/p", `{"responseRegex":null}`, 200, ""},
		{http.MethodPost, apitest.ContractPrefix + "/subscription/SMS", `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"q",` + lax + `}}`, 201, warning("q")},
	} {
		apitest.Scenario{Method: tc.method, URL: tc.url, Key: apitest.KeyManage, Body: tc.body, Status: tc.status, Headers: map[string]string{apitest.HeaderWarning: tc.want}}.On(t, h)
	}
}

func TestWarnings_limit(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{rest.MaxWarnings: rest.MaxWarnings, rest.MaxWarnings + 1: rest.MaxWarnings + 1, rest.MaxWarnings + 2: rest.MaxWarnings + 1} {
		var list []string
		for i := range n {
			list = append(list, fmt.Sprintf(`{"profileId":"p%d","responseRegex":".",%s}`, i, apitest.Hook))
		}
		res := apitest.New(t).Do(t, apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: `{"profiles":[` + strings.Join(list, ",") + `]}`})
		if got := res.Header().Values(apitest.HeaderWarning); len(got) != want || (got[want-1] == rest.MoreWarnings) != (n > rest.MaxWarnings) {
			t.Errorf("%d profiles: status %d, warnings %q", n, res.Code, got)
		}
	}
}

// Each way to save a subscription gives the warnings of its page in the console.
func TestWarnings_everyWayToSave(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ profile, fields, want string }{
		{"", ``, ""},
		{"", `"subscriptionGroupId":"other",`, ""},
		{"", `"subscriptionGroupId":"g","resources":["2"],`, ""},
		{"", `"subscriptionGroupId":"g","resources":["1"],`, `subscription SMS/new: this subscription can never win in the group "g" while the others are enabled. It loses to old`},
		{"", `"subscriptionGroupId":"h",`, `subscription SMS/all: this subscription can never win`},
		{"", `"keywords":["STOP","é ALL"],`, `subscription SMS/new: the keyword "\u00e9 ALL" can never match`},
		{`"enabled":false,`, ``, "profile p: it is disabled. " + advice.DisabledEffect},
		{`"paused":true,`, ``, "profile p: it is paused"},
		{`"responseRegex":".",`, ``, "profile p: responseRegex accepts"},
		{`"clientCertificateId":"soon",`, ``, "certificate soon: it expires on"},
		{`"clientCertificateId":"later",`, ``, ""},
	} {
		h := apitest.New(t)
		for id, left := range map[string]time.Duration{"soon": advice.ExpiringWithin - time.Second, "later": advice.ExpiringWithin} {
			c := model.Certificate{Account: apitest.Acme, ID: id, ValidUntil: h.Options.Now().Add(left)}
			if _, err := h.Config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
				t.Fatal(err)
			}
		}
		sms, _ := model.ChannelByName("SMS")
		const rest = `"channel":"SMS","profile":{"profileId":"p"}}`
		events := `"events":` + string(apitest.Must(json.Marshal(sms.Events))) + `,`
		apitest.Apply(t, h, "", `{"profiles":[{"profileId":"p",`+tc.profile+apitest.Hook+`}],"subscriptions":[
			{"subscriptionId":"old","subscriptionGroupId":"g","resources":["1"],`+events+rest+`,
			{"subscriptionId":"all","subscriptionGroupId":"h","events":[],`+rest+`]}`)
		one := `{"subscriptionId":"new",` + tc.fields + events + rest
		list := `{"subscriptions":[` + one + `]}`
		for _, sc := range []apitest.Scenario{
			{Method: http.MethodPut, URL: apitest.ConfigurationPath + "?dryRun=true", Body: list},
			{Method: http.MethodPatch, URL: apitest.ContractPrefix + "/endpoints/p?dryRun=true", Body: list},
			{Method: http.MethodPost, URL: apitest.SubsSMS, Body: one},
			{Method: http.MethodGet, URL: apitest.SubsSMS + "/new"},
			{Method: http.MethodPut, URL: apitest.SubsSMS + "/new", Body: one},
			{Method: http.MethodPut, URL: apitest.ConfigurationPath, Body: list},
			{Method: http.MethodPatch, URL: apitest.ContractPrefix + "/endpoints/p", Body: list},
		} {
			sc.Key = apitest.KeyManage
			res := h.Do(t, sc)
			if got := res.Header().Values(apitest.HeaderWarning); res.Code >= 300 || len(got) != min(len(tc.want), 1) || !strings.HasPrefix(strings.Join(got, ""), tc.want) {
				t.Errorf("%s %s with %s%s: status %d, warnings %q, want %q", sc.Method, sc.URL, tc.profile, tc.fields, res.Code, got, tc.want)
			}
		}
	}
}

func TestWarnings_drops(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Drops = &growingDrops{} })
	apitest.Apply(t, h, "", shopConfiguration)
	for _, tc := range [][2]string{
		{apitest.SubsSMS + "/x", "subscription SMS/x: the pending deliveries that no other subscription of its profile matches become dead letters (1)"},
		{apitest.Profiles + "/p", "profile p: its pending deliveries are dropped (2 or more)"},
	} {
		apitest.Scenario{Method: http.MethodDelete, URL: tc[0], Key: apitest.KeyManage, Status: 200, Headers: map[string]string{apitest.HeaderWarning: tc[1]}}.On(t, h)
	}
}
