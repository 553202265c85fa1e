package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
)

const secretHeaders = `"headers":{"X-Api-Key":"` + apitest.Canary + `","X-Shop":"north"},` +
	`"computedHeaders":{"X-Token":"'` + apitest.Canary + `'","X-Unique-Key":"event.eventId"}`

// INV api-headers-masked.
func TestProfile_secretHeadersAreMasked(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`,`+secretHeaders+`}`, 201)
	for _, path := range []string{apitest.Profiles, apitest.Profiles + "/p", "/subscriptions/1/endpoints/p"} {
		for key, want := range map[string]int{apitest.KeyRead: 0, apitest.KeyManage: 0, apitest.KeyReveal: 2} {
			body := apitest.Scenario{Method: "GET", URL: path, Key: key, Status: 200, Has: []string{`"X-Shop":"north"`, `"X-Unique-Key":"event.eventId"`}}.On(t, h)
			if strings.Count(body, apitest.Canary) != want || strings.Count(body, "********") != 2-want {
				t.Errorf("%s reads at %s: %s", key, path, body)
			}
		}
	}
}

// INV api-mask-is-no-value.
func TestProfile_masksThatAreSentBack(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const one = apitest.Profiles + "/p"
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`,`+secretHeaders+`}`, 201)
	read := apitest.Scenario{Method: "GET", URL: one, Key: apitest.KeyManage, Status: 200}.On(t, h)
	h.Must(t, "PUT", one, apitest.KeyManage, strings.Replace(read, "north", "south", 1), 200)
	apitest.Scenario{Method: "GET", URL: one, Key: apitest.KeyReveal, Status: 200, Has: []string{`"X-Api-Key":"` + apitest.Canary, `"X-Token":"'` + apitest.Canary, "south"}}.On(t, h)

	copied := strings.Replace(read, `"p"`, `"copy"`, 1)
	for _, sc := range []apitest.Scenario{
		{Method: "POST", URL: apitest.Profiles, Body: copied},
		{Method: "POST", URL: "/subscriptions/1/subscription/SMS", Body: `{"subscriptionId":"s","events":[],"profile":` + copied + `}`},
		{Method: "PUT", URL: one, Body: `{"headers":{"X-Shown":"********"}}`},
		{Method: "PUT", URL: one, Body: `{"computedHeaders":{"X-Api-Key":"********"}}`},
	} {
		sc.Key, sc.Status, sc.Has = apitest.KeyManage, 400, []string{"is a masked value", "security:reveal"}
		sc.On(t, h)
	}
	h.Must(t, "PUT", apitest.Profiles+"/none", apitest.KeyManage, `{"headers":{"X-Api-Key":"********"}}`, 404)
}
