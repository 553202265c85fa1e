//go:build interop

package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// postToNode makes each call of the packaged clients with the guide's key, on a node that takes fewer
// events in a request than the clients send.
func postToNode(t *testing.T, b backend) {
	t.Helper()
	const adminKey = "posting-test-key-0123"
	port := freeBase(t, 1)
	api := "127.0.0.1:" + strconv.Itoa(port)
	start(t, t.TempDir(), []string{"BELFRY_ADMIN_KEY=" + adminKey}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", api,
		"--peer-addr", "127.0.0.1:"+strconv.Itoa(port+100), "--bootstrap", "--dev", "--max-batch-events", "300").waitFor(t, "node n1 is serving")
	urls := []string{"http://" + api + "/"}
	admin, err := client.New(client.Options{BaseURLs: urls, Key: client.Secret(adminKey)})
	if err != nil {
		t.Fatal(err)
	}
	key, err := admin.CreateKey(t.Context(), "default", client.NewKey{Name: "backend", Scopes: []model.Scope{model.ScopeAdminCustomers, model.ScopeAdminEvents, model.ScopeEventsWrite}})
	if err != nil {
		t.Fatal(err)
	}
	for _, language := range packaged {
		t.Run(language, func(t *testing.T) {
			d := b.drive(t, language, settings{URLs: urls, Key: key.Secret.Reveal(), RetryFor: 30})
			checkCustomers(t, d, admin, language)
			checkRejections(t, d, language)
			checkText(t, d, language)
		})
	}
}

func checkCustomers(t *testing.T, d *driver, admin *client.Client, account string) {
	t.Helper()
	if e := d.call(clientCall{Portal: account}).Error; e.Code != "not_found" {
		t.Errorf("a link for no customer: %+v", e)
	}
	for _, want := range []bool{true, false} {
		if r := d.call(clientCall{Customer: account}); r.Created != want || r.Error.Text != "" {
			t.Errorf("creating a customer: %+v, want %t", r, want)
		}
	}
	if a, err := admin.Account(t.Context(), account, client.Read{}); err != nil || a.Name != "Zoë Ltd" {
		t.Errorf("the customer: %+v, %v", a, err)
	}
	if e := d.call(clientCall{Customer: "a b"}).Error; e.Code != "invalid" || e.Field != "/accountId" || e.Reason == "" {
		t.Errorf("a customer with a wrong id: %+v", e)
	}
	if r := d.call(clientCall{Portal: account}); !strings.Contains(r.Link.URL, "/portal/") {
		t.Errorf("a portal link: %+v", r)
	}
	if r := d.call(clientCall{Portal: account + "/portal-links?"}); r.Error.Code == "" {
		t.Errorf("an id became a part of the path: %+v", r)
	}
}

func checkRejections(t *testing.T, d *driver, account string) {
	t.Helper()
	// A node keeps the id only of an event that has a delivery.
	hook := &event.Webhook{URL: dispatchtest.New(t, dispatchtest.Options{Forget: true}).URL}
	events := make([]client.Event, 1200)
	for i := range events {
		events[i] = report(fmt.Sprint("m-", i))
		events[i].AccountID, events[i].EventID, events[i].Webhook = account, fmt.Sprint("id-", i), hook
	}
	good := slices.Clone(events)
	events[3].Event = "NO_SUCH_TYPE"
	events[400].AccountID = "nobody"
	events[700] = report(strings.Repeat("x", 300<<10)) // over the limit of an event
	events[900] = report(strings.Repeat("x", 20<<20))  // and of a request, which the node does not read
	events[1100].EventID = events[0].EventID
	e := d.post(events...).Error
	var got []string
	for _, f := range e.Failures {
		got = append(got, fmt.Sprint(f.Index, " ", f.Code, " ", f.Field))
	}
	want := []string{"3 invalid /event", "400 invalid /accountId", "700 too_large ", "900 too_large ", "1100 conflict /eventId"}
	if !slices.Equal(got, want) || e.Code != "invalid" || e.Field != "/event" || e.Reason == "" || !strings.Contains(e.Text, "invalid: /event: "+e.Reason) {
		t.Errorf("failures %q, want %q; the error is %s", got, want, e.Text)
	}
	reply := d.post(good...)
	if len(reply.Receipts) != len(good) {
		t.Fatalf("%d receipts: %s", len(reply.Receipts), reply.Error.Text)
	}
	for i, r := range reply.Receipts {
		if isNew := slices.Contains([]int{3, 400, 700, 900, 1100}, i); r.EventID != good[i].EventID || isNew != (r.Status == "ACCEPTED") {
			t.Fatalf("event %d, posted again: %+v", i, r)
		}
	}
}

func checkText(t *testing.T, d *driver, account string) {
	t.Helper()
	const text = "Grüße, 世界 🔔"
	hook := dispatchtest.New(t, dispatchtest.Options{})
	e := report(text)
	e.AccountID, e.EventID, e.Webhook = account, text, &event.Webhook{URL: hook.URL}
	if r := d.post(e); len(r.Receipts) != 1 || r.Receipts[0].EventID != text || r.Receipts[0].Deliveries != 1 {
		t.Fatalf("%+v", r)
	}
	if body := string(hook.Next(t).Body); !strings.Contains(body, text) {
		t.Errorf("the webhook got %s", body)
	}
}
