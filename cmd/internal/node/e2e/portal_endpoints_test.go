package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// declareShop declares 300 event types in 30 groups.
func declareShop(c *nodetest.Cluster) {
	c.TB.Helper()
	var types []model.EventType
	for object := range strings.FieldsSeq(`account address balance card cart charge checkout coupon credit_note customer discount dispute file invoice invoice.item
		mandate order payment payout plan price product quote refund review shipment subscription tax topup transfer`) {
		for action := range strings.FieldsSeq("archived canceled closed created deleted expired failed paid restored updated") {
			types = append(types, model.EventType{
				Name: object + "." + action, Description: fmt.Sprintf("Occurs when the %s is %s.", object, action), Example: json.RawMessage(`{"id":"obj_1","total":4200}`),
				Schema: json.RawMessage(`{"type":"object","required":["id"],"properties":{"id":{"type":"string","description":"The unique ID."},"total":{"type":"integer"}}}`),
			})
		}
	}
	declareTypes(c, "SHOP", types)
}

func declareTypes(c *nodetest.Cluster, channel string, types []model.EventType) {
	c.TB.Helper()
	c.Eventually("the catalogue can be declared", func() bool {
		return c.Do(c.Nodes[0], http.MethodPut, "/catalogue/1/channels/"+channel, map[string]any{"events": types}).Status < http.StatusMultipleChoices
	})
}

// portalLink makes a link to the portal of acme.
func portalLink(c *nodetest.Cluster, request any) string {
	c.TB.Helper()
	var link struct{ URL string }
	if err := json.Unmarshal(c.Must(c.Nodes[0], http.MethodPost, acmePortalLinks, request).Body, &link); err != nil {
		c.TB.Fatal(err)
	}
	return link.URL
}

// portalUser uses the portal as a browser without scripts does.
type portalUser struct {
	t      *testing.T
	client *http.Client
	at     *url.URL
	page   *html.Node
	body   string
}

func enterPortal(t *testing.T, c *nodetest.Cluster, link any) *portalUser {
	t.Helper()
	u := &portalUser{t: t, client: newFormUser(t).http, at: &url.URL{}}
	t.Cleanup(u.client.CloseIdleConnections)
	u.open(portalLink(c, link), nil)
	u.submit("/open", nil)
	return u
}

// open shows a page, by POST if there is a form.
func (u *portalUser) open(address string, form url.Values) {
	u.t.Helper()
	to, err := u.at.Parse(address)
	if err != nil {
		u.t.Fatal(err)
	}
	r, _ := http.NewRequestWithContext(u.t.Context(), map[bool]string{true: http.MethodGet, false: http.MethodPost}[form == nil], to.String(), strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := u.client.Do(r)
	if err != nil {
		u.t.Fatal(err)
	}
	defer res.Body.Close()
	b, _ := io.ReadAll(res.Body) // what is missing is noticed
	u.at, u.body = res.Request.URL, string(b)
	if file := res.Header.Get("Content-Disposition"); file != "" { // its data is the API's
		u.body = file
	} else if !strings.HasPrefix(res.Header.Get("Content-Type"), "text/html") {
		u.body = regexp.MustCompile(`"href":"[^"]*"`).ReplaceAllString(u.body, "")
	}
	if u.page, err = html.Parse(strings.NewReader(u.body)); err != nil {
		u.t.Fatal(err)
	}
}

// submit sends the form whose action has a part, with changes.
func (u *portalUser) submit(part string, changes url.Values) {
	u.t.Helper()
	for form := range u.page.Descendants() {
		action, _ := htmlAttr(form, "action")
		if form.Data != "form" || !strings.Contains(action, part) {
			continue
		}
		values := url.Values{}
		for n := range form.Descendants() {
			name, named := htmlAttr(n, "name")
			if value, sent := submitted(n); named && sent {
				values.Add(name, value)
			}
		}
		maps.Copy(values, changes)
		u.open(action, values)
		return
	}
	u.t.Fatalf("%s has no form to %s\n%s", u.at, part, u.body)
}

func (u *portalUser) sees(texts ...string) {
	u.t.Helper()
	for _, text := range texts {
		if !strings.Contains(html.UnescapeString(u.body), text) {
			u.t.Fatalf("%s lacks %q\n%s", u.at, text, u.body[max(0, strings.Index(u.body, "<main")):])
		}
	}
}

// The life of an endpoint, without scripts. What was set up through the API survives its edits.
func TestPortal_endpoint(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	addPortalAccount(c)
	declareShop(c)
	c.Must(c.Nodes[0], http.MethodPut, "/catalogue/1/defaults", `{"signing":{"scheme":"stripe"}}`)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "thanks at "+r.URL.Path) }))
	t.Cleanup(hook.Close)
	const field = "webhook.notifyUrl"

	u := enterPortal(t, c, `{}`)
	u.submit("/new-endpoint", url.Values{field: {"ftp://example.com/"}, "events": {"SHOP invoice.*", "SMS CLICK"}})
	u.sees("Endpoint URL: ", `value="SHOP invoice.*" aria-label="invoice.*, 20 event types" checked`)
	if got := c.InAcme(http.MethodGet, "/subscriptions/1/subscription", nil); strings.Contains(got, "SHOP") {
		t.Fatalf("a rejected endpoint has left %s", got)
	}
	u.submit("/new-endpoint", url.Values{field: {hook.URL + "/a"}})
	u.sees("The endpoint was added", "whsec_", "stripe-signature")
	page := strings.TrimSuffix(u.at.Path, "/secret")
	id := page[strings.LastIndex(page, "/")+1:]
	u.submit("/secret", url.Values{"event": {"SHOP invoice.paid"}})
	u.sees("thanks at /a", "whsec_", "t=", `"total":4200`)

	c.InAcme(http.MethodPut, "/subscriptions/1/subscription/SHOP/"+id, `{"events":["invoice.*"],"criteria":[{"entityId":"eu"}],"filter":"payload.total > 0","profile":{"profileId":"`+id+`"}}`)
	c.Must(c.Nodes[0], http.MethodPatch, "/catalogue/1/channels/SHOP", `{"events":[{"name":"invoice.later"}]}`)
	u.open(page+"/edit", nil)
	u.submit("/edit", url.Values{"events": nil})
	u.sees("Select at least one")
	u.submit("/edit", url.Values{field: {hook.URL + "/b"}, "description": {"For **invoices**"}, "events": {"SHOP invoice.*", "SHOP order.paid", "RCS *"}})
	u.sees("The endpoint was saved", "with conditions", "For <strong>invoices</strong>")
	if got := c.InAcme(http.MethodGet, "/subscriptions/1/subscription/RCS", nil); !strings.Contains(got, `"entityId":"eu"`) || !strings.Contains(got, "payload.total") {
		t.Errorf("the new channel lacks the endpoint's conditions: %s", got)
	}
	got := c.InAcme(http.MethodGet, "/subscriptions/1/subscription", nil)
	for _, want := range []string{`["invoice.*","order.paid"]`, `"entityId":"eu"`, `payload.total`, `"RCS"`} {
		if !strings.Contains(got, want) || strings.Contains(got, "SMS") {
			t.Errorf("the subscriptions lack %s, or have SMS: %s", want, got)
		}
	}

	u.submit("/state", url.Values{"to": {"paused"}})
	c.InAcme(http.MethodPost, "/events/1/events", `{"eventId":"evt_1","event":"invoice.later","entityId":"eu","payload":{"total":1}}`)
	u.sees("This endpoint is paused")
	u.open(page+"/edit", nil)
	u.submit("/edit", url.Values{"events": {"RCS *"}})
	u.sees("Nothing was saved yet", "1 pending delivery fails")
	u.open(page+"/delete", nil)
	u.sees("1 pending delivery is dropped")
	u.open(page, nil)
	u.submit("/state", url.Values{"to": {"resumed"}})
	c.Eventually("the delivery is listed", func() bool { u.open(page, nil); return strings.Contains(u.body, ">200<") })
	u.sees("evt_1", "invoice.later")
	u.submit("/resend", nil)
	u.sees("queued for resending", `id="deliveries"`)

	u.open(page+"/signing-secret/rotate", nil)
	u.submit("/rotate", nil)
	u.submit(page+"/secret", nil)
	u.sees("The previous secret also signs")
	u.open(page+"/delete", nil)
	u.submit("/delete", nil)
	u.sees("The endpoint was deleted", "Add your first endpoint")
	if got := c.InAcme(http.MethodGet, "/subscriptions/1/subscription", nil); strings.Contains(got, id) {
		t.Errorf("a deleted endpoint has left %s", got)
	}
}

// A customer whose endpoint was disabled by a 410 gets every event once, on both channels, and older ones by choice.
//
//test:long
func TestPortal_enableAndRecover(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	addPortalAccount(c)
	var (
		mu       sync.Mutex
		repaired bool
		received []string
	)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if !repaired {
			w.WriteHeader(http.StatusGone)
			return
		}
		received = append(received, regexp.MustCompile(`m-\d`).FindAllString(string(body), -1)...)
	}))
	t.Cleanup(hook.Close)
	post := func(channel string, n int) {
		t.Helper()
		c.InAcme(http.MethodPost, "/events/1/events", fmt.Sprintf(`{"channel":%q,"event":"DELIVERY","payload":{"messageId":"m-%d"}}`, channel, n))
	}
	post("EMAIL", 1) // before the endpoint exists
	u := enterPortal(t, c, `{}`)
	u.submit("/new-endpoint", url.Values{"webhook.notifyUrl": {hook.URL}, "events": {"SMS DELIVERY", "EMAIL DELIVERY"}})
	page := strings.TrimSuffix(u.at.Path, "/secret")
	post("SMS", 2)
	c.Eventually("it is disabled", func() bool { u.open(page, nil); return strings.Contains(u.body, "This endpoint is disabled") })
	post("EMAIL", 3)
	mu.Lock()
	repaired = true
	mu.Unlock()

	c.Eventually("all are counted", func() bool {
		u.open(page+"/recover", nil)
		return strings.Contains(u.body, "Enable and recover 2 events")
	})
	u.sees("Since this endpoint was added", `count-never-sent">0<`)
	u.submit("/recover", url.Values{"older": {"true"}})
	u.sees("Enable and recover 3 events", `count-failed">2<`, `count-never-sent">1<`)
	u.submit("/recover", nil)
	c.Eventually("the recovery ends", func() bool {
		u.open(u.at.Path, nil)
		return strings.Contains(u.body, "No deliveries are waiting now") && strings.Contains(u.body, `data-state="DONE"`)
	})
	u.sees("All events are on their way")
	mu.Lock()
	defer mu.Unlock()
	slices.Sort(received)
	if !slices.Equal(received, []string{"m-1", "m-2", "m-3"}) {
		t.Errorf("the endpoint got %v", received)
	}
}

// All but one of the most event types, with the longest names and no groups, can be selected and stay selected.
//
//test:long
func TestPortal_mostTypes(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	addPortalAccount(c)
	var types []model.EventType
	var values []string
	for i := range 5000 {
		types = append(types, model.EventType{Name: fmt.Sprintf("e%0127d", i)})
		values = append(values, "WIDE "+types[i].Name)
	}
	declareTypes(c, "WIDE", types)
	u := enterPortal(t, c, `{}`)
	u.submit("/new-endpoint", url.Values{"webhook.notifyUrl": {"http://127.0.0.1:9/a"}, "events": values[1:]})
	u.sees("whsec_")
	u.open("edit", nil)
	u.submit("/edit", url.Values{"webhook.notifyUrl": {"http://127.0.0.1:9/b"}})
	u.sees("The endpoint was saved", "and 4\u202f969 more")
}
