package setup_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// The ids that are shown are those that are saved. They stay in the form only if the
// objects may exist.
func TestProposals_ofASubscription(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	typed := url.Values{
		"channel": {"SMS"}, "name": {"Orders (SMS)"}, "profileMode": {"new"}, "profile.webhook.notifyUrl": {"https://shop.example/token"},
		"profile.securityMode": {"new"}, "profile.security.type": {"HMAC"},
	}
	fakeapi.SameJSON(t, consoletest.Post(t, c, "/new-subscription/ids", typed).Body.String(), `{"subscriptionId":"orders-sms-2","profile.profileId":"shop-example","profile.security.authId":"shop-example-hmac"}`)
	const route = "POST /subscriptions/1/subscription/SMS"
	for code, want := range map[model.Code]bool{model.CodeInvalid: false, model.CodeUnknownOutcome: true} {
		api.Set(route, model.Errorf(code, "no"))
		if got := strings.Contains(consoletest.Post(t, c, "/new-subscription", typed).Body.String(), `value="orders-sms-2"`); got != want {
			t.Errorf("%s: the id stays: %v, want %v", code, got, want)
		}
	}
	consoletest.HasTexts(t, api.Seen(route)[0].Body, `"orders-sms-2"`, `"shop-example"`, `"shop-example-hmac"`)
}
