package api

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

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeBatches notes what it is told.
type fakeBatches struct {
	*fakeEvents

	rejected, refused int
	shown             []string
}

func (f *fakeBatches) PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return f.Publish(ctx, es)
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
func batchesHarness(t *testing.T, change ...func(*Options)) (*harness, *fakeBatches) {
	t.Helper()
	b := &fakeBatches{}
	h, plane := eventsHarness(t, append(change, func(o *Options) {
		o.Batches, o.Limits.EventBytes = b, 1000
		o.URLs = eventPolicy{"https://inside.example/": model.Errorf(model.CodeInvalid, "must be a public address")}
	})...)
	b.fakeEvents = plane
	if _, err := h.config.CreateAccount(t.Context(), model.Actor{Name: "system"}, model.Account{ID: "left", Disabled: true}); err != nil {
		t.Fatal(err)
	}
	h.config.catalogue.Store(billing("invoice.paid"))
	return h, b
}

func billing(name string) *model.Catalogue {
	typed := model.EventType{Name: name, Validate: true, Schema: json.RawMessage(`{"additionalProperties":{"pattern":"^[0-9]+$"}}`)}
	return model.NewCatalogue([]model.ChannelSpec{{Name: "BILLING", Own: true, Events: []model.EventType{typed}}})
}

func smsWith(members string) string { return strings.Replace(least, `{`, `{`+members+`,`, 1) }

func lenientPost(key, media, body string) scenario {
	return scenario{
		method: "POST", url: eventsPath, key: key, body: body, status: 202, offSpec: true,
		header: map[string]string{"Content-Type": media, "Prefer": "handling=lenient"},
	}
}

// receipts makes a post, and has a line for each receipt.
func (sc scenario) receipts(t *testing.T, h *harness) (lines []string) {
	t.Helper()
	var got client.Receipts
	sc.headers = map[string]string{headerPreferenceApplied: "handling=lenient"}
	if err := json.Unmarshal([]byte(sc.on(t, h)), &got); err != nil {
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
		{strings.Replace(least, "SMS", "NEW", 1), "REJECTED /channel"},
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
	zipped := lenientPost(keyAdmin, typeNDJSON, packed.String())
	zipped.header["Content-Encoding"] = "gzip"
	for _, sc := range []scenario{lenientPost(keyAdmin, typeJSON, "["+strings.Join(events, ",")+"]"), lenientPost(keyAdmin, typeNDJSON, strings.Join(events, "\n")), zipped} {
		h, b := batchesHarness(t)
		wantLines(t, sc.receipts(t, h), want...)
		wantLines(t, slices.Sorted(maps.Keys(b.events)), "acme/last", "default/a", "default/first")
		if b.rejected != 11 || b.refused != 0 || len(b.shown) != 12 { // the publisher counts the conflict
			t.Errorf("%d rejected, %d refused, health has %q", b.rejected, b.refused, b.shown)
		}
	}
	h, _ := batchesHarness(t)
	for i, one := range events {
		if one[0] == '{' {
			wantLines(t, lenientPost(keyAdmin, typeJSON, one).receipts(t, h), want[i])
		}
	}
}

func TestLenient_cloudEvents(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	h.addKey(t, keyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsWrite}})
	cloud := func(id, kind, account string) string {
		return jsonf(`{"specversion":"1.0","source":"/s","id":%q,"type":%q,"accountid":%q,"data":{}}`, id, kind, account)
	}
	binary := func(key, account, body string) scenario {
		sc := lenientPost(key, typeJSON, body)
		maps.Copy(sc.header, map[string]string{"Ce-Specversion": "1.0", "Ce-Source": "/s", "Ce-Id": "1", "Ce-Type": "SMS.DELIVERY", "Ce-Accountid": account})
		return sc
	}
	batch := "[" + cloud("1", "SMS.DELIVERY", "left") + "," + cloud("2", "SMS.NEW", accAcme) + "," + cloud("3", "SMS.DELIVERY", accAcme) + "]"
	wantLines(t, lenientPost(keyAdmin, typeCloudBatch, batch).receipts(t, h), "/s 1 REJECTED /accountid", "/s 2 REJECTED /type", "/s 3 ACCEPTED")
	wantLines(t, lenientPost(keyAdmin, typeCloudEvent, cloud("3", "MMS.DELIVERY", accAcme)).receipts(t, h), "/s 3 REJECTED /id")
	for _, sc := range []scenario{binary(keyAdmin, "left", "{}"), binary(keyAdmin, "nobody", "{}")} {
		wantLines(t, sc.receipts(t, h), "/s 1 REJECTED /accountid")
	}
	for _, sc := range []scenario{
		binary(keyEvents, accAcme, "{}"), lenientPost(keyEvents, typeCloudBatch, batch), lenientPost(keyEvents, typeCloudEvent, cloud("4", "SMS.DELIVERY", accAcme)),
	} {
		sc.status, sc.has = 403, []string{"admin:events"}
		sc.on(t, h)
	}
	wantLines(t, binary(keyAdmin, accAcme, "{").receipts(t, h), "/s 1 REJECTED /data")
	wantLines(t, binary(keyAdmin, accAcme, "{}").receipts(t, h), "/s 1 ACCEPTED")
	wantLines(t, slices.Sorted(maps.Keys(b.events)), "acme//s 1", "acme//s 3")
}

// A forwarder joins the lines of several files, and repeats a batch that fails.
func TestLenient_forwardedLines(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	for _, blank := range []string{"", "\r", " \r\n\n\ufeff\n"} {
		sc := lenientPost(keyFull, typeNDJSON, blank)
		sc.has = []string{`{"events":[]}`}
		wantLines(t, sc.receipts(t, h))
	}
	files := "\ufeff" + smsWith(`"eventId":"a"`) + "\r\n\ufeff" + smsWith(`"eventId":"b"`)
	wantLines(t, lenientPost(keyFull, typeNDJSON, files).receipts(t, h), "a ACCEPTED", "b ACCEPTED")
	b.want(t, 0, 0)
	h.publish(t, typeNDJSON, "\r\n", 400)
	h.publish(t, typeNDJSON, files, 400)
}

// knowing finds the repeats of its events, by their ids alone.
type knowing struct{ *fakeEvents }

func (k knowing) Repeats(e *event.Event) bool {
	_, known := k.events[e.Account+"/"+e.ID]
	return known
}

func TestLenient_repeatOfDisabledAccount(t *testing.T) {
	t.Parallel()
	plane := &knowing{}
	h, b := batchesHarness(t, func(o *Options) { o.Events = plane })
	plane.fakeEvents = b.fakeEvents
	old := smsWith(`"eventId":"old","accountId":"other"`)
	post := func(query string, want ...string) {
		t.Helper()
		sc := lenientPost(keyAdmin, typeNDJSON, old+"\n"+smsWith(`"eventId":"new","accountId":"other"`))
		sc.url += query
		wantLines(t, sc.receipts(t, h), want...)
	}
	h.must(t, "POST", eventsPath+"?handling=lenient", keyAdmin, old, 202)
	h.config.mu.Lock()
	h.config.accounts["other"] = model.Account{ID: "other", Disabled: true}
	h.config.mu.Unlock()
	post("", "old DUPLICATE", "new REJECTED /accountId")
	post("?accountId=other", "old DUPLICATE", "new REJECTED /accountId")
	b.want(t, 2, 0, "other: 1", "other: 1")
	h.must(t, "POST", eventsPath+"?handling=lenient&accountId=acme", keyAdmin, old, 400)
	h.must(t, "POST", eventsPath, keyAdmin, old, 400)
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
		sc := lenientPost(keyFull, typeJSON, "{}")
		if sc.url, sc.header["Prefer"], sc.status = eventsPath+tt.query, tt.prefer, tt.status; tt.status != 202 {
			sc.headers = map[string]string{headerPreferenceApplied: ""}
		}
		sc.on(t, h)
	}
	for _, query := range []string{"?handling=lenent", "?Handling=lenient", "?handling=lenient&handling=strict"} {
		scenario{method: "POST", url: eventsPath + query, key: keyFull, body: least, status: 400, has: []string{"andling"}}.on(t, h)
	}
}

// INV api-rejections-stay-in-account.
func TestRejections_accounts(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	post := func(key, query, members string, want string) {
		t.Helper()
		sc := lenientPost(key, typeJSON, smsWith(members))
		sc.url += query
		wantLines(t, sc.receipts(t, h), want)
	}
	const account = "REJECTED /accountId"
	post(keyAdmin, "", `"accountId":"left"`, account)
	b.want(t, 1, 0, "left: 1, the field accountId refers to a disabled account")
	post(keyAdmin, "", `"colour":1,"accountId":"acme"`, "REJECTED /colour")
	b.want(t, 1, 0, "acme: 1, the field colour is not a known event field [SMS DELIVERY]")
	post(keyAdmin, "", `"accountId":"nobody"`, account)
	b.want(t, 1, 0, "default: 1, the field accountId refers to an account that does not exist: correct it, or create the account first [SMS DELIVERY for nobody]")
	post(keyFull, "", `"accountId":"no id"`, account)
	b.want(t, 1, 0, "acme: 1, the field accountId is not the account of the credentials")
	post(keyAdmin, "?accountId=acme", `"accountId":"no id"`, account)
	b.want(t, 1, 0, "default: 1, the field accountId specifies a different account")
	post(keyAdmin, "?accountId=left", `"user":"u"`, account)
	b.want(t, 1, 0, "left: 1, the field accountId refers to a disabled account")
	post(keyAdmin, "?accountId=acme", `"eventId":"e"`, "e ACCEPTED")
	wantLines(t, slices.Sorted(maps.Keys(b.events)), "acme/e")
	// The request is wrong, not its events.
	h.must(t, "POST", eventsPath+"?handling=lenient&accountId=", keyAdmin, least, 400)
	h.must(t, "POST", eventsPath+"?handling=lenient&accountId=other", keyFull, least, 400)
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
		{keyFull, "", "other", 403, "admin:events", accAcme},
		{keyFull, "", "nobody", 403, "admin:events", accAcme}, // a customer does not learn which accounts exist
		{keyFull, "?accountId=acme", "left", 403, "admin:events", accAcme},
		{keyAdmin, "?accountId=acme", "other", 400, `"pointer":"/2/accountId"`, accAcme},
		{keyAdmin, "?accountId=left", "other", 400, "a different account", "left"},
		{keyAdmin, "?accountId=nobody", "", 400, "not the id of an existing account", model.DefaultAccount},
	} {
		sc := lenientPost(tt.key, typeNDJSON, least+"\nbroken\n"+smsWith(jsonf(`"accountId":%q`, tt.account)))
		sc.url, sc.status, sc.has = sc.url+tt.query, tt.status, []string{tt.has}
		if tt.status == 403 {
			sc.hasNot = []string{"pointer"}
		}
		sc.on(t, h)
		b.want(t, 1, 0, tt.shownTo+": 1, the event was in a request that failed")
	}
	if len(b.events) > 0 {
		t.Errorf("accepted: %v", b.events)
	}
}

func TestRejections_strict(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t, func(o *Options) { o.Limits.EventBody = 5000 })
	unknown := strings.Replace(smsWith(`"accountId":"acme"`), "DELIVERY", "NEW", 1)
	h.must(t, "POST", eventsPath, keyAdmin, "["+strings.Join([]string{least, unknown, smsWith(`"accountId":"left"`), unknown, smsWith(`"accountId":"other"`)}, ",")+"]", 400)
	b.want(t, 3, 2, "acme: 2, the field event is not an event of this channel [SMS NEW]", "left: 1, the field accountId", "default: 2, the event "+withOthers)

	h.publish(t, typeJSON, smsWith(`"eventId":"e"`), 202)
	h.publish(t, typeJSON, smsWith(`"eventId":"e","user":"u"`), 409)
	if got := h.publish(t, typeJSON, "["+smsWith(`"eventId":"e","user":"u"`)+"]", 202); !strings.Contains(got, `"status":"DUPLICATE","deliveries":0,"conflict":true}`) {
		t.Errorf("a conflict in a list: %s", got)
	}
	b.want(t, 0, 0, "acme: 1, the field eventId", "acme: 1, the field eventId")

	const failed = "acme: 1, the event was in a request that failed: "
	h.publish(t, typeJSON, "["+least+",", 400)
	h.publish(t, "text/plain", least, 415)
	h.publish(t, typeJSON, strings.Repeat(" ", 5001), 413)
	b.want(t, 3, 0, failed, failed+"the Content-Type", failed+"the body is larger")
	b.fail = model.Errorf(model.CodeTooLarge, "too many deliveries")
	h.publish(t, typeNDJSON, least+"\n"+least, 413)
	b.want(t, 0, 0, "acme: 2, the event was in a request that failed: too many deliveries")

	h.must(t, "POST", eventsPath, "not-a-key-of-anybody", strings.Repeat(" ", 5001), 413)
	h.must(t, "POST", eventsPath, keyRead, "{}", 403)
	b.want(t, 0, 0)
}

// INV api-rejections-hide-payloads. The lines do not grow with requests, nor with names that they make up.
func TestRejections_log(t *testing.T) {
	t.Parallel()
	h, b := batchesHarness(t)
	post := func(i int) {
		lines := []string{smsWith(jsonf(`"f%d\nx":1`, i)), smsWith(jsonf(`"accountId":"a%c"`, 'a'+i)), strings.Repeat(" ", i) + "{", jsonf(`{"event":"invoice.paid","payload":{%q:%[1]q}}`, canary)}
		sc := lenientPost(keyAdmin, typeNDJSON, strings.Join(lines, "\n"))
		if i%2 == 0 {
			sc.header["Prefer"], sc.status = "", 400
		}
		sc.on(t, h)
	}
	for i := range 20 {
		post(i)
	}
	h.now.Add(int64(refusalPause))
	post(20)
	log := h.log.String()
	if n := strings.Count(log, "[WARN]"); n != 8 || strings.Count(log, "left_out_before=19") != 4 || !strings.Contains(log, "does not match the schema") {
		t.Errorf("%d lines:\n%s", n, log)
	}
	// The response has the first fault, and the body cannot be taken apart.
	h.publish(t, typeJSON, jsonf(`[{"event":"invoice.paid","payload":{"sum":%q}},?`, canary), 400)
	if log = h.log.String(); strings.Contains(log+fmt.Sprint(b.shown), canary) || !strings.Contains(log, "was in a request that failed") {
		t.Errorf("a payload is in the log or in health:\n%s\n%q", log, b.shown)
	}
}

// What fails for now fails the request, and its rejections count when it is repeated.
func TestLenient_temporary(t *testing.T) {
	t.Parallel()
	health := &fakeEventHealth{}
	h, b := batchesHarness(t, func(o *Options) {
		o.EventHealth, o.FeatureLevel = health, func() uint64 { return model.LevelTwo }
	})
	h.config.catalogue.Store(model.NewCatalogueAt(model.LevelTwo, nil))
	post := func(last string, status int, pointer string) {
		t.Helper()
		sc := lenientPost(keyAdmin, typeNDJSON, smsWith(`"accountId":"left"`)+"\n"+smsWith(`"accountId":"other"`)+"\n"+last)
		sc.status, sc.has, sc.headers = status, []string{`"pointer":"` + pointer}, map[string]string{"Retry-After": "1"}
		sc.on(t, h)
	}
	b.fail = &model.Error{Code: model.CodeLimit, Field: "/1/accountId", Message: "too fast"}
	post(smsWith(`"accountId":"acme"`), 429, "/2/accountId")
	wantLines(t, health.refused, "other: they were in the same request as other events that were rejected", "acme: too fast")
	b.fail = nil
	post(strings.Replace(least, "SMS", model.ChannelInstagram, 1), 503, "/2/channel")
	post(smsWith(`"webhook":{"url":"https://a.example/","contentType":"`+model.ContentTypeForm+`"}`), 503, "/2/webhook/contentType")
	if b.want(t, 0, 0); len(b.events) > 0 {
		t.Errorf("accepted: %v", b.events)
	}
}

// cutOff is a node that has been without a leader for so long that Refresh leaves the refusal to the publisher.
type cutOff struct{ passedOver }

func (cutOff) Refresh(ctx context.Context) (context.Context, error) { return ctx, nil }

// INV api-rejected-for-good.
func TestLenient_laggingNode(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ key, query, body string }{
		"a new account":              {keyAdmin, "", smsWith(`"eventId":"e","accountId":"new"`)},
		"an enabled account":         {keyAdmin, "", smsWith(`"eventId":"e","accountId":"left"`)},
		"an enabled one, by query":   {keyAdmin, "?accountId=left", smsWith(`"eventId":"e"`)},
		"a new type":                 {keyFull, "", `{"eventId":"e","event":"invoice.sent","payload":{}}`},
		"a key with a further scope": {keyFull, "", smsWith(`"eventId":"e","accountId":"other"`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &fakeCluster{err: model.Errorf(model.CodeUnavailable, "no leader is known")}
			h, b := batchesHarness(t, func(o *Options) { o.Cluster = cutOff{passedOver{c}} })
			c.catchUp = func() {
				h.config.catalogue.Store(billing("invoice.sent"))
				h.config.mu.Lock()
				defer h.config.mu.Unlock()
				h.config.accounts["new"], h.config.accounts["left"] = model.Account{ID: "new"}, model.Account{ID: "left"}
				id, _ := HashKey(keyFull)
				k := h.config.keys[id]
				k.Scopes = model.AllScopes()
				h.config.keys[id] = k
			}
			sc := lenientPost(tt.key, typeJSON, tt.body)
			sc.url, sc.status = sc.url+tt.query, 503
			sc.on(t, h)
			c.err, sc.status = nil, 202
			wantLines(t, sc.receipts(t, h), "e ACCEPTED")
			b.want(t, 0, 0)
		})
	}
}
