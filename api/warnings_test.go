package api

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/internal/advice"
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
		h := newHarness(t)
		for id, left := range map[string]time.Duration{"soon": advice.ExpiringWithin - time.Second, "later": advice.ExpiringWithin} {
			c := model.Certificate{Account: accAcme, ID: id, ValidUntil: h.opts.Now().Add(left)}
			if _, err := h.config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
				t.Fatal(err)
			}
		}
		sms, _ := model.ChannelByName("SMS")
		const rest = `"channel":"SMS","profile":{"profileId":"p"}}`
		events := `"events":` + string(must(json.Marshal(sms.Events))) + `,`
		apply(t, h, "", `{"profiles":[{"profileId":"p",`+tc.profile+hook+`}],"subscriptions":[
			{"subscriptionId":"old","subscriptionGroupId":"g","resources":["1"],`+events+rest+`,
			{"subscriptionId":"all","subscriptionGroupId":"h","events":[],`+rest+`]}`)
		one := `{"subscriptionId":"new",` + tc.fields + events + rest
		list := `{"subscriptions":[` + one + `]}`
		for _, sc := range []scenario{
			{method: http.MethodPut, url: configurationPath + "?dryRun=true", body: list},
			{method: http.MethodPatch, url: contractPrefix + "/endpoints/p?dryRun=true", body: list},
			{method: http.MethodPost, url: subsSMS, body: one},
			{method: http.MethodGet, url: subsSMS + "/new"},
			{method: http.MethodPut, url: subsSMS + "/new", body: one},
			{method: http.MethodPut, url: configurationPath, body: list},
			{method: http.MethodPatch, url: contractPrefix + "/endpoints/p", body: list},
		} {
			sc.key = keyManage
			res := h.do(t, sc)
			if got := res.Header().Values(headerWarning); res.Code >= 300 || len(got) != min(len(tc.want), 1) || !strings.HasPrefix(strings.Join(got, ""), tc.want) {
				t.Errorf("%s %s with %s%s: status %d, warnings %q, want %q", sc.method, sc.url, tc.profile, tc.fields, res.Code, got, tc.want)
			}
		}
	}
}

func TestWarnings_drops(t *testing.T) {
	t.Parallel()
	h := newHarness(t, func(o *Options) { o.Drops = &growingDrops{} })
	apply(t, h, "", shopConfiguration)
	for _, tc := range [][2]string{
		{subsSMS + "/x", "subscription SMS/x: its pending deliveries are dropped (1)"},
		{profiles + "/p", "profile p: its pending deliveries are dropped (2 or more)"},
	} {
		scenario{method: http.MethodDelete, url: tc[0], key: keyManage, status: 200, headers: map[string]string{headerWarning: tc[1]}}.on(t, h)
	}
}

func TestWarnings_size(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("x", maxWarningLength)
	if cut := headerText(longest + "x"); headerText(longest) != longest || cut != longest[3:]+"..." {
		t.Errorf("cut to %d bytes", len(cut))
	}
	const fitting = 8
	room := maxWarningBytes - fitting*len("profile : "+model.ResponseRegexWarning("."))
	for _, above := range []int{0, 1} {
		var list []string
		for i := range fitting { // their ids take the room
			list = append(list, jsonf(`{"profileId":"%0*d","responseRegex":".",%s}`, (room+above+i)/fitting, i, hook))
		}
		res := newHarness(t).do(t, scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: `{"profiles":[` + strings.Join(list, ",") + `]}`})
		if got := res.Header().Values(headerWarning); len(got) != fitting || slices.Contains(got, moreWarnings) != (above == 1) {
			t.Errorf("%d bytes above the limit: %q", above, got)
		}
	}
}
