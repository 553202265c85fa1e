package api

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// accountsHarness is a harness with an event plane, an archive and a watcher, and a
// disabled account "off".
func accountsHarness(t *testing.T) (*harness, *fakeEvents, *fakeArchive, *fakeWatcher) {
	t.Helper()
	plane := &fakeEvents{events: map[string]*event.Event{}, records: map[string]event.Record{}}
	h, archive, watcher := watchHarness(t, func(o *Options) { o.Events = plane })
	if _, err := h.config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "off", Disabled: true}); err != nil {
		t.Fatal(err)
	}
	plane.events["other/e1"] = &event.Event{Account: accOther, ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}
	d := sampleDead()
	d.Event.Account = accOther
	archive.dead[accOther] = []event.DeadLetter{d}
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
		"post":        {"POST", eventsPath, typeJSON, event, model.ScopeEventsWrite, 202, 400, 400},
		"post lines":  {"POST", eventsPath, typeNDJSON, event + "\n" + event, model.ScopeEventsWrite, 202, 400, 400},
		"post cloud":  {"POST", eventsPath, typeCloudEvent, cloud, model.ScopeEventsWrite, 202, 202, 400}, // a customer's extension is ignored
		"post clouds": {"POST", eventsPath, typeCloudBatch, "[" + cloud + "]", model.ScopeEventsWrite, 202, 202, 400},
		"match":       {"POST", matchPath, typeJSON, event, model.ScopeEventsRead, 200, 400, 400},
		"search":      {"GET", eventsPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"one":         {"GET", eventsPath + "/e1?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 404},
		"tail":        {"GET", tailPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"dead":        {"GET", deadLettersPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"one dead":    {"GET", deadLettersPath + "/d1?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 404},
		"replay":      {"POST", deadLettersPath + "/d1/replay?accountId=ACCOUNT", typeJSON, "{}", model.ScopeEventsWrite, 202, 400, 400}, // nothing is delivered there
		"replay all":  {"POST", replaysPath + "?accountId=ACCOUNT", typeJSON, `{"all":true}`, model.ScopeEventsWrite, 202, 400, 400},
		"replays":     {"GET", replaysPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
		"figures":     {"GET", statsPath + "?accountId=ACCOUNT", "", "", model.ScopeEventsRead, 200, 400, 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, plane, archive, watcher := accountsHarness(t)
			ask := func(account string, status int, scopes ...model.Scope) {
				t.Helper()
				key := "key-of-acme-" + account + strings.Join(strings.Split(jsonf("%v", scopes), " "), "-") + "-for-tests"
				h.addKey(t, key, model.Key{Account: accAcme, Scopes: scopes})
				at := strings.NewReplacer("ACCOUNT", account)
				header := map[string]string{}
				if row.media != "" {
					header["Content-Type"] = row.media
				}
				scenario{method: row.method, url: at.Replace(row.url), key: key, body: at.Replace(row.body), header: header, status: status, offSpec: true}.on(t, h)
			}
			others := slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool { return s == model.ScopeAdminEvents || s == model.ScopeAdminAccounts })
			ask(accOther, row.without, row.scope)
			ask(accOther, row.without, others...)
			ask(accOther, 403, model.ScopeAdminEvents)
			for at := range maps.Keys(plane.events) {
				if strings.HasPrefix(at, accOther) && at != "other/e1" {
					t.Errorf("%s was taken from a caller who may not", at)
				}
			}
			if len(archive.again)+len(archive.jobs) > 0 || archive.asked.account == accOther || watcher.account == accOther || watcher.matched != nil && watcher.matched.Account == accOther {
				t.Error("another account was served to a caller who may not")
			}
			ask("none", 400, row.scope, model.ScopeAdminEvents)
			ask("off", row.off, row.scope, model.ScopeAdminEvents)
			ask(accOther, row.status, row.scope, model.ScopeAdminEvents)
			served := archive.asked.account == accOther || watcher.account == accOther || watcher.matched != nil && watcher.matched.Account == accOther ||
				len(archive.again)+len(archive.jobs[accOther]) == 1 || plane.events["other/e"] != nil || plane.events["other/s e"] != nil
			if !served && name != "one" && name != "one dead" && name != "replays" { // whose status says it
				t.Error("the other account was not asked")
			}
			ask(accOther, row.status, row.scope, model.ScopeAdminAccounts)
		})
	}
}

// A service of the platform that lacks admin:events is told so, and its customers' events
// do not end up in the operator's account. An accountid of another meaning passes.
func TestPublish_cloudAccountWithoutScope(t *testing.T) {
	t.Parallel()
	h, _, _, _ := accountsHarness(t)
	const key = "key-of-a-service-for-tests"
	h.addKey(t, key, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsWrite}})
	for id, status := range map[string]int{accOther: 400, "123456789012": 202} {
		scenario{
			method: "POST", url: eventsPath, key: key, header: map[string]string{"Content-Type": typeCloudEvent}, status: status, offSpec: true,
			body: `{"specversion":"1.0","id":"1","source":"s","type":"SMS.DELIVERY","data":{},"accountid":"` + id + `"}`,
		}.on(t, h)
		scenario{method: "POST", url: eventsPath, key: key, body: "{}", status: status, offSpec: true, header: map[string]string{
			"Content-Type": typeJSON, "Ce-Specversion": "1.0", "Ce-Id": "2", "Ce-Source": "s", "Ce-Type": "SMS.DELIVERY", "Ce-Accountid": id,
		}}.on(t, h)
	}
}

// Every event that names an account which cannot have events is pointed at, in the
// names of its form, and nothing of the request is taken.
func TestPublish_accounts(t *testing.T) {
	t.Parallel()
	h, plane, _, _ := accountsHarness(t)
	post := func(media, body string, status int) map[string]string {
		t.Helper()
		out := scenario{method: "POST", url: eventsPath, key: keyAdmin, body: body, header: map[string]string{"Content-Type": media}, status: status}.on(t, h)
		if status < 400 {
			return nil
		}
		_, at := refusal(t, out)
		return at
	}
	of := func(account string) string {
		return `{"accountId":` + account + `,"eventId":"x","channel":"SMS","event":"DELIVERY","payload":{}}`
	}
	asked := h.cluster.linearized
	at := post(typeJSON, "["+of(`"acme"`)+","+of(`"gone"`)+","+of(`"off"`)+","+of(`"gone too"`)+","+of(`"gone"`)+","+of(`"lost"`)+"]", 400)
	if len(at) != 5 || !strings.Contains(at["/1/accountId"], "does not exist") || !strings.Contains(at["/2/accountId"], "disabled account: enable it") || len(plane.events) != 1 {
		t.Errorf("refused with %v; %d events are known, want 1", at, len(plane.events))
	}
	if n := h.cluster.linearized - asked; n != 1 {
		t.Errorf("the leader was asked %d times for accounts that nobody knows, want 1", n)
	}
	if at := post(typeJSON, of(`"gone"`), 400); at["/accountId"] == "" {
		t.Errorf("one event: refused with %v", at)
	}
	if at := post(typeCloudEvent, `{"specversion":"1.0","id":"e","source":"s","type":"SMS.DELIVERY","accountid":"gone","data":{}}`, 400); at["/accountid"] == "" {
		t.Errorf("a CloudEvent: refused with %v", at)
	}
	post(typeJSON, "["+of(`"acme"`)+","+of(`"other"`)+","+of("null")+","+of(`""`)+"]", 202)
	for _, id := range []string{"acme/x", "other/x", "default/x"} {
		if plane.events[id] == nil {
			t.Errorf("%s was not taken", id)
		}
	}
	// What another node has made a moment ago is known after asking.
	h.cluster.catchUp = func() {
		if _, err := h.config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "young"}); err != nil {
			t.Error(err)
		}
	}
	post(typeJSON, of(`"young"`), 202)
}
