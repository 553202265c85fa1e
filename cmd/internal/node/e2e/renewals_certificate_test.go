package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// INV webhook-token-per-setting, with tokens that nodes share: there is one for each
// certificate, until the setting is saved.
func TestCluster_tokenPerCertificate(t *testing.T) {
	t.Parallel()
	ca := dispatchtest.NewCA(t)
	server := dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{
		Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool,
	}})
	var round, issued atomic.Int64
	server.On("/token", dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		issued.Add(1)
		return dispatchtest.Answer{Body: fmt.Appendf(nil, `{"access_token":"%s-%d"}`, a.Certificates[0].Subject.CommonName, round.Load())}
	}})
	c := nodetest.NewCluster(t, 2, func(cfg *config.Config) { cfg.EgressAllow = []string{"127.0.0.0/8"} })
	first := c.Nodes[0]
	c.WaitBalanced(first, "n1", "n2")
	block := func(kind string, der []byte) []byte { return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}) }
	names := []string{"a", "b"}
	for _, name := range names {
		cert := ca.Client(t, name)
		key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
		if err != nil {
			t.Fatal(err)
		}
		c.Must(first, http.MethodPost, "/subscriptions/1/certificates", map[string]any{
			"certificateId": name, "certificateContent": base64.StdEncoding.EncodeToString(append(block("CERTIFICATE", cert.Certificate[0]), block("PRIVATE KEY", key)...)),
		})
	}
	c.Must(first, http.MethodPost, "/subscriptions/1/security", map[string]any{"authId": "oauth", "type": "OAUTH", "credentials": map[string]any{
		"tokenUrl": server.URL + "/token", "grantType": "client_credentials", "clientId": "id", "clientAuthMethod": model.TLSClientAuth,
	}})
	const profiles = 12 // spread over the nodes
	for i := range profiles {
		c.Must(first, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": fmt.Sprint("s", i), "events": []string{"DELIVERY"}, "profile": map[string]any{
				"profileId": fmt.Sprint("hook", i), "webhook": map[string]any{"notifyUrl": server.URL + "/in"}, "security": map[string]any{"authId": "oauth"},
				"clientCertificateId": names[i%2], "caCertificates": string(block("CERTIFICATE", ca.Certificate().Raw)),
			},
		})
	}
	for n := range int64(2) {
		round.Store(n)
		for _, tn := range c.Nodes { // a read brings the node up to date
			c.Must(tn, http.MethodGet, "/subscriptions/1/security/oauth", nil)
		}
		c.Must(first, http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("m-", n)))
		for got := 0; got < profiles; {
			if a := server.Next(t); a.Path == "/in" {
				got++
				if token, want := strings.TrimPrefix(a.Header.Get("Authorization"), "Bearer "), fmt.Sprint(a.Certificates[0].Subject.CommonName, "-", n); token != want {
					t.Errorf("the token %s, want %s", token, want)
				}
			}
		}
		if issued.Load() != 2*(n+1) {
			t.Errorf("%d tokens after round %d", issued.Load(), n)
		}
		c.Must(first, http.MethodPut, "/subscriptions/1/security/oauth", map[string]any{})
	}
}
