package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// httpsOnly is the policy of a node with --require-https, once it is on.
type httpsOnly struct{ on bool }

func (p *httpsOnly) CheckURL(raw string) error {
	if p.on && event.PlainHTTP(raw) {
		return model.Errorf(model.CodeInvalid, "must be an https URL").WithCause(event.ErrPlainHTTP)
	}
	return nil
}

// No request saves a new http URL, and one that is stored hinders no other change.
func TestRequireHTTPS(t *testing.T) {
	t.Parallel()
	const stored, other = "http://old.example/", "http://new.example/"
	hook := func(url string) string { return `"webhook":{"notifyUrl":"` + url + `"}` }
	oauth := func(id, url string) string {
		return `{"authId":"` + id + `","type":"OAUTH","credentials":{"grantType":"client_credentials","tokenUrl":"` + url + `"}}`
	}
	const configuration, dry = "/accounts/1/configuration", "/accounts/1/configuration?dryRun=true"
	policy := &httpsOnly{}
	h := apitest.New(t, func(o *api.Options) { o.StoredURLs = policy })
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+hook(stored)+`}`, 201)
	h.Must(t, "POST", apitest.Security, apitest.KeyManage, oauth("s", stored), 201)
	policy.on = true
	for _, c := range []struct{ method, path, body, refused string }{
		{"POST", apitest.Profiles, `{"profileId":"q",` + hook(stored) + `}`, "webhook.notifyUrl"},
		{"POST", apitest.Profiles, `{"profileId":"q",` + apitest.Hook + `,"security":` + oauth("t", stored) + `}`, "security.credentials.tokenUrl"},
		{"POST", apitest.SubsSMS, `{"subscriptionId":"x","events":["DELIVERY"],"profile":{"profileId":"q",` + hook(stored) + `}}`, "profile.webhook.notifyUrl"},
		{"POST", apitest.Security, oauth("t", stored), "credentials.tokenUrl"},
		{"PUT", apitest.Profiles + "/p", `{` + hook(other) + `}`, "webhook.notifyUrl"},
		{"PUT", apitest.Security + "/s", oauth("s", other), "credentials.tokenUrl"},
		{"PATCH", "/subscriptions/1/endpoints/p", `{"profile":{` + hook(other) + `}}`, "webhook.notifyUrl"},
		{"PUT", dry, `{"profiles":[{"profileId":"q",` + hook(stored) + `}]}`, "/profiles/0/webhook/notifyUrl"},
		{"PUT", configuration, `{"profiles":[{"profileId":"p",` + hook(other) + `}]}`, "/profiles/0/webhook/notifyUrl"},
		{"PUT", configuration, `{"securitySettings":[` + oauth("s", other) + `]}`, "/securitySettings/0/credentials/tokenUrl"},

		{"PUT", apitest.Profiles + "/p", `{"enabled":false}`, ""},
		{"PUT", apitest.Profiles + "/p", `{"description":"x",` + hook(stored) + `}`, ""},
		{"PUT", apitest.Security + "/s", oauth("s", stored), ""},
		{"PATCH", "/subscriptions/1/endpoints/p", `{"profile":{"description":"y",` + hook(stored) + `}}`, ""},
		{"PUT", dry, `{"profiles":[{"profileId":"p",` + hook(stored) + `}],"securitySettings":[` + oauth("s", stored) + `]}`, ""},
		{"PUT", apitest.Profiles + "/p", `{` + apitest.Hook + `}`, ""},
		{"PUT", apitest.Profiles + "/p", `{` + hook(stored) + `}`, "webhook.notifyUrl"},
		{"DELETE", apitest.Security + "/s", "", ""},
	} {
		if c.refused == "" {
			h.Must(t, c.method, c.path, apitest.KeyManage, c.body, 200)
		} else if got := h.Must(t, c.method, c.path, apitest.KeyManage, c.body, 400); !strings.Contains(got, c.refused) || !strings.Contains(got, "must be an https URL") {
			t.Errorf("%s %s %s: %s", c.method, c.path, c.body, got)
		}
	}
}
