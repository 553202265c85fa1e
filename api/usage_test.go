package api

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func (f *fakeWatcher) Usage(_ context.Context, account string, first, last time.Time) event.Usage {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.account, f.window = account, last.Sub(first)
	days := f.usage
	if f.hides(account) {
		days = nil
	}
	return event.Usage{Days: slices.Values(days), Unreachable: f.stats.Unreachable, IncompleteBefore: f.stats.IncompleteBefore}
}

func TestUsage(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC)
	h, _, watcher := watchHarness(t, func(o *Options) { o.Now, o.Limits.ExportRows = func() time.Time { return at }, 2 })
	row := event.UsageDay{Day: at, Account: "acme", AccountName: `=SUM("1")`, Accepted: 1, Attempts: 2, Failed: 3, Delivered: 4, Retried: 5, Dead: 6, SystemEvents: 7}
	watcher.usage = slices.Repeat([]event.UsageDay{row}, MaxSearch+1)
	want := `"date","accountId","accountName","accountDeleted","accepted","attempts","failed","delivered","retried","dead","dropped","systemEvents"` + "\r\n" +
		strings.Repeat(`"2026-11-23","acme","'=SUM(""1"")","false","1","2","3","4","5","6","0","7"`+"\r\n", MaxSearch+1)
	if got := h.must(t, "GET", usagePath, keyFull, "", 200); got != want || watcher.account != accAcme || watcher.window != event.MaxStatsWindow {
		t.Errorf("%s of %s: %s", watcher.window, watcher.account, got)
	}
	watcher.stats = event.Stats{IncompleteBefore: at, Unreachable: []string{"n2"}}
	if got := h.must(t, "GET", usagePath+"?from=2026-09-22&to=2026-09-22", keyFull, "", 200); got != want+`"# incomplete: usage before 2026-11-23T09:00:00Z may be missing; no answer from n2",,,,,,,,,,,`+"\r\n" {
		t.Errorf("the file ends with %s", strings.TrimPrefix(got, want))
	}
	for query, field := range map[string]string{"from=2026-09-21": "/from", "from=yesterday": "/from", "from=2026-11-02&to=2026-11-01": "/to", "window=1d": "/window"} {
		if _, got := refusal(t, h.must(t, "GET", usagePath+"?"+query, keyFull, "", 400)); got[field] == "" {
			t.Errorf("%s names %v", query, got)
		}
	}
	newHarness(t).must(t, "GET", usagePath, keyFull, "", 503)
}

// INV api-other-accounts-events.
func TestStats_allAccounts(t *testing.T) {
	t.Parallel()
	h, _, watcher := watchHarness(t)
	for _, path := range []string{statsPath, seriesPath, usagePath} {
		h.must(t, "GET", path+"?allAccounts=true", keyFull, "", 403)
		h.must(t, "GET", path+"?allAccounts=true&accountId=acme", keyAdmin, "", 400)
		h.must(t, "GET", path+"?allAccounts=true&profileId=p", keyAdmin, "", 400)
		if h.must(t, "GET", path+"?allAccounts=true", keyAdmin, "", 200); watcher.account != event.AnyAccount {
			t.Errorf("%s is of %s", path, watcher.account)
		}
	}
	watcher.stats.Accounts = []event.AccountStats{
		{Account: "c", AccountName: "Big Shop"}, {Account: "shop", Total: event.ProfileStats{Delivered: 2}}, {Account: "a", Total: event.ProfileStats{Delivered: 3}},
	}
	scenario{
		method: "GET", url: statsPath + "?allAccounts=true&search=SHOP&sort=delivered&size=1&page=1", key: keyAdmin, status: 200,
		has: []string{`"accounts":[{"accountId":"c","accountName":"Big Shop"`, `"accountsFound":2,"accountsTotal":3`}, hasNot: []string{`"shop"`},
	}.on(t, h)
}
