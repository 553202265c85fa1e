//go:build browser

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// pageReader follows the steps of the product page in the console. It knows no markup: it finds links,
// buttons and fields by the words on them, and unfolds the menu or section that they are in.
type pageReader struct {
	consoleUser
	t       *testing.T
	account string
	mutual  mutualHook
}

// markNext marks the element that has the words, or the summary that hides it. A field is named by its
// label, and a radio button or checkbox by the label around it.
const markNext = `((selector, words) => {
  document.querySelector("[data-next]")?.removeAttribute("data-next");
  const named = [...(document.querySelector("dialog[open]") || document).querySelectorAll(selector)]
    .filter(e => (e.getAttribute("aria-label") || e.textContent).replace(/ optional$/, "").trim() === words);
  const next = named.find(e => e.checkVisibility() && !e.matches(".unseen"))
    || named.map(e => e.closest("details:not([open])")?.querySelector("summary")).find(s => s?.checkVisibility());
  (next?.htmlFor ? next.control : next)?.setAttribute("data-next", "");
  return document.readyState === "complete" && !!next;
})(%q, %q)`

// find returns the selector of the visible element that has the words.
func (u pageReader) find(selector, words string) string {
	u.t.Helper()
	const next = "[data-next]"
	u.Until(fmt.Sprintf(markNext, selector, words))
	if u.holds(`document.querySelector("[data-next]").matches("summary")`) {
		u.Press(next)
		u.Until(fmt.Sprintf(markNext, selector, words) + ` && !document.querySelector("summary[data-next]")`)
	}
	return next
}

func (u pageReader) holds(js string) bool {
	u.t.Helper()
	yes, err := chromedp.Run(u.tab.Ctx, chromedp.Evaluate[bool](js))
	u.succeeds(err)
	return yes
}

// clicks a link or a button, and waits for the page or dialog that it leads to, which says each of texts.
func (u pageReader) clicks(words string, texts ...string) {
	u.t.Helper()
	u.Press(u.find("a, button", words))
	u.Until(`document.readyState === "complete" && !(document.querySelector("dialog[open]") || document).querySelector("[data-next]")`)
	for _, text := range texts {
		u.See(text)
	}
}

// looksAt has axe check the page. It takes a picture if BELFRY_WALKS names a directory.
func (u pageReader) looksAt(name string) {
	u.t.Helper()
	u.isSound()
	if dir := os.Getenv("BELFRY_WALKS"); dir != "" {
		picture, err := chromedp.Run(u.tab.Ctx, chromedp.CaptureScreenshot())
		u.succeeds(err)
		u.succeeds(os.WriteFile(filepath.Join(dir, fmt.Sprintf("product-%s-%s.png", name, filepath.Base(u.t.Name()))), picture, 0o600))
	}
}

func (u pageReader) types(label, text string) { u.t.Helper(); u.Fill(u.find("label", label), text) }
func (u pageReader) picks(label, text string) { u.t.Helper(); u.Choose(u.find("label", label), text) }
func (u pageReader) ticks(label string)       { u.t.Helper(); u.Tick(u.find("label", label)) }

// finds opens a list by the menu and searches it. One row is left, which has each of texts.
func (u pageReader) finds(list, search string, texts ...string) {
	u.t.Helper()
	u.Press(u.find(`nav[aria-label$="menu"] a, nav[aria-label="Main navigation"] a`, list))
	u.Until(`!document.querySelector("[data-next]")`)
	u.types("Search", search)
	u.Until(`document.querySelectorAll("#list tbody tr").length === 1`)
	row := strings.Join(strings.Fields(u.Text("#list tbody")), "") // long values are shown in two parts
	for _, text := range texts {
		if !strings.Contains(row, strings.ReplaceAll(text, " ", "")) {
			u.t.Errorf("%s: the row for %q lacks %q: %s", list, search, text, row)
		}
	}
}

// deletes searches for an object and deletes it.
func (u pageReader) deletes(list, id, title, kind string) {
	u.t.Helper()
	u.finds(list, id)
	u.clicks("Delete "+title, "to confirm")
	u.types("Confirmation", id)
	u.clicks("Delete "+kind, "The "+kind+" "+id+" was deleted")
}

// isRefused searches for an object, and is told that user keeps it from being deleted.
func (u pageReader) isRefused(list, id, user string) {
	u.t.Helper()
	u.finds(list, id)
	u.clicks("Delete "+id, "This action is not available")
	u.looksAt("refused-" + id)
	u.find("a", user)
	u.Press(u.find("a", "Back"))
}

// arrives posts an event and returns the request that the webhook gets for it.
func (u pageReader) arrives(hook *dispatchtest.Receiver, event string) dispatchtest.Arrival {
	u.t.Helper()
	u.c.Must(u.node, http.MethodPost, "/events/1/events", map[string]any{
		"accountId": u.account, "channel": "SMS", "event": event, "applicationId": "shop", "entityId": "europe", "resource": "ShopSender", "payload": map[string]any{},
	})
	return hook.Next(u.t)
}

// Every step in the web interface that the product page describes, on a desktop and on a phone, for
// each role of the manual that manages subscriptions. The other roles are offered what they may read.
//
//test:long
func TestBrowser_productPage(t *testing.T) { //nolint:tparallel // one tab at a time, each with a node
	t.Parallel()
	var chromium browsertest.Browser
	t.Cleanup(chromium.Close)
	for _, r := range append(documentedRoles(t), role{"reader", "acme", []string{"subscriptions:read"}}) {
		for name, look := range map[string]browsertest.Look{"desktop": browsertest.Wide, "phone": browsertest.Narrow} {
			t.Run(r.name+"/"+name, func(t *testing.T) {
				c, tab := nodetest.NewCluster(t, 1), chromium.Tab(t)
				addPortalAccount(c)
				u := pageReader{consoleUser{c: c, node: c.Nodes[0], hook: nodetest.NewHook(t), tab: tab, Hands: tab.ByMouse(t)}, t, r.account, newMutualHook(t)}
				u.hasOthers()
				u.succeeds(tab.As(tab.Ctx, look))
				u.Go(u.url() + "/console/")
				u.Fill("#f-key", keyOf(t, c, r)+"\r")
				u.at("/console/")
				switch {
				case slices.Contains(r.scopes, "subscriptions:manage"):
					u.createsSubscription()
					u.createsAuthentication()
					u.createsProfile()
					u.edits()
					u.usesCertificate()
					u.deletesAll()
				case slices.Contains(r.scopes, "subscriptions:read"):
					u.onlyReads()
				default:
					u.looksAt("overview")
					u.Until(`!document.querySelector('a:is([href*="/subscriptions"], [href*="/authentication"], [href*="/certificates"], [href*="/new-profile"], [href*="/new-subscription"])')`)
				}
				tab.Quiet(t, u.url())
			})
		}
	}
}

// hasOthers creates one object of each kind by the API: the lists show these too, and a search leaves them out.
func (u pageReader) hasOthers() {
	u.t.Helper()
	for path, body := range map[string]any{
		"certificates": clientUpload(u.t, "by-api", u.mutual.ca.Client(u.t, "other")),
		"subscription/EMAIL": `{"subscriptionId":"by-api","events":["OPEN"],"profile":{"profileId":"by-api","webhook":{"notifyUrl":"` + u.hook.URL + `/api"},
			"security":{"authId":"by-api","type":"BASIC","credentials":{"username":"u","password":"a password"}}}}`,
	} {
		if a := u.c.Do(u.node, http.MethodPost, "/subscriptions/1/"+path, body, "Belfry-Account", u.account); a.Status != http.StatusCreated {
			u.t.Fatal(a)
		}
	}
}

// createsSubscription with a new profile and a new authentication setting. It works at once.
func (u pageReader) createsSubscription() {
	u.t.Helper()
	u.finds("Subscriptions", "by-api", "Email", "open")
	u.clicks("New subscription")
	u.picks("Channel", "SMS")
	u.ticks("DELIVERY")
	u.types("Name", "Orders")
	u.types("Subscription ID", "orders")
	u.Fill(u.find("input", "Application"), "shop")
	u.Fill(u.find("input", "Entity"), "europe")
	u.types("Senders", "ShopSender")
	u.Tick(u.find(`label:has([name="profileMode"])`, "New"))
	u.types("Webhook URL", u.hook.URL+"/first")
	u.types("Profile ID", "first")
	u.Tick(u.find(`label:has([name$="securityMode"])`, "New"))
	u.types("Authentication ID", "inline")
	u.ticks("Basic: username and password")
	u.types("Username", "shop")
	u.types("Password", "secret")
	u.looksAt("new-subscription")
	u.clicks("Create subscription", "The subscription orders was created.")
	if got := u.arrives(u.hook, "DELIVERY"); got.Path != "/first" || got.Header.Get("Authorization") != "Basic c2hvcDpzZWNyZXQ=" {
		u.t.Errorf("the webhook got %s with %v", got.Path, got.Header)
	}
	u.finds("Subscriptions", "orders", "SMS", "delivery", "first", "application shop and entity europe", "ShopSender")
	u.looksAt("subscriptions")
	u.finds("Notification profiles", "first", "/first", "inline")
	u.looksAt("profiles")
	u.finds("Authentication", "inline", "BASIC")
	u.looksAt("authentication")
}

// createsAuthentication of each type by itself, from the open list.
func (u pageReader) createsAuthentication() {
	u.t.Helper()
	for _, tc := range []struct {
		id, choice, kind string
		fields           [][2]string
	}{
		{"login", "Basic: username and password", "BASIC", [][2]string{{"Username", "shop"}, {"Password", "secret"}}},
		{"signed", "HMAC: signed requests", "HMAC", [][2]string{{"Secret key", "a secret key"}}},
		{"token", "OAuth 2: access token", "OAUTH", [][2]string{{"Token URL", u.hook.URL + "/token"}, {"Client ID", "shop"}, {"Client secret", "secret"}}},
	} {
		u.clicks("New authentication setting")
		u.types("Authentication ID", tc.id)
		u.ticks(tc.choice)
		for _, f := range tc.fields {
			u.types(f[0], f[1])
		}
		u.clicks("Create authentication setting", "The authentication setting "+tc.id+" was created.")
		u.finds("Authentication", tc.id, tc.kind)
	}
}

// createsProfile with an existing authentication setting, and a subscription with that profile.
func (u pageReader) createsProfile() {
	u.t.Helper()
	u.finds("Notification profiles", "by-api", "/api")
	u.clicks("New profile")
	u.types("Profile ID", "second")
	u.types("Webhook URL", u.hook.URL+"/second")
	u.ticks("Existing")
	u.picks("Authentication setting", "signed")
	u.looksAt("new-profile")
	u.clicks("Create profile", "The profile second was created.")

	u.finds("Subscriptions", "orders")
	u.clicks("New subscription")
	u.picks("Channel", "SMS")
	u.ticks("CLICK")
	u.types("Subscription ID", "clicks")
	u.Tick(u.find(`label:has([name="profileMode"])`, "Existing"))
	u.picks("Profile", "second")
	u.clicks("Create subscription", "The subscription clicks was created.")
	if got := u.arrives(u.hook, "CLICK"); got.Path != "/second" || got.Header.Get("X-Ib-Hmac-Signature") == "" {
		u.t.Errorf("the webhook got %s with %v", got.Path, got.Header)
	}
	u.deletes("Subscriptions", "clicks", "clicks", "subscription")
}

// edits the events of a subscription, whose channel is fixed, the URL of its profile, and the type of
// that profile's authentication setting.
func (u pageReader) edits() {
	u.t.Helper()
	u.finds("Subscriptions", "orders")
	u.clicks("Edit Orders", "cannot be changed")
	u.ticks("DELIVERY")
	u.clicks("Save", "The subscription orders was saved.", "All events in this channel")

	u.finds("Notification profiles", "first")
	u.clicks("Edit first")
	u.types("Webhook URL", u.hook.URL+"/moved")
	u.clicks("Save", "The profile first was saved.")

	u.finds("Authentication", "inline")
	u.clicks("Edit inline")
	u.ticks("HMAC: signed requests")
	u.types("Secret key", "another key")
	u.looksAt("edit-authentication")
	u.clicks("Save", "The authentication setting inline was saved.")
	if got := u.arrives(u.hook, "CLICK"); got.Path != "/moved" || got.Header.Get("Authorization") != "" || got.Header.Get("X-Ib-Hmac-Signature") == "" {
		u.t.Errorf("the webhook got %s with %v", got.Path, got.Header)
	}
}

// usesCertificate uploads one, applies it to a profile and tests it. It can be deleted only after the
// profile has let go of it.
func (u pageReader) usesCertificate() {
	u.t.Helper()
	upload := func(label string, content []byte) {
		u.t.Helper()
		file := filepath.Join(u.t.TempDir(), "upload.pem")
		u.succeeds(os.WriteFile(file, content, 0o600))
		_, err := chromedp.Run(u.tab.Ctx, chromedp.SetUploadFiles(u.find("label", label), []string{file}))
		u.succeeds(err)
	}
	u.finds("Certificates", "by-api", "READY")
	u.clicks("Upload certificate")
	u.types("ID", "client")
	upload("Certificate file", clientFile(u.t, u.mutual.ca.Client(u.t, "shop")))
	u.clicks("Upload", "The certificate client was uploaded.")

	mutual := u.mutual.profile("first", "client")
	u.finds("Notification profiles", "first")
	u.clicks("Edit first")
	u.types("Webhook URL", mutual.Webhook.NotifyURL)
	u.picks("Client certificate", "client")
	upload("Or choose a file", []byte(mutual.CACertificates))
	u.clicks("Save", "The profile first was saved.")
	u.arrives(u.mutual.Receiver, "DELIVERY") // it accepts no connection without the certificate

	u.finds("Certificates", "client", "shop", "READY")
	u.looksAt("certificates")
	u.clicks("client")
	u.types("Webhook URL", mutual.Webhook.NotifyURL)
	u.clicks("Test", "Connection successful.")
	u.looksAt("certificate")

	u.isRefused("Certificates", "client", "first")
	u.finds("Notification profiles", "first")
	u.clicks("Edit first")
	u.picks("Client certificate", "None")
	u.clicks("Save", "The profile first was saved.")
	u.deletes("Certificates", "client", "client", "certificate")
}

// deletesAll in the only order that the hierarchy allows.
func (u pageReader) deletesAll() {
	u.t.Helper()
	u.isRefused("Authentication", "inline", "first")
	u.isRefused("Notification profiles", "first", "orders")
	u.deletes("Subscriptions", "orders", "Orders", "subscription")
	u.deletes("Notification profiles", "first", "first", "profile")
	u.deletes("Authentication", "inline", "inline", "authentication setting")
}

// onlyReads finds and opens an object of each kind, and is offered no change.
func (u pageReader) onlyReads() {
	u.t.Helper()
	const noChange = `!document.querySelector('main :is(a[href*="/new-"], a[href$="/edit"], a[href$="/delete"], form[method="post"] button:enabled)')`
	for _, list := range []string{"Subscriptions", "Notification profiles", "Authentication", "Certificates"} {
		u.finds(list, "by-api")
		u.Until(noChange)
		u.clicks("by-api")
		u.Until(noChange)
		u.looksAt("read-" + strings.Fields(list)[0])
	}
}
