package accounts_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// lockOut is what the state machine says when nobody could administer any more.
const lockOut = "this would leave no enabled key with the scope admin:accounts that does not expire: create another one first"

// An account from its making to its end.
func TestAccount_life(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const made = `{"accountId":"new","name":"New Ltd","disabled":false,"routing":"ALL","createdAt":"2026-11-23T10:00:00Z","updatedAt":"2026-11-23T10:00:00Z"}`
	body := apitest.Scenario{
		Method: "POST", URL: apitest.AccountsPath, Key: apitest.KeyAdmin, Body: `{"accountId":"new","name":"New Ltd"}`, Status: 201, Headers: map[string]string{"Location": apitest.AccountsPath + "/new"},
	}.On(t, h)
	if body != made {
		t.Errorf("made: %s", body)
	}
	const url = apitest.AccountsPath + "/new"
	if got := h.Must(t, "GET", url, apitest.KeyAdmin, "", 200); got != made {
		t.Errorf("shown: %s", got)
	}
	h.Advance(time.Second)
	changed := strings.Replace(made, `"updatedAt":"2026-11-23T10:00:00Z"`, `"updatedAt":"2026-11-23T10:00:01Z"`, 1)
	for change, want := range map[string]string{
		`{}`: changed, `{"name":null}`: strings.Replace(changed, `"name":"New Ltd",`, "", 1),
	} {
		if got := h.Must(t, "PUT", url, apitest.KeyAdmin, change, 200); got != want {
			t.Errorf("%s gives %s", change, got)
		}
		h.Must(t, "PUT", url, apitest.KeyAdmin, `{"name":"New Ltd"}`, 200)
	}
	h.AddKey(t, "key-of-the-new-account", model.Key{Account: "new", Scopes: []model.Scope{model.ScopeSubscriptionsManage}})
	h.Must(t, "GET", apitest.Profiles, "key-of-the-new-account", "", 200)
	h.Must(t, "PUT", url, apitest.KeyAdmin, `{"disabled":true}`, 200)
	h.Must(t, "GET", apitest.Profiles, "key-of-the-new-account", "", 401)
	h.Must(t, "PUT", url, apitest.KeyAdmin, `{"disabled":null}`, 200)
	h.Must(t, "POST", apitest.Profiles, "key-of-the-new-account", `{"profileId":"p",`+apitest.Hook+`}`, 201)
	apitest.Scenario{Method: "DELETE", URL: url, Key: apitest.KeyAdmin, Status: 409, Has: []string{"account new still owns profile p", `"code":"in_use"`}}.On(t, h)
	h.Must(t, "DELETE", apitest.Profiles+"/p", "key-of-the-new-account", "", 200)
	h.Must(t, "DELETE", url, apitest.KeyAdmin, "", 204)
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		h.Must(t, method, url, apitest.KeyAdmin, `{}`, 404)
	}
}

func TestAccount_refused(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	text := func(n int) string { return strings.Repeat("ü", n) }
	for body, want := range map[string]string{
		`{"name":"x"}`:        "/accountId",
		`{"accountId":null}`:  "/accountId",
		`{"accountId":""}`:    "/accountId",
		`{"accountId":"a b"}`: "/accountId",
		`{"accountId":"` + strings.Repeat("x", model.MaxIDLength+1) + `"}`: "/accountId",
		`{"accountId":"a","name":"` + text(model.MaxTextLength+1) + `"}`:   "/name",
		`{"accountId":"a","name":"a\u0000"}`:                               "/name",
		`{"accountId":"a","owner":"x"}`:                                    "/owner",
		`{"accountId":"a","createdAt":"2026-11-23T10:00:00Z"}`:             "/createdAt",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, body, 400)); len(at) != 1 || at[want] == "" {
			t.Errorf("%s names %v, want %s", body, at, want)
		}
	}
	longest := strings.Repeat("x", model.MaxIDLength)
	h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, `{"accountId":"`+longest+`","name":"`+text(model.MaxTextLength)+`"}`, 201)
	h.Must(t, "GET", apitest.AccountsPath+"/"+longest, apitest.KeyAdmin, "", 200)
	apitest.Scenario{Method: "POST", URL: apitest.AccountsPath, Key: apitest.KeyAdmin, Body: `{"accountId":"acme"}`, Status: 409, Has: []string{`"code":"already_exists"`}}.On(t, h)
	if _, at := apitest.RefusalOf(t, h.Must(t, "PUT", apitest.AccountsPath+"/acme", apitest.KeyAdmin, `{"name":"`+text(model.MaxTextLength+1)+`"}`, 400)); at["/name"] == "" {
		t.Errorf("PUT names %v", at)
	}
	if _, at := apitest.RefusalOf(t, h.Must(t, "PUT", apitest.AccountsPath+"/acme", apitest.KeyAdmin, `{"accountId":"b"}`, 400)); at["/accountId"] == "" {
		t.Errorf("an id that changes names %v", at)
	}
	// The state machine calls it id; on the wire it has another name.
	h.Config.Fail = model.Invalid("id", "is kept for the node")
	if _, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, `{"accountId":"b"}`, 400)); at["/accountId"] != "is kept for the node" {
		t.Errorf("a refusal of the state machine names %v", at)
	}
}

// The last key that can administer is protected in every way it could go, and
// the text says what to do first.
func TestLastAdminKey(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	id, _ := api.HashKey(apitest.KeyAdmin)
	h.Config.Fail = model.Errorf(model.CodeInUse, lockOut)
	const account = apitest.AccountsPath + "/default"
	for _, row := range [][3]string{
		{"DELETE", account + "/keys/" + id, ""},
		{"PUT", account + "/keys/" + id, `{"disabled":true}`},
		{"PUT", account + "/keys/" + id, `{"scopes":["events:read"]}`},
		{"PUT", account + "/keys/" + id, `{"expiresAt":"2030-01-01T00:00:00Z"}`},
		{"PUT", account, `{"disabled":true}`},
		{"DELETE", account, ""},
	} {
		p, at := apitest.RefusalOf(t, h.Must(t, row[0], row[1], apitest.KeyAdmin, row[2], 409))
		if p.Detail != lockOut || p.Code != model.CodeInUse || len(at) > 0 {
			t.Errorf("%v: %+v", row, p)
		}
	}
}

// An account that another node made a moment ago is found by a change here:
// only a node that has caught up says that there is none.
func TestAccount_madeElsewhere(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	n := h.Cluster.Linearized
	url := apitest.AccountsPath + "/late/keys"
	h.Cluster.OnCatchUp = func() {
		if _, err := h.Config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "late"}); err != nil {
			t.Error(err)
		}
	}
	h.Must(t, "POST", url, apitest.KeyAdmin, `{"scopes":[]}`, 201)
	h.Must(t, "POST", url, apitest.KeyAdmin, `{"scopes":[]}`, 201)
	h.Must(t, "POST", apitest.AccountsPath+"/acme/keys", apitest.KeyFull, `{"scopes":[]}`, 201)
	if h.Cluster.Linearized != n+1 {
		t.Errorf("the leader was asked %d times, want once", h.Cluster.Linearized-n)
	}
	h.Cluster.OnCatchUp = nil
	h.Must(t, "POST", apitest.AccountsPath+"/none/keys", apitest.KeyAdmin, `{"scopes":[]}`, 404)
	h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	h.Must(t, "POST", apitest.AccountsPath+"/none/keys", apitest.KeyAdmin, `{"scopes":[]}`, 503)
	h.Must(t, "POST", apitest.AccountsPath+"/late/keys", apitest.KeyAdmin, `{"scopes":[]}`, 201)
}

// Every list of the own surfaces is paged, newest first, and knows its limits.
func TestOwnLists_paging(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const account = apitest.AccountsPath + "/paged"
	h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, `{"accountId":"paged"}`, 201)
	for _, name := range []string{"a", "b", "c"} {
		h.Must(t, "POST", apitest.AccountsPath, apitest.KeyAdmin, `{"accountId":"`+name+`"}`, 201)
		h.Must(t, "POST", account+"/keys", apitest.KeyAdmin, `{"name":"`+name+`","scopes":[]}`, 201)
		h.AddUser(t, model.User{Account: "paged", Username: name})
	}
	for url, list := range map[string]struct {
		member string
		newest []string
		total  int
	}{
		apitest.AccountsPath: {"accountId", []string{"c", "b", "a", "paged", apitest.Other, apitest.Acme, model.DefaultAccount}, 7},
		account + "/keys":    {"name", []string{"c", "b", "a"}, 3},
		account + "/users":   {"username", []string{"c", "b", "a"}, 3},
		account + "/audit":   {"action", []string{rest.ActionView, "user.create", "key.create", "user.create", "key.create", "user.create", "key.create", "account.create"}, 8},
	} {
		var seen []string
		pages := (list.total + 1) / 2
		for page := range pages + 1 {
			var out rest.Page[map[string]any]
			if err := json.Unmarshal([]byte(h.Must(t, "GET", url+fmt.Sprintf("?size=2&page=%d", page), apitest.KeyAdmin, "", 200)), &out); err != nil {
				t.Fatal(err)
			}
			if want := (rest.Paging{Page: page, Size: 2, TotalPages: pages, TotalResults: list.total}); out.Paging != want {
				t.Errorf("%s: page %d has %+v, want %+v", url, page, out.Paging, want)
			}
			for _, it := range out.Results {
				seen = append(seen, it[list.member].(string))
			}
		}
		if diff := cmp.Diff(list.newest, seen); diff != "" {
			t.Errorf("%s: %s", url, diff)
		}
		for query, status := range map[string]int{
			"?size=1": 200, "?size=" + fmt.Sprintf("%d", model.MaxPageSize): 200, "?page=0": 200, "": 200,
			"?size=0": 400, "?size=" + fmt.Sprintf("%d", model.MaxPageSize+1): 400, "?page=-1": 400, "?page=x": 400, "?size=1&size=2": 400, "?page=%zz": 400,
		} {
			h.Must(t, "GET", url+query, apitest.KeyAdmin, "", status)
		}
	}
}

// The audit log says who did what from where, and shows an account its own.
func TestAudit(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	id, _ := api.HashKey(apitest.KeyAdmin)
	apitest.Scenario{Method: "POST", URL: apitest.AccountsPath, Key: apitest.KeyAdmin, Body: `{"accountId":"new"}`, Header: map[string]string{apitest.HeaderRequestID: "req-7"}, Status: 201}.On(t, h)
	var out rest.Page[client.AuditRecord]
	if err := json.Unmarshal([]byte(h.Must(t, "GET", apitest.AccountsPath+"/new/audit", apitest.KeyAdmin, "", 200)), &out); err != nil {
		t.Fatal(err)
	}
	want := []client.AuditRecord{
		{Index: out.Results[0].Index, At: h.Options.Now(), Actor: "key:" + id, ActorFrom: "192.0.2.1", RequestID: out.Results[0].RequestID, Action: rest.ActionView, Object: "new"},
		{Index: out.Results[0].Index - 1, At: h.Options.Now(), Actor: "key:" + id, ActorFrom: "192.0.2.1", RequestID: "req-7", Action: "account.create", Object: "new"},
	}
	if diff := cmp.Diff(want, out.Results); diff != "" {
		t.Error(diff)
	}
	own := h.Must(t, "GET", apitest.AccountsPath+"/acme/audit", apitest.KeyFull, "", 200)
	if strings.Contains(own, `"new"`) || !strings.Contains(own, `"actor":"system"`) {
		t.Errorf("acme sees %s", own)
	}
	h.Must(t, "GET", apitest.AccountsPath+"/acme/audit", apitest.KeyManage, "", 403)
	a := apitest.WithoutID(t, h.Must(t, "GET", apitest.AccountsPath+"/other/audit", apitest.KeyFull, "", 404))
	if b := apitest.WithoutID(t, h.Must(t, "GET", apitest.AccountsPath+"/none/audit", apitest.KeyFull, "", 404)); a != b {
		t.Errorf("another account is told from none:\n%s\n%s", a, b)
	}
	h.Must(t, "GET", apitest.AccountsPath+"/none/audit", apitest.KeyAdmin, "", 404)
}
