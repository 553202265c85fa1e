package events_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const erasuresRoute = " /events/1/erasures"

func erasuresOf(text string, n int) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		jobs := []client.Erasure{
			{State: client.ErasureRunning, Kind: model.ErasureOfEvent, EventID: text, Before: fakeapi.Now, WaitingFor: []string{"n2", "n3"}, UnreachableNodes: []string{"n3"}, Problems: []string{"node n2 cannot rewrite its history: see its log"}},
			{State: client.ErasureDone, Kind: model.ErasureOfSearch, Events: 14, Before: fakeapi.Now, FinishedAt: fakeapi.Now},
			{State: client.ErasureDone, Kind: model.ErasureOfAccount, DeletedAccountID: "shop", Events: 250_000, Estimated: true, FinishedAt: fakeapi.Now},
		}
		all := fakeapi.Many(n, func(i int) client.Erasure {
			x := jobs[i%len(jobs)]
			x.ErasureID, x.CreatedAt, x.CreatedBy = fmt.Sprint("x-", i), fakeapi.Now.Add(-time.Minute), "user:ana"
			return x
		})
		f.Set("GET"+erasuresRoute, fakeapi.Paged(all))
		for _, x := range all[:min(n, 2)] {
			f.Set("GET"+erasuresRoute+"/"+x.ErasureID, x)
		}
	}
}

func erasureFixtures() []consoletest.Fixture {
	const list, one = "/erasures", "/erasures/{id}"
	return []consoletest.Fixture{
		{Screen: list, Path: list, Kind: "empty", API: erasuresOf("", 0), Want: []string{"No erasures yet", "curl"}},
		{Screen: list, Path: list, Kind: "one", API: erasuresOf("order-1", 3), Want: []string{"Event order-1", "waiting for n3", "Deleted account shop", "about 250"}},
		{Screen: list, Path: list, Kind: "many", API: erasuresOf("e", model.MaxKeptErasures), Want: []string{"x-49"}},
		{Screen: list, Path: list, Kind: "unicode", API: erasuresOf(fakeapi.TextUnicode, 1)},
		{Screen: list, Path: list, Kind: "rtl", API: erasuresOf(fakeapi.TextRTL, 1)},
		{Screen: one, Path: list + "/x-0", Kind: "one", API: erasuresOf("order-1", 2), Want: []string{"No response from n3", "Waiting for n2, n3", "Node n2 cannot rewrite", "blf-poll"}},
		{Screen: one, Path: list + "/x-1", Kind: "done", API: erasuresOf("order-1", 2), Want: []string{">14<", "Done"}, Not: []string{"Waiting for"}},
		{Screen: "/new-erasure", Path: "/new-erasure", Kind: "one", Want: []string{"Only events of the account"}},
	}
}

func TestErasures_confirm(t *testing.T) {
	t.Parallel()
	const term = "+385987650432"
	hidden := regexp.MustCompile(`<input type="hidden" name="(\w+)" value="([^"]*)">`)
	for _, tc := range []struct{ field, value, confirm, sent string }{
		{"search", term, term, `{"search":"` + term + `"}`},
		{"value", term, term, `{"value":"` + term + `"}`},
		{"search", term + "\r\n\r\nann@example.com", events.EraseWord, `{"searches":["` + term + `","ann@example.com"]}`},
		{"eventId", "e1", events.EraseWord, `{"eventId":"e1"}`},
		{"before", "2026-01-02T03:04:05", events.EraseWord, `{"before":"2026-01-02T03:04:05Z"}`},
	} {
		api := fakeapi.New().Set("POST"+erasuresRoute, map[string]any{"events": 3, "erasureId": "x", "matches": []client.ErasureMatch{{EventID: "newest", AcceptedAt: fakeapi.Now}}})
		c := consoletest.New(t, api)
		page := consoletest.Post(t, c, "/new-erasure", url.Values{tc.field: {tc.value}}).Body.String()
		values := url.Values{"confirm": {"+385987650433"}}
		for _, m := range hidden.FindAllStringSubmatch(page, -1) {
			values.Set(m[1], m[2])
		}
		wrong := consoletest.Post(t, c, "/new-erasure", values)
		if page += wrong.Body.String(); strings.Count(page, "<h1>Erase 3 events in account <bdi>") != 2 || !strings.Contains(page, "/events/newest") || strings.Contains(page, term[1:10]) || wrong.Code != http.StatusUnprocessableEntity {
			t.Errorf("%s: %d\n%s", tc.field, wrong.Code, page)
		}
		values.Set("confirm", tc.confirm)
		to := consoletest.Post(t, c, "/new-erasure", values).Header().Get("Location")
		calls := api.Seen("POST" + erasuresRoute)
		if to != web.Prefix+"/erasures/x" || len(calls) != 2 || calls[0].Query != "dryRun=true" || calls[1].Query != "" || calls[1].Body != tc.sent {
			t.Errorf("%s leads to %q after %+v", tc.field, to, calls)
		}
	}
}

func TestErasures_termCounts(t *testing.T) {
	t.Parallel()
	counts := []client.ErasureTermCount{{Events: 2}, {}}
	for _, tc := range []struct {
		preview   client.ErasurePreview
		want, not string
	}{
		{client.ErasurePreview{TermCounts: counts}, "1 term matched no event.</strong> Values, line 2.", "cus_Z99"},
		{client.ErasurePreview{TermCounts: counts}, "Numbers and addresses, line 1</th><td>2<", "ann@"},
		{client.ErasurePreview{TermCounts: counts, UnreachableNodes: []string{"n3"}}, "0 or more", "matched no"},
	} {
		c := consoletest.New(t, fakeapi.New().Set("POST"+erasuresRoute, tc.preview))
		page := consoletest.Post(t, c, "/new-erasure", url.Values{"search": {"ann@example.com"}, "value": {"\ncus_Z99yU2"}}).Body.String()
		if !strings.Contains(page, tc.want) || strings.Contains(page, tc.not) {
			t.Errorf("want %q and not %q in\n%s", tc.want, tc.not, page)
		}
	}
}

func TestErasures_refuse(t *testing.T) {
	t.Parallel()
	const term = "+385987650432"
	half := strings.Repeat(term+"\n", model.MaxErasureTerms/2)
	for want, values := range map[string]url.Values{
		"Line 3 must be a complete":   {"search": {"\n" + term + "\n" + term + "x"}},
		"Line 1 looks like a heading": {"value": {"subscription\n" + term}},
		"at most":                     {"search": {half}, "value": {half + term}},
		"cannot be combined":          {"value": {term}, "eventId": {"e1"}},
		"Enter phone numbers":         {"search": {" "}},
		"no longer valid":             {"step": {"confirm"}, "proof": {"AAAA"}, "confirm": {term}},
	} {
		api := fakeapi.New()
		res := consoletest.Post(t, consoletest.New(t, api), "/new-erasure", values)
		if page := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(page, want) || strings.Contains(page, term[1:]) || len(api.Seen("POST"+erasuresRoute)) > 0 {
			t.Errorf("%s: %d\n%s", want, res.Code, page)
		}
	}
}
