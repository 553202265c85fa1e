package rest_test

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// longArchive has as many events and dead letters as it is told, in pages.
type longArchive struct {
	*apitest.FakeArchive
	n       int
	perPage int // at most; 0: as many as asked
	slow    time.Duration
	broken  int // the page that fails, from 1; 0: none
	err     error
	away    []string
	looks   int
}

// take gives the rows of the next page, as the place of the first and how many.
func (a *longArchive) take(ctx context.Context, from, limit int) (n int, err error) {
	a.looks++
	if a.slow > 0 {
		select {
		case <-time.After(a.slow):
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	if a.looks == a.broken {
		return 0, a.err
	}
	if a.perPage > 0 {
		limit = min(limit, a.perPage)
	}
	return min(limit, a.n-from), nil
}

func (a *longArchive) Search(ctx context.Context, _ string, _ event.Filter, after event.Ref, limit int) (event.Page, error) {
	from := 0
	_, _ = fmt.Sscanf(after.EventID, "e-%d", &from)
	n, err := a.take(ctx, from, limit)
	page := event.Page{Unreachable: a.away}
	for i := from + 1; i <= from+n; i++ {
		ref := event.Ref{AcceptedAt: time.Unix(0, 1).UTC(), EventID: fmt.Sprintf("e-%d", i)}
		page.Records = append(page.Records, event.Record{Event: event.Event{ID: ref.EventID, Channel: "SMS", Name: "DELIVERY"}, AcceptedAt: ref.AcceptedAt})
		page.Next = ref
	}
	if from+n >= a.n {
		page.Next = event.Ref{}
	}
	return page, err
}

func (a *longArchive) DeadLetters(ctx context.Context, _ string, _ event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	from := 0
	if !before.IsZero() {
		from = int(-before.Unix())
	}
	n, err := a.take(ctx, from, limit)
	var page event.DeadPage
	for i := from + 1; i <= from+n; i++ {
		d := apitest.SampleDead()
		d.DeliveryID, d.DeadAt = fmt.Sprintf("d-%d", i), time.Unix(-int64(i), 0).UTC()
		page.DeadLetters, page.Next = append(page.DeadLetters, d), d.DeadAt
	}
	if from+n >= a.n {
		page.Next = time.Time{}
	}
	return page, err
}

func exportHarness(t *testing.T, a *longArchive, change ...func(*api.Options)) *apitest.Harness {
	t.Helper()
	a.FakeArchive = apitest.NewFakeArchive()
	return apitest.New(t, append(change, func(o *api.Options) { o.Archive = a })...)
}

// What a line of an export holds, with what a spreadsheet would calculate in
// front of a text.
func TestExport_lines(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	at := time.Date(2026, 11, 23, 9, 0, 0, 5, time.UTC)
	archive.Page[apitest.Acme] = event.Page{Records: []event.Record{
		{
			Event: event.Event{
				Account: apitest.Acme, ID: "e,1", Channel: "SMS", Name: "DELIVERY", Resource: "+385", User: `say "=1+1"`, OrderingKey: "=cmd|' /C calc'!A0", ApplicationID: " @x", EntityID: "-1", Format: "\tx",
				ReceivedAt: at, Payload: []byte(`{"text":"` + apitest.Canary + `"}`),
			},
			AcceptedAt: at,
			Deliveries: []event.Delivery{
				{DeliveryID: "d1", ProfileID: "p", SubscriptionIDs: []string{"s1", "s2"}, URL: "https://a.example/", Status: event.StatusRetrying, NextAttemptAt: &at, Attempts: []event.Attempt{{Attempt: 1, StatusCode: 500, Outcome: "temporary"}}},
				{DeliveryID: "d2", URL: "https://b.example/?a;=1", Status: event.StatusDelivered},
			},
		},
		{Event: event.Event{ID: "e0", Channel: "SMS", Name: "CLICK"}, AcceptedAt: at},
	}, Unreachable: []string{"n3"}}
	body := apitest.Scenario{
		Method: "GET", URL: apitest.EventsPath + "?channel=SMS", Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormCSV), HasNot: []string{apitest.Canary},
		Headers: map[string]string{"Content-Type": "text/csv; charset=utf-8", "Content-Disposition": `attachment; filename="belfry-events-` + h.Options.Now().UTC().Format("20060102T150405Z") + `.csv"`},
	}.On(t, h)
	want := `"acceptedAt","eventId","channel","event","format","applicationId","entityId","callsConfigurationId","resource","user","orderingKey","occurredAt","receivedAt",` +
		`"deliveryId","profileId","subscriptionIds","url","status","attempts","lastStatusCode","lastOutcome","nextAttemptAt"` + "\r\n"
	begin := `"2026-11-23T09:00:00.000000005Z","e,1","SMS","DELIVERY","'` + "\t" + `x","' @x","'-1",,"'+385","say ""=1+1""","'=cmd|' /C calc'!A0",,"2026-11-23T09:00:00.000000005Z",`
	want += begin + `"d1","p","s1 s2","https://a.example/","RETRYING","1","500","temporary","2026-11-23T09:00:00.000000005Z"` + "\r\n" +
		begin + `"d2",,,"https://b.example/?a;=********","DELIVERED","0",,,` + "\r\n" +
		`"2026-11-23T09:00:00.000000005Z","e0","SMS","CLICK",,,,,,,,,,,,,,,,,,` + "\r\n" +
		`"# incomplete: no answer from n3",,,,,,,,,,,,,,,,,,,,,` + "\r\n"
	if d := cmp.Diff(want, body); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if rows, err := csv.NewReader(strings.NewReader(body)).ReadAll(); err != nil || len(rows) != 5 {
		t.Errorf("a reader of CSV gets %d rows, %v", len(rows), err)
	}
	if archive.Asked.Filter.Channel != "SMS" || archive.Asked.Account != apitest.Acme || archive.Asked.Limit != rest.MaxSearch {
		t.Errorf("asked %+v", archive.Asked)
	}
	body = apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormNDJSON), HasNot: []string{apitest.Canary, "payload"}, Headers: map[string]string{"Content-Type": "application/x-ndjson; charset=utf-8"}}.On(t, h)
	lines := strings.Split(strings.TrimSuffix(body, "\n"), "\n")
	if len(lines) != 3 || !strings.Contains(lines[0], `"resource":"+385"`) || !strings.Contains(lines[1], `"deliveries":[]`) || lines[2] != `{"incomplete":{"unreachableNodes":["n3"]}}` {
		t.Errorf("got %s", body)
	}
	for _, l := range lines {
		if !json.Valid([]byte(l)) {
			t.Errorf("no JSON: %s", l)
		}
	}

	archive.Dead[apitest.Acme] = []event.DeadLetter{apitest.SampleDead()}
	body = apitest.Scenario{Method: "GET", URL: apitest.DeadLettersPath + "?profileId=p", Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormCSV), HasNot: []string{"of acme.example"}}.On(t, h)
	want = `"deadAt","deliveryId","profileId","subscriptionIds","url","acceptedAt","attempts","outcome","statusCode","error","eventId","channel","event","format","applicationId","entityId","callsConfigurationId","resource","user","orderingKey","occurredAt","receivedAt"` + "\r\n" +
		`"2026-11-23T09:01:00Z","d1","prof-1","sub-1",,"2026-11-23T09:00:00Z","3","temporary","503","the receiver answered 503","e1","SMS","DELIVERY",,,,,,,,,"2026-11-23T09:00:00Z"` + "\r\n"
	if d := cmp.Diff(want, body); d != "" || archive.Asked.Dead.ProfileID != "p" {
		t.Errorf("asked %+v (-want +got):\n%s", archive.Asked, d)
	}
	body = apitest.Scenario{Method: "GET", URL: apitest.DeadLettersPath, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormNDJSON), HasNot: []string{"of acme.example"}}.On(t, h)
	if !strings.HasPrefix(body, `{"deliveryId":"d1",`) || strings.Count(body, "\n") != 1 {
		t.Errorf("got %s", body)
	}
}

// An export has the rows of many pages; at its limit it is whole, above it says
// where the list goes on. INV api-export-complete.
func TestExport_bounded(t *testing.T) {
	t.Parallel()
	for _, path := range []string{apitest.EventsPath, apitest.DeadLettersPath} {
		for _, tt := range []struct{ n, limit, rows int }{{450, 450, 450}, {451, 450, 450}, {0, 450, 0}, {7, 5, 5}} {
			for _, perPage := range []int{0, 30} {
				a := &longArchive{n: tt.n, perPage: perPage}
				h := exportHarness(t, a, func(o *api.Options) { o.Limits.ExportRows = tt.limit })
				body := apitest.Scenario{Method: "GET", URL: path, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormNDJSON)}.On(t, h)
				rows := strings.Count(body, "\n")
				cut := strings.Contains(body, `{"incomplete":{"reason":"an export has up to `+fmt.Sprint(tt.limit)+` rows","nextCursor":"`)
				if cut {
					rows--
				}
				if rows != tt.rows || cut != (tt.n > tt.limit) {
					t.Errorf("%s, %d of %d in pages of %d: %d rows, cut %v\n%s", path, tt.limit, tt.n, perPage, rows, cut, body[max(0, len(body)-200):])
				}
				if !cut {
					continue
				}
				_, after, _ := strings.Cut(body, `"nextCursor":"`)
				cursor, _, _ := strings.Cut(after, `"`)
				body = apitest.Scenario{Method: "GET", URL: path + "?cursor=" + cursor, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormCSV)}.On(t, h)
				if got := strings.Count(body, "\r\n") - 1; got != tt.n-tt.limit || strings.Contains(body, "incomplete") {
					t.Errorf("%s goes on with %d rows, want %d:\n%s", path, got, tt.n-tt.limit, body)
				}
			}
		}
	}
}

// An export that cannot begin is an error; one that breaks off says so.
func TestExport_breaksOff(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		a      *longArchive
		status int
		want   string
	}{
		{"at the beginning", &longArchive{n: 500, broken: 1, err: model.Errorf(model.CodeUnavailable, "no node answers")}, 503, "no node answers"},
		{"later", &longArchive{n: 500, broken: 2, err: model.Errorf(model.CodeUnavailable, "no node answers")}, 200, `"# incomplete: the server could not continue; the list goes on with cursor=`},
		{"with a secret", &longArchive{n: 500, broken: 3, err: errors.New(apitest.Canary)}, 200, `"# incomplete: the server could not continue; the list goes on with cursor=`},
		{"too slow", &longArchive{n: 500, perPage: 1, slow: rest.ExportTime / 2}, 200, `"# incomplete: an export is limited to 2m0s; the list goes on with cursor=`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := exportHarness(t, tt.a)
				apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: tt.status, Header: apitest.AcceptHeader(rest.FormCSV), Has: []string{tt.want}, HasNot: []string{apitest.Canary}}.On(t, h)
			})
		})
	}
	a := &longArchive{n: 500}
	h := exportHarness(t, a)
	apitest.Scenario{Method: "HEAD", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormCSV)}.On(t, h)
	if a.looks != 1 {
		t.Errorf("HEAD looks %d times", a.looks)
	}
	for _, path := range []string{apitest.EventsPath, apitest.DeadLettersPath} {
		body := apitest.Scenario{Method: "GET", URL: path + "?limit=5", Key: apitest.KeyFull, Status: 400, Header: apitest.AcceptHeader(rest.FormNDJSON)}.On(t, h)
		if _, at := apitest.RefusalOf(t, body); at["/limit"] == "" {
			t.Errorf("%s names %v", path, at)
		}
	}
}

// heldArchive answers a search when it is told to.
type heldArchive struct {
	*apitest.FakeArchive
	begun, answer chan struct{}
}

func (a *heldArchive) Search(context.Context, string, event.Filter, event.Ref, int) (event.Page, error) {
	a.begun <- struct{}{}
	<-a.answer
	return event.Page{}, nil
}

// As many exports as the limit says run at a time, one more is refused, and
// every one that ends makes room. Pages of the list are none.
func TestExport_atATime(t *testing.T) {
	t.Parallel()
	const limit = 2
	a := &heldArchive{FakeArchive: apitest.NewFakeArchive(), begun: make(chan struct{}), answer: make(chan struct{})}
	h := apitest.New(t, func(o *api.Options) { o.Archive, o.Limits.Exports = a, limit })
	var running sync.WaitGroup
	start := func(form rest.ExportForm) {
		t.Helper()
		ended := make(chan struct{})
		running.Go(func() {
			defer close(ended)
			apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(form)}.On(t, h)
		})
		select {
		case <-a.begun:
		case <-ended:
			t.Fatalf("a request for %q ended before it looked", form)
		}
	}
	for range limit {
		start(rest.FormCSV)
	}
	for _, path := range []string{apitest.EventsPath, apitest.DeadLettersPath, apitest.AccountsPath + "/" + apitest.Acme + "/audit"} {
		apitest.Scenario{
			Method: "GET", URL: path, Key: apitest.KeyFull, Status: 429, Header: apitest.AcceptHeader(rest.FormNDJSON), Headers: map[string]string{"Retry-After": "10"},
			Has: []string{"the account already has 2 exports on this server, which is the limit: try again later, or read the list page by page"},
		}.On(t, h)
	}
	start(rest.FormPage)
	for range limit + 1 {
		a.answer <- struct{}{}
	}
	running.Wait()
	start(rest.FormNDJSON)
	a.answer <- struct{}{}
	running.Wait()
}

// The audit log goes out with a line for every member that was changed, whole
// though records come while it does, and cut at the limit.
func TestExport_audit(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Limits.ExportRows = 120 })
	path := apitest.AccountsPath + "/" + apitest.Acme + "/audit"
	body := apitest.Scenario{Method: "GET", URL: path, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormCSV)}.On(t, h)
	rows, err := csv.NewReader(strings.NewReader(body)).ReadAll()
	if err != nil || len(rows) < 4 || rows[0][5] != "action" || rows[len(rows)-1][5] != "account.create" || rows[len(rows)-1][6] != apitest.Acme {
		t.Fatalf("%v, %v", rows, err)
	}
	before := strings.Count(apitest.Scenario{Method: "GET", URL: path, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormNDJSON)}.On(t, h), "\n")
	for i := range 120 - before {
		h.Must(t, "POST", apitest.AccountsPath+"/"+apitest.Acme+"/keys", apitest.KeyAdmin, fmt.Sprintf(`{"name":"k%d","scopes":["events:read"]}`, i), 201)
	}
	for over := range 2 {
		body = apitest.Scenario{Method: "GET", URL: path, Key: apitest.KeyFull, Status: 200, Header: apitest.AcceptHeader(rest.FormNDJSON)}.On(t, h)
		indices := map[uint64]bool{}
		for line := range strings.SplitSeq(strings.TrimSpace(body), "\n") {
			var a client.AuditRecord
			if err := json.Unmarshal([]byte(line), &a); err != nil {
				t.Fatal(err)
			}
			if a.Index != 0 {
				indices[a.Index] = true
			}
		}
		if cut := strings.Contains(body, `{"incomplete":{"reason":"an export has up to 120 rows"}}`); len(indices) != 120 || cut != (over > 0) {
			t.Errorf("%d records over the limit: %d rows, cut %v", over, len(indices), cut)
		}
		h.Must(t, "POST", apitest.AccountsPath+"/"+apitest.Acme+"/keys", apitest.KeyAdmin, `{"name":"one more","scopes":["events:read"]}`, 201)
	}
	apitest.Scenario{Method: "GET", URL: path + "?size=7", Key: apitest.KeyFull, Status: 400, Header: apitest.AcceptHeader(rest.FormCSV), OffSpec: true}.On(t, h)
	apitest.Scenario{Method: "GET", URL: path, Key: apitest.KeyManage, Status: 403, Header: apitest.AcceptHeader(rest.FormCSV)}.On(t, h)
}
