package catalogue_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

const (
	billingRoute = "/catalogue/1/channels/BILLING"
	editPaid     = "/channels/BILLING/edit-type?event=invoice.paid"
)

func declaring(specs ...model.ChannelSpec) func(*fakeapi.API) {
	return func(f *fakeapi.API) { f.Declare(specs...) }
}

func channelFixtures() []consoletest.Fixture {
	const one = "/channels/{channel}"
	sms := model.ChannelSpec{Name: "SMS", Hidden: true, Events: []model.EventType{{Name: "LATE_DELIVERY", Description: "A report came after its deadline."}}}
	some := declaring(fakeapi.Billing(), sms, model.ChannelSpec{Name: "Legacy-v1", Archived: true, Events: []model.EventType{{Name: "ping"}}})
	described := func(text string) func(*fakeapi.API) {
		return declaring(model.ChannelSpec{Name: "BILLING", Description: text, Events: []model.EventType{{Name: strings.Repeat("wide", 32), Description: text}}})
	}
	var crowd []model.ChannelSpec
	for i := range 100 {
		crowd = append(crowd, fakeapi.ManyTypes(fmt.Sprint("C", i), 100))
	}
	reader := func(f *fakeapi.API) {
		some(f)
		f.Caller.Scopes = []model.Scope{model.ScopeEventsRead}
	}
	out := []consoletest.Fixture{
		{Screen: "/channels", Path: "/channels", Kind: "one", API: some, Want: []string{"Invoices and orders.", "1 archived", "1 added", "Hide all", "Show all"}},
		{Screen: "/channels", Path: "/channels", Kind: "empty", API: declaring(), Want: []string{"No channels of your own yet", "WHATSAPP"}, Not: []string{"Show all"}},
		{Screen: "/channels", Path: "/channels", Kind: "hidden", API: declaring(fakeapi.BuiltInHidden(fakeapi.Billing())...), Want: []string{"26 hidden channels"}, Not: []string{"Hide all"}},
		{Screen: "/channels", Path: "/channels", Kind: "many", API: declaring(crowd...), Want: []string{"C99"}},
		{Screen: "/channels", Path: "/channels?q=ORDERS/c", Kind: "found", API: some, Want: []string{"/channels/BILLING"}, Not: []string{"/channels/SMS"}},
		{Screen: "/channels", Path: "/channels", Kind: "reader", API: reader, Not: []string{"New channel", "Hide"}},
		{Screen: one, Path: "/channels/BILLING", Kind: "one", API: some, Want: []string{"edit-type?event=orders%2fCreate", "Restore invoice.sent", "batched"}},
		{Screen: one, Path: "/channels/BILLING", Kind: "reader", API: reader, Want: []string{"invoice.paid"}, Not: []string{"edit-type", "Delete", "Import"}},
		{Screen: one, Path: "/channels/BILLING?state=archived", Kind: "found", API: some, Want: []string{"invoice.sent"}, Not: []string{"invoice.paid"}},
		{Screen: one, Path: "/channels/SMS", Kind: "built-in", API: some, Want: []string{"Reset", "event=LATE_DELIVERY"}, Not: []string{"edit-type?event=CLICK", "/channels/SMS/archived\""}},
		{Screen: one, Path: "/channels/Legacy-v1", Kind: "archived", API: some, Want: []string{"accepts no new events", "Restore"}},
		{Screen: one, Path: "/channels/BILLING", Kind: "empty", API: declaring(model.ChannelSpec{Name: "BILLING"}), Want: []string{"No event types yet"}},
		{Screen: one, Path: "/channels/BILLING?page=100", Kind: "many", API: declaring(fakeapi.ManyTypes("BILLING", 5000)), Want: []string{"object99.action9", "page 100 of 100"}},
		{Screen: one, Path: "/channels/billing", Kind: "missing", API: some, Status: http.StatusNotFound},
		{Screen: one + "/edit-type", Path: editPaid, Kind: "one", API: some, Want: []string{`"total": 4200`}},
		{Screen: one + "/edit-type", Path: "/channels/SMS/edit-type?event=CLICK", Kind: "built-in", API: some, Status: http.StatusNotFound},
		{Screen: "/event-catalogue/{channel}", Path: "/event-catalogue/BILLING?event=invoice.paid", Kind: "managed", API: some, Want: []string{editPaid, `href="/console/channels/BILLING"`}},
		{Screen: "/new-channel", Path: "/new-channel", Kind: "one"},
		{Screen: "/new-channel", Path: "/new-channel", Kind: "reader", API: reader, Status: http.StatusForbidden},
		{Screen: "/import-event-types", Path: "/import-event-types?channel=BILLING", Kind: "one", API: some, Want: []string{`value="BILLING"`, "Webhook key"}},
	}
	for _, part := range []string{"/edit", "/delete", "/archived", "/new-type", "/archived-type?event=orders%2FCreate", "/delete-type?event=orders%2FCreate"} {
		screen, _, _ := strings.Cut(part, "?")
		out = append(out, consoletest.Fixture{Screen: one + screen, Path: "/channels/BILLING" + part, Kind: "one", API: some})
	}
	for kind, text := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		out = append(out, consoletest.Fixture{Screen: "/channels", Path: "/channels", Kind: kind, API: described(text)}, consoletest.Fixture{Screen: one, Path: "/channels/BILLING", Kind: kind, API: described(text)})
	}
	return out
}

// managed has BILLING, and accepts changes of it and of NEW.
func managed() *fakeapi.API {
	return fakeapi.New().Declare(fakeapi.Billing()).Set("PATCH "+billingRoute, client.Channel{}).Set("PATCH /catalogue/1/channels/NEW", client.Channel{})
}

func TestChannels_forms(t *testing.T) {
	t.Parallel()
	const paid = `"name": "invoice.paid", "description": "An invoice was paid.", "example": {"id": "in_1", "total": 4200}, "schema": {"type": "object", "required": ["id"]}`
	for name, tt := range map[string]struct {
		path  string
		typed url.Values
		want  string // empty: nothing is sent
	}{
		"new channel":       {"/new-channel", url.Values{"name": {" NEW "}, "description": {"a\r\nb"}}, `{"description": "a\nb", "hidden": false}`},
		"channel untouched": {"/channels/BILLING/edit", nil, ""},
		"channel hidden":    {"/channels/BILLING/edit", url.Values{"hidden": {"true"}}, `{"hidden": true}`},
		"channel archived":  {"/channels/BILLING/archived", nil, `{"archived": true}`},
		"new type":          {"/channels/BILLING/new-type", url.Values{"name": {"Refund/new.v2"}, "example": {"{\r\n \"a\": 1}"}, "batched": {"true"}}, `{"events": [{"name": "Refund/new.v2", "example": {"a": 1}, "batched": true}]}`},
		"type untouched":    {editPaid, nil, ""},
		"type validated":    {editPaid, url.Values{"validate": {"true"}}, `{"events": [{` + paid + `, "validate": true}]}`},
		"type archived":     {"/channels/BILLING/archived-type?event=invoice.paid", nil, `{"events": [{` + paid + `, "archived": true}]}`},
		"type restored":     {"/channels/BILLING/archived-type?event=invoice.sent", url.Values{"archived": {"false"}}, `{"events": [{"name": "invoice.sent"}]}`},
		"type deleted":      {"/channels/BILLING/delete-type?event=orders%2FCreate", url.Values{"confirm": {"orders/Create"}}, `{"remove": ["orders/Create"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := managed()
			if status, page := consoletest.Submit(t, api, tt.path, tt.typed); status != http.StatusSeeOther {
				t.Fatalf("%d\n%s", status, page)
			}
			if tt.want != "" {
				fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PATCH "), tt.want)
			} else if sent := api.Seen("PATCH "); len(sent) > 0 {
				t.Errorf("sent %v", sent)
			}
		})
	}
}

// An error stands at its field, the input stays, and creating never overwrites.
func TestChannels_refused(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		path, field, typed, says string
		sent                     int
	}{
		"channel exists":   {"/new-channel", "name", "BILLING", "already exists", 0},
		"built-in channel": {"/new-channel", "name", "SMS", "already exists", 0},
		"channel name":     {"/new-channel", "name", "a/b", "Must start with a letter", 0},
		"type exists":      {"/channels/BILLING/new-type", "name", "invoice.paid", "already exists", 0},
		"no JSON":          {editPaid, "example", "{\n\nid}", "Line 3", 0},
		"by the API":       {editPaid, "schema", "[1]", "Must be a JSON Schema", 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := managed().Set("PATCH "+billingRoute, model.Invalid("/events/0/schema", "must be a JSON Schema"))
			status, page := consoletest.Submit(t, api, tt.path, url.Values{tt.field: {tt.typed}})
			if says := consoletest.FieldErrors(page, tt.field); status != http.StatusUnprocessableEntity || !strings.Contains(says, tt.says) || !strings.Contains(page, tt.typed) || len(api.Seen("PATCH ")) != tt.sent {
				t.Errorf("%d, sent %v, the field says %q", status, api.Seen("PATCH "), says)
			}
		})
	}
}

func TestChannels_deleteInUse(t *testing.T) {
	t.Parallel()
	api := managed().Set("DELETE "+billingRoute, model.Errorf(model.CodeInUse, "the channel BILLING is used by 3 subscriptions: archive it instead. Subscriptions: a, b, c"))
	status, page := consoletest.Submit(t, api, "/channels/BILLING/delete", url.Values{"confirm": {"BILLING"}})
	if status != http.StatusConflict || !strings.Contains(page, "used by 3 subscriptions: archive it instead. Subscriptions: a, b, c. Existing subscriptions keep") || !strings.Contains(page, `href="/console/channels/BILLING/archived"`) {
		t.Errorf("%d\n%s", status, page)
	}
}

func TestChannels_hideBuiltIn(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Declare(fakeapi.Billing(), model.ChannelSpec{Name: "SMS", Hidden: true})
	api.Set("PATCH /catalogue/1/channels", struct{}{})
	res := consoletest.Post(t, consoletest.New(t, api), "/built-in-channels", url.Values{"hidden": {"true"}})
	sent := api.Seen("PATCH ")
	if res.Code != http.StatusSeeOther || len(sent) != 1 || sent[0].Body != `{"hideBuiltInChannels":true}` {
		t.Errorf("%d, sent %v", res.Code, sent)
	}
}

// openAPI is a document whose webhooks have these descriptions.
func openAPI(t *testing.T, webhooks map[string]string) []byte {
	t.Helper()
	hooks := map[string]any{}
	for name, description := range webhooks {
		hooks[name] = map[string]any{"post": map[string]any{"description": description}}
	}
	b, err := json.Marshal(map[string]any{"openapi": "3.1.0", "webhooks": hooks})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// The preview stores nothing, and the import sends what it has shown.
func TestChannels_import(t *testing.T) {
	t.Parallel()
	api := managed()
	c := consoletest.New(t, api)
	doc := openAPI(t, map[string]string{"invoice.created": "An invoice was created.", "orders/Create": "An order came.", "refund.new": "Money went back."})
	doc = append(doc, strings.Repeat(" ", catalogue.MaxDocument-len(doc))...)
	page := consoletest.PostFile(t, c, "/import-event-types", url.Values{"channel": {"BILLING"}, "names": {"key"}}, "file", doc).Body.String()
	consoletest.CheckPage(t, c, page)
	for _, want := range []string{`<li class="mono">refund.new`, `orders/Create</bdi> <span class="note">description`, "Unchanged</dt><dd><strong>1<", "document</dt><dd><strong>2<"} {
		if !strings.Contains(page, want) || len(api.Seen("PATCH ")) > 0 {
			t.Fatalf("the preview lacks %q, or has stored something\n%s", want, page)
		}
	}
	if res := consoletest.Post(t, c, "/import-event-types", consoletest.FormValues(t, page, "")); res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PATCH "), `{"events": [{"name": "orders/Create", "description": "An order came.", "batched": true}, {"name": "refund.new", "description": "Money went back."}]}`)
}

func TestChannels_importRefused(t *testing.T) {
	t.Parallel()
	crowd := map[string]string{}
	for i := range model.MaxChannelEvents - 3 {
		crowd[fmt.Sprint("t", i)] = ""
	}
	for name, tt := range map[string]struct {
		channel     string
		doc         []byte
		field, says string
	}{
		"no document":    {"BILLING", []byte("{}"), "file", "Cannot import"},
		"too large":      {"BILLING", make([]byte, catalogue.MaxDocument+1), "file", "at most 32 MiB"},
		"too many":       {"BILLING", openAPI(t, crowd), "file", "would have 5\u202f001 event types"},
		"built-in type":  {"SMS", openAPI(t, map[string]string{"CLICK": ""}), "file", "Event type CLICK: name is a built-in"},
		"another's case": {"billing", openAPI(t, map[string]string{"a": ""}), "channel", "only in case"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			res := consoletest.PostFile(t, consoletest.New(t, managed()), "/import-event-types", url.Values{"channel": {tt.channel}}, "file", tt.doc)
			if says := consoletest.FieldErrors(res.Body.String(), tt.field); res.Code != http.StatusUnprocessableEntity || !strings.Contains(says, tt.says) {
				t.Errorf("%d, the field says %q", res.Code, says)
			}
		})
	}
	api := managed()
	if res := consoletest.Post(t, consoletest.New(t, api), "/import-event-types", url.Values{"channel": {"BILLING"}, catalogue.FieldPacked: {"cut"}}); res.Code != http.StatusUnprocessableEntity || len(api.Seen("PATCH ")) > 0 {
		t.Errorf("a damaged preview got %d", res.Code)
	}
}
