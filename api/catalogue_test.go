package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	billingPath = channelsPath + "/BILLING"
	subsBilling = contractPrefix + "/subscription/BILLING"
)

// fakeChannels changes the catalogue of a fakeConfig, without the rules of the hierarchy.
type fakeChannels struct{ f *fakeConfig }

func (c fakeChannels) Change(_ context.Context, by model.Actor, change model.ChannelChange) error {
	return c.f.change(by, model.DefaultAccount, "channel.update", change.Name, func(m model.Meta) error {
		old, _ := c.f.catalogue.Load().Channel(change.Name)
		spec := change.Apply(old.Declared)
		spec.Version = m.UpdatedIndex
		c.replace(change.Name, spec)
		return nil
	})
}

func (c fakeChannels) Delete(_ context.Context, by model.Actor, name string) error {
	return c.f.change(by, model.DefaultAccount, "channel.delete", name, func(model.Meta) error {
		c.replace(name)
		return nil
	})
}

func (c fakeChannels) replace(name string, specs ...model.ChannelSpec) {
	for _, ch := range c.f.catalogue.Load().Channels() {
		if ch.Declared.Name != "" && ch.Name != name {
			specs = append(specs, ch.Declared)
		}
	}
	c.f.catalogue.Store(model.NewCatalogue(specs))
}

func (f *fakeConfig) validateSubscription(s model.Subscription, v *model.Violations) {
	c, _ := f.catalogue.Load().Channel(s.Channel)
	model.ValidateSubscriptionOn(c, len(c.Declared.Events), s, "", v)
}

func declareBilling(t *testing.T, h *harness) {
	t.Helper()
	h.must(t, "PUT", billingPath, keyAdmin, `{"description":"Money","events":[{"name":"invoice.paid","example":{"id":1},"schema":true},{"name":"invoice.voided"}]}`, 200)
	h.must(t, "PATCH", channelsPath+"/SMS", keyAdmin, `{"events":[{"name":"OPT_OUT"}]}`, 200)
}

func TestCatalogue_channels(t *testing.T) {
	t.Parallel()
	const asSent = `{"z":1.50,"a":"<b>&","n":12345678901234567890}`
	put := func(name, url, events string, status int, has ...string) scenario {
		return scenario{name: name, method: "PUT", url: url, key: keyAdmin, body: `{"events":[` + events + `]}`, status: status, has: has}
	}
	nested := func(depth int) string { return strings.Repeat(`{"not":`, depth) + "true" + strings.Repeat("}", depth) }
	const validated = `{"name":"a","validate":true,"schema":`
	for _, sc := range []scenario{
		{name: "list", method: "GET", url: channelsPath, key: keyNone, status: 200, has: []string{`"example":{"id":1}`, `{"name":"DELIVERY","batched":true,"builtIn":true}`, `{"name":"OPT_OUT"}`}},
		{name: "summary", method: "GET", url: channelsPath + "?view=summary", key: keyNone, status: 200, has: []string{"invoice.paid"}, hasNot: []string{`"example"`, `"schema"`}},
		{name: "some events", method: "GET", url: billingPath + "?event=invoice.paid&event=x", key: keyNone, status: 200, has: []string{`"example"`}, hasNot: []string{"voided"}},
		{name: "unknown view", method: "GET", url: channelsPath + "?view=all", key: keyNone, status: 400, has: []string{"view"}},
		{name: "unknown channel", method: "GET", url: channelsPath + "/billing", key: keyNone, status: 404},
		{name: "patch", method: "PATCH", url: billingPath, key: keyAdmin, body: `{"hidden":true,"remove":["invoice.voided"],"events":[{"name":"a"}]}`, status: 200, has: []string{`"Money","hidden":true,"events":[{"name":"a"},{"name":"invoice.paid"}]`}},
		{name: "rename", method: "PUT", url: billingPath, key: keyAdmin, body: `{"name":"B"}`, status: 400, has: []string{"cannot be renamed"}},
		{name: "stale ETag", method: "PATCH", url: billingPath, key: keyAdmin, body: `{}`, header: map[string]string{"If-Match": `"x"`}, status: 412},
		{name: "too large", method: "PUT", url: billingPath, key: keyAdmin, body: "{}" + strings.Repeat(" ", maxChannelBody-1), status: 413},
		{name: "largest", method: "PUT", url: billingPath, key: keyAdmin, body: "{}" + strings.Repeat(" ", maxChannelBody-2), status: 200, has: []string{`{"name":"BILLING","events":[]}`}},
		{name: "null is absent", method: "PUT", url: billingPath, key: keyAdmin, body: `{"events":[{"name":"a","example":null,"schema":null}]}`, status: 200, has: []string{`[{"name":"a"}]`}, offSpec: true},
		put("numbers and order", billingPath, `{"name":"a","example":`+asSent+`}`, 200, `"example":{"z":1.50,"a":`, `"n":12345678901234567890}`),
		put("deep schema", billingPath, `{"name":"a","schema":`+nested(125)+`}`, 200),
		put("too deep", billingPath, `{"name":"a","schema":`+nested(126)+`}`, 400, "deeper than 128"),
		put("documentation need not compile", billingPath, `{"name":"a","schema":{"$ref":"#/none"},"example":{}}`, 200),
		put("validated", billingPath, validated+`{"required":["id"]},"example":{"id":1}}`, 200),
		put("schema does not compile", billingPath, validated+`{"$ref":"#/none"}}`, 400, "/events/0/schema"),
		put("example does not match", billingPath, validated+`{"required":["id"]},"example":{}}`, 400, "/events/0/example", "would be rejected as a payload: /id: is required"),
		put("no name", billingPath, `{"name":"a"},{}`, 400, "/events/1/name"),
		put("unknown field", billingPath, `{"name":"a","batch":true}`, 400, "/events/0/batch"),
		put("bad channel name", channelsPath+"/a.b", ``, 400, "must start with a letter"),
		put("places count built-in events", channelsPath+"/SMS", `{"name":"CLICK","builtIn":true},{"name":"a"},{"name":"a"}`, 400, "/events/2/name", "duplicate of events[1]"),
		put("not built in", billingPath, `{"name":"a","builtIn":true}`, 400, "/events/0/builtIn"),
	} {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			declareBilling(t, h)
			before := h.config.catalogue.Load()
			if sc.on(t, h); sc.status != 200 && h.config.catalogue.Load() != before {
				t.Error("a rejected request changed the catalogue")
			}
		})
	}
}

// What GET returns can be sent back, with its ETag.
func TestCatalogue_roundTrip(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	declareBilling(t, h)
	for _, name := range []string{"BILLING", "SMS", "BELFRY"} {
		got := h.do(t, scenario{method: "GET", url: channelsPath + "/" + name, key: keyAdmin})
		back := scenario{method: "PUT", url: channelsPath + "/" + name, key: keyAdmin, body: got.Body.String(), header: map[string]string{"If-Match": got.Header().Get("ETag")}, status: 200}
		if again := back.on(t, h); again != back.body {
			t.Errorf("sent %s\ngot %s", back.body, again)
		}
	}
}

func TestCatalogue_subscriptions(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	declareBilling(t, h)
	h.must(t, "POST", profiles, keyManage, `{"profileId":"p","webhook":{"notifyUrl":"https://hooks.acme.example/in"}}`, 201)
	var names []string
	var types []model.EventType
	for i := range model.MaxChannelEvents {
		names = append(names, fmt.Sprintf("%0*d", model.MaxEventName, i))
		types = append(types, model.EventType{Name: names[i]})
	}
	h.must(t, "PUT", channelsPath+"/LARGE", keyAdmin, string(must(json.Marshal(model.ChannelSpec{Events: types}))), 200)
	const large = contractPrefix + "/subscription/LARGE"
	for i, tc := range []struct {
		url          string
		events       []string
		status       int
		has, ignored string
	}{
		{subsBilling, []string{"invoice.*", "invoice.paid", "later/*", "*"}, 201, "", ""},
		{subsBilling, []string{"invoice.paid", "Invoice.voided"}, 400, "events[1]", ""},
		{subsBilling, []string{"*.paid"}, 400, "is not a valid pattern", ""},
		{subsSMS, []string{"OPT_OUT", "OPT_*", "OTHER"}, 201, "", "OPT_*, OTHER"},
		{subsSMS, []string{"*"}, 400, "contains no event of this channel", ""},
		{subsSMS, names[:257], 400, "more than 256 items", ""},
		{large, names, 201, "", ""},
		{large, append(slices.Clone(names), "*"), 400, "more than 5000 items", ""},
	} {
		body := fmt.Sprintf(`{"subscriptionId":"s%d","events":%s,"profile":{"profileId":"p"}}`, i, must(json.Marshal(tc.events)))
		scenario{method: "POST", url: tc.url, key: keyManage, body: body, status: tc.status, has: []string{tc.has}, headers: map[string]string{headerIgnored: tc.ignored}}.on(t, h)
	}
	for _, sc := range []scenario{
		{url: subsBilling + "/s0", status: 200, has: []string{`"events":["invoice.*","invoice.paid","later/*","*"]`}},
		{url: subsSMS + "/s3", status: 200, has: []string{`"events":["OPT_OUT"]`}},
		{url: contractPrefix + "/subscription?search=s0", status: 200, has: []string{`"channel":"BILLING"`}},
		{url: subsBilling + "?event=invoice.*", status: 200},
		{url: subsBilling + "?event=DELIVERY", status: 400},
		{url: subsSMS + "?event=OPT_*", status: 400},
	} {
		sc.method, sc.key = "GET", keyRead
		sc.on(t, h)
	}
}

// laggingCluster declares a channel when the node catches up.
type laggingCluster struct {
	Cluster
	catchUp func()
}

func (c laggingCluster) Linearize(context.Context) error { c.catchUp(); return nil }

// A node that is behind neither rejects nor ignores what another has acknowledged.
func TestCatalogue_laggingNode(t *testing.T) {
	t.Parallel()
	for _, channel := range []string{"BILLING", "SMS"} {
		var h *harness
		h = newHarness(t, func(o *Options) {
			o.Cluster = laggingCluster{o.Cluster, func() {
				h.config.catalogue.Store(model.NewCatalogue([]model.ChannelSpec{{Name: channel, Events: []model.EventType{{Name: "x"}}}}))
			}}
		})
		h.must(t, "POST", contractPrefix+"/subscription/"+channel, keyManage, `{"subscriptionId":"s","events":["x"],"profile":{"profileId":"p","webhook":{"notifyUrl":"https://hooks.acme.example/in"}}}`, 201)
	}
}

// stalledWriter is a client that has not read its response yet while meanwhile runs.
type stalledWriter struct {
	*httptest.ResponseRecorder
	meanwhile func()
}

func (w stalledWriter) Write(b []byte) (int, error) {
	w.meanwhile()
	return w.ResponseRecorder.Write(b)
}

func TestCatalogue_responsesInFlight(t *testing.T) {
	t.Parallel()
	const size = 10_000 // of the event type
	h := newHarness(t, func(o *Options) { o.Limits.CatalogueBytes = 4 * size })
	h.must(t, "PUT", billingPath, keyAdmin, `{"events":[{"name":"a","description":"`+strings.Repeat("x", size-1)+`"}]}`, 200)
	while := func(meanwhile func()) {
		r, w := httptest.NewRequestWithContext(t.Context(), "GET", billingPath, http.NoBody), stalledWriter{httptest.NewRecorder(), meanwhile}
		r.Header.Set("Authorization", "App "+keyAdmin)
		if h.ServeHTTP(w, r); w.Code != http.StatusOK {
			t.Errorf("a response within the limit: %d", w.Code)
		}
	}
	while(func() {
		while(func() {
			h.must(t, "GET", billingPath, keyAdmin, "", 429)
			h.must(t, "GET", channelsPath, keyAdmin, "", 429)
			h.must(t, "GET", billingPath, keyManage, "", 200) // of another account
		})
	})
	h.must(t, "GET", channelsPath, keyAdmin, "", 200)
}

func TestCatalogue_document(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	if h.must(t, "GET", "/openapi.yaml", "", "", 200) != string(OpenAPI()) {
		t.Error("the document has changed without a declared channel")
	}
	declareBilling(t, h)
	doc := h.must(t, "GET", "/openapi.yaml", "", "", 200)
	if strings.Count(doc, "x-extensible-enum: [") != 2 || strings.Contains(doc, "# built-in names") || strings.Contains(doc, " OPT_OUT") {
		t.Error("the document does not open exactly the two enums, or has declared names")
	}
}

func clientCatalogue(t *testing.T, m tried) {
	t.Helper()
	m["Catalogue"] = true
	ctx, c := t.Context(), clientOf(t, newHarness(t), keyAdmin).Catalogue()
	// More than an answer of another route may have, sent in parts.
	schema := json.RawMessage(`{"title":"` + strings.Repeat("x", model.MaxSchemaSize-12) + `"}`)
	must(c.PutChannel(ctx, client.Channel{Name: "B", Hidden: true}))
	const parts = client.MaxAnswer/model.MaxSchemaSize + 1
	for i := range parts {
		must(c.UpdateChannel(ctx, "B", client.ChannelUpdate{Events: []client.EventType{{EventType: model.EventType{Name: fmt.Sprint(i), Schema: schema}}}}))
	}
	if ch := must(c.Channel(ctx, "B", client.Read{})); len(ch.Events) != parts || !ch.Hidden || len(ch.Events[0].Schema) != len(schema) {
		t.Errorf("the channel has %d events", len(ch.Events))
	}
	if ch, _ := must(c.Load(ctx, client.Read{})).Channel("B"); !ch.Own || !ch.Has("0") {
		t.Errorf("loaded %+v", ch)
	}
	if err := c.DeleteChannel(ctx, "B"); err != nil || len(must(c.Channels(ctx, client.Read{}))) != len(model.Channels()) {
		t.Errorf("the channel is not deleted: %v", err)
	}
}

func TestCatalogue_belowLevelFour(t *testing.T) {
	t.Parallel()
	h := newHarness(t, func(o *Options) {
		o.Catalogue = func() *model.Catalogue { return model.BuiltInAt(model.LevelThree) }
	})
	const body = `{"subscriptionId":"s","events":["DELIVERY","PROVIDER_UPDATE"],"profile":{"profileId":"p"}}`
	for _, channel := range []string{"INSTAGRAM", "RCS"} {
		if got := h.must(t, "POST", contractPrefix+"/subscription/"+channel, keyAdmin, body, 400); !strings.Contains(got, model.NeedsUpgrade) {
			t.Errorf("%s: %s", channel, got)
		}
	}
	h.must(t, "GET", channelsPath+"/INSTAGRAM", keyAdmin, "", 404)
	if got := h.must(t, "GET", "/openapi.yaml", keyAdmin, "", 200); got != string(OpenAPI()) {
		t.Error("the document lost its enums, though nothing is declared")
	}
}

// Below feature level four only the present channels are hidden. The notices never are.
func TestCatalogue_hideBuiltIn(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{model.LevelThree, model.LevelFour} {
		h := newHarness(t)
		h.config.catalogue.Store(model.BuiltInAt(level))
		c := clientOf(t, h, keyAdmin).Catalogue()
		must(c.HideBuiltIn(t.Context(), true))
		got := must(c.Load(t.Context(), client.Read{}))
		sms, _ := got.Channel("SMS")
		if notices, _ := got.Channel(model.ChannelNotices); !sms.Declared.Hidden || notices.Declared.Hidden || got.HidesBuiltIn() != (level == model.LevelFour) {
			t.Errorf("at level %d, SMS: %t, the notices: %t, later channels: %t", level, sms.Declared.Hidden, notices.Declared.Hidden, got.HidesBuiltIn())
		}
		scenario{method: "PATCH", url: channelsPath, key: keyAdmin, body: "{}", status: 400, offSpec: true, has: []string{"send true or false"}}.on(t, h)
	}
}
