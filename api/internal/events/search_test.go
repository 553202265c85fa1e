package events_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// INV api-search-within-scopes.
func TestSearchEverything(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents}})
	if got := h.Must(t, "GET", apitest.SearchPath+"?only=objects&q=acme", apitest.KeyEvents, "", 200); !strings.Contains(got, `[{"kind":"account","accountId":"acme","id":"acme"`) {
		t.Errorf("support does not find an account by its id: %s", got)
	}
	const config = "subscription profile security certificate"
	for _, tc := range []struct{ key, query, account, kinds string }{
		{apitest.KeyNone, "", "", ""},
		{apitest.KeyRead, "", apitest.Acme, config},
		{apitest.KeyFull, "", apitest.Acme, "account " + config + " key user event"},
		{apitest.KeyFull, "&only=events", apitest.Acme, "event"},
		{apitest.KeyFull, "&only=objects", apitest.Acme, "account " + config + " key user"},
		{apitest.KeyEvents, "", apitest.Other, "event"},
		{apitest.KeyAdmin, "", apitest.Other, "account " + config + " key user event"},
	} {
		var out events.ResultsOut
		if err := json.Unmarshal([]byte(h.Must(t, "GET", apitest.SearchPath+"?q=x&limit=1"+tc.query, tc.key, "", 200)), &out); err != nil {
			t.Fatal(err)
		}
		var kinds, accounts []string
		for _, o := range out.Objects {
			kinds, accounts = append(kinds, o.Kind), append(accounts, o.AccountID)
		}
		if !slices.Equal(out.More, kinds) {
			t.Errorf("%+v: more of %v", tc, out.More)
		}
		for _, e := range out.Events {
			kinds, accounts = append(kinds, "event"), append(accounts, e.AccountID)
		}
		if strings.Join(kinds, " ") != tc.kinds || strings.Join(slices.Compact(accounts), " ") != tc.account {
			t.Errorf("%+v: found %v in %v", tc, kinds, accounts)
		}
	}
	longest := "q=" + strings.Repeat("x", rest.MaxSearchText)
	for query, status := range map[string]int{
		"": 400, "q=+": 400, "q=%00": 400, longest: 200, longest + "x": 400, "q=x&limit=50": 200, "q=x&limit=51": 400, "q=x&only=all": 400, "q=x&accountId=other": 400,
	} {
		h.Must(t, "GET", apitest.SearchPath+"?"+query, apitest.KeyFull, "", status)
	}
}

// A term may be pasted with any white space. Objects are searched without it.
func TestSearch_whiteSpace(t *testing.T) {
	t.Parallel()
	archive := apitest.NewFakeArchive()
	h := apitest.New(t, func(o *api.Options) { o.Archive = archive })
	const pasted = "%E2%80%8BSTOP%20%0D%0A"
	var out events.ResultsOut
	if err := json.Unmarshal([]byte(h.Must(t, "GET", apitest.SearchPath+"?q="+pasted, apitest.KeyFull, "", 200)), &out); err != nil {
		t.Fatal(err)
	}
	if out.Objects[0].ID != "STOP" || out.Events[0].Event.ID != "\u200bSTOP \r\n" {
		t.Errorf("searched for %q and %q", out.Objects[0].ID, out.Events[0].Event.ID)
	}
	h.Must(t, "GET", apitest.SearchPath+"?q=%20%0A", apitest.KeyFull, "", 400)
	h.Must(t, "GET", apitest.SearchPath+"?q=%E2%80%8B", apitest.KeyFull, "", 200)
	for query, want := range map[string]string{pasted: "\u200bSTOP \r\n", "%20%0A": ""} {
		h.Must(t, "GET", apitest.EventsPath+"?search="+query, apitest.KeyFull, "", 200)
		if archive.Asked.Filter.Search != want {
			t.Errorf("%s: the events were searched for %q", query, archive.Asked.Filter.Search)
		}
	}
	h.Must(t, "GET", apitest.EventsPath+"?search=a%00", apitest.KeyFull, "", 400)
	if got := apitest.ContractHarness(t).Must(t, "GET", apitest.Profiles+"?search=prof-1%20%E2%80%8B", apitest.KeyRead, "", 200); !strings.Contains(got, `"prof-1"`) {
		t.Errorf("a list has %s", got)
	}
}
