package e2e

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// A profile from before --require-https keeps its events, and delivers them once its URL is changed.
func TestNode_requireHTTPS(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	plain, secure := nodetest.NewHook(t), dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}}})
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) {
		cfg.WebhookCA = nodetest.PEMFiles{TB: t, Dir: t.TempDir()}.File("ca.pem", nodetest.CertPEM(ca.Certificate()))
	})
	c.Subscribe(c.Nodes[0], "SMS", "dlr", plain.URL, "DELIVERY")
	c.Nodes[0].Config.RequireHTTPS = true
	c.Restart(0)
	n := c.Nodes[0]
	health := func() event.Health {
		return nodetest.Decode[event.Health](t, c.Must(n, http.MethodGet, "/events/1/health", nil))
	}
	if h := health(); h.PlainHTTP != 1 || h.Webhooks[0].ProfileID != "dlr-hook" || h.Webhooks[0].Trouble != event.TroublePlainHTTP {
		t.Errorf("%+v", h)
	}
	own := nodetest.SMSReport("own")
	own["webhook"] = map[string]any{"url": plain.URL}
	if a := c.Do(n, http.MethodPost, "/events/1/events", own); a.Status != http.StatusBadRequest || !strings.Contains(a.String(), "/webhook/url: must be an https URL") {
		t.Errorf("an event's own URL: %s", a)
	}
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	c.Eventually("the delivery is held", func() bool {
		return strings.Contains(c.Must(n, http.MethodGet, "/events/1/destinations?profileId=dlr-hook", nil).String(), `"reason":"plain-http"`)
	})
	for _, url := range []string{plain.URL, secure.URL} {
		c.Must(n, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", map[string]any{"webhook": map[string]any{"notifyUrl": url}})
	}
	if got := secure.Next(t); !strings.Contains(string(got.Body), "m-1") || len(plain.Arrivals()) > 0 || health().PlainHTTP > 0 {
		t.Errorf("%s arrived, and %d plain requests: %+v", got.Body, len(plain.Arrivals()), health())
	}
}

// Plain HTTP to an address in --egress-allow needs no other setting.
func TestNode_plainHTTPToAllowedAddress(t *testing.T) {
	t.Parallel()
	hook := nodetest.NewHook(t)
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.RequireHTTPS, cfg.EgressAllow = true, []string{"127.0.0.1/32"} })
	n := c.Nodes[0]
	c.Subscribe(n, "SMS", "dlr", hook.URL, "DELIVERY")
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if got := hook.Next(t); !strings.Contains(string(got.Body), "m-1") {
		t.Errorf("%s arrived", got.Body)
	}
	outside := map[string]any{"webhook": map[string]any{"notifyUrl": "http://127.0.0.2/"}}
	if a := c.Do(n, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", outside); a.Status != http.StatusBadRequest || !strings.Contains(a.String(), "--require-https=false") {
		t.Errorf("an address outside the list: %s", a)
	}
}

// The header is on the API's responses and on the console's.
func TestNode_hsts(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.HSTSMaxAge, cfg.TrustedProxy = time.Hour, []string{"127.0.0.0/8"} })
	for _, path := range []string{"/readyz", "/console/sign-in"} {
		for proto, want := range map[string]string{"https": "max-age=3600", "http": ""} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Nodes[0].APIAddr()+path, nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("X-Forwarded-Proto", proto)
			req.Close = true
			res, err := new(http.Transport).RoundTrip(req)
			if err != nil {
				t.Fatal(err)
			}
			res.Body.Close()
			if got := res.Header.Get("Strict-Transport-Security"); got != want {
				t.Errorf("%s over %s: %q, want %q", path, proto, got, want)
			}
		}
	}
}
