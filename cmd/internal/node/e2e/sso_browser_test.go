//go:build browser

package e2e

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/security"
	"github.com/chromedp/chromedp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console"
	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// staffBrowser is a browser of its own, which accepts the certificates of the test.
func staffBrowser(t *testing.T, c *nodetest.Cluster) consoleUser {
	t.Helper()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	tab := chromium.Tab(t)
	if _, err := chromedp.Call(tab.Ctx, security.SetIgnoreCertificateErrors, security.SetIgnoreCertificateErrorsParams{Ignore: true}); err != nil {
		t.Fatal(err)
	}
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	return consoleUser{c: c, tab: tab, Hands: tab.ByMouse(t)}
}

// forgetsEverybody makes the browser that of the next person.
func (u consoleUser) forgetsEverybody(t *testing.T) {
	t.Helper()
	if _, err := chromedp.Call(u.tab.Ctx, network.ClearBrowserCookies, struct{}{}); err != nil {
		t.Fatal(err)
	}
}

// attemptsBegun reports whether a node has begun a sign-in.
func attemptsBegun(c *nodetest.Cluster, n *nodetest.Node) bool {
	return strings.Contains(c.Must(n, http.MethodGet, "/metrics", nil).String(), `route="/auth/1/oidc/attempt"`)
}

// Staff sign in at real providers, with the manual's rules, to three nodes behind the manual's nginx.
func TestBrowser_singleSignOn(t *testing.T) {
	t.Parallel()
	for name, p := range realProviders {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, program := range []string{"nginx", "oidc", "glewlwyd"} { // before any server's time runs
				installed(t, program)
			}
			front := dispatchtest.ReserveAddress(t)
			site, ca := newProviderSite(t, "https://"+front+console.SignInCallback)
			secret, rules := site.files.File("secret", staffSecret+"\n"), site.files.File("rules.yaml", manualRules(t))
			c := nodetest.NewCluster(t, 3, func(cfg *config.Config) {
				cfg.OIDCIssuer, cfg.OIDCClientID, cfg.OIDCClientSecretFile, cfg.OIDCConsoleURL = site.origin()+p.issuerPath, "belfry", secret, "https://"+front
				cfg.OIDCRules, cfg.OIDCScope, cfg.OIDCCA, cfg.OIDCOnly, cfg.TrustedProxy = rules, p.scopes, ca, true, []string{"127.0.0.1/32"}
			})
			u := staffBrowser(t, c)
			p.start(t, c, site)
			startProxyAt(t, front, c.Nodes)
			c.Eventually("nginx listens", func() bool { return listens(t, front) })
			at := func(path string) string { return "https://" + front + console.Prefix + path }
			toProvider := func(path string) {
				u.Go(at(path))
				u.Press("#sso")
				u.Visible("#loginbut")
			}

			u.Go(at("/"))
			u.keepsPictures(t, name+"-1-sign-in")
			toProvider("/users")
			first := slices.IndexFunc(c.Nodes, func(n *nodetest.Node) bool { return attemptsBegun(c, n) })
			c.Stop(c.Nodes[first])
			other := c.Nodes[(first+1)%3]
			c.Must(other, http.MethodPut, "/accounts/1/accounts/default", map[string]any{"name": "Has a leader"})
			p.logIn(u.Hands, "ana")
			u.at("/console/users")
			u.Until(`document.querySelector(".who").textContent === "` + p.ana + `"`)
			u.keepsPictures(t, name+"-2-users")
			used := u.tab.Requests()[slices.IndexFunc(u.tab.Requests(), func(r string) bool { return strings.HasPrefix(r, site.redirect+"?") })]

			u.Go(at("/new-key"))
			u.Fill("#f-name", "of ana")
			u.Tick(`input[value="events:read"]`)
			u.Press("main form button.primary")
			u.See("blf_")
			ana := nodetest.Decode[client.Page[client.User]](t, c.Must(other, http.MethodGet, "/accounts/1/accounts/default/users", nil)).Results[0]
			u.Go(at("/users/" + ana.Username + "/delete"))
			u.See("of ana")
			u.keepsPictures(t, name+"-3-delete")
			u.Go(at("/users/" + ana.Username))
			u.keepsPictures(t, name+"-4-user")
			u.Go(at("/audit"))
			u.See("user signin")
			u.keepsPictures(t, name+"-5-audit")

			// Her code, with the state of another browser's attempt.
			u.forgetsEverybody(t)
			u.Go(used)
			u.See("was begun in another browser")
			toProvider("/")
			u.Go(strings.Replace(used, lastState(t, []string{used}), lastState(t, u.tab.Requests()), 1))
			u.See("refused the code")

			toProvider("/")
			p.logIn(u.Hands, "eve")
			u.See("does not say that the email address is verified")
			u.keepsPictures(t, name+"-6-refused")

			u.forgetsEverybody(t)
			c.Must(other, http.MethodPut, "/accounts/1/accounts/default/users/"+ana.Username, map[string]any{"disabled": true})
			toProvider("/")
			p.logIn(u.Hands, "ana")
			u.See("Your user is disabled")
			u.Go(at("/users"))
			u.at("/console/sign-in")
			if log := c.Log.String(); strings.Contains(log, "CANARY") || !strings.Contains(log, ana.Username) {
				t.Error("the log has the client secret, or does not name the disabled user")
			}
			for _, r := range u.tab.Requests() {
				if !strings.HasPrefix(r, site.origin()) && !strings.HasPrefix(r, "https://"+front) && !strings.HasPrefix(r, "data:") {
					t.Errorf("the browser asked for %s", r)
				}
			}
		})
	}
}

// lastState returns the parameter state of the last address that has one.
func lastState(t *testing.T, addresses []string) string {
	t.Helper()
	for _, a := range slices.Backward(addresses) {
		if u, err := url.Parse(a); err == nil && u.Query().Has("state") {
			return u.Query().Get("state")
		}
	}
	t.Fatal("no address has a state")
	return ""
}

func listens(t *testing.T, address string) bool {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	return err == nil && conn.Close() == nil
}
