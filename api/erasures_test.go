package api

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeErasures has one job of acme, and keeps the last request.
type fakeErasures struct {
	job          model.Erasure
	progress     []model.ErasureProgress
	audit        ReplayAudit
	fail, behind error
	newest       []string
	terms        []model.ErasureOutcome
	started      *model.ErasureDraft
}

func newFakeErasures() *fakeErasures {
	return &fakeErasures{job: model.Erasure{Account: accAcme, ID: "x1", Kind: model.ErasureOfSearch, Search: model.Sealed(canary), Order: formerDeletedAt}}
}

func (f *fakeErasures) Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error) {
	if f.audit != nil {
		f.fail = f.audit.AuditReplay(ctx, by, d.Account, "erasure.start", id)
	}
	f.started = &d
	return model.Erasure{Account: d.Account, ID: id, Kind: d.Kind(), Terms: d.Terms, EventID: d.EventID, Before: d.Before, CreatedBy: by.Name, Order: formerDeletedAt}, f.fail
}

func (f *fakeErasures) Preview(context.Context, model.ErasureDraft) (model.ErasurePreview, error) {
	return model.ErasurePreview{Before: formerDeletedAt, ErasureOutcome: model.ErasureOutcome{Events: 7}, Unreachable: []string{"n2"}, Newest: f.newest, Terms: f.terms}, f.fail
}

func (f *fakeErasures) Get(account, id string) (model.Erasure, error) {
	if account != f.job.Account || id != f.job.ID {
		return model.Erasure{}, model.Errorf(model.CodeNotFound, "none")
	}
	return f.job, nil
}

func (f *fakeErasures) List(account string, page, size int) (model.Page[model.Erasure], error) {
	p := model.Page[model.Erasure]{Page: page, Size: size}
	if account == f.job.Account {
		p.Items, p.Total = []model.Erasure{f.job}, 1
	}
	return p, nil
}

func (f *fakeErasures) ListBefore(account string, _ uint64, size int) (model.Part[model.Erasure], error) {
	p, err := f.List(account, 0, size)
	return model.Part[model.Erasure]{Items: p.Items, Total: p.Total}, err
}

func (f *fakeErasures) Progress() ([]model.ErasureProgress, error) { return f.progress, nil }
func (f *fakeErasures) Serves(context.Context) error               { return f.behind }

func clientErasures(t *testing.T, c *client.Client, m tried) {
	t.Helper()
	if p := answerOf[client.ErasurePreview](t, m, "PreviewErasure")(c.PreviewErasure(t.Context(), client.ErasureRequest{Before: time.Now()})); p.Events != 7 {
		t.Errorf("PreviewErasure: %+v", p)
	}
	if x := answerOf[client.Erasure](t, m, "Erase")(c.Erase(t.Context(), client.ErasureRequest{EventID: "e1"})); x.EventID != "e1" || x.State != client.ErasureRunning {
		t.Errorf("Erase: %+v", x)
	}
	answerOf[client.Erasure](t, m, "Erasure")(c.Erasure(t.Context(), "x1"))
	if p := answerOf[client.Page[client.Erasure]](t, m, "Erasures")(c.Erasures(t.Context(), client.Read{Walk: true})); len(p.Results) != 1 {
		t.Errorf("Erasures: %+v", p)
	}
}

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
		{"", `{"search":"+385` + digits + `"}`, keyFull, nil, 202, `"state":"RUNNING","kind":"SEARCH"`},
		{"?dryRun=false", `{"eventId":"e1"}`, keyFull, nil, 202, `"kind":"EVENT","eventId":"e1"`},
		{"?accountId=acme", `{"before":"2026-01-01T01:00:00+01:00"}`, keyAdmin, nil, 202, `"kind":"BEFORE","accountId":"acme","before":"2026-01-01T00:00:00Z"`},
		{"?dryRun=true", `{"search":"+385` + digits + `"}`, keyFull, nil, 200, `{"events":7,"before":"2026-03-04T05:06:07Z","accountId":"acme","unreachableNodes":["n2"]}`},
		{"", `{"search":"+385` + digits + `"}`, keyFull, nil, 202, `"accountId":"acme","terms":1,`},
		{"", `{"value":"cus_` + digits + `"}`, keyFull, nil, 202, `"kind":"SEARCH","accountId":"acme","terms":1,`},
		{"", `{"searches":` + list(400, digits) + `,"values":` + list(600, digits) + `}`, keyFull, nil, 202, `"terms":1000,`},
		{"", `{"searches":` + list(400, digits) + `,"values":` + list(601, digits) + `}`, keyFull, nil, 400, "at most 1000"},
		{"", `{"values":` + list(1000, strings.Repeat(`\ud83d\ude00`, 255)) + `}`, keyFull, nil, 202, `"terms":1000,`},
		{"", `{"value":"` + strings.Repeat("x", maxErasureBody) + `"}`, keyFull, nil, 413, "larger than"},
		{"", `{"searches":["` + digits + `","no ` + digits + `"]}`, keyFull, nil, 400, "/searches/1"},
		{"", `{"values":["` + digits + `",` + digits + `]}`, keyFull, nil, 400, "/values/1"},
		{"", `{"values":["` + digits + `",null]}`, keyFull, nil, 400, "/values/1"},
		{"", `{"values":[]}`, keyFull, nil, 400, "must not be empty"},
		{"", `{"value":"12345"}`, keyFull, nil, 400, "between 6 and 255"},
		{"", `{"search":"{\"values\":[\"` + digits + `\"]}"}`, keyFull, nil, 400, "complete phone number"},
		{"", `{"value":"` + digits + `","values":["` + digits + `"]}`, keyFull, nil, 400, "cannot be combined with value"},
		{"?dry=true", `{"eventId":"e1"}`, keyFull, nil, 400, "dry"},
		{"", `{"eventId":"e1","dryRun":true}`, keyFull, nil, 400, "dryRun"},
		{"", `{}`, keyFull, nil, 400, "one of eventId, search, value, searches, values and before is required"},
		{"", `{"search":null}`, keyFull, nil, 400, "is required"},
		{"", `{"search":""}`, keyFull, nil, 400, "must not be empty"},
		{"", `{"eventId":""}`, keyFull, nil, 400, "eventId"},
		{"", `{"before":"0001-01-01T00:00:00Z"}`, keyFull, nil, 400, "must be after 1970"},
		{"", `{"search":"no ` + digits + ` number"}`, keyFull, nil, 400, "complete phone number"},
		{"", `{"search":385` + digits + `}`, keyFull, nil, 400, "search"},
		{"", `{"eventId":"e1","search":"+385` + digits + `"}`, keyFull, nil, 400, "cannot be combined with eventId"},
		{"", `{"eventId":"e1"}`, keyReveal, nil, 403, "events:erase"},
		{"?dryRun=true", `{"eventId":"e1"}`, keyFull, model.Errorf(model.CodeUnavailable, "no leader"), 503, "no leader"},
	} {
		f := newFakeErasures()
		f.fail = tc.fail
		h := newHarness(t, func(o *Options) { o.Erasures = f })
		res := h.do(t, scenario{method: http.MethodPost, url: erasuresPath + tc.query, key: tc.key, body: tc.body})
		if res.Code != tc.status || !strings.Contains(res.Body.String(), tc.has) || strings.Contains(res.Body.String()+h.log.String(), digits) {
			t.Errorf("%s %.200s: %d %s\nlog: %s", tc.query, tc.body, res.Code, res.Body, h.log)
		}
		accepted := tc.status == http.StatusAccepted
		if (f.started != nil) != accepted || accepted && (f.started.Account != accAcme || !strings.HasPrefix(res.Header().Get("Location"), erasuresPath+"/")) {
			t.Errorf("%s %s has started %+v at %q", tc.query, tc.body, f.started, res.Header().Get("Location"))
		}
	}
}

func TestErasures_matchesAreForReaders(t *testing.T) {
	t.Parallel()
	const eraser = keyFull + "-eraser"
	f := newFakeErasures()
	f.newest = []string{"e2", "expired", "e1"}
	events := &fakeEvents{events: map[string]*event.Event{path(accAcme, "e1"): {Channel: "SMS", Name: "DELIVERY"}, path(accAcme, "e2"): {Channel: "MMS", Name: "CLICK"}}}
	h := newHarness(t, func(o *Options) { o.Erasures, o.Events = f, events })
	h.addKey(t, eraser, model.Key{Account: accAcme, Scopes: []model.Scope{model.ScopeEventsErase}})
	dry := scenario{method: http.MethodPost, url: erasuresPath + "?dryRun=true", body: `{"value":"cus_Q81xT1"}`, status: 200}
	reader, other := dry, dry
	reader.key, reader.has, reader.hasNot = keyFull, []string{`"matches":[{"eventId":"e2","channel":"MMS","event":"CLICK",`, `},{"eventId":"e1",`}, []string{"expired"}
	other.key, other.has, other.hasNot = eraser, []string{`"events":7`}, []string{"matches"}
	reader.on(t, h)
	other.on(t, h)
}

func TestErasures_termCounts(t *testing.T) {
	t.Parallel()
	f := newFakeErasures()
	f.terms = []model.ErasureOutcome{{}, {Events: 2000, Estimated: true}}
	scenario{
		method: http.MethodPost, url: erasuresPath + "?dryRun=true", key: keyFull, body: `{"values":["cus_Q81xT1","cus_Z99yU2"]}`, status: 200,
		has: []string{`"termCounts":[{"events":0},{"events":2000,"estimated":true}]`}, hasNot: []string{"cus_"},
	}.on(t, newHarness(t, func(o *Options) { o.Erasures = f }))
}

func TestErasures_progress(t *testing.T) {
	t.Parallel()
	f := newFakeErasures()
	h := newHarness(t, func(o *Options) { o.Erasures = f })
	h.cluster.nodes = []NodeStatus{{NodeID: "n1", Live: true}, {NodeID: "n2"}, {NodeID: "n3", Live: true}, {NodeID: "joined", Live: true}}
	f.progress = []model.ErasureProgress{{Node: "n1", Erased: f.job.Order}, {Node: "n2", Away: true}, {Node: "n3", Problem: "is stuck"}, {Node: "removed", Away: true}}
	shows := func(has string, hasNot ...string) {
		t.Helper()
		scenario{method: http.MethodGet, url: erasuresPath + "/x1", key: keyFull, status: 200, has: []string{has}, hasNot: hasNot}.on(t, h)
	}
	shows(`"waitingFor":["n2","n3","joined"],"unreachableNodes":["n2"],"problems":["node n3 is stuck"]`, `"search"`)
	f.job.Erased = true
	shows(`"waitingFor":["n1","n2","n3","joined"]`)
	f.job.FinishedAt = formerDeletedAt
	shows(`"state":"DONE"`, "waitingFor", "problems")
	f.job.Unreadable = true
	shows(`"state":"FAILED"`)
}

func TestErasures_guardHistory(t *testing.T) {
	t.Parallel()
	f := newFakeErasures()
	f.behind = model.Errorf(model.CodeUnavailable, "catching up")
	h := newHarness(t, func(o *Options) {
		o.Erasures, o.Events, o.Archive, o.SentBodies = f, &fakeEvents{events: map[string]*event.Event{}}, newFakeArchive(), fakeSentBodies{}
	})
	for _, url := range []string{eventsPath, eventsPath + "/e1", deadLettersPath, deadLettersPath + "/d1", "/events/1/deliveries/d1/body", searchPath + "?q=x"} {
		scenario{method: http.MethodGet, url: url, key: keyFull, status: 503, has: []string{"catching up"}}.on(t, h)
	}
	h.must(t, http.MethodPost, eventsPath, keyFull, `{"channel":"SMS","event":"DELIVERY","payload":{}}`, 202)
}

func TestAccounts_payloadRetention(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	const field = "payloadRetentionSeconds"
	for _, sc := range []scenario{
		{method: http.MethodPost, url: accountsPath, body: `{"accountId":"new","` + field + `":0}`, status: 201, has: []string{`"` + field + `":0`}},
		{method: http.MethodPut, url: accountsPath + "/new", body: `{"name":"New"}`, status: 200, has: []string{`"` + field + `":0`}},
		{method: http.MethodPut, url: accountsPath + "/new", body: `{"` + field + `":315360000}`, status: 200, has: []string{`"` + field + `":315360000`}},
		{method: http.MethodPut, url: accountsPath + "/new", body: `{"` + field + `":315360001}`, status: 400, has: []string{field}},
		{method: http.MethodPost, url: accountsPath, body: `{"accountId":"x","` + field + `":-1}`, status: 400, has: []string{field}},
		{method: http.MethodPut, url: accountsPath + "/new", body: `{"` + field + `":null}`, status: 200, hasNot: []string{field}},
	} {
		sc.key = keyAdmin
		sc.on(t, h)
	}
}
