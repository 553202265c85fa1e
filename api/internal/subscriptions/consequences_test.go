package subscriptions_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// growingDrops has one more pending delivery each time that it is asked.
type growingDrops struct{ n int }

func (d *growingDrops) Drops(_ context.Context, _ string, changes []model.ObjectOutcome) ([]int, bool) {
	d.n++
	each := make([]int, len(changes))
	each[0] = d.n
	return each, d.n == 1
}

// A plan counts what it drops, and is still the same plan when that has become more.
func TestConfiguration_drops(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Drops = &growingDrops{} })
	apitest.Apply(t, h, "", shopConfiguration)
	const body = `{"prune":["subscriptions"]}`
	res := h.Do(t, apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath + "?dryRun=true", Key: apitest.KeyManage, Body: body})
	if got := res.Body.String(); !strings.Contains(got, `"id":"x","droppedDeliveries":1}`) {
		t.Error(got)
	}
	apitest.Scenario{
		Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: body, Header: map[string]string{apitest.HeaderIfMatch: res.Header().Get(apitest.HeaderETag)},
		Status: http.StatusOK, Has: []string{`"droppedDeliveries":2,"droppedMore":true`},
	}.On(t, h)
}

func TestRemovedFilter(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const one, members = apitest.ContractPrefix + "/subscription/SMS/x", `"events":[],"profile":{"profileId":"p"}`
	apitest.Apply(t, h, "", shopConfiguration)
	for _, tt := range []struct{ url, body, want string }{
		{one, `{` + members + `}`, ""},
		{one, `{"filter":"true",` + members + `}`, ""},
		{one, `{"filter":"false",` + members + `}`, ""},
		{one, `{"events":[],"profile":{"profileId":"none"}}`, ""},
		{one, `{` + members + `}`, "filter"},
		{one, `{"filter":"true",` + members + `}`, ""},
		{apitest.ConfigurationPath + "?dryRun=true", shopConfiguration, ""},
		{apitest.ConfigurationPath, shopConfiguration, "filter"},
	} {
		if got := h.Do(t, apitest.Scenario{Method: http.MethodPut, URL: tt.url, Key: apitest.KeyManage, Body: tt.body}).Header().Get(apitest.HeaderRemoved); got != tt.want {
			t.Errorf("%s %s: %q", tt.url, tt.body, got)
		}
	}
}
