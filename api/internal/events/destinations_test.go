package events_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestDestinations(t *testing.T) {
	t.Parallel()
	f := &apitest.FakeDestinations{}
	h := apitest.New(t, func(o *api.Options) { o.Destinations = f })
	if got := h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p", apitest.KeyFull, "", 200); got != `{"destinations":[],"unreachableNodes":[]}` {
		t.Errorf("nothing is %s", got)
	}
	at := time.Date(2026, 11, 26, 10, 0, 0, 0, time.UTC)
	f.Answer = event.DestinationStates{Unreachable: []string{"n3"}, Destinations: []event.DestinationState{
		{ProfileID: "p", NodeID: "n1", Partition: 5, Breaker: event.BreakerOpen, BreakerUntil: &at, Failed: 7, Unanswered: 5, HeldUntil: &at, Gone: true, Disabled: true, Window: 1, WindowSize: 20, InFlight: 1, Queued: 3, RateLimit: 9, Throttled: true},
		{ProfileID: "q", NodeID: "n2", Breaker: event.BreakerClosed, Window: 2, WindowSize: 20},
	}}
	want := `{"destinations":[{"profileId":"p","nodeId":"n1","partition":5,"breaker":"open","breakerUntil":"2026-11-26T10:00:00Z","failedInRow":7,"unansweredInRow":5,` +
		`"heldUntil":"2026-11-26T10:00:00Z","gone":true,"disabled":true,"window":1,"windowSize":20,"inFlight":1,"queued":3,"rateLimit":9,"throttled":true},` +
		`{"profileId":"q","nodeId":"n2","partition":0,"breaker":"closed","failedInRow":0,"unansweredInRow":0,"gone":false,"disabled":false,"window":2,"windowSize":20,` +
		`"inFlight":0,"queued":0,"throttled":false}],"unreachableNodes":["n3"]}`
	if got := h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p&profileId=q", apitest.KeyFull, "", 200); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if !slices.Equal(f.Asked, []string{apitest.Acme, "p", "q"}) {
		t.Errorf("asked for %v", f.Asked)
	}
	h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p", apitest.KeyManage, "", 403)
	f.Err = errors.New("secret place")
	h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p", apitest.KeyFull, "", 500)
	f.Err = model.Errorf(model.CodeUnavailable, "this node is stopping")
	h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p", apitest.KeyFull, "", 503)
}

func TestDestinations_limits(t *testing.T) {
	t.Parallel()
	f := &apitest.FakeDestinations{}
	h := apitest.New(t, func(o *api.Options) { o.Destinations = f })
	query := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, "&profileId=p%d", i)
		}
		return apitest.DestinationsPath + "?" + b.String()[1:]
	}
	h.Must(t, "GET", query(event.MaxDestinations), apitest.KeyFull, "", 200)
	if len(f.Asked) != 1+event.MaxDestinations {
		t.Errorf("asked for %d", len(f.Asked))
	}
	for what, url := range map[string]string{
		"one too many": query(event.MaxDestinations + 1), "none": apitest.DestinationsPath, "no id": apitest.DestinationsPath + "?profileId=", "not an id": apitest.DestinationsPath + "?profileId=p&profileId=a%2Fb",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "GET", url, apitest.KeyFull, "", 400)); at["/profileId"] == "" && at["profileId"] == "" {
			t.Errorf("%s: the answer names %v", what, at)
		}
	}
	h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p&profile=q", apitest.KeyFull, "", 400)
	h.Must(t, "GET", apitest.DestinationsPath+"?profileId=p", apitest.KeyAdmin, "", 200)
}
