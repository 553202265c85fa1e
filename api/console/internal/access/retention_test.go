package access_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

func TestAccounts_payloadRetention(t *testing.T) {
	t.Parallel()
	for value, sent := range map[string]string{"0": `{"payloadRetentionSeconds":0}`, "": `{"payloadRetentionSeconds":null}`} {
		a := client.Account{AccountID: "acme", PayloadRetentionSeconds: new(int64(90))}
		api := fakeapi.New().Set(fakeapi.AccountsRoute+"/acme", a).Set("PUT /accounts/1/accounts/acme", a)
		c := consoletest.New(t, api)
		if page := consoletest.Get(t, c, "/accounts/acme/edit").Body.String(); !strings.Contains(page, " selected>90 seconds<") {
			t.Errorf("the form lacks the stored retention:\n%s", page)
		}
		consoletest.Post(t, c, "/accounts/acme/edit", url.Values{access.RetentionField: {value}})
		if calls := api.Seen("PUT /accounts"); len(calls) != 1 || calls[0].Body != sent {
			t.Errorf("%q: %+v", value, calls)
		}
	}
}
