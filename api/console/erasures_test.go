package console

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const erasuresRoute = " /events/1/erasures"

func erasuresOf(text string, n int) func(*fakeAPI) {
	return func(f *fakeAPI) {
		jobs := []client.Erasure{
			{State: client.ErasureRunning, Kind: model.ErasureOfEvent, EventID: text, Before: now, WaitingFor: []string{"n2", "n3"}, UnreachableNodes: []string{"n3"}, Problems: []string{"node n2 cannot rewrite its history: see its log"}},
			{State: client.ErasureDone, Kind: model.ErasureOfSearch, Events: 14, Before: now, FinishedAt: now},
			{State: client.ErasureDone, Kind: model.ErasureOfAccount, DeletedAccountID: "shop", Events: 250_000, Estimated: true, FinishedAt: now},
		}
		all := many(n, func(i int) client.Erasure {
			x := jobs[i%len(jobs)]
			x.ErasureID, x.CreatedAt, x.CreatedBy = fmt.Sprint("x-", i), now.Add(-time.Minute), "user:ana"
			return x
		})
		f.set("GET"+erasuresRoute, paged(all))
		for _, x := range all[:min(n, 2)] {
			f.set("GET"+erasuresRoute+"/"+x.ErasureID, x)
		}
	}
}

func erasureFixtures() []fixture {
	const list, one = "/erasures", "/erasures/{id}"
	return []fixture{
		{screen: list, path: list, kind: "empty", api: erasuresOf("", 0), want: []string{"No erasures yet", "curl"}},
		{screen: list, path: list, kind: "one", api: erasuresOf("order-1", 3), want: []string{"Event order-1", "waiting for n3", "Deleted account shop", "about 250"}},
		{screen: list, path: list, kind: "many", api: erasuresOf("e", model.MaxKeptErasures), want: []string{"x-49"}},
		{screen: list, path: list, kind: "unicode", api: erasuresOf(textUnicode, 1)},
		{screen: list, path: list, kind: "rtl", api: erasuresOf(textRTL, 1)},
		{screen: one, path: list + "/x-0", kind: "one", api: erasuresOf("order-1", 2), want: []string{"No response from n3", "Waiting for n2, n3", "Node n2 cannot rewrite", "blf-poll"}},
		{screen: one, path: list + "/x-1", kind: "done", api: erasuresOf("order-1", 2), want: []string{">14<", "Done"}, not: []string{"Waiting for"}},
		{screen: "/new-erasure", path: "/new-erasure", kind: "one", want: []string{"Only events of the account"}},
	}
}

func TestErasures_confirm(t *testing.T) {
	t.Parallel()
	const term = "+385987650432"
	hidden := regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)">`)
	for _, tc := range []struct{ field, value, confirm, sent string }{
		{"search", term, term, `{"search":"` + term + `"}`},
		{"value", term, term, `{"value":"` + term + `"}`},
		{"search", term + "\r\n\r\nann@example.com", eraseWord, `{"searches":["` + term + `","ann@example.com"]}`},
		{"eventId", "e1", eraseWord, `{"eventId":"e1"}`},
		{"before", "2026-01-02T03:04:05", eraseWord, `{"before":"2026-01-02T03:04:05Z"}`},
	} {
		api := newFakeAPI().set("POST"+erasuresRoute, map[string]any{"events": 3, "erasureId": "x", "matches": []client.ErasureMatch{{EventID: "newest", AcceptedAt: now}}})
		c := newConsole(t, api)
		page := post(t, c, "/new-erasure", url.Values{tc.field: {tc.value}}).Body.String()
		values := url.Values{"confirm": {"+385987650433"}}
		for _, m := range hidden.FindAllStringSubmatch(page, -1) {
			values.Set(m[1], m[2])
		}
		wrong := post(t, c, "/new-erasure", values)
		if page += wrong.Body.String(); strings.Count(page, "<h1>Erase 3 events in account <bdi>") != 2 || !strings.Contains(page, "/events/newest") || strings.Contains(page, term[1:10]) || wrong.Code != http.StatusUnprocessableEntity {
			t.Errorf("%s: %d\n%s", tc.field, wrong.Code, page)
		}
		values.Set("confirm", tc.confirm)
		to := post(t, c, "/new-erasure", values).Header().Get("Location")
		calls := api.seen("POST" + erasuresRoute)
		if to != Prefix+"/erasures/x" || len(calls) != 2 || calls[0].Query != "dryRun=true" || calls[1].Query != "" || calls[1].Body != tc.sent {
			t.Errorf("%s leads to %q after %+v", tc.field, to, calls)
		}
	}
}

func TestErasures_refuse(t *testing.T) {
	t.Parallel()
	const term = "+385987650432"
	half := strings.Repeat(term+"\n", model.MaxErasureTerms/2)
	for want, values := range map[string]url.Values{
		"Line 3 must be a complete": {"search": {"\n" + term + "\n" + term + "x"}},
		"at most":                   {"search": {half}, "value": {half + term}},
		"cannot be combined":        {"value": {term}, "eventId": {"e1"}},
		"Enter phone numbers":       {"search": {" "}},
		"no longer valid":           {"step": {"confirm"}, "proof": {"AAAA"}, "confirm": {term}},
	} {
		api := newFakeAPI()
		res := post(t, newConsole(t, api), "/new-erasure", values)
		if page := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(page, want) || strings.Contains(page, term[1:]) || len(api.seen("POST"+erasuresRoute)) > 0 {
			t.Errorf("%s: %d\n%s", want, res.Code, page)
		}
	}
}

func TestAccounts_payloadRetention(t *testing.T) {
	t.Parallel()
	for value, sent := range map[string]string{"0": `{"payloadRetentionSeconds":0}`, "": `{"payloadRetentionSeconds":null}`} {
		a := client.Account{AccountID: "acme", PayloadRetentionSeconds: new(int64(90))}
		api := newFakeAPI().set(accountsRoute+"/acme", a).set("PUT /accounts/1/accounts/acme", a)
		c := newConsole(t, api)
		if page := get(t, c, "/accounts/acme/edit").Body.String(); !strings.Contains(page, " selected>90 seconds<") {
			t.Errorf("the form lacks the stored retention:\n%s", page)
		}
		post(t, c, "/accounts/acme/edit", url.Values{retentionField: {value}})
		if calls := api.seen("PUT /accounts"); len(calls) != 1 || calls[0].Body != sent {
			t.Errorf("%q: %+v", value, calls)
		}
	}
}
