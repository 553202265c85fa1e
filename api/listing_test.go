package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// everyList has 5 rows or more; id names its rows.
var everyList = []struct{ path, key, id string }{
	{subsSMS, keyRead, "subscriptionId"},
	{allSubs, keyRead, "subscriptionId"},
	{profiles, keyRead, "profileId"},
	{security, keyRead, "authId"},
	{certs, keyRead, "certificateId"},
	{certs + "/status", keyRead, "certificateId"},
	{accountsPath, keyAdmin, "accountId"},
	{accountsPath + "/acme/keys", keyAdmin, "keyId"},
	{accountsPath + "/acme/users", keyAdmin, "username"},
	{accountsPath + "/acme/audit", keyAdmin, "index"},
}

func crowdedHarness(t *testing.T) *harness {
	t.Helper()
	h := newHarness(t, func(o *Options) { o.Limits.CertificateRequests = 100_000 })
	for i := range 5 {
		h.more(t, fmt.Sprint("o", i))
	}
	return h
}

// more makes an object of each kind.
func (h *harness) more(t *testing.T, id string) {
	t.Helper()
	h.must(t, "POST", profiles, keyManage, jsonf(`{"profileId":%q,%s}`, id, hook), 201)
	h.must(t, "POST", subsSMS, keyManage, jsonf(`{"subscriptionId":%q,"events":[],"profile":{"profileId":%q}}`, id, id), 201)
	h.must(t, "POST", security, keyManage, jsonf(`{"authId":%q,"type":"BASIC","credentials":{"username":"u","password":"p"}}`, id), 201)
	h.must(t, "POST", accountsPath, keyAdmin, jsonf(`{"accountId":%q}`, id), 201)
	for _, err := range []error{
		second(h.config.CreateCertificate(t.Context(), model.Actor{}, model.Certificate{Account: accAcme, ID: id, ValidUntil: h.opts.Now().Add(time.Hour)}, model.NewSecret("k"))),
		second(h.config.CreateUser(t.Context(), model.Actor{}, model.User{Account: accAcme, Username: id})),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

// rows reads the values of a member on a page.
func rows(t *testing.T, body, id string) (ids []string, p paging) {
	t.Helper()
	var page struct {
		Results []map[string]any `json:"results"`
		Paging  paging           `json:"paging"`
	}
	if err := json.Unmarshal([]byte(body), &page); err != nil {
		t.Fatal(err)
	}
	for _, r := range page.Results {
		ids = append(ids, fmt.Sprint(r[id]))
	}
	return ids, page.Paging
}

// With a cursor a list is what it was when the walk began, whatever is made meanwhile.
func TestLists_cursor(t *testing.T) {
	t.Parallel()
	h := crowdedHarness(t)
	for n, l := range everyList {
		plain := h.must(t, "GET", l.path+"?size=100", l.key, "", 200)
		if strings.Contains(plain, "nextCursor") {
			t.Errorf("%s has a cursor that nobody asked for: %s", l.path, plain)
		}
		want, whole := rows(t, plain, l.id)
		var got []string
		cursor := ""
		for page := 0; ; page++ {
			ids, p := rows(t, h.must(t, "GET", l.path+"?size=2&cursor="+cursor, l.key, "", 200), l.id)
			got = append(got, ids...)
			if p.Page != page || p.Size != 2 || p.TotalResults != whole.TotalResults || p.TotalPages != (whole.TotalResults+1)/2 {
				t.Errorf("%s: page %d of the walk says %+v", l.path, page, p)
			}
			if cursor = p.NextCursor; cursor == "" {
				break
			}
			if page == 0 {
				h.more(t, fmt.Sprint("meanwhile", n))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", l.path, got, want)
		}
	}
}

func TestLists_cursorRefused(t *testing.T) {
	t.Parallel()
	h := crowdedHarness(t)
	_, p := rows(t, h.must(t, "GET", profiles+"?size=1&cursor=", keyRead, "", 200), "")
	own := p.NextCursor
	if own == "" || len(own) > maxWalk {
		t.Fatalf("the cursor has %d characters", len(own))
	}
	changed := strings.Map(func(r rune) rune {
		if r == rune(own[0]) {
			return 'A' + (r+1)%20
		}
		return r
	}, own)
	for _, l := range everyList {
		for _, c := range []struct{ query, field string }{
			{"cursor=&page=0", "page"},
			{"cursor=" + own + "&page=1", "page"},
			{"cursor=x", "cursor"},
			{"cursor=" + changed, "cursor"},
			{"cursor=" + strings.Repeat("A", maxWalk+1), "cursor"},
			{"cursor=&cursor=", "cursor"},
			{"cursor=" + own, "cursor"}, // of another list
		} {
			if l.path == profiles && c.query == "cursor="+own {
				continue
			}
			if body := h.must(t, "GET", l.path+"?"+c.query, l.key, "", 400); !strings.Contains(body, c.field+`"`) {
				t.Errorf("%s?%s does not name %s: %s", l.path, c.query, c.field, body)
			}
		}
	}
	for _, name := range []string{"sortBy=CERTIFICATE_ID", "direction=DESC"} {
		h.must(t, "GET", certs+"?cursor=&"+name, keyRead, "", 400)
	}
	h = h.rebuilt(t, func(o *Options) { o.Older = nil })
	h.must(t, "GET", profiles+"?cursor=", keyRead, "", 503)
	h.must(t, "GET", profiles, keyRead, "", 200)
}

// A cursor works with the keys of tokens that are still accepted, and with no others.
func TestLists_cursorKeys(t *testing.T) {
	t.Parallel()
	old, now := []byte(strings.Repeat("o", 32)), []byte(strings.Repeat("n", 32))
	keys := [][]byte{old}
	h := newHarness(t, func(o *Options) { o.TokenKeys = func() [][]byte { return keys } })
	h.more(t, "a")
	h.more(t, "b")
	_, p := rows(t, h.must(t, "GET", profiles+"?size=1&cursor=", keyRead, "", 200), "")
	keys = [][]byte{now, old}
	h.must(t, "GET", profiles+"?cursor="+p.NextCursor, keyRead, "", 200)
	keys = [][]byte{now}
	h.must(t, "GET", profiles+"?cursor="+p.NextCursor, keyRead, "", 400)
}
