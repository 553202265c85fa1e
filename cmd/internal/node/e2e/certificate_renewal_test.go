package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// mutualHook is a webhook that requires a client certificate of its authority.
type mutualHook struct {
	*dispatchtest.Receiver
	ca *dispatchtest.CA
}

func newMutualHook(t *testing.T) mutualHook {
	t.Helper()
	ca := dispatchtest.NewCA(t)
	return mutualHook{dispatchtest.New(t, dispatchtest.Options{TLS: &tls.Config{
		Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}, ClientCAs: ca.Pool, ClientAuth: tls.RequireAndVerifyClientCert,
	}}), ca}
}

// profile delivers to the webhook with a certificate.
func (h mutualHook) profile(id, certificate string) client.Profile {
	return client.Profile{
		ProfileID: id, Webhook: &client.Webhook{NotifyURL: h.URL + "/in"}, ClientCertificateID: certificate,
		CACertificates: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: h.ca.Certificate().Raw})),
	}
}

// clientFile is a certificate with its key in PEM form.
func clientFile(t *testing.T, c tls.Certificate) []byte {
	t.Helper()
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
}

func clientUpload(t *testing.T, id string, c tls.Certificate) client.NewCertificate {
	t.Helper()
	return client.NewCertificate{CertificateID: id, Content: base64.StdEncoding.EncodeToString(clientFile(t, c))}
}

// While three nodes deliver, the certificate is renewed again and again, and the old one deleted at
// once. Every event arrives, and no attempt fails.
func TestCluster_renewalUnderLoad(t *testing.T) {
	t.Parallel()
	const profiles, renewals = 6, 4
	c, hook := nodetest.NewCluster(t, 3), newMutualHook(t)
	var mu sync.Mutex
	byCertificate, delivered := map[string]int{}, 0
	hook.Always(dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		mu.Lock()
		defer mu.Unlock()
		n := strings.Count(string(a.Body), "messageId")
		byCertificate[a.Certificates[0].Subject.CommonName] += n
		delivered += n
		return dispatchtest.Answer{Delay: 20 * time.Millisecond} // so that requests are in flight
	}})
	arrived := func(certificate string) (with, all int) {
		mu.Lock()
		defer mu.Unlock()
		return byCertificate[certificate], delivered
	}
	c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/certificates", clientUpload(t, "c0", hook.ca.Client(t, "c0")))
	for i := range profiles {
		p := hook.profile(fmt.Sprint("p", i), "c0")
		c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", client.Subscription{SubscriptionID: p.ProfileID, Events: []client.EventName{}, Profile: p})
	}
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")

	var posted atomic.Int64
	var load sync.WaitGroup
	stop := make(chan struct{})
	finish := sync.OnceFunc(func() { close(stop); load.Wait() })
	defer finish()
	load.Go(func() {
		for tick := time.Tick(10 * time.Millisecond); ; <-tick {
			select {
			case <-stop:
				return
			default:
			}
			if c.Do(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("e", posted.Load()))).Status == http.StatusAccepted {
				posted.Add(1)
			}
		}
	})
	for i := range renewals + 1 {
		old, next, tn := fmt.Sprint("c", i), fmt.Sprint("c", i+1), c.Nodes[i%len(c.Nodes)]
		c.Eventually("deliveries with "+old, func() bool { with, _ := arrived(old); return with >= profiles })
		if i == renewals {
			break
		}
		c.Must(tn, http.MethodPost, "/subscriptions/1/certificates", clientUpload(t, next, hook.ca.Client(t, next)))
		path, body := "/accounts/1/certificates/"+old+"/renewal", map[string]string{"newCertificateId": next}
		if got := nodetest.Decode[client.RenewalTest](t, c.Must(tn, http.MethodPost, path+"-test", body)); !got.Passed() || len(got.Tests) != 1 || len(got.Tests[0].ProfileIDs) != profiles {
			t.Fatalf("the test of %s: %+v", next, got)
		}
		c.Must(tn, http.MethodPost, path, body)
		c.Must(tn, http.MethodDelete, "/subscriptions/1/certificates/"+old, nil)
	}
	finish()
	c.Eventually("every event has arrived", func() bool { _, all := arrived(""); return all >= profiles*int(posted.Load()) })
	working := 0
	for _, tn := range c.Nodes {
		for line := range strings.Lines(string(c.Must(tn, http.MethodGet, "/metrics", nil).Body)) {
			if strings.HasPrefix(line, "belfry_dispatch_attempts_total{") && !strings.HasSuffix(line, " 0\n") {
				working++
				if !strings.Contains(line, `"ok"`) {
					t.Errorf("%s: %s", tn.Config.NodeID, line)
				}
			}
		}
	}
	if working < 2 {
		t.Errorf("%d nodes have delivered: the test needs several", working)
	}

	// A token endpoint that knows its client by the certificate stops a renewal that the webhook accepts.
	tn, last := c.Nodes[0], fmt.Sprint("c", renewals)
	hook.On("/token", dispatchtest.Answer{By: func(a dispatchtest.Arrival) dispatchtest.Answer {
		if a.Certificates[0].Subject.CommonName != "registered" {
			return dispatchtest.Answer{Status: http.StatusUnauthorized, Body: []byte(`{"error":"invalid_client"}`)}
		}
		return dispatchtest.Answer{Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(`{"access_token":"t","token_type":"Bearer"}`)}
	}})
	p := hook.profile("oauth", last)
	p.Security = &client.Security{AuthID: "oauth", Type: "OAUTH", Credentials: &client.Credentials{TokenURL: hook.URL + "/token", GrantType: "client_credentials", ClientID: "c", ClientSecret: "s"}}
	c.Must(tn, http.MethodPost, "/subscriptions/1/profiles", p)
	for id, want := range map[string]string{"registered": "SUCCESS", "stranger": "FAIL"} {
		c.Must(tn, http.MethodPost, "/subscriptions/1/certificates", clientUpload(t, id, hook.ca.Client(t, id)))
		got := nodetest.Decode[client.RenewalTest](t, c.Must(tn, http.MethodPost, "/accounts/1/certificates/"+last+"/renewal-test", map[string]string{"newCertificateId": id}))
		if len(got.Tests) != 2 || got.Tests[0].ProfileIDs[0] != "oauth" || got.Tests[0].Result != want || got.Tests[1].Result != "SUCCESS" {
			t.Errorf("%s: %+v, want %s for the profile oauth", id, got, want)
		}
	}
}
