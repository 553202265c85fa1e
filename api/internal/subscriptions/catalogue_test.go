package subscriptions_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/subscriptions"
	"example.com/belfry/fsm/model"
)

func declareBilling(t *testing.T, h *apitest.Harness) {
	t.Helper()
	h.Must(t, "PUT", apitest.BillingPath, apitest.KeyAdmin, `{"description":"Money","events":[{"name":"invoice.paid","example":{"id":1},"schema":true},{"name":"invoice.voided"}]}`, 200)
	h.Must(t, "PATCH", apitest.ChannelsPath+"/SMS", apitest.KeyAdmin, `{"events":[{"name":"OPT_OUT"}]}`, 200)
}

func TestCatalogue_channels(t *testing.T) {
	t.Parallel()
	const asSent = `{"z":1.50,"a":"<b>&","n":12345678901234567890}`
	put := func(name, url, events string, status int, has ...string) apitest.Scenario {
		return apitest.Scenario{Name: name, Method: "PUT", URL: url, Key: apitest.KeyAdmin, Body: `{"events":[` + events + `]}`, Status: status, Has: has}
	}
	nested := func(depth int) string { return strings.Repeat(`{"not":`, depth) + "true" + strings.Repeat("}", depth) }
	const validated = `{"name":"a","validate":true,"schema":`
	for _, sc := range []apitest.Scenario{
		{Name: "list", Method: "GET", URL: apitest.ChannelsPath, Key: apitest.KeyNone, Status: 200, Has: []string{`"example":{"id":1}`, `{"name":"DELIVERY","batched":true,"builtIn":true}`, `{"name":"OPT_OUT"}`}},
		{Name: "summary", Method: "GET", URL: apitest.ChannelsPath + "?view=summary", Key: apitest.KeyNone, Status: 200, Has: []string{"invoice.paid"}, HasNot: []string{`"example"`, `"schema"`}},
		{Name: "some events", Method: "GET", URL: apitest.BillingPath + "?event=invoice.paid&event=x", Key: apitest.KeyNone, Status: 200, Has: []string{`"example"`}, HasNot: []string{"voided"}},
		{Name: "unknown view", Method: "GET", URL: apitest.ChannelsPath + "?view=all", Key: apitest.KeyNone, Status: 400, Has: []string{"view"}},
		{Name: "unknown channel", Method: "GET", URL: apitest.ChannelsPath + "/billing", Key: apitest.KeyNone, Status: 404},
		{Name: "patch", Method: "PATCH", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: `{"hidden":true,"remove":["invoice.voided"],"events":[{"name":"a"}]}`, Status: 200, Has: []string{`"Money","hidden":true,"events":[{"name":"a"},{"name":"invoice.paid"}]`}},
		{Name: "rename", Method: "PUT", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: `{"name":"B"}`, Status: 400, Has: []string{"cannot be renamed"}},
		{Name: "stale ETag", Method: "PATCH", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: `{}`, Header: map[string]string{"If-Match": `"x"`}, Status: 412},
		{Name: "too large", Method: "PUT", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: "{}" + strings.Repeat(" ", subscriptions.MaxChannelBody-1), Status: 413},
		{Name: "largest", Method: "PUT", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: "{}" + strings.Repeat(" ", subscriptions.MaxChannelBody-2), Status: 200, Has: []string{`{"name":"BILLING","events":[]}`}},
		{Name: "null is absent", Method: "PUT", URL: apitest.BillingPath, Key: apitest.KeyAdmin, Body: `{"events":[{"name":"a","example":null,"schema":null}]}`, Status: 200, Has: []string{`[{"name":"a"}]`}, OffSpec: true},
		put("numbers and order", apitest.BillingPath, `{"name":"a","example":`+asSent+`}`, 200, `"example":{"z":1.50,"a":`, `"n":12345678901234567890}`),
		put("deep schema", apitest.BillingPath, `{"name":"a","schema":`+nested(125)+`}`, 200),
		put("too deep", apitest.BillingPath, `{"name":"a","schema":`+nested(126)+`}`, 400, "deeper than 128"),
		put("documentation need not compile", apitest.BillingPath, `{"name":"a","schema":{"$ref":"#/none"},"example":{}}`, 200),
		put("validated", apitest.BillingPath, validated+`{"required":["id"]},"example":{"id":1}}`, 200),
		put("schema does not compile", apitest.BillingPath, validated+`{"$ref":"#/none"}}`, 400, "/events/0/schema"),
		put("example does not match", apitest.BillingPath, validated+`{"required":["id"]},"example":{}}`, 400, "/events/0/example", "would be rejected as a payload: /id: is required"),
		put("no name", apitest.BillingPath, `{"name":"a"},{}`, 400, "/events/1/name"),
		put("unknown field", apitest.BillingPath, `{"name":"a","batch":true}`, 400, "/events/0/batch"),
		put("bad channel name", apitest.ChannelsPath+"/a.b", ``, 400, "must start with a letter"),
		put("places count built-in events", apitest.ChannelsPath+"/SMS", `{"name":"CLICK","builtIn":true},{"name":"a"},{"name":"a"}`, 400, "/events/2/name", "duplicate of events[1]"),
		put("not built in", apitest.BillingPath, `{"name":"a","builtIn":true}`, 400, "/events/0/builtIn"),
	} {
		t.Run(sc.Name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			declareBilling(t, h)
			before := h.Config.Catalogue.Load()
			sc.On(t, h)
			if sc.Status != 200 && h.Config.Catalogue.Load() != before {
				t.Error("a rejected request changed the catalogue")
			}
		})
	}
}

// What GET returns can be sent back, with its ETag.
func TestCatalogue_roundTrip(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	declareBilling(t, h)
	for _, name := range []string{"BILLING", "SMS", "BELFRY"} {
		got := h.Do(t, apitest.Scenario{Method: "GET", URL: apitest.ChannelsPath + "/" + name, Key: apitest.KeyAdmin})
		back := apitest.Scenario{Method: "PUT", URL: apitest.ChannelsPath + "/" + name, Key: apitest.KeyAdmin, Body: got.Body.String(), Header: map[string]string{"If-Match": got.Header().Get("ETag")}, Status: 200}
		if again := back.On(t, h); again != back.Body {
			t.Errorf("sent %s\ngot %s", back.Body, again)
		}
	}
}

func TestCatalogue_subscriptions(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	declareBilling(t, h)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p","webhook":{"notifyUrl":"https://hooks.acme.example/in"}}`, 201)
	var names []string
	var types []model.EventType
	for i := range model.MaxChannelEvents {
		names = append(names, fmt.Sprintf("%0*d", model.MaxEventName, i))
		types = append(types, model.EventType{Name: names[i]})
	}
	h.Must(t, "PUT", apitest.ChannelsPath+"/LARGE", apitest.KeyAdmin, string(apitest.Must(json.Marshal(model.ChannelSpec{Events: types}))), 200)
	const large = apitest.ContractPrefix + "/subscription/LARGE"
	for i, tc := range []struct {
		url          string
		events       []string
		status       int
		has, ignored string
	}{
		{apitest.SubsBilling, []string{"invoice.*", "invoice.paid", "later/*", "*"}, 201, "", ""},
		{apitest.SubsBilling, []string{"invoice.paid", "Invoice.voided"}, 400, "events[1]", ""},
		{apitest.SubsBilling, []string{"*.paid"}, 400, "is not a valid pattern", ""},
		{apitest.SubsSMS, []string{"OPT_OUT", "OPT_*", "OTHER"}, 201, "", "OPT_*, OTHER"},
		{apitest.SubsSMS, []string{"*"}, 400, "contains no event of this channel", ""},
		{apitest.SubsSMS, names[:257], 400, "more than 256 items", ""},
		{large, names, 201, "", ""},
		{large, append(slices.Clone(names), "*"), 400, "more than 5000 items", ""},
	} {
		body := fmt.Sprintf(`{"subscriptionId":"s%d","events":%s,"profile":{"profileId":"p"}}`, i, apitest.Must(json.Marshal(tc.events)))
		apitest.Scenario{Method: "POST", URL: tc.url, Key: apitest.KeyManage, Body: body, Status: tc.status, Has: []string{tc.has}, Headers: map[string]string{apitest.HeaderIgnored: tc.ignored}}.On(t, h)
	}
	for _, sc := range []apitest.Scenario{
		{URL: apitest.SubsBilling + "/s0", Status: 200, Has: []string{`"events":["invoice.*","invoice.paid","later/*","*"]`}},
		{URL: apitest.SubsSMS + "/s3", Status: 200, Has: []string{`"events":["OPT_OUT"]`}},
		{URL: apitest.ContractPrefix + "/subscription?search=s0", Status: 200, Has: []string{`"channel":"BILLING"`}},
		{URL: apitest.SubsBilling + "?event=invoice.*", Status: 200},
		{URL: apitest.SubsBilling + "?event=DELIVERY", Status: 400},
		{URL: apitest.SubsSMS + "?event=OPT_*", Status: 400},
	} {
		sc.Method, sc.Key = "GET", apitest.KeyRead
		sc.On(t, h)
	}
}

// laggingCluster declares a channel when the node catches up.
type laggingCluster struct {
	rest.Cluster
	catchUp func()
}

func (c laggingCluster) Linearize(context.Context) error { c.catchUp(); return nil }

// A node that is behind neither rejects nor ignores what another has acknowledged.
func TestCatalogue_laggingNode(t *testing.T) {
	t.Parallel()
	for _, channel := range []string{"BILLING", "SMS"} {
		var h *apitest.Harness
		h = apitest.New(t, func(o *api.Options) {
			o.Cluster = laggingCluster{o.Cluster, func() {
				h.Config.Catalogue.Store(model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: channel, Events: []model.EventType{{Name: "x"}}}}))
			}}
		})
		h.Must(t, "POST", apitest.ContractPrefix+"/subscription/"+channel, apitest.KeyManage, `{"subscriptionId":"s","events":["x"],"profile":{"profileId":"p","webhook":{"notifyUrl":"https://hooks.acme.example/in"}}}`, 201)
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
	h := apitest.New(t, func(o *api.Options) { o.Limits.CatalogueBytes = 4 * size })
	h.Must(t, "PUT", apitest.BillingPath, apitest.KeyAdmin, `{"events":[{"name":"a","description":"`+strings.Repeat("x", size-1)+`"}]}`, 200)
	while := func(meanwhile func()) {
		r, w := httptest.NewRequestWithContext(t.Context(), "GET", apitest.BillingPath, http.NoBody), stalledWriter{httptest.NewRecorder(), meanwhile}
		r.Header.Set("Authorization", "App "+apitest.KeyAdmin)
		h.ServeHTTP(w, r)
		if w.Code != http.StatusOK {
			t.Errorf("a response within the limit: %d", w.Code)
		}
	}
	while(func() {
		while(func() {
			h.Must(t, "GET", apitest.BillingPath, apitest.KeyAdmin, "", 429)
			h.Must(t, "GET", apitest.ChannelsPath, apitest.KeyAdmin, "", 429)
			h.Must(t, "GET", apitest.BillingPath, apitest.KeyManage, "", 200) // of another account
		})
	})
	h.Must(t, "GET", apitest.ChannelsPath, apitest.KeyAdmin, "", 200)
}

func TestCatalogue_document(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	if h.Must(t, "GET", "/openapi.yaml", "", "", 200) != string(api.OpenAPI()) {
		t.Error("the document has changed without a declared channel")
	}
	declareBilling(t, h)
	doc := h.Must(t, "GET", "/openapi.yaml", "", "", 200)
	if strings.Count(doc, "x-extensible-enum: [") != 2 || strings.Contains(doc, "# built-in names") || strings.Contains(doc, " OPT_OUT") {
		t.Error("the document does not open exactly the two enums, or has declared names")
	}
}

// The channels of later releases are hidden too. The notices never are.
func TestCatalogue_hideBuiltIn(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	c := apitest.ClientOf(t, h, apitest.KeyAdmin).Catalogue()
	apitest.Must(c.HideBuiltIn(t.Context(), true))
	got := apitest.Must(c.Load(t.Context(), client.Read{}))
	sms, _ := got.Channel("SMS")
	if notices, _ := got.Channel(model.ChannelNotices); !sms.Declared.Hidden || notices.Declared.Hidden || !got.HidesBuiltIn() {
		t.Errorf("SMS: %t, the notices: %t, later channels: %t", sms.Declared.Hidden, notices.Declared.Hidden, got.HidesBuiltIn())
	}
	apitest.Scenario{Method: "PATCH", URL: apitest.ChannelsPath, Key: apitest.KeyAdmin, Body: "{}", Status: 400, OffSpec: true, Has: []string{"send true or false"}}.On(t, h)
}
