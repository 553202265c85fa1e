package setup_test

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/fsm/model"
)

// The authorities of a profile are typed or chosen as a file, and shown by subject
// and end. A form that is shown again never has a private key.
func TestProfiles_authorities(t *testing.T) {
	t.Parallel()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Shop & Root"}, NotBefore: fakeapi.Now.Add(-time.Hour), NotAfter: fakeapi.Now.Add(10 * 24 * time.Hour)}
	der, err := x509.CreateCertificate(nil, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))

	api, _ := fakeapi.WithShop()
	const update = "PUT /subscriptions/1/profiles/orders-hook"
	api.Set("GET /subscriptions/1/profiles/orders-hook", client.Profile{ProfileID: "orders-hook", Webhook: &client.Webhook{NotifyURL: "https://x.example"}, CACertificates: ca})
	api.Set(update, fakeapi.Created(client.Profile{ProfileID: "orders-hook"}))
	c := consoletest.New(t, api)
	page := consoletest.Get(t, c, "/profiles/orders-hook?tab=settings").Body.String()
	for _, s := range []string{"CN=Shop &amp; Root", "expires in 10 days"} {
		if !strings.Contains(page, s) {
			t.Errorf("the page lacks %s", s)
		}
	}
	consoletest.CheckPage(t, c, page)

	values := url.Values{"webhook.notifyUrl": {"https://x.example"}, "securityMode": {"none"}, setup.FieldCAs: {strings.ReplaceAll(ca, "\n", "\r\n")}}
	sent := func(want string) {
		t.Helper()
		var u client.ProfileUpdate
		calls := api.Seen(update)
		if err := json.Unmarshal([]byte(calls[len(calls)-1].Body), &u); err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(strings.TrimSpace(u.CACertificates.Value), "\r\n", "\n"); got != strings.TrimSpace(want) {
			t.Errorf("sent %q", got)
		}
	}
	consoletest.Post(t, c, "/profiles/orders-hook/edit", values)
	sent("") // they are stored already
	consoletest.PostFile(t, c, "/profiles/orders-hook/edit", values, setup.FieldCAFile, []byte("# next\n"+ca))
	sent("# next\n" + ca)
	consoletest.PostFile(t, c, "/profiles/orders-hook/edit", values, setup.FieldCAFile, der)
	sent(base64.StdEncoding.EncodeToString(der))

	api.Set(update, model.Invalid(setup.FieldCAs, "contains a private key"))
	for _, wrong := range []string{"-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----", "c2VjcmV0"} {
		res := consoletest.PostFile(t, c, "/profiles/orders-hook/edit", values, setup.FieldCAFile, []byte(wrong))
		body := res.Body.String()
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, "Contains a private key") || strings.Contains(body, "c2VjcmV0") || strings.Contains(body, base64.StdEncoding.EncodeToString([]byte(wrong))) {
			t.Errorf("%d\n%s", res.Code, body)
		}
	}
}
