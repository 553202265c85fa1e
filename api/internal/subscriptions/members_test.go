package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

// A misspelt condition is refused wherever a subscription is written, and the error names the right one.
func TestSubscription_unknownMembers(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const declared = `{"subscriptions":[{"channel":"SMS","subscriptionId":"sub-1",@}]}`
	for member, nearest := range map[string]string{
		`"events":[],"resource":["Shop"]`:                          "resources",
		`"events":[],"filters":"false"`:                            "filter",
		`"events":[],"keyword":null`:                               "keywords",
		`"events":[],"criteria":[{},{"applicationID":"shop"}]`:     "applicationId",
		`"events":[{"event":"DELIVERY","format":"f","formats":1}]`: "format",
	} {
		for _, way := range []struct{ method, url, body string }{
			{"POST", apitest.SubsSMS, `{"subscriptionId":"new",@}`},
			{"PUT", apitest.SubsSMS + "/sub-1", `{@}`},
			{"PATCH", apitest.ContractPrefix + "/endpoints/prof-1", declared},
			{"PATCH", apitest.ContractPrefix + "/endpoints/prof-1?dryRun=true", declared},
			{"PUT", "/accounts/1/configuration?dryRun=true", declared},
		} {
			body := strings.Replace(way.body, "@", member+`,"profile":{"profileId":"prof-1"}`, 1)
			if got := h.Must(t, way.method, way.url, apitest.KeyManage, body, 400); !strings.Contains(got, "(the nearest is "+nearest+")") {
				t.Errorf("%s %s with %s: %s", way.method, way.url, member, got)
			}
		}
	}
}

// What responses have is taken, and so are unknown members of the profile and unknown event types.
func TestSubscription_sentBack(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	read := h.Must(t, "GET", apitest.SubsSMS+"/sub-1", apitest.KeyManage, "", 200)
	listed := `{"channel":"SMS",` + read[1:]
	h.Must(t, "PUT", apitest.SubsSMS+"/sub-1", apitest.KeyManage, listed, 200)
	h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, strings.Replace(listed, `"sub-1"`, `"copy"`, 1), 201)
	apitest.Scenario{
		Method: "POST", URL: apitest.SubsSMS, Key: apitest.KeyManage, Status: 201, OffSpec: true,
		Body:    `{"subscriptionId":"new","events":["DELIVERY","LATER"],"profile":{"profileId":"new","later":1,` + apitest.Hook + `}}`,
		Headers: map[string]string{apitest.HeaderIgnoredMembers: "profile.later", "Belfry-Ignored-Events": "LATER"},
	}.On(t, h)
}
