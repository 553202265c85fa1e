package api

import (
	"context"
	"net/http"
	"strings"
	"testing"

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
	h := newHarness(t, func(o *Options) { o.Drops = &growingDrops{} })
	apply(t, h, "", shopConfiguration)
	const body = `{"prune":["subscriptions"]}`
	res := h.do(t, scenario{method: http.MethodPut, url: configurationPath + "?dryRun=true", key: keyManage, body: body})
	if got := res.Body.String(); !strings.Contains(got, `"id":"x","droppedDeliveries":1}`) {
		t.Error(got)
	}
	scenario{
		method: http.MethodPut, url: configurationPath, key: keyManage, body: body, header: map[string]string{headerIfMatch: res.Header().Get(headerETag)},
		status: http.StatusOK, has: []string{`"droppedDeliveries":2,"droppedMore":true`},
	}.on(t, h)
}

func TestRemovedFilter(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	const one, members = contractPrefix + "/subscription/SMS/x", `"events":[],"profile":{"profileId":"p"}`
	apply(t, h, "", shopConfiguration)
	for _, tt := range []struct{ url, body, want string }{
		{one, `{` + members + `}`, ""},
		{one, `{"filter":"true",` + members + `}`, ""},
		{one, `{"filter":"false",` + members + `}`, ""},
		{one, `{"events":[],"profile":{"profileId":"none"}}`, ""},
		{one, `{` + members + `}`, "filter"},
		{one, `{"filter":"true",` + members + `}`, ""},
		{configurationPath + "?dryRun=true", shopConfiguration, ""},
		{configurationPath, shopConfiguration, "filter"},
	} {
		if got := h.do(t, scenario{method: http.MethodPut, url: tt.url, key: keyManage, body: tt.body}).Header().Get(headerRemoved); got != tt.want {
			t.Errorf("%s %s: %q", tt.url, tt.body, got)
		}
	}
}
