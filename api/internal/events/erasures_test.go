package events_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV api-erasure-term-hidden.
func TestErasures_start(t *testing.T) {
	t.Parallel()
	const digits = "987650432"
	list := func(n int, term string) string { return `[` + strings.Repeat(`"`+term+`",`, n-1) + `"` + term + `"]` }
	for _, tc := range []struct {
		query, body, key string
		fail             error
		status           int
		has              string
	}{
		{"", `{"search":"+385` + digits + `"}`, apitest.KeyFull, nil, 202, `"state":"RUNNING","kind":"SEARCH"`},
		{"?dryRun=false", `{"eventId":"e1"}`, apitest.KeyFull, nil, 202, `"kind":"EVENT","eventId":"e1"`},
		{"?accountId=acme", `{"before":"2026-01-01T01:00:00+01:00"}`, apitest.KeyAdmin, nil, 202, `"kind":"BEFORE","accountId":"acme","before":"2026-01-01T00:00:00Z"`},
		{"?dryRun=true", `{"search":"+385` + digits + `"}`, apitest.KeyFull, nil, 200, `{"events":7,"before":"2026-03-04T05:06:07Z","accountId":"acme","unreachableNodes":["n2"]}`},
		{"", `{"search":"+385` + digits + `"}`, apitest.KeyFull, nil, 202, `"accountId":"acme","terms":1,`},
		{"", `{"value":"cus_` + digits + `"}`, apitest.KeyFull, nil, 202, `"kind":"SEARCH","accountId":"acme","terms":1,`},
		{"", `{"searches":` + list(400, digits) + `,"values":` + list(600, digits) + `}`, apitest.KeyFull, nil, 202, `"terms":1000,`},
		{"", `{"searches":` + list(400, digits) + `,"values":` + list(601, digits) + `}`, apitest.KeyFull, nil, 400, "at most 1000"},
		{"", `{"values":` + list(1000, strings.Repeat(`\ud83d\ude00`, 255)) + `}`, apitest.KeyFull, nil, 202, `"terms":1000,`},
		{"", `{"value":"` + strings.Repeat("x", events.MaxErasureBody) + `"}`, apitest.KeyFull, nil, 413, "larger than"},
		{"", `{"searches":["` + digits + `","no ` + digits + `"]}`, apitest.KeyFull, nil, 400, "/searches/1"},
		{"", `{"values":["` + digits + `",` + digits + `]}`, apitest.KeyFull, nil, 400, "/values/1"},
		{"", `{"values":["` + digits + `",null]}`, apitest.KeyFull, nil, 400, "/values/1"},
		{"", `{"values":[]}`, apitest.KeyFull, nil, 400, "must not be empty"},
		{"", `{"value":"12345"}`, apitest.KeyFull, nil, 400, "between 6 and 255"},
		{"", `{"search":"{\"values\":[\"` + digits + `\"]}"}`, apitest.KeyFull, nil, 400, "complete phone number"},
		{"", `{"value":"` + digits + `","values":["` + digits + `"]}`, apitest.KeyFull, nil, 400, "cannot be combined with value"},
		{"?dry=true", `{"eventId":"e1"}`, apitest.KeyFull, nil, 400, "dry"},
		{"", `{"eventId":"e1","dryRun":true}`, apitest.KeyFull, nil, 400, "dryRun"},
		{"", `{}`, apitest.KeyFull, nil, 400, "one of eventId, search, value, searches, values and before is required"},
		{"", `{"search":null,"before":"2026-01-01T00:00:00Z"}`, apitest.KeyFull, nil, 400, "must not be empty"},
		{"", `{"search":""}`, apitest.KeyFull, nil, 400, "must not be empty"},
		{"", `{"eventId":""}`, apitest.KeyFull, nil, 400, "eventId"},
		{"", `{"before":"0001-01-01T00:00:00Z"}`, apitest.KeyFull, nil, 400, "must be after 1970"},
		{"", `{"search":"no ` + digits + ` number"}`, apitest.KeyFull, nil, 400, "complete phone number"},
		{"", `{"search":385` + digits + `}`, apitest.KeyFull, nil, 400, "search"},
		{"", `{"eventId":"e1","search":"+385` + digits + `"}`, apitest.KeyFull, nil, 400, "cannot be combined with eventId"},
		{"", `{"eventId":"e1"}`, apitest.KeyReveal, nil, 403, "events:erase"},
		{"?dryRun=true", `{"eventId":"e1"}`, apitest.KeyFull, model.Errorf(model.CodeUnavailable, "no leader"), 503, "no leader"},
	} {
		f := apitest.NewFakeErasures()
		f.Fail = tc.fail
		h := apitest.New(t, func(o *api.Options) { o.Erasures = f })
		res := h.Do(t, apitest.Scenario{Method: http.MethodPost, URL: apitest.ErasuresPath + tc.query, Key: tc.key, Body: tc.body})
		if res.Code != tc.status || !strings.Contains(res.Body.String(), tc.has) || strings.Contains(res.Body.String()+h.Log.String(), digits) {
			t.Errorf("%s %.200s: %d %s\nlog: %s", tc.query, tc.body, res.Code, res.Body, h.Log)
		}
		accepted := tc.status == http.StatusAccepted
		if (f.Started != nil) != accepted || accepted && (f.Started.Account != apitest.Acme || !strings.HasPrefix(res.Header().Get("Location"), apitest.ErasuresPath+"/")) {
			t.Errorf("%s %s has started %+v at %q", tc.query, tc.body, f.Started, res.Header().Get("Location"))
		}
	}
}

func TestErasures_matchesAreForReaders(t *testing.T) {
	t.Parallel()
	const eraser = apitest.KeyFull + "-eraser"
	f := apitest.NewFakeErasures()
	f.Newest = []string{"e2", "expired", "e1"}
	events := &apitest.FakeEvents{Events: map[string]*event.Event{apitest.JoinPath(apitest.Acme, "e1"): {Channel: "SMS", Name: "DELIVERY"}, apitest.JoinPath(apitest.Acme, "e2"): {Channel: "MMS", Name: "CLICK"}}}
	h := apitest.New(t, func(o *api.Options) { o.Erasures, o.Events = f, events })
	h.AddKey(t, eraser, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeEventsErase}})
	dry := apitest.Scenario{Method: http.MethodPost, URL: apitest.ErasuresPath + "?dryRun=true", Body: `{"value":"cus_Q81xT1"}`, Status: 200}
	reader, other := dry, dry
	reader.Key, reader.Has, reader.HasNot = apitest.KeyFull, []string{`"matches":[{"eventId":"e2","channel":"MMS","event":"CLICK",`, `},{"eventId":"e1",`}, []string{"expired"}
	other.Key, other.Has, other.HasNot = eraser, []string{`"events":7`}, []string{"matches"}
	reader.On(t, h)
	other.On(t, h)
}

func TestErasures_termCounts(t *testing.T) {
	t.Parallel()
	f := apitest.NewFakeErasures()
	f.Terms = []model.ErasureOutcome{{}, {Events: 2000, Estimated: true}}
	apitest.Scenario{
		Method: http.MethodPost, URL: apitest.ErasuresPath + "?dryRun=true", Key: apitest.KeyFull, Body: `{"values":["cus_Q81xT1","cus_Z99yU2"]}`, Status: 200,
		Has: []string{`"termCounts":[{"events":0},{"events":2000,"estimated":true}]`}, HasNot: []string{"cus_"},
	}.On(t, apitest.New(t, func(o *api.Options) { o.Erasures = f }))
}

func TestErasures_progress(t *testing.T) {
	t.Parallel()
	f := apitest.NewFakeErasures()
	h := apitest.New(t, func(o *api.Options) { o.Erasures = f })
	h.Cluster.NodeList = []client.Node{{NodeID: "n1", Live: true}, {NodeID: "n2"}, {NodeID: "n3", Live: true}, {NodeID: "joined", Live: true}}
	f.NodeProgress = []model.ErasureProgress{{Node: "n1", Erased: f.Job.Order}, {Node: "n2", Away: true}, {Node: "n3", Problem: "is stuck"}, {Node: "removed", Away: true}}
	shows := func(has string, hasNot ...string) {
		t.Helper()
		apitest.Scenario{Method: http.MethodGet, URL: apitest.ErasuresPath + "/x1", Key: apitest.KeyFull, Status: 200, Has: []string{has}, HasNot: hasNot}.On(t, h)
	}
	shows(`"waitingFor":["n2","n3","joined"],"unreachableNodes":["n2"],"problems":["node n3 is stuck"]`, `"search"`)
	f.Job.Erased = true
	shows(`"waitingFor":["n1","n2","n3","joined"]`)
	f.Job.FinishedAt = apitest.FormerDeletedAt
	shows(`"state":"DONE"`, "waitingFor", "problems")
	f.Job.Unreadable = true
	shows(`"state":"FAILED"`)
}

func TestErasures_guardHistory(t *testing.T) {
	t.Parallel()
	f := apitest.NewFakeErasures()
	f.Behind = model.Errorf(model.CodeUnavailable, "catching up")
	h := apitest.New(t, func(o *api.Options) {
		o.Erasures, o.Events, o.Archive = f, &apitest.FakeEvents{Events: map[string]*event.Event{}}, apitest.NewFakeArchive()
	})
	for _, url := range []string{apitest.EventsPath, apitest.EventsPath + "/e1", apitest.DeadLettersPath, apitest.DeadLettersPath + "/d1", "/events/1/deliveries/d1/body", apitest.SearchPath + "?q=x"} {
		apitest.Scenario{Method: http.MethodGet, URL: url, Key: apitest.KeyFull, Status: 503, Has: []string{"catching up"}}.On(t, h)
	}
	h.Must(t, http.MethodPost, apitest.EventsPath, apitest.KeyFull, `{"channel":"SMS","event":"DELIVERY","payload":{}}`, 202)
}

func TestAccounts_payloadRetention(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const field = "payloadRetentionSeconds"
	for _, sc := range []apitest.Scenario{
		{Method: http.MethodPost, URL: apitest.AccountsPath, Body: `{"accountId":"new","` + field + `":0}`, Status: 201, Has: []string{`"` + field + `":0`}},
		{Method: http.MethodPut, URL: apitest.AccountsPath + "/new", Body: `{"name":"New"}`, Status: 200, Has: []string{`"` + field + `":0`}},
		{Method: http.MethodPut, URL: apitest.AccountsPath + "/new", Body: `{"` + field + `":315360000}`, Status: 200, Has: []string{`"` + field + `":315360000`}},
		{Method: http.MethodPut, URL: apitest.AccountsPath + "/new", Body: `{"` + field + `":315360001}`, Status: 400, Has: []string{field}},
		{Method: http.MethodPost, URL: apitest.AccountsPath, Body: `{"accountId":"x","` + field + `":-1}`, Status: 400, Has: []string{field}},
		{Method: http.MethodPut, URL: apitest.AccountsPath + "/new", Body: `{"` + field + `":null}`, Status: 200, HasNot: []string{field}},
	} {
		sc.Key = apitest.KeyAdmin
		sc.On(t, h)
	}
}
