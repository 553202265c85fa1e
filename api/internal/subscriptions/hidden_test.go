package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// INV api-hidden-channels: a sample is the example of its event type.
func TestEvaluate_hiddenChannel(t *testing.T) {
	t.Parallel()
	h, _, _ := apitest.WatchHarness(t, func(o *api.Options) { o.Events = &apitest.FakeEvents{} })
	h.Must(t, "PUT", "/catalogue/1/channels/RISK", apitest.KeyAdmin, `{"hidden":true,"events":[{"name":"flagged","example":{"rule":"rule-7"}}]}`, 200)
	for key, want := range map[string]bool{apitest.KeyAdmin: true, apitest.KeyFull: false} {
		for _, which := range []string{`"channel":"RISK"`, `"event":"flagged"`} {
			if body := h.Must(t, "POST", "/events/1/evaluate", key, `{`+which+`,"transform":"payload"}`, 200); strings.Contains(body, "rule-7") != want {
				t.Errorf("%s evaluates %s: %s", key, which, body)
			}
		}
	}
}

// INV api-hidden-channels.
func TestCatalogue_hiddenChannels(t *testing.T) {
	t.Parallel()
	const channels, producer, staff = "/catalogue/1/channels", "producer-key-of-the-tests", "staff-key-of-the-tests-01"
	h := apitest.SampleHarness(t)
	h.AddKey(t, producer, model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeAdminEvents}})
	h.AddKey(t, staff, model.Key{Account: model.DefaultAccount})
	h.Must(t, "PUT", channels+"/RISK", apitest.KeyAdmin, `{"hidden":true,"events":[{"name":"flagged","example":{"rule":"rule-7"}},{"name":"shared"}]}`, 200)
	h.Must(t, "PUT", channels+"/OPEN", apitest.KeyAdmin, `{"events":[{"name":"shared"}]}`, 200)
	h.Must(t, "PATCH", channels+"/LINE", apitest.KeyAdmin, `{"hidden":true}`, 200)
	sees := func(key, channel string, want bool) {
		t.Helper()
		list := h.Must(t, "GET", channels, key, "", 200)
		one := h.Do(t, apitest.Scenario{Method: "GET", URL: channels + "/" + channel, Key: key})
		if strings.Contains(list, `"`+channel+`"`) != want || one.Code != map[bool]int{true: 200, false: 404}[want] {
			t.Errorf("%s reads %s with %d, and should see it: %t", key, channel, one.Code, want)
		}
	}
	for key, want := range map[string]bool{apitest.KeyAdmin: true, producer: true, staff: true, apitest.KeyFull: false} {
		sees(key, "RISK", want)
		sees(key, "LINE", want)
		sees(key, "OPEN", true)
	}
	h.Must(t, "POST", apitest.Profiles, apitest.KeyFull, `{"profileId":"r",`+apitest.Hook+`}`, 201)
	const flagged = `{"channel":"RISK","event":"flagged"}`
	for _, sc := range []apitest.Scenario{
		{URL: apitest.EventsPath, Body: `{"event":"shared","payload":{}}`, Has: []string{"OPEN"}},
		{URL: "/events/1/profiles/r/test", Body: flagged},
		{URL: apitest.MatchPath, Body: flagged},
		{URL: "/subscriptions/1/subscription/RISK", Body: `{"subscriptionId":"r","events":["other"],"profile":{"profileId":"r"}}`},
	} {
		sc.Method, sc.Key, sc.Status, sc.HasNot = "POST", apitest.KeyFull, 400, []string{"RISK", "flagged"}
		sc.On(t, h)
	}

	h.Must(t, "POST", "/subscriptions/1/subscription/RISK", apitest.KeyFull, `{"subscriptionId":"r","events":[],"profile":{"profileId":"r"}}`, 201)
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyFull, flagged, 200)
	sees(apitest.KeyNone, "RISK", true)
	sees(apitest.KeyNone, "LINE", false)
	sees(apitest.KeyOther, "RISK", false)
	h.Must(t, "DELETE", "/subscriptions/1/subscription/RISK/r", apitest.KeyFull, "", 200)
	sees(apitest.KeyFull, "RISK", false)
}
