package events_test

import (
	"sync"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestPoll(t *testing.T) {
	t.Parallel()
	f := &apitest.FakePuller{}
	h := apitest.New(t, func(o *api.Options) { o.Puller = f })
	for query, want := range map[string]event.Poll{
		"":                                       {Limit: 100, Wait: 25 * time.Second},
		"after=&limit=":                          {Limit: 100, Wait: 25 * time.Second},
		"limit=1&wait=0":                         {Limit: 1},
		"after=c&limit=1000&wait=30&signed=true": {After: "c", Limit: 1000, Wait: 30 * time.Second, Signed: true},
	} {
		apitest.Scenario{Method: "GET", URL: apitest.PulledProfile + "/poll?" + query, Key: apitest.KeyFull, Status: 200, OffSpec: query == "after=&limit=", Has: []string{`"eventId":"e"`, `"cursor":"c"`}}.On(t, h)
		if f.Asked != want {
			t.Errorf("%s asks for %+v", query, f.Asked)
		}
	}
	for _, query := range []string{"limit=0", "limit=1001", "wait=-1", "wait=31", "signed=yes", "cursor=c", "accountId=other"} {
		h.Must(t, "GET", apitest.PulledProfile+"/poll?"+query, apitest.KeyFull, "", 400)
	}
	for code, status := range map[model.Code]int{model.CodeNotFound: 404, model.CodeConflict: 409, model.CodeUnavailable: 503} {
		f.Err = model.Errorf(code, "no")
		h.Must(t, "GET", apitest.PulledProfile+"/poll", apitest.KeyFull, "", status)
		h.Must(t, "POST", apitest.PulledProfile+"/confirm", apitest.KeyFull, `{"cursor":"c"}`, status)
	}
}

func TestPoll_limitAndDrain(t *testing.T) {
	t.Parallel()
	f := &apitest.FakePuller{Waiting: make(chan struct{})}
	h := apitest.New(t, func(o *api.Options) { o.Puller, o.Limits.AccountPolls = f, 2 })
	var polls sync.WaitGroup
	for range 2 {
		polls.Go(func() { h.Must(t, "GET", apitest.PulledProfile+"/poll", apitest.KeyFull, "", 200) })
		<-f.Waiting
	}
	apitest.Scenario{Method: "GET", URL: apitest.PulledProfile + "/poll", Key: apitest.KeyFull, Status: 429, Has: []string{"2 open polls"}}.On(t, h)
	h.SetDraining(true)
	polls.Wait()
}

func TestConfirm(t *testing.T) {
	t.Parallel()
	const keyLooks = "events-read-key-of-acme-tests"
	h := apitest.New(t, func(o *api.Options) { o.Puller = &apitest.FakePuller{} })
	h.AddKey(t, keyLooks, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeEventsRead}})
	for _, sc := range []apitest.Scenario{
		{Key: apitest.KeyManage, Body: `{"cursor":"c"}`, Status: 200, Has: []string{`{"confirmed":1}`}},
		{Key: apitest.KeyManage, Body: `{}`, Status: 400, Has: []string{"is required"}},
		{Key: keyLooks, Body: `{"cursor":"c"}`, Status: 403, Has: []string{"events:confirm"}},
		{Key: apitest.KeyOther, Body: `{"cursor":"c"}`, Status: 404},
	} {
		sc.Method, sc.URL = "POST", apitest.PulledProfile+"/confirm"
		sc.On(t, h)
	}
}
