package api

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

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// latePuller has an event once something has happened.
type latePuller struct {
	fakePuller
	meanwhile func()
}

func (p *latePuller) Poll(ctx context.Context, account, id string, q event.Poll) (event.PollPage, error) {
	p.meanwhile()
	return p.fakePuller.Poll(ctx, account, id, q)
}

// INV api-rechecked: for a poll, with every kind of credentials.
func TestPoll_rechecked(t *testing.T) {
	t.Parallel()
	const support, acme, poll = "support-key-of-the-poll-tests", accountsPath + "/acme", pulledProfile + "/poll"
	id, _ := HashKey(keyFull)
	supportID, _ := HashKey(support)
	key, ana := acme+"/keys/"+id, acme+"/users/ana"
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("ana:"+password))
	for name, tt := range map[string]struct {
		as, query         string
		method, url, body string
		status            int
	}{
		"key renamed":      {"App " + keyFull, "", "PUT", key, `{"name":"n"}`, 200},
		"key deleted":      {"App " + keyFull, "", "DELETE", key, "", 401},
		"scope taken":      {"App " + keyFull, "", "PUT", key, `{"scopes":["events:write"]}`, 403},
		"bound elsewhere":  {"App " + keyFull, "", "PUT", key, `{"cidrs":["203.0.113.0/24"]}`, 401},
		"account disabled": {"App " + keyFull, "", "PUT", acme, `{"disabled":true}`, 401},
		"no other account": {"App " + support, "?accountId=acme", "PUT", accountsPath + "/default/keys/" + supportID, `{"scopes":["events:read"]}`, 400},
		"more scopes":      {basic, "", "PUT", ana, `{"scopes":["events:read","events:test"]}`, 200},
		"new password":     {basic, "", "PUT", ana, `{"password":"another long password"}`, 401},
		"user disabled":    {basic, "", "PUT", ana, `{"disabled":true}`, 401},
		"signed out":       {"session", "", "DELETE", sessionPath, "", 401},
		"link revoked":     {"portal", "", "DELETE", acmeLinks + "/" + sampleLinkID, "", 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &latePuller{}
			h := newHarness(t, withPortal, func(o *Options) { o.Puller = p })
			h.addKey(t, support, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents}})
			h.addUser(t, model.User{Account: accAcme, Username: "ana", Scopes: []model.Scope{model.ScopeEventsRead}})
			as, by := tt.as, "App "+keyAdmin
			switch as {
			case "session":
				as = signIn(t, h, "ana")
				by = as
			case "portal":
				as = h.openPortal(t, sampleLinkToken)
			}
			p.meanwhile = func() {
				if res := h.do(t, scenario{method: tt.method, url: tt.url, body: tt.body, header: map[string]string{"Authorization": by}}); res.Code > 204 {
					t.Error(res.Body)
				}
			}
			body := scenario{method: "GET", url: poll + tt.query, header: map[string]string{"Authorization": as}, status: tt.status}.on(t, h)
			if strings.Contains(body, `"eventId"`) != (tt.status == 200) {
				t.Errorf("the answer is %s", body)
			}
		})
	}
}

func (h *harness) deleteKey(t *testing.T, account, key string) {
	t.Helper()
	id, _ := HashKey(key)
	if err := h.config.DeleteKey(t.Context(), model.Actor{Name: "system"}, account, id); err != nil {
		t.Error(err)
	}
}

// A node that has not heard of the latest changes asks before it hands events out.
func TestPoll_nodeBehind(t *testing.T) {
	t.Parallel()
	p := &latePuller{}
	h := newHarness(t, func(o *Options) { o.Puller = p })
	p.meanwhile = func() {
		h.cluster.unbounded, h.cluster.catchUp = true, func() { h.cluster.unbounded, h.cluster.catchUp = false, nil; h.deleteKey(t, accAcme, keyFull) }
	}
	h.must(t, "GET", pulledProfile+"/poll", keyFull, "", 401)
}

func TestTail_rechecked(t *testing.T) {
	t.Parallel()
	h, _, watcher := watchHarness(t)
	watcher.tail = func(_ context.Context, send func(event.TailBatch) error) error {
		if err := send(event.TailBatch{Entries: []event.TailEntry{tailEntry("early")}}); err != nil {
			return err
		}
		h.deleteKey(t, accAcme, keyFull)
		return send(event.TailBatch{Entries: []event.TailEntry{tailEntry("late")}})
	}
	scenario{method: "GET", url: tailPath, key: keyFull, status: 200, has: []string{"early"}, hasNot: []string{"late"}}.on(t, h)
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
	a := &lateArchive{longArchive: &longArchive{fakeArchive: newFakeArchive(), n: 3, perPage: 1}}
	h := newHarness(t, func(o *Options) { o.Archive = a })
	a.meanwhile = func() { h.deleteKey(t, accAcme, keyFull) }
	scenario{
		method: "GET", url: "/events/1/events", key: keyFull, header: asked(formNDJSON), status: 200,
		has: []string{`"e-1"`, `"reason":"the credentials no longer permit this export","nextCursor"`}, hasNot: []string{`"e-2"`},
	}.on(t, h)
}

// slowBackup has something happen between its two parts.
type slowBackup func()

func (b slowBackup) Backup(ctx context.Context, w io.Writer) (uint64, error) {
	if _, err := io.WriteString(w, "early"); err != nil {
		return 0, err
	}
	b()
	return fakeBackup{"late"}.Backup(ctx, w)
}

func TestBackup_rechecked(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var h *harness
		h = newHarness(t, func(o *Options) {
			o.Backup = slowBackup(func() {
				h.deleteKey(t, model.DefaultAccount, keyAdmin)
				time.Sleep(tailRecheck)
				synctest.Wait()
			})
		})
		req, res := httptest.NewRequestWithContext(t.Context(), http.MethodGet, backupPath, http.NoBody), httptest.NewRecorder()
		req.Header.Set("Authorization", "App "+keyAdmin)
		defer func() {
			if p := recover(); p == nil || res.Body.String() != "early" {
				t.Errorf("the backup is %q, and was aborted with %v", res.Body, p)
			}
		}()
		h.ServeHTTP(res, req)
	})
}
