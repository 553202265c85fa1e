//go:build browser

package node

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/config"
)

const northwindLogo = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><rect width="32" height="32" rx="8" fill="#0a4fd6"/><path d="M10 23V9l12 14V9" fill="none" stroke="#fff" stroke-width="3"/></svg>`

// A customer works in the portal inside the example page of the manual, which is on another site, in a
// browser that blocks third-party cookies. A site that is not named cannot show it.
func TestBrowser_portal(t *testing.T) {
	t.Parallel()
	var c *testCluster
	platform := http.NewServeMux()
	platform.Handle("GET /", http.FileServer(http.Dir("../../../docs/examples")))
	platform.HandleFunc("POST /portal-link", func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(c.must(c.nodes[0], http.MethodPost, acmePortalLinks, map[string]string{"returnUrl": "http://" + r.Host + "/"}).body)
	})
	site := func() string { // the nodes are at 127.0.0.1
		s := httptest.NewServer(platform)
		t.Cleanup(s.Close)
		return strings.Replace(s.URL, "127.0.0.1", "localhost", 1)
	}
	named, other, logo := site(), site(), filepath.Join(t.TempDir(), "logo.svg")
	if err := os.WriteFile(logo, []byte(northwindLogo), 0o600); err != nil {
		t.Fatal(err)
	}
	c = newTestCluster(t, 1, func(cfg *config.Config) {
		cfg.PortalName, cfg.PortalColor, cfg.PortalLogo, cfg.PortalFrameOrigin = "Northwind", "#0a4fd6", logo, []string{named}
	})
	c.addPortalAccount()
	portal := "http://" + c.nodes[0].APIAddr() + "/portal"
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("thanks from Acme")) }))
	t.Cleanup(hook.Close)

	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	tab := chromium.Tab(t)
	if err := tab.As(tab.Ctx, browsertest.Wide); err != nil {
		t.Fatal(err)
	}
	outside := tab.ByMouse(t)
	outside.Go(named + "/portal.html")
	frame := tab.Frame(t, portal)
	u := frame.ByMouse(t)
	u.See("Northwind")
	u.Until(`(document.cookie = "plain=1; samesite=none; secure", !document.cookie.includes("plain"))`) // they are blocked
	u.Until(`document.querySelector(".logo").naturalWidth > 0 && getComputedStyle(document.querySelector(".primary")).backgroundColor === "rgb(10, 79, 214)"`)
	lookAtPortal(t, tab, frame, "door")
	u.Press("button.primary")
	u.See("Acme Ltd")
	lookAtPortal(t, tab, frame, "endpoints")

	u.Press(".side .advanced > summary")
	u.Press(`.side a[href$="/profiles"]`)
	u.Until(`location.pathname.endsWith("/profiles") && document.readyState === "complete"`)
	u.Press(`main a[href$="/new-profile"]`)
	u.See("Webhook URL")
	u.Fill(`[name="webhook.notifyUrl"]`, hook.URL)
	u.Fill(`[name="profileId"]`, "orders\r")
	u.See("was created")
	lookAtPortal(t, tab, frame, "profile")
	u.Press(`main a[href$="/orders/test"]`)
	u.Until(`location.pathname.endsWith("/test") && document.readyState === "complete"`)
	u.Press(`main form[method="post"] button.primary`)
	u.See("thanks from Acme")
	u.Press("blf-theme button")
	u.Press(`.side a[href$="/events"]`)
	u.Until(`location.pathname.endsWith("/events") && document.readyState === "complete" && document.documentElement.dataset.theme === "light"`)
	frame.Quiet(t, portal, "cookie")

	u.Press(".top .menu summary")
	u.Press(`form[action$="/sign-out"] button`)
	u.See("Your session has ended")
	u.Until(`document.querySelector("a[target=_top]").href === "` + named + `/"`)

	outside.Go(other + "/portal.html")
	tab.Frame(t, portal).ByMouse(t).Until(`location.protocol === "chrome-error:"`)
}

// lookAtPortal has axe look at the frame, and with BELFRY_SCREENSHOTS takes pictures of the tab around it.
func lookAtPortal(t *testing.T, tab, frame *browsertest.Tab, name string) {
	t.Helper()
	if flaws, err := frame.Flaws(frame.Ctx, browsertest.AllRules); err != nil || len(flaws) > 0 {
		t.Errorf("%s: %v %v", name, flaws, err)
	}
	dir := os.Getenv("BELFRY_SCREENSHOTS")
	if dir == "" {
		return
	}
	picture, err := chromedp.Run(tab.Ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "portal-"+name+".png"), picture, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
