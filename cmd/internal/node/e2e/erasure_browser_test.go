//go:build browser

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// An administrator erases a person's events from a search, and one more from its page.
func TestBrowser_erasure(t *testing.T) {
	t.Parallel()
	const number = "+385987650432"
	u := atConsole(t)
	u.c.Must(u.node, http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme"}`)
	for id, to := range map[string]string{"sms-1": number, "sms-2": number, "sms-3": "+385987650433"} {
		u.c.Must(u.node, http.MethodPost, "/events/1/events?accountId=acme", map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"to": to}})
	}
	look := func(name, text string) {
		t.Helper()
		u.See(text)
		u.isSound()
		u.poses("erasure-" + name)
	}
	const start = `form[action^="/console/new-erasure"] button`
	u.Go(u.url() + "/console/events?account=acme&q=%2B" + number[1:])
	look("search", "Erase all events with this number")
	u.Press(start)
	look("confirm", "Erase 2 events in account acme?")
	u.Fill("#f-confirm", number+"\r")
	look("done", "2 events erased in account acme.")

	u.Go(u.url() + "/console/events/sms-3?account=acme")
	look("event", "+385987650433")
	u.Press(start)
	u.See("Erase 1 event in account acme?")
	u.Fill("#f-confirm", "erase\r")
	u.See("1 event erased in account acme.")
	u.Press(`.side a[href^="/console/events"]`)
	u.Press(`#views a[href^="/console/erasures"]`)
	u.See("A new one covers only the account acme.") // the page before it names the event too
	look("list", "Event sms-3")
	u.Press(`a[href^="/console/new-erasure"]`)
	look("new", "Only events of the account acme are erased.")

	u.c.Must(u.node, http.MethodPost, "/events/1/events?accountId=acme", map[string]any{"eventId": "sms-4", "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"customer": "cus_Q81xT1"}})
	file := filepath.Join(t.TempDir(), "people.csv")
	if err := os.WriteFile(file, []byte("\ufeff\"cus_Q81xT1\"\r\ncus_Z99yU2\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	u.Fill("#f-search", "ann@example.com")
	u.Press("form.card summary")
	_, err := chromedp.Run(u.tab.Ctx, chromedp.SetUploadFiles("#f-valueFile", []string{file}))
	u.succeeds(err)
	look("files", "File of values")
	u.Press("form.card button.primary")
	look("terms", "any of the 3 terms")
	u.See("sms-4")
	u.See("Numbers and addresses, line 1; Values (file), line 2.")
	u.Fill("#f-confirm", "erase\r")
	u.See("1 event erased in account acme.")

	u.Go(u.url() + "/console/accounts/acme/edit")
	u.Choose("#f-payloadRetentionSeconds", "Until delivered")
	look("retention", "Payload retention")
	u.Press("form.card button.primary")
	u.See("The account acme was saved.") // the form has the next text too
	look("account", "Until delivered")
	u.tab.Quiet(t, u.url())
}
