package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	billingRoute = "/catalogue/1/channels/BILLING"
	editPaid     = "/channels/BILLING/edit-type?event=invoice.paid"
)

func declaring(specs ...model.ChannelSpec) func(*fakeAPI) {
	return func(f *fakeAPI) { f.declare(specs...) }
}

func channelFixtures() []fixture {
	const one = "/channels/{channel}"
	sms := model.ChannelSpec{Name: "SMS", Hidden: true, Events: []model.EventType{{Name: "LATE_DELIVERY", Description: "A report came after its deadline."}}}
	some := declaring(billing(), sms, model.ChannelSpec{Name: "Legacy-v1", Archived: true, Events: []model.EventType{{Name: "ping"}}})
	described := func(text string) func(*fakeAPI) {
		return declaring(model.ChannelSpec{Name: "BILLING", Description: text, Events: []model.EventType{{Name: strings.Repeat("wide", 32), Description: text}}})
	}
	var crowd []model.ChannelSpec
	for i := range 100 {
		crowd = append(crowd, manyTypes(fmt.Sprint("C", i), 100))
	}
	reader := func(f *fakeAPI) {
		some(f)
		f.caller.Scopes = []model.Scope{model.ScopeEventsRead}
	}
	out := []fixture{
		{screen: "/channels", path: "/channels", kind: "one", api: some, want: []string{"Invoices and orders.", "1 archived", "1 added", "Hide all", "Show all"}},
		{screen: "/channels", path: "/channels", kind: "empty", api: declaring(), want: []string{"No channels of your own yet", "WHATSAPP"}, not: []string{"Show all"}},
		{screen: "/channels", path: "/channels", kind: "hidden", api: declaring(builtInHidden(billing())...), want: []string{"26 hidden channels"}, not: []string{"Hide all"}},
		{screen: "/channels", path: "/channels", kind: "many", api: declaring(crowd...), want: []string{"C99"}},
		{screen: "/channels", path: "/channels?q=ORDERS/c", kind: "found", api: some, want: []string{"/channels/BILLING"}, not: []string{"/channels/SMS"}},
		{screen: "/channels", path: "/channels", kind: "reader", api: reader, not: []string{"New channel", "Hide"}},
		{screen: one, path: "/channels/BILLING", kind: "one", api: some, want: []string{"edit-type?event=orders%2fCreate", "Restore invoice.sent", "batched"}},
		{screen: one, path: "/channels/BILLING", kind: "reader", api: reader, want: []string{"invoice.paid"}, not: []string{"edit-type", "Delete", "Import"}},
		{screen: one, path: "/channels/BILLING?state=archived", kind: "found", api: some, want: []string{"invoice.sent"}, not: []string{"invoice.paid"}},
		{screen: one, path: "/channels/SMS", kind: "built-in", api: some, want: []string{"Reset", "event=LATE_DELIVERY"}, not: []string{"edit-type?event=CLICK", "/channels/SMS/archived\""}},
		{screen: one, path: "/channels/Legacy-v1", kind: "archived", api: some, want: []string{"accepts no new events", "Restore"}},
		{screen: one, path: "/channels/BILLING", kind: "empty", api: declaring(model.ChannelSpec{Name: "BILLING"}), want: []string{"No event types yet"}},
		{screen: one, path: "/channels/BILLING?page=100", kind: "many", api: declaring(manyTypes("BILLING", 5000)), want: []string{"object99.action9", "page 100 of 100"}},
		{screen: one, path: "/channels/billing", kind: "missing", api: some, status: http.StatusNotFound},
		{screen: one + "/edit-type", path: editPaid, kind: "one", api: some, want: []string{`"total": 4200`}},
		{screen: one + "/edit-type", path: "/channels/SMS/edit-type?event=CLICK", kind: "built-in", api: some, status: http.StatusNotFound},
		{screen: "/event-catalogue/{channel}", path: "/event-catalogue/BILLING?event=invoice.paid", kind: "managed", api: some, want: []string{editPaid, `href="/console/channels/BILLING"`}},
		{screen: "/new-channel", path: "/new-channel", kind: "one"},
		{screen: "/new-channel", path: "/new-channel", kind: "reader", api: reader, status: http.StatusForbidden},
		{screen: "/import-event-types", path: "/import-event-types?channel=BILLING", kind: "one", api: some, want: []string{`value="BILLING"`, "Webhook key"}},
	}
	for _, part := range []string{"/edit", "/delete", "/archived", "/new-type", "/archived-type?event=orders%2FCreate", "/delete-type?event=orders%2FCreate"} {
		screen, _, _ := strings.Cut(part, "?")
		out = append(out, fixture{screen: one + screen, path: "/channels/BILLING" + part, kind: "one", api: some})
	}
	for kind, text := range map[string]string{"unicode": textUnicode, "rtl": textRTL, "long": longText} {
		out = append(out, fixture{screen: "/channels", path: "/channels", kind: kind, api: described(text)}, fixture{screen: one, path: "/channels/BILLING", kind: kind, api: described(text)})
	}
	return out
}

// managed has BILLING, and accepts changes of it and of NEW.
func managed() *fakeAPI {
	return newFakeAPI().declare(billing()).set("PATCH "+billingRoute, client.Channel{}).set("PATCH /catalogue/1/channels/NEW", client.Channel{})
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
			if status, page := submit(t, api, tt.path, tt.typed); status != http.StatusSeeOther {
				t.Fatalf("%d\n%s", status, page)
			}
			if tt.want != "" {
				sameJSON(t, ranLast(t, api, "PATCH "), tt.want)
			} else if sent := api.seen("PATCH "); len(sent) > 0 {
				t.Errorf("sent %v", sent)
			}
		})
	}
}

func fieldErrors(page, field string) string {
	_, errors, _ := strings.Cut(page, `id="`+fieldID(field)+`-error"`)
	errors, _, _ = strings.Cut(errors, "</ul>")
	return errors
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
			api := managed().set("PATCH "+billingRoute, model.Invalid("/events/0/schema", "must be a JSON Schema"))
			status, page := submit(t, api, tt.path, url.Values{tt.field: {tt.typed}})
			if says := fieldErrors(page, tt.field); status != http.StatusUnprocessableEntity || !strings.Contains(says, tt.says) || !strings.Contains(page, tt.typed) || len(api.seen("PATCH ")) != tt.sent {
				t.Errorf("%d, sent %v, the field says %q", status, api.seen("PATCH "), says)
			}
		})
	}
}

func TestChannels_deleteInUse(t *testing.T) {
	t.Parallel()
	api := managed().set("DELETE "+billingRoute, model.Errorf(model.CodeInUse, "the channel BILLING is used by 3 subscriptions: archive it instead. Subscriptions: a, b, c"))
	status, page := submit(t, api, "/channels/BILLING/delete", url.Values{"confirm": {"BILLING"}})
	if status != http.StatusConflict || !strings.Contains(page, "used by 3 subscriptions. Subscriptions: a, b, c. Archive it instead") || !strings.Contains(page, `href="/console/channels/BILLING/archived"`) {
		t.Errorf("%d\n%s", status, page)
	}
}

func TestChannels_hideBuiltIn(t *testing.T) {
	t.Parallel()
	api := newFakeAPI().declare(billing(), model.ChannelSpec{Name: "SMS", Hidden: true})
	for _, c := range model.Channels() {
		api.set("PATCH /catalogue/1/channels/"+c.Name, client.Channel{})
	}
	res := post(t, newConsole(t, api), "/built-in-channels", url.Values{"hidden": {"true"}})
	sent := api.seen("PATCH ")
	if res.Code != http.StatusSeeOther || len(sent) != len(model.Channels())-1 || slices.ContainsFunc(sent, func(c call) bool { return c.Body != `{"hidden":true}` || c.Path == billingRoute }) {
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
	c := newConsole(t, api)
	doc := openAPI(t, map[string]string{"invoice.created": "An invoice was created.", "orders/Create": "An order came.", "refund.new": "Money went back."})
	doc = append(doc, strings.Repeat(" ", maxDocument-len(doc))...)
	page := postFile(t, c, "/import-event-types", url.Values{"channel": {"BILLING"}, "names": {"key"}}, "file", doc).Body.String()
	checkPage(t, c, page)
	for _, want := range []string{`<li class="mono">refund.new`, `orders/Create</bdi> <span class="note">description`, "Unchanged</dt><dd><strong>1<", "document</dt><dd><strong>2<"} {
		if !strings.Contains(page, want) || len(api.seen("PATCH ")) > 0 {
			t.Fatalf("the preview lacks %q, or has stored something\n%s", want, page)
		}
	}
	if res := post(t, c, "/import-event-types", formValues(t, page, "")); res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	sameJSON(t, ranLast(t, api, "PATCH "), `{"events": [{"name": "orders/Create", "description": "An order came.", "batched": true}, {"name": "refund.new", "description": "Money went back."}]}`)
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
		"too large":      {"BILLING", make([]byte, maxDocument+1), "file", "at most 32 MiB"},
		"too many":       {"BILLING", openAPI(t, crowd), "file", "would have 5\u202f001 event types"},
		"built-in type":  {"SMS", openAPI(t, map[string]string{"CLICK": ""}), "file", "Event type CLICK: name is a built-in"},
		"another's case": {"billing", openAPI(t, map[string]string{"a": ""}), "channel", "only in case"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			res := postFile(t, newConsole(t, managed()), "/import-event-types", url.Values{"channel": {tt.channel}}, "file", tt.doc)
			if says := fieldErrors(res.Body.String(), tt.field); res.Code != http.StatusUnprocessableEntity || !strings.Contains(says, tt.says) {
				t.Errorf("%d, the field says %q", res.Code, says)
			}
		})
	}
	api := managed()
	if res := post(t, newConsole(t, api), "/import-event-types", url.Values{"channel": {"BILLING"}, fieldPacked: {"cut"}}); res.Code != http.StatusUnprocessableEntity || len(api.seen("PATCH ")) > 0 {
		t.Errorf("a damaged preview got %d", res.Code)
	}
}
