package setup_test

import (
	"net/url"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// A test may name a profile, and what there is to know of a success is shown.
func TestCertificates_connectionOfProfile(t *testing.T) {
	t.Parallel()
	const call = "POST /subscriptions/1/certificates/test/webhook"
	api, _ := fakeapi.WithShop()
	api.Set(call, client.ConnectionTest{CertificateID: "shop-client", WebhookURL: "https://x.example", Result: "SUCCESS", Hint: "It did <not> ask."})
	c := consoletest.New(t, api)
	body := consoletest.Post(t, c, "/certificates/shop-client", url.Values{"webhookUrl": {"https://x.example"}, "profileId": {"orders-hook"}}).Body.String()
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, call), `{"certificateId": "shop-client", "webhookUrl": "https://x.example", "profileId": "orders-hook"}`)
	consoletest.HasTexts(t, body, "Connection successful", "It did &lt;not&gt; ask.")
	consoletest.CheckPage(t, c, body)
}
