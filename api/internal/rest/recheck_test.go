package rest_test

import (
	"context"
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// latePuller has an event once something has happened.
type latePuller struct {
	apitest.FakePuller
	meanwhile func()
}

func (p *latePuller) Poll(ctx context.Context, account, id string, q event.Poll) (event.PollPage, error) {
	p.meanwhile()
	return p.FakePuller.Poll(ctx, account, id, q)
}

// INV api-rechecked: for a poll, with every kind of credentials.
func TestPoll_rechecked(t *testing.T) {
	t.Parallel()
	const support, acme, poll = "support-key-of-the-poll-tests", apitest.AccountsPath + "/acme", apitest.PulledProfile + "/poll"
	id, _ := api.HashKey(apitest.KeyFull)
	supportID, _ := api.HashKey(support)
	key, ana := acme+"/keys/"+id, acme+"/users/ana"
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("ana:"+apitest.Password))
	for name, tt := range map[string]struct {
		as, query         string
		method, url, body string
		status            int
	}{
		"key renamed":      {"App " + apitest.KeyFull, "", "PUT", key, `{"name":"n"}`, 200},
		"key deleted":      {"App " + apitest.KeyFull, "", "DELETE", key, "", 401},
		"scope taken":      {"App " + apitest.KeyFull, "", "PUT", key, `{"scopes":["events:write"]}`, 403},
		"bound elsewhere":  {"App " + apitest.KeyFull, "", "PUT", key, `{"cidrs":["203.0.113.0/24"]}`, 401},
		"account disabled": {"App " + apitest.KeyFull, "", "PUT", acme, `{"disabled":true}`, 401},
		"no other account": {"App " + support, "?accountId=acme", "PUT", apitest.AccountsPath + "/default/keys/" + supportID, `{"scopes":["events:read"]}`, 400},
		"more scopes":      {basic, "", "PUT", ana, `{"scopes":["events:read","events:test"]}`, 200},
		"new password":     {basic, "", "PUT", ana, `{"password":"another long password"}`, 401},
		"user disabled":    {basic, "", "PUT", ana, `{"disabled":true}`, 401},
		"signed out":       {"session", "", "DELETE", apitest.SessionPath, "", 401},
		"link revoked":     {"portal", "", "DELETE", apitest.AcmeLinks + "/" + apitest.SampleLinkID, "", 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &latePuller{}
			h := apitest.New(t, apitest.WithPortal, func(o *api.Options) { o.Puller = p })
			h.AddKey(t, support, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents}})
			h.AddUser(t, model.User{Account: apitest.Acme, Username: "ana", Scopes: []model.Scope{model.ScopeEventsRead}})
			as, by := tt.as, "App "+apitest.KeyAdmin
			switch as {
			case "session":
				as = apitest.SignIn(t, h, "ana")
				by = as
			case "portal":
				as = h.OpenPortal(t, apitest.SampleLinkToken)
			}
			p.meanwhile = func() {
				if res := h.Do(t, apitest.Scenario{Method: tt.method, URL: tt.url, Body: tt.body, Header: map[string]string{"Authorization": by}}); res.Code > 204 {
					t.Error(res.Body)
				}
			}
			body := apitest.Scenario{Method: "GET", URL: poll + tt.query, Header: map[string]string{"Authorization": as}, Status: tt.status}.On(t, h)
			if strings.Contains(body, `"eventId"`) != (tt.status == 200) {
				t.Errorf("the answer is %s", body)
			}
		})
	}
}

func deleteKey(t *testing.T, h *apitest.Harness, account, key string) {
	t.Helper()
	id, _ := api.HashKey(key)
	if err := h.Config.DeleteKey(t.Context(), model.Actor{Name: "system"}, account, id); err != nil {
		t.Error(err)
	}
}

// A node that has not heard of the latest changes asks before it hands events out.
func TestPoll_nodeBehind(t *testing.T) {
	t.Parallel()
	p := &latePuller{}
	h := apitest.New(t, func(o *api.Options) { o.Puller = p })
	p.meanwhile = func() {
		h.Cluster.Unbounded, h.Cluster.OnCatchUp = true, func() {
			h.Cluster.Unbounded, h.Cluster.OnCatchUp = false, nil
			deleteKey(t, h, apitest.Acme, apitest.KeyFull)
		}
	}
	h.Must(t, "GET", apitest.PulledProfile+"/poll", apitest.KeyFull, "", 401)
}

func TestTail_rechecked(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	watcher.OnTail = func(_ context.Context, send func(event.TailBatch) error) error {
		if err := send(event.TailBatch{Entries: []event.TailEntry{apitest.TailEntry("early")}}); err != nil {
			return err
		}
		deleteKey(t, h, apitest.Acme, apitest.KeyFull)
		return send(event.TailBatch{Entries: []event.TailEntry{apitest.TailEntry("late")}})
	}
	apitest.Scenario{Method: "GET", URL: apitest.TailPath, Key: apitest.KeyFull, Status: 200, Has: []string{"early"}, HasNot: []string{"late"}}.On(t, h)
}

// lateArchive has something happen before its second page.
type lateArchive struct {
	*longArchive
	meanwhile func()
}

func (a *lateArchive) Search(ctx context.Context, account string, f event.Filter, after event.Ref, limit int) (event.Page, error) {
	if a.looks == 1 {
		a.meanwhile()
	}
	return a.longArchive.Search(ctx, account, f, after, limit)
}

func TestExport_rechecked(t *testing.T) {
	t.Parallel()
	a := &lateArchive{longArchive: &longArchive{FakeArchive: apitest.NewFakeArchive(), n: 3, perPage: 1}}
	h := apitest.New(t, func(o *api.Options) { o.Archive = a })
	a.meanwhile = func() { deleteKey(t, h, apitest.Acme, apitest.KeyFull) }
	apitest.Scenario{
		Method: "GET", URL: "/events/1/events", Key: apitest.KeyFull, Header: apitest.AcceptHeader(rest.FormNDJSON), Status: 200,
		Has: []string{`"e-1"`, `"reason":"the credentials no longer permit this export","nextCursor"`}, HasNot: []string{`"e-2"`},
	}.On(t, h)
}

// slowBackup has something happen between its two parts.
type slowBackup struct {
	apitest.FakeBackup

	meanwhile func()
}

func (b slowBackup) Backup(ctx context.Context, w io.Writer) (uint64, error) {
	if _, err := io.WriteString(w, "early"); err != nil {
		return 0, err
	}
	b.meanwhile()
	return apitest.FakeBackup{"late"}.Backup(ctx, w)
}

func TestBackup_rechecked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var h *apitest.Harness
		h = apitest.New(t, func(o *api.Options) {
			o.Backup = slowBackup{meanwhile: func() {
				deleteKey(t, h, model.DefaultAccount, apitest.KeyAdmin)
				time.Sleep(rest.RecheckInterval)
				synctest.Wait()
			}}
		})
		req, res := httptest.NewRequestWithContext(t.Context(), http.MethodGet, apitest.BackupPath+"?events=false", http.NoBody), httptest.NewRecorder()
		req.Header.Set("Authorization", "App "+apitest.KeyAdmin)
		defer func() {
			if p := recover(); p == nil || res.Body.String() != "early" {
				t.Errorf("the backup is %q, and was aborted with %v", res.Body, p)
			}
		}()
		h.ServeHTTP(res, req)
	})
}
