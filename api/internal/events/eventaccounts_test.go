package events_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// accountsHarness is a harness with an event plane, an archive and a watcher, and a
// disabled account "off".
func accountsHarness(t *testing.T) (*apitest.Harness, *apitest.FakeEvents, *apitest.FakeArchive, *apitest.FakeWatcher) {
	t.Helper()
	plane := &apitest.FakeEvents{Events: map[string]*event.Event{}, Records: map[string]event.Record{}}
	h, archive, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Events = plane })
	if _, err := h.Config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "off", Disabled: true}); err != nil {
		t.Fatal(err)
	}
	plane.Events["other/e1"] = &event.Event{Account: apitest.Other, ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}
	d := apitest.SampleDead()
	d.Event.Account = apitest.Other
	archive.Dead[apitest.Other] = []event.DeadLetter{d}
	return h, plane, archive, watcher
}

// The routes that take accountId by the scopes of the caller: with admin:events, or
// admin:accounts, beside the scope of the route another account is served, and to
// everybody else it is refused.
func TestAuthorization_accountOfEvents(t *testing.T) {
	t.Parallel()
	const event, cloud = `{"accountId":"ACCOUNT","eventId":"e","channel":"SMS","event":"DELIVERY","payload":{}}`, `{"specversion":"1.0","id":"e","source":"s","type":"SMS.DELIVERY","accountid":"ACCOUNT","data":{}}`
	for name, row := range map[string]struct {
		method, url, media, body string
		scope                    model.Scope
		status                   int
		without                  int // for callers who may not name an account
		off                      int // for a disabled account
	}{
		"post":        {"POST", apitest.EventsPath, apitest.TypeJSON, event, model.ScopeEventsWrite, 202, 400, 400},
		"post lines":  {"POST", apitest.EventsPath, apitest.TypeNDJSON, event + "\n" + event, model.ScopeEventsWrite, 202, 400, 400},
		"post cloud":  {"POST", apitest.EventsPath, apitest.TypeCloudEvent, cloud, model.ScopeEventsWrite, 202, 202, 400}, // a customer's extension is ignored
		"post clouds": {"POST", apitest.EventsPath, apitest.TypeCloudBatch, "[" + cloud + "]", model.ScopeEventsWrite, 202, 202, 400},
		"match":       {"POST", apitest.MatchPath, apitest.TypeJSON, event, model.ScopeEventsRead, 200, 400, 400},
		"search":      {"GET", apitest.EventsPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"one":         {"GET", apitest.EventsPath + "/e1?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 404},
		"tail":        {"GET", apitest.TailPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"dead":        {"GET", apitest.DeadLettersPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"one dead":    {"GET", apitest.DeadLettersPath + "/d1?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 404},
		"replay":      {"POST", apitest.DeadLettersPath + "/d1/replay?accountId=ACCOUNT", apitest.TypeJSON, "{}", model.ScopeEventsWrite, 202, 400, 400}, // nothing is delivered there
		"replay all":  {"POST", apitest.ReplaysPath + "?accountId=ACCOUNT", apitest.TypeJSON, `{"all":true}`, model.ScopeEventsWrite, 202, 400, 400},
		"replays":     {"GET", apitest.ReplaysPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"figures":     {"GET", apitest.StatsPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, plane, archive, watcher := accountsHarness(t)
			ask := func(account string, status int, scopes ...model.Scope) {
				t.Helper()
				key := "key-of-acme-" + account + strings.Join(strings.Split(fmt.Sprintf("%v", scopes), " "), "-") + "-for-tests"
				h.AddKey(t, key, model.Key{Account: apitest.Acme, Scopes: scopes})
				at := strings.NewReplacer("ACCOUNT", account)
				header := map[string]string{}
				if row.media != "" {
					header["Content-Type"] = row.media
				}
				apitest.Scenario{Method: row.method, URL: at.Replace(row.url), Key: key, Body: at.Replace(row.body), Header: header, Status: status, OffSpec: true}.On(t, h)
			}
			others := slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool { return s == model.ScopeAdminEvents || s == model.ScopeAdminAccounts })
			ask(apitest.Other, row.without, row.scope)
			ask(apitest.Other, row.without, others...)
			ask(apitest.Other, 403, model.ScopeAdminEvents)
			for at := range maps.Keys(plane.Events) {
				if strings.HasPrefix(at, apitest.Other) && at != "other/e1" {
					t.Errorf("%s was taken from a caller who may not", at)
				}
			}
			if len(archive.Again)+len(archive.Jobs) > 0 || archive.Asked.Account == apitest.Other || watcher.Account == apitest.Other || watcher.Matched != nil && watcher.Matched.Account == apitest.Other {
				t.Error("another account was served to a caller who may not")
			}
			ask("none", 400, row.scope, model.ScopeAdminEvents)
			ask("off", row.off, row.scope, model.ScopeAdminEvents)
			ask(apitest.Other, row.status, row.scope, model.ScopeAdminEvents)
			served := archive.Asked.Account == apitest.Other || watcher.Account == apitest.Other || watcher.Matched != nil && watcher.Matched.Account == apitest.Other ||
				len(archive.Again)+len(archive.Jobs[apitest.Other]) == 1 || plane.Events["other/e"] != nil || plane.Events["other/s e"] != nil
			if !served && name != "one" && name != "one dead" && name != "replays" { // whose status says it
				t.Error("the other account was not asked")
			}
			ask(apitest.Other, row.status, row.scope, model.ScopeAdminAccounts)
		})
	}
}

// A service of the platform that lacks admin:events is told so, and its customers' events
// do not end up in the operator's account. An accountid of another meaning passes.
func TestPublish_cloudAccountWithoutScope(t *testing.T) {
	t.Parallel()
	h, _, _, _ := accountsHarness(t)
	const key = "key-of-a-service-for-tests"
	h.AddKey(t, key, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsWrite}})
	for id, status := range map[string]int{apitest.Other: 400, "123456789012": 202} {
		apitest.Scenario{
			Method: "POST", URL: apitest.EventsPath, Key: key, Header: map[string]string{"Content-Type": apitest.TypeCloudEvent}, Status: status, OffSpec: true,
			Body: `{"specversion":"1.0","id":"1","source":"s","type":"SMS.DELIVERY","data":{},"accountid":"` + id + `"}`,
		}.On(t, h)
		apitest.Scenario{Method: "POST", URL: apitest.EventsPath, Key: key, Body: "{}", Status: status, OffSpec: true, Header: map[string]string{
			"Content-Type": apitest.TypeJSON, "Ce-Specversion": "1.0", "Ce-Id": "2", "Ce-Source": "s", "Ce-Type": "SMS.DELIVERY", "Ce-Accountid": id,
		}}.On(t, h)
	}
}

// Every event that names an account which cannot have events is pointed at, in the
// names of its form, and nothing of the request is taken.
func TestPublish_accounts(t *testing.T) {
	t.Parallel()
	h, plane, _, _ := accountsHarness(t)
	post := func(media, body string, status int) map[string]string {
		t.Helper()
		out := apitest.Scenario{Method: "POST", URL: apitest.EventsPath, Key: apitest.KeyAdmin, Body: body, Header: map[string]string{"Content-Type": media}, Status: status}.On(t, h)
		if status < 400 {
			return nil
		}
		_, at := apitest.RefusalOf(t, out)
		return at
	}
	of := func(account string) string {
		return `{"accountId":` + account + `,"eventId":"x","channel":"SMS","event":"DELIVERY","payload":{}}`
	}
	asked := h.Cluster.Linearized
	at := post(apitest.TypeJSON, "["+of(`"acme"`)+","+of(`"gone"`)+","+of(`"off"`)+","+of(`"gone too"`)+","+of(`"gone"`)+","+of(`"lost"`)+"]", 400)
	if len(at) != 5 || !strings.Contains(at["/1/accountId"], "does not exist") || !strings.Contains(at["/2/accountId"], "disabled account: enable it") || len(plane.Events) != 1 {
		t.Errorf("refused with %v; %d events are known, want 1", at, len(plane.Events))
	}
	if n := h.Cluster.Linearized - asked; n != 1 {
		t.Errorf("the leader was asked %d times for accounts that nobody knows, want 1", n)
	}
	if at := post(apitest.TypeJSON, of(`"gone"`), 400); at["/accountId"] == "" {
		t.Errorf("one event: refused with %v", at)
	}
	if at := post(apitest.TypeCloudEvent, `{"specversion":"1.0","id":"e","source":"s","type":"SMS.DELIVERY","accountid":"gone","data":{}}`, 400); at["/accountid"] == "" {
		t.Errorf("a CloudEvent: refused with %v", at)
	}
	for _, empty := range []string{"null", `""`} {
		if at := post(apitest.TypeJSON, "["+of(`"acme"`)+","+of(empty)+"]", 400); at["/1/accountId"] == "" {
			t.Errorf("%s: refused with %v", empty, at)
		}
	}
	post(apitest.TypeJSON, "["+of(`"acme"`)+","+of(`"other"`)+","+of(`"default"`)+"]", 202)
	for _, id := range []string{"acme/x", "other/x", "default/x"} {
		if plane.Events[id] == nil {
			t.Errorf("%s was not taken", id)
		}
	}
	// What another node has made a moment ago is known after asking.
	h.Cluster.OnCatchUp = func() {
		if _, err := h.Config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "young"}); err != nil {
			t.Error(err)
		}
	}
	post(apitest.TypeJSON, of(`"young"`), 202)
}
