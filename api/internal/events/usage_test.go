package events_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC)
	h, _, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Now, o.Limits.ExportRows = func() time.Time { return at }, 2 })
	row := event.UsageDay{Day: at, Account: "acme", AccountName: `=SUM("1")`, Accepted: 1, Attempts: 2, Failed: 3, Delivered: 4, Retried: 5, Dead: 6, SystemEvents: 7}
	watcher.UsageResult = slices.Repeat([]event.UsageDay{row}, rest.MaxSearch+1)
	want := `"date","accountId","accountName","accountDeleted","accepted","attempts","failed","delivered","retried","dead","dropped","systemEvents"` + "\r\n" +
		strings.Repeat(`"2026-11-23","acme","'=SUM(""1"")","false","1","2","3","4","5","6","0","7"`+"\r\n", rest.MaxSearch+1)
	if got := h.Must(t, "GET", apitest.UsagePath, apitest.KeyFull, "", 200); got != want || watcher.Account != apitest.Acme || watcher.Window != event.MaxStatsWindow {
		t.Errorf("%s of %s: %s", watcher.Window, watcher.Account, got)
	}
	watcher.StatsResult = event.Stats{IncompleteBefore: at, Unreachable: []string{"n2"}}
	if got := h.Must(t, "GET", apitest.UsagePath+"?from=2026-09-22&to=2026-09-22", apitest.KeyFull, "", 200); got != want+`"# incomplete: usage before 2026-11-23T09:00:00Z may be missing; no answer from n2",,,,,,,,,,,`+"\r\n" {
		t.Errorf("the file ends with %s", strings.TrimPrefix(got, want))
	}
	for query, field := range map[string]string{"from=2026-09-21": "/from", "from=yesterday": "/from", "from=2026-11-02&to=2026-11-01": "/to", "window=1d": "/window"} {
		if _, got := apitest.RefusalOf(t, h.Must(t, "GET", apitest.UsagePath+"?"+query, apitest.KeyFull, "", 400)); got[field] == "" {
			t.Errorf("%s names %v", query, got)
		}
	}
}

// INV api-other-accounts-events.
func TestStats_allAccounts(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	for _, path := range []string{apitest.StatsPath, apitest.SeriesPath, apitest.UsagePath} {
		h.Must(t, "GET", path+"?allAccounts=true", apitest.KeyFull, "", 403)
		h.Must(t, "GET", path+"?allAccounts=true&accountId=acme", apitest.KeyAdmin, "", 400)
		h.Must(t, "GET", path+"?allAccounts=true&profileId=p", apitest.KeyAdmin, "", 400)
		h.Must(t, "GET", path+"?allAccounts=true", apitest.KeyAdmin, "", 200)
		if watcher.Account != event.AnyAccount {
			t.Errorf("%s is of %s", path, watcher.Account)
		}
	}
	watcher.StatsResult.Accounts = []event.AccountStats{
		{Account: "c", AccountName: "Big Shop"}, {Account: "shop", Total: event.ProfileStats{Delivered: 2}}, {Account: "a", Total: event.ProfileStats{Delivered: 3}},
	}
	apitest.Scenario{
		Method: "GET", URL: apitest.StatsPath + "?allAccounts=true&search=SHOP&sort=delivered&size=1&page=1", Key: apitest.KeyAdmin, Status: 200,
		Has: []string{`"accounts":[{"accountId":"c","accountName":"Big Shop"`, `"accountsFound":2,"accountsTotal":3`}, HasNot: []string{`"shop"`},
	}.On(t, h)
}
