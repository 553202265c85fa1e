package rest_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// everyList has 5 rows or more; id names its rows.
var everyList = []struct{ path, key, id string }{
	{apitest.SubsSMS, apitest.KeyRead, "subscriptionId"},
	{apitest.AllSubs, apitest.KeyRead, "subscriptionId"},
	{apitest.Profiles, apitest.KeyRead, "profileId"},
	{apitest.Security, apitest.KeyRead, "authId"},
	{apitest.Certs, apitest.KeyRead, "certificateId"},
	{apitest.Certs + "/status", apitest.KeyRead, "certificateId"},
	{apitest.AccountsPath, apitest.KeyAdmin, "accountId"},
	{apitest.AccountsPath + "/acme/keys", apitest.KeyAdmin, "keyId"},
	{apitest.AccountsPath + "/acme/users", apitest.KeyAdmin, "username"},
	{apitest.AccountsPath + "/acme/audit", apitest.KeyAdmin, "index"},
}

func crowdedHarness(t *testing.T) *apitest.Harness {
	t.Helper()
	h := apitest.New(t, func(o *api.Options) { o.Limits.CertificateRequests = 100_000 })
	for i := range 5 {
		more(t, h, fmt.Sprint("o", i))
	}
	return h
}

// more makes an object of each kind.
func more(t *testing.T, h *apitest.Harness, id string) {
	t.Helper()
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":%q,%s}`, id, apitest.Hook), 201)
	h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, fmt.Sprintf(`{"subscriptionId":%q,"events":[],"profile":{"profileId":%q}}`, id, id), 201)
	h.Must(t, "POST", apitest.Security, apitest.KeyManage, fmt.Sprintf(`{"authId":%q,"type":"BASIC","credentials":{"username":"u","password":"p"}}`, id), 201)
	h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, fmt.Sprintf(`{"accountId":%q}`, id), 201)
	for _, err := range []error{
		second(h.Config.CreateCertificate(t.Context(), model.Actor{}, model.Certificate{Account: apitest.Acme, ID: id, ValidUntil: h.Options.Now().Add(time.Hour)}, model.NewSecret("k"))),
		second(h.Config.CreateUser(t.Context(), model.Actor{}, model.User{Account: apitest.Acme, Username: id})),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

// rows reads the values of a member on a page.
func rows(t *testing.T, body, id string) (ids []string, p rest.Paging) {
	t.Helper()
	var page struct {
		Results []map[string]any `json:"results"`
		Paging  rest.Paging      `json:"paging"`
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
		plain := h.Must(t, "GET", l.path+"?size=100", l.key, "", 200)
		if strings.Contains(plain, "nextCursor") {
			t.Errorf("%s has a cursor that nobody asked for: %s", l.path, plain)
		}
		want, whole := rows(t, plain, l.id)
		var got []string
		cursor := ""
		for page := 0; ; page++ {
			ids, p := rows(t, h.Must(t, "GET", l.path+"?size=2&cursor="+cursor, l.key, "", 200), l.id)
			got = append(got, ids...)
			if p.Page != page || p.Size != 2 || p.TotalResults != whole.TotalResults || p.TotalPages != (whole.TotalResults+1)/2 {
				t.Errorf("%s: page %d of the walk says %+v", l.path, page, p)
			}
			if cursor = p.NextCursor; cursor == "" {
				break
			}
			if page == 0 {
				more(t, h, fmt.Sprint("meanwhile", n))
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
	_, p := rows(t, h.Must(t, "GET", apitest.Profiles+"?size=1&cursor=", apitest.KeyRead, "", 200), "")
	own := p.NextCursor
	if own == "" || len(own) > rest.MaxWalk {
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
			{"cursor=" + strings.Repeat("A", rest.MaxWalk+1), "cursor"},
			{"cursor=&cursor=", "cursor"},
			{"cursor=" + own, "cursor"}, // of another list
		} {
			if l.path == apitest.Profiles && c.query == "cursor="+own {
				continue
			}
			if body := h.Must(t, "GET", l.path+"?"+c.query, l.key, "", 400); !strings.Contains(body, c.field+`"`) {
				t.Errorf("%s?%s does not name %s: %s", l.path, c.query, c.field, body)
			}
		}
	}
	for _, name := range []string{"sortBy=CERTIFICATE_ID", "direction=DESC"} {
		h.Must(t, "GET", apitest.Certs+"?cursor=&"+name, apitest.KeyRead, "", 400)
	}
}

// A cursor works with the keys of tokens that are still accepted, and with no others.
func TestLists_cursorKeys(t *testing.T) {
	t.Parallel()
	old, now := []byte(strings.Repeat("o", 32)), []byte(strings.Repeat("n", 32))
	keys := [][]byte{old}
	h := apitest.New(t, func(o *api.Options) { o.TokenKeys = func() [][]byte { return keys } })
	more(t, h, "a")
	more(t, h, "b")
	_, p := rows(t, h.Must(t, "GET", apitest.Profiles+"?size=1&cursor=", apitest.KeyRead, "", 200), "")
	keys = [][]byte{now, old}
	h.Must(t, "GET", apitest.Profiles+"?cursor="+p.NextCursor, apitest.KeyRead, "", 200)
	keys = [][]byte{now}
	h.Must(t, "GET", apitest.Profiles+"?cursor="+p.NextCursor, apitest.KeyRead, "", 400)
}
