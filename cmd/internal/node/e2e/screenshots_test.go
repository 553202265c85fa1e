//go:build browser

package e2e

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

var (
	screenshotsDir     = flag.String("screenshots", "", "the folder for the pictures of TestScreenshots; empty: a temporary one")
	screenshotsTraffic = flag.Duration("traffic", 2*time.Second, "how long TestScreenshots posts events before the first picture; less than the hour that its certificates last")
)

// picturedEvent is the event whose page is shown. The CRM's webhook accepts it at the third attempt.
const picturedEvent = "evt_7Qk2mXw9"

// TestScreenshots takes the pictures of the manual from a node that has delivered real
// events. "make screenshots" runs it; "make browser" does not select it.
func TestScreenshots(t *testing.T) {
	t.Parallel()
	p := newPicturedPlatform(t)
	p.subscribe(t)
	var traffic sync.WaitGroup
	traffic.Go(func() { p.post(t.Context(), *screenshotsTraffic) })
	t.Cleanup(traffic.Wait)
	<-time.After(*screenshotsTraffic) // the charts fill in real time
	p.Must(p.Nodes[0], http.MethodPost, "/events/1/events",
		`{"eventId":"`+picturedEvent+`","event":"invoice.paid","payload":{"id":"in_1042","customer":"cus_318","amount":4200,"currency":"EUR"}}`)
	p.Eventually("the CRM has accepted the event", func() bool {
		return bytes.Contains(p.Must(p.Nodes[0], http.MethodGet, "/events/1/events/"+picturedEvent, nil).Body, []byte(`"attempt":3`))
	})

	// The browser starts only now, because the traffic may outlast it.
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	tab := chromium.Tab(t)
	dir, origin, u := cmp.Or(*screenshotsDir, t.TempDir()), "http://"+p.Nodes[0].APIAddr(), tab.ByMouse(t)
	take := func(name, theme, url string, texts ...string) {
		t.Helper()
		look := browsertest.Wide
		look.Theme = theme
		if err := tab.As(tab.Ctx, look); err != nil {
			t.Fatal(err)
		}
		u.Go(url)
		for _, text := range texts {
			u.See(text)
		}
		u.Until(`document.readyState === "complete" && !document.querySelector("blf-chart:not(:has(canvas))")`)
		u.Until(`![...document.querySelectorAll(".banner, .bad")].some((e) => e.checkVisibility())`)
		picture, err := chromedp.Run(tab.Ctx, chromedp.FullScreenshot(100))
		if err == nil {
			picture, err = browsertest.Smaller(picture)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name+"-"+theme+".png"), picture, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	u.Go(portalLink(p.Cluster, `{}`))
	u.Press("button.primary")
	u.See("Acme Ltd")
	take("portal", "light", origin+path.Dir(u.Path())+"/endpoints/billing", "healthy", "Delivered")

	p.Must(p.Nodes[0], http.MethodPost, "/accounts/1/accounts/default/users", `{"username":"operator","password":"correct horse battery",
		"scopes":["admin:cluster","admin:accounts","admin:events","accounts:manage","audit:read","subscriptions:manage","events:read","events:write","events:resend"]}`)
	u.Go(origin + "/console/")
	u.Fill("#f-username", "operator")
	u.Fill("#f-password", "correct horse battery")
	u.Press("form:has(#f-username) button")
	u.See("Figures for")
	for _, theme := range []string{"light", "dark"} {
		take("overview", theme, origin+"/console/", "Everything is all right", "Attempt latency")
		take("event", theme, origin+"/console/events/"+picturedEvent, "3 delivered", "Attempt 3")
		take("hierarchy", theme, origin+"/console/hierarchy", "ledger-client", "shop-hmac")
	}
	tab.Quiet(t, origin)
}

// picturedPlatform is a node whose webhooks have names under example.com. Its egress
// proxy leads all of them to one receiver on loopback, and no name is resolved.
type picturedPlatform struct {
	*nodetest.Cluster
	ca *dispatchtest.CA
	// troubled makes the CRM's webhook slow, and fail one request in four.
	troubled atomic.Bool
	// tries counts the requests to the CRM's webhook for picturedEvent.
	tries atomic.Int32
}

func newPicturedPlatform(t *testing.T) *picturedPlatform {
	t.Helper()
	p := &picturedPlatform{ca: dispatchtest.NewCA(t)}
	hook := dispatchtest.New(t, dispatchtest.Options{Forget: true, TLS: &tls.Config{
		Certificates: []tls.Certificate{p.ca.Server(t, "*.example.com")}, ClientCAs: p.ca.Pool, ClientAuth: tls.VerifyClientCertIfGiven,
	}})
	hook.Always(dispatchtest.Answer{By: p.answer})
	proxy := dispatchtest.NewProxy(t, nil)
	proxy.Behave(dispatchtest.ProxyManner{To: strings.TrimPrefix(hook.URL, "https://")})
	trust, logo := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "logo.svg")
	for file, content := range map[string][]byte{
		trust: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.ca.Certificate().Raw}), logo: []byte(northwindLogo),
	} {
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p.Cluster = nodetest.NewCluster(t, 1, func(cfg *config.Config) {
		cfg.MaxBacklog, cfg.MaxAccountBacklog, cfg.MaxDeadLetters, cfg.DeadLetterBytes = config.Auto, config.Auto, config.Auto, config.Auto
		cfg.EgressProxy, cfg.EgressProxyResolves, cfg.WebhookCA = proxy.URL, true, trust
		cfg.PortalName, cfg.PortalColor, cfg.PortalLogo = "Northwind", "#0a4fd6", logo
	})
	return p
}

// answer takes as long as a webhook with some work to do.
func (p *picturedPlatform) answer(a dispatchtest.Arrival) dispatchtest.Answer {
	answer := dispatchtest.Answer{Delay: time.Duration(20+15*rand.ExpFloat64()) * time.Millisecond}
	if a.Host != "crm.example.com" {
		return answer
	}
	fails := bytes.Contains(a.Body, []byte(`"in_1042"`)) && p.tries.Add(1) < 3
	if p.troubled.Load() {
		answer.Delay *= 4
		fails = rand.N(4) == 0
	}
	if fails {
		answer.Status = http.StatusInternalServerError
	}
	return answer
}

// subscribe declares the platform's events, four profiles of its own, and a customer's endpoint.
func (p *picturedPlatform) subscribe(t *testing.T) {
	t.Helper()
	post := func(kind string, body any) { p.Must(p.Nodes[0], http.MethodPost, "/subscriptions/1/"+kind, body) }
	p.Must(p.Nodes[0], http.MethodPut, "/catalogue/1/channels/BILLING", `{"events":[{"name":"invoice.created"},{"name":"invoice.paid"},{"name":"payment.refunded"}]}`)
	p.Must(p.Nodes[0], http.MethodPut, "/catalogue/1/channels/SHIPPING", `{"events":[{"name":"parcel.sent"},{"name":"parcel.delivered"}]}`)
	post("security", `{"authId":"shop-hmac","type":"HMAC","credentials":{"secretKey":"a secret of the shop","algorithm":"HMAC_SHA_256"}}`)
	post("security", `{"authId":"crm-basic","type":"BASIC","credentials":{"username":"belfry","password":"a secret of the CRM"}}`)
	post("certificates", clientUpload(t, "ledger-client", p.ca.Issue(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: "belfry"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})))
	for _, profile := range [][2]string{
		{"crm", `"security":{"authId":"crm-basic"},"retry":{"policy":"custom","schedule":[2,5,5,5,5,5,5,5,5,5]}`},
		{"ledger", `"clientCertificateId":"ledger-client"`},
		{"shop", `"security":{"authId":"shop-hmac"}`},
		{"warehouse", `"security":{"authId":"shop-hmac"}`},
	} {
		post("profiles", fmt.Sprintf(`{"profileId":%q,"webhook":{"notifyUrl":"https://%[1]s.example.com/in"},%s}`, profile[0], profile[1]))
	}
	for _, s := range []struct{ id, channel, event, profile string }{
		{"crm-invoices", "BILLING", "invoice.*", "crm"},
		{"ledger-invoices", "BILLING", "invoice.*", "ledger"},
		{"ledger-refunds", "BILLING", "payment.refunded", "ledger"},
		{"shop-payments", "BILLING", "invoice.paid", "shop"},
		{"shop-parcels", "SHIPPING", "parcel.*", "shop"},
		{"warehouse-parcels", "SHIPPING", "parcel.delivered", "warehouse"},
	} {
		post("subscription/"+s.channel, fmt.Sprintf(`{"subscriptionId":%q,"events":[%q],"profile":{"profileId":%q}}`, s.id, s.event, s.profile))
	}
	addPortalAccount(p.Cluster)
	p.InAcme(http.MethodPost, "/subscriptions/1/subscription/BILLING", `{"subscriptionId":"billing","events":["invoice.*","payment.refunded"],
		"profile":{"profileId":"billing","webhook":{"notifyUrl":"https://acme.example.com/webhooks"},"signing":{"scheme":"stripe"},
		"userAgent":"Northwind/1.0","headerPrefix":"Northwind-"}}`)
}

// post posts events in both accounts until ctx ends, at a rate that rises and falls. The
// CRM's webhook is troubled for the third fifth of length.
func (p *picturedPlatform) post(ctx context.Context, length time.Duration) {
	types := []string{"invoice.created", "invoice.paid", "payment.refunded", "parcel.sent", "parcel.delivered"}
	events := func(mean float64, types []string) []map[string]any {
		out := make([]map[string]any, 1+int(2*mean*rand.Float64()))
		for i := range out {
			out[i] = map[string]any{
				"eventId": fmt.Sprintf("evt_%012x", rand.N(int64(1)<<48)), "event": types[rand.N(len(types))], "payload": map[string]int{"amount": rand.N(10_000)},
			}
		}
		return out
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for began := time.Now(); ctx.Err() == nil; <-tick.C {
		passed := time.Since(began)
		p.troubled.Store(int(5*passed.Seconds()/length.Seconds()) == 2)
		wave := 1 + math.Sin(passed.Minutes()/2)/4
		for account, batch := range map[string]any{"default": events(20*wave, types), "acme": events(3*wave, types[:3])} {
			if a := p.Do(p.Nodes[0], http.MethodPost, "/events/1/events", batch, "Belfry-Account", account); a.Status != http.StatusAccepted {
				p.TB.Errorf("events of %s: %s", account, a)
			}
		}
	}
}
