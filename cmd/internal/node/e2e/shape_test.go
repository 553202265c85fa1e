package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const acmeDefaults = `{"signing":{"scheme":"stripe","header":"Acme-Signature"},"retry":{"policy":"standard"},"userAgent":"Acme/1.0","headerPrefix":"Acme-"}`

// oneNode starts a cluster of one node.
func oneNode(t *testing.T) (*nodetest.Cluster, *nodetest.Node) {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	return c, c.Nodes[0]
}

// INV fsm-defaults-recorded: neither later defaults, nor a response that is sent back, nor the
// same file, nor an export to a cluster with other defaults changes how a profile behaves.
func TestDefaults_roundTrips(t *testing.T) {
	t.Parallel()
	const (
		defaults, profiles, configuration = "/catalogue/1/defaults", "/subscriptions/1/profiles", "/accounts/1/configuration"
		profile                           = `{"profileId":%q,"webhook":{"notifyUrl":"http://127.0.0.1:9/"}%s}`
	)
	type plan struct{ Changes []client.ConfigurationChange }
	c, n := oneNode(t)
	file := []string{fmt.Sprintf(profile, "before", ""), fmt.Sprintf(profile, "taken", ""), fmt.Sprintf(profile, "own", `,"signing":{"scheme":"github"},"headerPrefix":"NONE"`)}
	apply := func(objects []string) plan {
		return nodetest.Decode[plan](t, c.Must(n, http.MethodPut, configuration, `{"profiles":[`+strings.Join(objects, ",")+`]}`))
	}
	export := func(c *nodetest.Cluster) (all []client.Profile) {
		for _, id := range []string{"before", "taken", "own"} {
			all = append(all, nodetest.Decode[client.Profile](t, c.Must(c.Nodes[0], http.MethodGet, profiles+"/"+id, nil)).Explicit())
		}
		return all
	}
	apply(file[:1])
	c.Must(n, http.MethodPut, defaults, acmeDefaults)
	if got := apply(file).Changes; len(got) != 2 || len(got[0].Members) != 5 || len(got[1].Members) != 2 {
		t.Errorf("the plan does not say what is taken from the defaults: %+v", got)
	}
	exported := export(c)
	for i, want := range []string{"standard webhook-signature infobip belfry Belfry-", "stripe Acme-Signature standard Acme/1.0 Acme-", "github X-Hub-Signature-256 standard Acme/1.0 NONE"} {
		if p := exported[i]; strings.Join([]string{p.Signing.Scheme, p.Signing.Header, p.Retry.Policy, p.UserAgent, p.HeaderPrefix}, " ") != want {
			t.Errorf("want %s, got %+v with %+v", want, p, p.Signing)
		}
	}

	const other = `{"signing":{"scheme":"github","header":"Other-Signature"},"retry":{"policy":"custom","schedule":[1]},"userAgent":"Other","headerPrefix":"Other-"}`
	c.Must(n, http.MethodPut, defaults, other)
	again := nodetest.Decode[plan](t, c.Must(n, http.MethodPut, configuration, client.Configuration{Profiles: exported}))
	for _, p := range exported {
		c.Must(n, http.MethodPut, profiles+"/"+p.ProfileID, string(c.Must(n, http.MethodGet, profiles+"/"+p.ProfileID, nil).Body))
	}
	if changes := append(again.Changes, apply(file).Changes...); len(changes) > 0 {
		t.Errorf("an export or the same file changes %+v", changes)
	}
	c.Must(n, http.MethodPut, profiles+"/taken", `{"signing":null,"retry":null,"userAgent":null,"headerPrefix":null}`)
	elsewhere, m := oneNode(t)
	elsewhere.Must(m, http.MethodPut, defaults, other)
	elsewhere.Must(m, http.MethodPut, configuration, client.Configuration{Profiles: exported})
	for _, in := range []*nodetest.Cluster{c, elsewhere} {
		if d := cmp.Diff(exported, export(in)); d != "" {
			t.Errorf("(-before +after):\n%s", d)
		}
	}
}

// Deliveries with and without a profile, and token requests, have the platform's names.
func TestDefaults_requests(t *testing.T) {
	t.Parallel()
	c, n := oneNode(t)
	hook, issuer := nodetest.NewHook(t), nodetest.NewHook(t)
	issuer.Always(dispatchtest.Answer{Status: http.StatusOK, Body: []byte(`{"access_token":"an-access-token","token_type":"Bearer"}`)})
	post := func(id, more string) dispatchtest.Arrival {
		c.Must(n, http.MethodPost, "/events/1/events", `{"eventId":"`+id+`","channel":"SMS","event":"DELIVERY","payload":{"to":"+44 1","ticket":"a-secret-ticket"}`+more+`}`)
		return hook.Next(t)
	}
	direct := `,"webhook":{"url":"` + hook.URL + `","contentType":"application/x-www-form-urlencoded"}`
	if got := post("early", direct); got.Header.Get("Belfry-Event") != "DELIVERY" {
		t.Errorf("without defaults: %v", got.Header)
	}
	c.Must(n, http.MethodPut, "/catalogue/1/defaults", acmeDefaults)
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","webhook":{"notifyUrl":"`+hook.URL+`"},
		"envelope":"NONE","transform":"{'text': payload.to}","computedHeaders":{"X-To":"payload.to","X-Token":"payload.ticket"},
		"security":{"authId":"o","type":"OAUTH","credentials":{"tokenUrl":"`+issuer.URL+`","grantType":"client_credentials","clientId":"c","clientSecret":"a-client-secret"}}}}`)
	bare, form := post("bare", ""), post("form", direct)
	for want, got := range map[string]dispatchtest.Arrival{`{"text":"+44 1"}`: bare, "to=%2B44+1&ticket=a-secret-ticket": form} {
		if h := got.Header; string(got.Body) != want || h.Get("User-Agent") != "Acme/1.0" || h.Get("Acme-Event") != "DELIVERY" || h.Get("Acme-Signature") == "" ||
			strings.Contains(strings.ToLower(fmt.Sprint(h)), "belfry") {
			t.Errorf("want %s, got %s with %v", want, got.Body, h)
		}
	}
	if bare.Header.Get("X-To") != "+44 1" || bare.Header.Get("X-Token") != "a-secret-ticket" || form.Header.Get("Content-Type") != model.ContentTypeForm {
		t.Errorf("got %v and %v", bare.Header, form.Header)
	}
	if got := issuer.Next(t).Header.Get("User-Agent"); got != "Acme/1.0" {
		t.Errorf("the token request is from %s", got)
	}
	var d event.Delivery
	c.Eventually("the attempt is recorded", func() bool {
		d = nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/bare", nil)).Deliveries[0]
		return len(d.Attempts) > 0
	})
	if shown := fmt.Sprint(d.Attempts[0].RequestHeaders); strings.Contains(shown, "a-secret-ticket") || !strings.Contains(shown, "+44 1") {
		t.Errorf("the history shows %s", shown)
	}
	if sent := nodetest.Decode[event.SentBody](t, c.Must(n, http.MethodGet, "/events/1/deliveries/"+d.DeliveryID+"/body", nil)); sent.Body != string(bare.Body) {
		t.Errorf("the history has the body %s", sent.Body)
	}
	c.Must(n, http.MethodPut, "/subscriptions/1/profiles/p", `{"headers":{"user-agent":"Released"}}`)
	if got := post("own", "").Header.Values("User-Agent"); len(got) != 1 || got[0] != "Released" {
		t.Errorf("with a User-Agent in headers: %q", got)
	}
}
