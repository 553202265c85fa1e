//go:build browser

package e2e

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// An expired certificate is renewed from the page of its profile: in the console, where a wrong file
// is stopped first, and by a customer in the portal, who moves the profiles in spite of a failed test.
func TestBrowser_renewal(t *testing.T) {
	t.Parallel()
	u, hook := atConsole(t), newMutualHook(t)
	addPortalAccount(u.c)
	expired := hook.ca.Issue(t, &x509.Certificate{Subject: pkix.Name{CommonName: "shop"}, NotBefore: time.Now().Add(-72 * time.Hour), NotAfter: time.Now().Add(-time.Hour)})
	for _, account := range []string{"default", "acme"} {
		create := func(kind string, body any) {
			if a := u.c.Do(u.node, http.MethodPost, "/subscriptions/1/"+kind, body, "Belfry-Account", account); a.Status != http.StatusCreated {
				t.Fatal(a)
			}
		}
		create("certificates", clientUpload(t, "shop", expired))
		create("profiles", hook.profile("orders", "shop"))
		create("profiles", hook.profile("refunds", "shop"))
		if account == "acme" {
			create("profiles", client.Profile{ProfileID: "plain", Webhook: &client.Webhook{NotifyURL: u.hook.URL}, ClientCertificateID: "shop"})
		}
	}
	list := "profiles"
	renew := func(id string, ca *dispatchtest.CA, outcome string) {
		t.Helper()
		u.Press(`.side a[href$="/` + list + `"]`)
		u.Until(`document.querySelector("tbody .tag.bad")?.textContent === "certificate expired"`)
		u.poses("renewal-" + id + "-profiles")
		u.Press(`tbody th a[href$="/` + list + `/orders"]`)
		u.See("shop has expired")
		u.poses("renewal-" + id + "-profile")
		u.Press(`main a[href$="/shop/renew"]`)
		u.See("Affected " + list)
		u.poses("renewal-" + id + "-form")
		file := filepath.Join(t.TempDir(), "client.pem")
		u.succeeds(os.WriteFile(file, clientFile(t, ca.Client(t, id)), 0o600))
		u.Fill("#f-certificateId", id)
		_, err := chromedp.Run(u.tab.Ctx, chromedp.SetUploadFiles("#f-file", []string{file}))
		u.succeeds(err)
		u.Press("main form button.primary")
		u.See(outcome)
		u.isSound()
		u.poses("renewal-" + id + "-result")
	}
	deleteIt := func(id string) {
		t.Helper()
		u.Press(`main a[href$="/` + id + `/delete"]`)
		u.Fill("dialog #f-confirm", id+"\r")
		u.See("The certificate " + id + " was deleted")
	}

	renew("foreign", dispatchtest.NewCA(t), "No profiles were moved")
	deleteIt("foreign")
	renew("next", hook.ca, "2 profiles were moved to next")
	u.Until(`!document.querySelector("#state").textContent.includes("has expired")`) // nothing uses it
	deleteIt("shop")

	u.Go(nodetest.Decode[struct{ URL string }](t, u.c.Must(u.node, http.MethodPost, acmePortalLinks, map[string]string{})).URL)
	u.Press("button.primary")
	u.See("Acme Ltd")
	u.See("certificate expired")
	u.Press(`tbody th a[href$="/endpoints/orders"]`)
	u.See("shop has expired")
	list = "endpoints"
	renew("customer", hook.ca, "did not pass the test for 1 endpoint")
	if text := strings.ToLower(u.Text("main")); strings.Contains(text, "node") || strings.Contains(text, "cluster") {
		t.Errorf("the portal says:\n%s", text)
	}
	u.Press(`button[name="anyway"]`)
	u.See("3 endpoints were moved to customer")
	u.poses("renewal-customer-anyway")
	deleteIt("shop")
	u.poses("renewal-customer-certificates")
}
