package rest_test

import (
	"context"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// otherKey is the key of another account than KeyFull.
const otherKey = "key-of-the-other-account"

// turnsArchive takes a second for a look, and has three pages for Acme.
type turnsArchive struct {
	*apitest.FakeArchive
	mu     sync.Mutex
	looked []string
}

func (a *turnsArchive) Search(_ context.Context, account string, _ event.Filter, after event.Ref, _ int) (page event.Page, _ error) {
	a.mu.Lock()
	a.looked = append(a.looked, account)
	a.mu.Unlock()
	time.Sleep(time.Second)
	if n := len(after.EventID); account == apitest.Acme && n < 2 {
		page.Next = event.Ref{AcceptedAt: time.Unix(1, 0).UTC(), EventID: strings.Repeat("e", n+1)}
	}
	return page, nil
}

// exportsOf runs exports that begin one after the other, and gives their answers.
func exportsOf(t *testing.T, h *apitest.Harness, pause time.Duration, keys ...string) []*httptest.ResponseRecorder {
	t.Helper()
	h.AddKey(t, otherKey, model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead}})
	answers := make([]*httptest.ResponseRecorder, len(keys))
	var running sync.WaitGroup
	for i, key := range keys {
		running.Go(func() {
			answers[i] = h.Do(t, apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: key, Header: apitest.AcceptHeader(rest.FormCSV)})
		})
		time.Sleep(pause)
	}
	running.Wait()
	return answers
}

// An account with as many exports as it may have does not keep another from its own,
// which waits for one look and not for a file.
func TestExport_greedyAccount(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := &turnsArchive{FakeArchive: apitest.NewFakeArchive()}
		h := apitest.New(t, func(o *api.Options) { o.Archive, o.Limits.Exports, o.Now = a, 1, nil })
		got := exportsOf(t, h, 100*time.Millisecond, apitest.KeyFull, apitest.KeyFull, otherKey)
		if got[0].Code != 200 || got[1].Code != 429 || got[2].Code != 200 || !strings.Contains(got[1].Body.String(), "the account already has 1 export on this server") {
			t.Errorf("%d, %d %s, %d", got[0].Code, got[1].Code, got[1].Body, got[2].Code)
		}
		if want := []string{apitest.Acme, apitest.Other, apitest.Acme, apitest.Acme}; !slices.Equal(a.looked, want) {
			t.Errorf("the turns went to %v, want %v", a.looked, want)
		}
	})
}

// An export whose place another account needs says where its list goes on.
func TestExport_givesWay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := &turnsArchive{FakeArchive: apitest.NewFakeArchive()}
		h := apitest.New(t, func(o *api.Options) { o.Archive, o.Limits.Exports, o.Now = a, 2, nil })
		h.Router.Exports.SetSlots(2, 2)
		got := exportsOf(t, h, 1100*time.Millisecond, apitest.KeyFull, apitest.KeyFull, otherKey)
		const incomplete = "# incomplete: the account had more than its share of exports on this server; the list goes on with cursor="
		for i, cut := range []bool{false, true, false} {
			if body := got[i].Body.String(); got[i].Code != 200 || strings.Contains(body, incomplete) != cut {
				t.Errorf("export %d: %d %s", i, got[i].Code, body)
			}
		}
	})
}

// An export that does not get its turn is told to come later.
func TestExport_noTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := apitest.New(t, func(o *api.Options) { o.Archive, o.Limits.Exports, o.Now = apitest.NewFakeArchive(), 1, nil })
		if err := h.Router.Exports.Turns().Take(t.Context(), "greedy"); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 429, Header: apitest.AcceptHeader(rest.FormCSV), Headers: map[string]string{"Retry-After": "10"}, Has: []string{"could not start"}}.On(t, h)
		if took := time.Since(start); took != rest.ExportTurn {
			t.Errorf("it waited for %v, want %v", took, rest.ExportTurn)
		}
		h.Router.Exports.Turns().Give()
		h.Must(t, "GET", apitest.EventsPath, apitest.KeyFull, "", 200)
	})
}
