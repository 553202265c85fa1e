package console

import (
	"net/url"
	"testing"

	"example.com/belfry/api/client"
)

// A test may name a profile, and what there is to know of a success is shown.
func TestCertificates_connectionOfProfile(t *testing.T) {
	t.Parallel()
	const call = "POST /subscriptions/1/certificates/test/webhook"
	api, _ := setupAPI()
	api.set(call, client.ConnectionTest{CertificateID: "shop-client", WebhookURL: "https://x.example", Result: "SUCCESS", Hint: "It did <not> ask."})
	c := newConsole(t, api)
	body := post(t, c, "/certificates/shop-client", url.Values{"webhookUrl": {"https://x.example"}, "profileId": {"orders-hook"}}).Body.String()
	sameJSON(t, ranLast(t, api, call), `{"certificateId": "shop-client", "webhookUrl": "https://x.example", "profileId": "orders-hook"}`)
	holdsTexts(t, body, "Connection successful", "It did &lt;not&gt; ask.")
	checkPage(t, c, body)
}
