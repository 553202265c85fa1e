//go:build browser

package e2e

import (
	"html/template"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

const northwindLogo = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><rect width="32" height="32" rx="8" fill="#0a4fd6"/><path d="M10 23V9l12 14V9" fill="none" stroke="#fff" stroke-width="3"/></svg>`

// A customer works in the portal inside a page of another site, in a browser that blocks third-party
// cookies.
//
// INV console-link-needs-click: a link opens by itself in that site's frame, and nowhere else.
func TestBrowser_portal(t *testing.T) {
	t.Parallel()
	site := func() string { // the nodes are at 127.0.0.1
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Cache-Control", "no-store") // or a page that was left would keep its frame
			_ = hostPage.Execute(w, r.URL.Query())      // a missing frame is noticed
		}))
		t.Cleanup(s.Close)
		return strings.Replace(s.URL, "127.0.0.1", "localhost", 1)
	}
	named, other, logo := site(), site(), filepath.Join(t.TempDir(), "logo.svg")
	if err := os.WriteFile(logo, []byte(northwindLogo), 0o600); err != nil {
		t.Fatal(err)
	}
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) {
		cfg.PortalName, cfg.PortalColor, cfg.PortalLogo, cfg.PortalFrameOrigin = "Northwind", "#0a4fd6", logo, []string{named}
	})
	addPortalAccount(c)
	declareTypes(c, "SHOP", []model.EventType{{Name: "invoice.paid", Description: "An invoice of <customer id> was **paid**.\n\n# Fields\n- `total`, in cents\n- see the [guide](https://example.com/guide)"}})
	portal := "http://" + c.Nodes[0].APIAddr() + "/portal"
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("thanks from Acme")) }))
	t.Cleanup(hook.Close)

	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	tab := chromium.Tab(t)
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	outside := tab.ByMouse(t)
	// framing opens a site's page around a link.
	framing := func(site, link, more string) (*browsertest.Tab, *browsertest.Hands) {
		t.Helper()
		outside.Go(site + "/?link=" + url.QueryEscape(link) + more)
		frame := tab.Frame(t, portal)
		return frame, frame.ByMouse(t)
	}
	const at = `document.readyState === "complete" && location.pathname.endsWith`

	link := portalLink(c, map[string]string{"returnUrl": named + "/"})
	_, u := framing(other, link, "")
	u.Until(`location.protocol === "chrome-error:"`)
	outside.Go(link)
	outside.Until(at + `("/open") && !document.querySelector(".door button").disabled`)

	frame, u := framing(named, link, "")
	u.See("Acme Ltd")
	u.Until(`(document.cookie = "plain=1; samesite=none; secure", !document.cookie.includes("plain"))`) // they are blocked
	u.Until(`document.querySelector(".logo").naturalWidth > 0 && getComputedStyle(document.querySelector(".primary")).backgroundColor === "rgb(10, 79, 214)"`)
	tab.LookAtFrame(t, frame, "portal-endpoints")
	u.Fill(`[name="webhook.notifyUrl"]`, hook.URL)
	u.Tick(`[value="SHOP *"]`)
	u.Press(".endpoint-form button.primary")
	u.See("was added")
	u.Press("#test button")
	u.See("thanks from Acme")
	u.Press("blf-theme button")
	u.Press(`.side a[href$="/events"]`)
	u.Until(at + `("/events") && document.documentElement.dataset.theme === "light"`)
	frame.Quiet(t, portal, "cookie")
	u.Press(".top .menu summary")
	u.Press(`form[action$="/sign-out"] button`)
	u.See("Your session has ended")
	u.Until(`document.querySelector("a[target=_top]").href === "` + named + `/"`)

	const embedded = `!document.querySelector("header, .side") && getComputedStyle(document.documentElement).colorScheme === "dark" && `
	link = portalLink(c, `{"embedded":true,"theme":"dark"}`) // it wins over the light one that was chosen
	frame, u = framing(named, link, "")
	u.Until(embedded + at + `("/endpoints")`)
	u.Press(`.portal-tabs a[href$="/event-catalogue"]`)
	u.Press(`main a[href$="event=invoice.paid"]`)
	u.See("An invoice of <customer id> was paid.")
	tab.LookAtFrame(t, frame, "portal-embedded")
	u.Until(`(window.old = true, location.reload(), true)`)
	u.Until(`!window.old && ` + embedded + at + `("/SHOP")`)
	u.Until(`(location.assign("` + link + `"), true)`) // as when the page around it is reloaded
	u.Until(embedded + at + `("/endpoints")`)
	if err := tab.As(tab.Ctx, browsertest.Narrow); err != nil {
		t.Fatal(err)
	}
	u.Until(`innerWidth < 400`)
	tab.LookAtFrame(t, frame, "portal-embedded-phone")
	u.Press(".portal-tabs summary")
	tab.LookAtFrame(t, frame, "portal-embedded-more")
	c.Must(c.Nodes[0], http.MethodDelete, acmePortalLinks+"/"+strings.Split(strings.TrimPrefix(link, portal+"/"), "/")[0], nil)
	u.Press(`.portal-tabs a[href$="/events"]`)
	u.Until(embedded + at + `("/open")`)
	u.See("Your session has ended")
	tab.LookAtFrame(t, frame, "portal-embedded-ended")

	_, u = framing(named, portalLink(c, `{}`), "&sandbox=allow-forms+allow-same-origin") // no scripts
	u.Press(".door button")
	u.See("Acme Ltd")
}

// hostPage is a platform's page around the link in its query.
var hostPage = template.Must(template.New("").Parse(`<!doctype html><html lang="en"><meta name="viewport" content="width=device-width, initial-scale=1"><title>Webhooks</title>
<body style="margin: 0; height: 100dvh; display: grid; grid-template-rows: auto 1fr"><h1>Your application</h1>
<iframe title="Webhooks" style="width: 100%; height: 100%; border: 0" src="{{.Get "link"}}"{{with .Get "sandbox"}} sandbox="{{.}}"{{end}}></iframe>`))
