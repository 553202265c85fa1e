package events_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeBatches notes what it is told.
type fakeBatches struct {
	*apitest.FakeEvents

	rejected, refused int
	shown             []string
	remembers         bool // Repeats knows the events that it has
}

func (f *fakeBatches) Repeats(e *event.Event) bool {
	return f.remembers && f.Events[e.Account+"/"+e.ID] != nil
}

func (f *fakeBatches) Count(rejected, refused int) { f.rejected += rejected; f.refused += refused }

func (f *fakeBatches) Rejected(r event.Rejection) {
	f.shown = append(f.shown, fmt.Sprintf("%s: %d, %s [%s]", r.Account, r.Events, r.Why(), r.Latest()))
}

// want checks the counts and the beginnings of what health was shown, and starts again.
func (f *fakeBatches) want(t *testing.T, rejected, refused int, shown ...string) {
	t.Helper()
	if f.rejected != rejected || f.refused != refused || !slices.EqualFunc(f.shown, shown, strings.HasPrefix) {
		t.Errorf("%d rejected, %d refused, health has %q; want %d, %d, %q", f.rejected, f.refused, f.shown, rejected, refused, shown)
	}
	f.rejected, f.refused, f.shown = 0, 0, nil
}

// batchesHarness has the disabled account "left" and a type with a schema.
func batchesHarness(t *testing.T, change ...func(*api.Options)) (*apitest.Harness, *fakeBatches) {
	t.Helper()
	b := &fakeBatches{}
	h, plane := apitest.EventsHarness(t, append(change, func(o *api.Options) {
		o.Events, o.Limits.EventBytes = b, 1000
		o.URLs = eventPolicy{"https://inside.example/": model.Errorf(model.CodeInvalid, "must be a public address")}
	})...)
	b.FakeEvents = plane
	if _, err := h.Config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "left", Disabled: true}); err != nil {
		t.Fatal(err)
	}
	h.Config.Catalogue.Store(billing("invoice.paid"))
	return h, b
}

func billing(name string) *model.Catalogue {
	typed := model.EventType{Name: name, Validate: true, Schema: json.RawMessage(`{"additionalProperties":{"pattern":"^[0-9]+$"}}`)}
	return model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: "BILLING", Own: true, Events: []model.EventType{typed}}})
}

func smsWith(members string) string {
	return strings.Replace(apitest.SmallestEvent, `{`, `{`+members+`,`, 1)
}

func lenientPost(key, media, body string) apitest.Scenario {
	return apitest.Scenario{
		Method: "POST", URL: apitest.EventsPath, Key: key, Body: body, Status: 202, OffSpec: true,
		Header: map[string]string{"Content-Type": media, "Prefer": "handling=lenient"},
	}
}

// receipts makes a post, and has a line for each receipt.
func receipts(t *testing.T, sc apitest.Scenario, h *apitest.Harness) (lines []string) {
	t.Helper()
	var got client.Receipts
	sc.Headers = map[string]string{apitest.HeaderPreferenceApplied: "handling=lenient"}
	if err := json.Unmarshal([]byte(sc.On(t, h)), &got); err != nil {
		t.Fatal(err)
	}
	for _, r := range got.Events {
		if (r.Status == event.Rejected) != (r.Reason != "") {
			t.Errorf("receipt %+v", r)
		}
		lines = append(lines, strings.TrimSpace(fmt.Sprint(r.EventID, " ", r.Status, " ", r.Field)))
	}
	return lines
}

func wantLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestLenient_everyFault(t *testing.T) {
	t.Parallel()
	var events, want []string
	for _, row := range [][2]string{
		{smsWith(`"eventId":"first"`), "first ACCEPTED"},
		{smsWith(`"eventId":"a","accountId":"left"`), "a REJECTED /accountId"},
		{smsWith(`"accountId":"nobody"`), "REJECTED /accountId"},
		{strings.Replace(smsWith(`"eventId":"a"`), "DELIVERY", "NEW", 1), "a REJECTED /event"},
		{strings.Replace(apitest.SmallestEvent, "SMS", "NEW", 1), "REJECTED /channel"},
		{smsWith(`"colour":1`), "REJECTED /colour"},
		{smsWith(`"user":1`), "REJECTED /user"},
		{smsWith(`"user":"` + strings.Repeat("x", 1000) + `"`), "REJECTED"},
		{`{"event":"invoice.paid","payload":{"sum":"much"}}`, "REJECTED /payload/sum"},
		{smsWith(`"webhook":{"url":"ftp://x"}`), "REJECTED /webhook/url"},
		{smsWith(`"webhook":{"url":"https://inside.example/"}`), "REJECTED /webhook/url"},
		{`"text"`, "REJECTED"},
		{smsWith(`"eventId":"first","user":"another"`), "first REJECTED /eventId"},
		{smsWith(`"eventId":"first"`), "first DUPLICATE"},
		{smsWith(`"eventId":"a"`), "a ACCEPTED"}, // the rejected one has not used the id
		{smsWith(`"eventId":"last","accountId":"acme"`), "last ACCEPTED"},
	} {
		events, want = append(events, row[0]), append(want, row[1])
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte(strings.Join(events, "\n")))
	z.Close()
	zipped := lenientPost(apitest.KeyAdmin, apitest.TypeNDJSON, packed.String())
	zipped.Header["Content-Encoding"] = "gzip"
	for _, sc := range []apitest.Scenario{lenientPost(apitest.KeyAdmin, apitest.TypeJSON, "["+strings.Join(events, ",")+"]"), lenientPost(apitest.KeyAdmin, apitest.TypeNDJSON, strings.Join(events, "\n")), zipped} {
		h, b := batchesHarness(t)
		wantLines(t, receipts(t, sc, h), want...)
		wantLines(t, slices.Sorted(maps.Keys(b.Events)), "acme/last", "default/a", "default/first")
		if b.rejected != 11 || b.refused != 0 || len(b.shown) != 12 { // the publisher counts the conflict
			t.Errorf("%d rejected, %d refused, health has %q", b.rejected, b.refused, b.shown)
		}
	}
	h, _ := batchesHarness(t)
	for i, one := range events {
		if one[0] == '{' {
			wantLines(t, receipts(t, lenientPost(apitest.KeyAdmin, apitest.TypeJSON, one), h), want[i])
		}
	}
}

func TestLenient_cloudEvents(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsWrite}})
	cloud := func(id, kind, account string) string {
		return fmt.Sprintf(`{"specversion":"1.0","source":"/s","id":%q,"type":%q,"accountid":%q,"data":{}}`, id, kind, account)
	}
	binary := func(key, account, body string) apitest.Scenario {
		sc := lenientPost(key, apitest.TypeJSON, body)
		maps.Copy(sc.Header, map[string]string{"Ce-Specversion": "1.0", "Ce-Source": "/s", "Ce-Id": "1", "Ce-Type": "SMS.DELIVERY", "Ce-Accountid": account})
		return sc
	}
	batch := "[" + cloud("1", "SMS.DELIVERY", "left") + "," + cloud("2", "SMS.NEW", apitest.Acme) + "," + cloud("3", "SMS.DELIVERY", apitest.Acme) + "]"
	wantLines(t, receipts(t, lenientPost(apitest.KeyAdmin, apitest.TypeCloudBatch, batch), h), "/s 1 REJECTED /accountid", "/s 2 REJECTED /type", "/s 3 ACCEPTED")
	wantLines(t, receipts(t, lenientPost(apitest.KeyAdmin, apitest.TypeCloudEvent, cloud("3", "MMS.DELIVERY", apitest.Acme)), h), "/s 3 REJECTED /id")
	for _, sc := range []apitest.Scenario{binary(apitest.KeyAdmin, "left", "{}"), binary(apitest.KeyAdmin, "nobody", "{}")} {
		wantLines(t, receipts(t, sc, h), "/s 1 REJECTED /accountid")
	}
	for _, sc := range []apitest.Scenario{
		binary(apitest.KeyEvents, apitest.Acme, "{}"), lenientPost(apitest.KeyEvents, apitest.TypeCloudBatch, batch), lenientPost(apitest.KeyEvents, apitest.TypeCloudEvent, cloud("4", "SMS.DELIVERY", apitest.Acme)),
	} {
		sc.Status, sc.Has = 403, []string{"admin:events"}
		sc.On(t, h)
	}
	wantLines(t, receipts(t, binary(apitest.KeyAdmin, apitest.Acme, "{"), h), "/s 1 REJECTED /data")
	wantLines(t, receipts(t, binary(apitest.KeyAdmin, apitest.Acme, "{}"), h), "/s 1 ACCEPTED")
	wantLines(t, slices.Sorted(maps.Keys(b.Events)), "acme//s 1", "acme//s 3")
}

// A forwarder joins the lines of several files, and repeats a batch that fails.
func TestLenient_forwardedLines(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	for _, blank := range []string{"", "\r", " \r\n\n\ufeff\n"} {
		sc := lenientPost(apitest.KeyFull, apitest.TypeNDJSON, blank)
		sc.Has = []string{`{"events":[]}`}
		wantLines(t, receipts(t, sc, h))
	}
	files := "\ufeff" + smsWith(`"eventId":"a"`) + "\r\n\ufeff" + smsWith(`"eventId":"b"`)
	wantLines(t, receipts(t, lenientPost(apitest.KeyFull, apitest.TypeNDJSON, files), h), "a ACCEPTED", "b ACCEPTED")
	b.want(t, 0, 0)
	h.Publish(t, apitest.TypeNDJSON, "\r\n", 400)
	h.Publish(t, apitest.TypeNDJSON, files, 400)
}

func TestLenient_repeatOfDisabledAccount(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	b.remembers = true
	old := smsWith(`"eventId":"old","accountId":"other"`)
	post := func(query string, want ...string) {
		t.Helper()
		sc := lenientPost(apitest.KeyAdmin, apitest.TypeNDJSON, old+"\n"+smsWith(`"eventId":"new","accountId":"other"`))
		sc.URL += query
		wantLines(t, receipts(t, sc, h), want...)
	}
	h.Must(t, "POST", apitest.EventsPath+"?handling=lenient", apitest.KeyAdmin, old, 202)
	h.Config.Mu.Lock()
	h.Config.Accounts["other"] = model.Account{ID: "other", Disabled: true}
	h.Config.Mu.Unlock()
	post("", "old DUPLICATE", "new REJECTED /accountId")
	post("?accountId=other", "old DUPLICATE", "new REJECTED /accountId")
	b.want(t, 2, 0, "other: 1", "other: 1")
	h.Must(t, "POST", apitest.EventsPath+"?handling=lenient&accountId=acme", apitest.KeyAdmin, old, 400)
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, old, 400)
}

func TestLenient_asking(t *testing.T) {
	t.Parallel()
	h, _ := batchesHarness(t)
	for _, tt := range []struct {
		prefer, query string
		status        int
	}{
		{`HANDLING = "Lenient"`, "", 202},
		{`respond-async, wait=10;a="b,c", handling=lenient;x, handling=strict`, "", 202},
		{"", "?handling=lenient", 202},
		{"handling=strict", "?handling=lenient", 202},
		{"handling=lenient", "?handling=strict", 400},
		{"handling=strict, handling=lenient", "", 400},
		{`note="\",handling=lenient,"`, "", 400},
		{"wait=1;handling=lenient", "", 400},
		{"lenient", "", 400},
		{`handling="`, "", 400},
	} {
		sc := lenientPost(apitest.KeyFull, apitest.TypeJSON, "{}")
		sc.URL, sc.Header["Prefer"], sc.Status = apitest.EventsPath+tt.query, tt.prefer, tt.status
		if tt.status != 202 {
			sc.Headers = map[string]string{apitest.HeaderPreferenceApplied: ""}
		}
		sc.On(t, h)
	}
	for _, query := range []string{"?handling=lenent", "?Handling=lenient", "?handling=lenient&handling=strict"} {
		apitest.Scenario{Method: "POST", URL: apitest.EventsPath + query, Key: apitest.KeyFull, Body: apitest.SmallestEvent, Status: 400, Has: []string{"andling"}}.On(t, h)
	}
}

// INV api-rejections-stay-in-account.
func TestRejections_accounts(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	post := func(key, query, members string, want string) {
		t.Helper()
		sc := lenientPost(key, apitest.TypeJSON, smsWith(members))
		sc.URL += query
		wantLines(t, receipts(t, sc, h), want)
	}
	const account = "REJECTED /accountId"
	post(apitest.KeyAdmin, "", `"accountId":"left"`, account)
	b.want(t, 1, 0, "left: 1, the field accountId refers to a disabled account")
	post(apitest.KeyAdmin, "", `"colour":1,"accountId":"acme"`, "REJECTED /colour")
	b.want(t, 1, 0, "acme: 1, the field colour is not a known event field [SMS DELIVERY]")
	post(apitest.KeyAdmin, "", `"accountId":"nobody"`, account)
	b.want(t, 1, 0, "default: 1, the field accountId refers to an account that does not exist: correct it, or create the account first [SMS DELIVERY for nobody]")
	post(apitest.KeyFull, "", `"accountId":"no id"`, account)
	b.want(t, 1, 0, "acme: 1, the field accountId is not the account of the credentials")
	post(apitest.KeyAdmin, "?accountId=acme", `"accountId":"no id"`, account)
	b.want(t, 1, 0, "default: 1, the field accountId specifies a different account")
	post(apitest.KeyAdmin, "?accountId=left", `"user":"u"`, account)
	b.want(t, 1, 0, "left: 1, the field accountId refers to a disabled account")
	post(apitest.KeyAdmin, "?accountId=acme", `"eventId":"e"`, "e ACCEPTED")
	wantLines(t, slices.Sorted(maps.Keys(b.Events)), "acme/e")
	// The request is wrong, not its events.
	h.Must(t, "POST", apitest.EventsPath+"?handling=lenient&accountId=", apitest.KeyAdmin, apitest.SmallestEvent, 400)
	h.Must(t, "POST", apitest.EventsPath+"?handling=lenient&accountId=other", apitest.KeyFull, apitest.SmallestEvent, 400)
}

// INV api-rejected-for-good, INV api-rejections-stay-in-account.
func TestLenient_faultsOfTheRequest(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	for _, tt := range []struct {
		key, query, account string
		status              int
		has, shownTo        string
	}{
		{apitest.KeyFull, "", "other", 403, "admin:events", apitest.Acme},
		{apitest.KeyFull, "", "nobody", 403, "admin:events", apitest.Acme}, // a customer does not learn which accounts exist
		{apitest.KeyFull, "?accountId=acme", "left", 403, "admin:events", apitest.Acme},
		{apitest.KeyAdmin, "?accountId=acme", "other", 400, `"pointer":"/2/accountId"`, apitest.Acme},
		{apitest.KeyAdmin, "?accountId=left", "other", 400, "a different account", "left"},
		{apitest.KeyAdmin, "?accountId=nobody", "", 400, "not the id of an existing account", model.DefaultAccount},
	} {
		sc := lenientPost(tt.key, apitest.TypeNDJSON, apitest.SmallestEvent+"\nbroken\n"+smsWith(fmt.Sprintf(`"accountId":%q`, tt.account)))
		sc.URL, sc.Status, sc.Has = sc.URL+tt.query, tt.status, []string{tt.has}
		if tt.status == 403 {
			sc.HasNot = []string{"pointer"}
		}
		sc.On(t, h)
		b.want(t, 1, 0, tt.shownTo+": 1, the event was in a request that failed")
	}
	if len(b.Events) > 0 {
		t.Errorf("accepted: %v", b.Events)
	}
}

func TestRejections_strict(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t, func(o *api.Options) { o.Limits.EventBody = 5000 })
	unknown := strings.Replace(smsWith(`"accountId":"acme"`), "DELIVERY", "NEW", 1)
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, "["+strings.Join([]string{apitest.SmallestEvent, unknown, smsWith(`"accountId":"left"`), unknown, smsWith(`"accountId":"other"`)}, ",")+"]", 400)
	b.want(t, 3, 2, "acme: 2, the field event is not an event of this channel [SMS NEW]", "left: 1, the field accountId", "default: 2, the event "+rest.RejectedWithOthers)

	h.Publish(t, apitest.TypeJSON, smsWith(`"eventId":"e"`), 202)
	h.Publish(t, apitest.TypeJSON, smsWith(`"eventId":"e","user":"u"`), 409)
	h.Publish(t, apitest.TypeJSON, "["+apitest.SmallestEvent+","+smsWith(`"eventId":"e","user":"u"`)+"]", 409)
	b.want(t, 0, 1, "acme: 1, the field eventId", "acme: 1, the field eventId", "acme: 1, the event "+rest.RejectedWithOthers)

	const failed = "acme: 1, the event was in a request that failed: "
	h.Publish(t, apitest.TypeJSON, "["+apitest.SmallestEvent+",", 400)
	h.Publish(t, "text/plain", apitest.SmallestEvent, 415)
	h.Publish(t, apitest.TypeJSON, strings.Repeat(" ", 5001), 413)
	b.want(t, 3, 0, failed, failed+"the Content-Type", failed+"the body is larger")
	b.Fail = model.Errorf(model.CodeTooLarge, "too many deliveries")
	h.Publish(t, apitest.TypeNDJSON, apitest.SmallestEvent+"\n"+apitest.SmallestEvent, 413)
	b.want(t, 0, 0, "acme: 2, the event was in a request that failed: too many deliveries")

	h.Must(t, "POST", apitest.EventsPath, "not-a-key-of-anybody", strings.Repeat(" ", 5001), 413)
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyRead, "{}", 403)
	b.want(t, 0, 0)
}

// INV api-rejections-hide-payloads. The lines do not grow with requests, nor with names that they make up.
func TestRejections_log(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	post := func(i int) {
		lines := []string{smsWith(fmt.Sprintf(`"f%d\nx":1`, i)), smsWith(fmt.Sprintf(`"accountId":"a%c"`, 'a'+i)), strings.Repeat(" ", i) + "{", fmt.Sprintf(`{"event":"invoice.paid","payload":{%q:%[1]q}}`, apitest.Canary)}
		sc := lenientPost(apitest.KeyAdmin, apitest.TypeNDJSON, strings.Join(lines, "\n"))
		if i%2 == 0 {
			sc.Header["Prefer"], sc.Status = "", 400
		}
		sc.On(t, h)
	}
	for i := range 20 {
		post(i)
	}
	h.Now.Add(int64(rest.RefusalPause))
	post(20)
	log := h.Log.String()
	if n := strings.Count(log, "[WARN]"); n != 8 || strings.Count(log, "left_out_before=19") != 4 || !strings.Contains(log, "does not match the schema") {
		t.Errorf("%d lines:\n%s", n, log)
	}
	// The response has the first fault, and the body cannot be taken apart.
	h.Publish(t, apitest.TypeJSON, fmt.Sprintf(`[{"event":"invoice.paid","payload":{"sum":%q}},?`, apitest.Canary), 400)
	if log = h.Log.String(); strings.Contains(log+fmt.Sprint(b.shown), apitest.Canary) || !strings.Contains(log, "was in a request that failed") {
		t.Errorf("a payload is in the log or in health:\n%s\n%q", log, b.shown)
	}
}

// What fails for now fails the request, and its rejections count when it is repeated.
func TestLenient_temporary(t *testing.T) {
	t.Parallel()
	health := &apitest.FakeEventHealth{}
	h, b := batchesHarness(t, func(o *api.Options) { o.EventHealth = health })
	post := func(last string, status int, pointer string) {
		t.Helper()
		sc := lenientPost(apitest.KeyAdmin, apitest.TypeNDJSON, smsWith(`"accountId":"left"`)+"\n"+smsWith(`"accountId":"other"`)+"\n"+last)
		sc.Status, sc.Has, sc.Headers = status, []string{`"pointer":"` + pointer}, map[string]string{"Retry-After": "1"}
		sc.On(t, h)
	}
	b.Fail = &model.Error{Code: model.CodeLimit, Field: "/1/accountId", Message: "too fast"}
	post(smsWith(`"accountId":"acme"`), 429, "/2/accountId")
	wantLines(t, health.Refusals, "other: they were in the same request as other events that were rejected", "acme: too fast")
	b.want(t, 0, 0)
	if len(b.Events) > 0 {
		t.Errorf("accepted: %v", b.Events)
	}
}

// cutOff is a node that has been without a leader for so long that Refresh leaves the refusal to the publisher.
type cutOff struct{ apitest.PassedOver }

func (cutOff) Refresh(ctx context.Context) (context.Context, error) { return ctx, nil }

// INV api-rejected-for-good.
func TestLenient_laggingNode(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ key, query, body string }{
		"a new account":              {apitest.KeyAdmin, "", smsWith(`"eventId":"e","accountId":"new"`)},
		"an enabled account":         {apitest.KeyAdmin, "", smsWith(`"eventId":"e","accountId":"left"`)},
		"an enabled one, by query":   {apitest.KeyAdmin, "?accountId=left", smsWith(`"eventId":"e"`)},
		"a new type":                 {apitest.KeyFull, "", `{"eventId":"e","event":"invoice.sent","payload":{}}`},
		"a key with a further scope": {apitest.KeyFull, "", smsWith(`"eventId":"e","accountId":"other"`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &apitest.FakeCluster{Err: model.Errorf(model.CodeUnavailable, "no leader is known")}
			h, b := batchesHarness(t, func(o *api.Options) { o.Cluster = cutOff{apitest.PassedOver{FakeCluster: c}} })
			c.OnCatchUp = func() {
				h.Config.Catalogue.Store(billing("invoice.sent"))
				h.Config.Mu.Lock()
				defer h.Config.Mu.Unlock()
				h.Config.Accounts["new"], h.Config.Accounts["left"] = model.Account{ID: "new"}, model.Account{ID: "left"}
				id, _ := api.HashKey(apitest.KeyFull)
				k := h.Config.Keys[id]
				k.Scopes = model.AllScopes()
				h.Config.Keys[id] = k
			}
			sc := lenientPost(tt.key, apitest.TypeJSON, tt.body)
			sc.URL, sc.Status = sc.URL+tt.query, 503
			sc.On(t, h)
			c.Err, sc.Status = nil, 202
			wantLines(t, receipts(t, sc, h), "e ACCEPTED")
			b.want(t, 0, 0)
		})
	}
}
