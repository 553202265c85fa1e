package subscriptions_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/subscriptions"
	"example.com/belfry/fsm/model"
)

// shopConfiguration has one object of every kind but certificates.
const shopConfiguration = `{
	"securitySettings":[{"authId":"s","type":"HMAC","credentials":{"algorithm":"HMAC_SHA_256","secretKey":"first-secret","headerName":"X-Sig"}}],
	"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"security":{"authId":"s"},"rateLimit":50,"headers":{"X-Api-Key":"k-4711","X-Shop":"1"}}],
	"subscriptions":[{"channel":"SMS","subscriptionId":"x","events":["DELIVERY"],"profile":{"profileId":"p"}}]}`

func wantChanges(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s:\ngot  %q\nwant %q", what, got, want)
	}
}

// A configuration makes what it has, and the same once more changes nothing. What a later
// one leaves out gets its default, but for secrets.
func TestConfiguration_applied(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	all := []string{"create securitySettings s", "create profiles p", "create subscriptions x"}
	wantChanges(t, "dry run", apitest.Apply(t, h, "?dryRun=true", shopConfiguration), all...)
	if _, err := h.Config.Profile(apitest.Acme, "p"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("a dry run has made a profile: %v", err)
	}
	wantChanges(t, "first", apitest.Apply(t, h, "", shopConfiguration), all...)
	wantChanges(t, "again", apitest.Apply(t, h, "", shopConfiguration))
	masked := strings.ReplaceAll(strings.ReplaceAll(shopConfiguration, "first-secret", model.SecretMask), "k-4711", model.SecretMask)
	wantChanges(t, "with masks", apitest.Apply(t, h, "", masked))
	less := `{"securitySettings":[{"authId":"s","type":"HMAC","credentials":{"algorithm":"HMAC_SHA_256"}}],
		"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"headers":{"X-Api-Key":"k-4712"}}]}`
	wantChanges(t, "less", apitest.Apply(t, h, "", less),
		"update securitySettings s credentials.headerName:X-Sig><nil>", "update profiles p headers.X-Api-Key! headers.X-Shop:1><nil> rateLimit:50><nil> security.authId:s><nil>")
	other := strings.Replace(less, `"HMAC_SHA_256"`, `"HMAC_SHA_256","secretKey":"second-secret"`, 1)
	wantChanges(t, "another secret", apitest.Apply(t, h, "", other), "update securitySettings s credentials.secretKey!")
	if s, err := h.Config.Security(apitest.Acme, "s"); err != nil || string(s.Secrets[model.FieldSecretKey]) != apitest.SealedPrefix+"second-secret" {
		t.Errorf("stored: %v, %v", s.Secrets, err)
	}
}

// prune deletes what the configuration does not have, of the kinds it names.
func TestConfiguration_prune(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	apitest.Apply(t, h, "", shopConfiguration)
	wantChanges(t, "other kinds stay", apitest.Apply(t, h, "", `{"prune":["certificates"]}`))
	wantChanges(t, "one kind", apitest.Apply(t, h, "", `{"prune":["subscriptions"]}`), "delete subscriptions x")
	h.Must(t, http.MethodPut, apitest.ConfigurationPath, apitest.KeyManage, `{"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"security":{"authId":"s"}}],"prune":["securitySettings","profiles"]}`, http.StatusConflict)
	wantChanges(t, "all that is left", apitest.Apply(t, h, "", `{"profiles":[],"prune":["profiles","securitySettings"]}`), "delete profiles p", "delete securitySettings s")
	if _, err := h.Config.Subscription(apitest.Other, "SMS", "x"); model.CodeOf(err) != model.CodeNotFound {
		t.Error(err)
	}
}

// What was looked at in a dry run is what is applied, or nothing.
func TestConfiguration_changedSinceDryRun(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	apitest.Apply(t, h, "", shopConfiguration)
	next := strings.Replace(shopConfiguration, `"rateLimit":50`, `"rateLimit":60`, 1)
	res := h.Do(t, apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath + "?dryRun=true", Key: apitest.KeyManage, Body: next})
	tag := map[string]string{apitest.HeaderIfMatch: res.Header().Get(apitest.HeaderETag)}
	h.Must(t, http.MethodPut, apitest.Profiles+"/p", apitest.KeyManage, `{"windowSize":77}`, http.StatusOK)
	apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: next, Header: tag, Status: http.StatusPreconditionFailed, Has: []string{"since the dry run"}}.On(t, h)
	res = h.Do(t, apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath + "?dryRun=true", Key: apitest.KeyManage, Body: next})
	tag[apitest.HeaderIfMatch] = res.Header().Get(apitest.HeaderETag)
	h.Must(t, http.MethodPost, apitest.Security, apitest.KeyManage, `{"authId":"unrelated","type":"BASIC","credentials":{"username":"u","password":"p"}}`, http.StatusCreated)
	body := apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: next, Header: tag, Status: http.StatusOK}.On(t, h)
	wantChanges(t, "applied", apitest.ChangesIn(t, body), "update profiles p rateLimit:50>60 windowSize:77>20")
}

// Everything that is wrong is named, with its object.
func TestConfiguration_refused(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	apitest.Apply(t, h, "", shopConfiguration)
	for _, tt := range []struct {
		name, body string
		status     int
		has        []string
	}{
		{"all at once", `{"securitySettings":[{"authId":"s","type":"NONE"},{"authId":"new","type":"BASIC","credentials":{"username":"u","password":"********"}}],
			"profiles":[{"profileId":"p"},{"profileId":"q","webhook":{"notifyUrl":"ftp://x"},"headers":{"X-Api-Key":"********"}},{"profileId":"p","webhook":{"notifyUrl":"https://x.example/"}},
			{"profileId":"r","webhook":{"notifyUrl":"https://x.example/"},"security":{"authId":"t","type":"BASIC"}}],
			"subscriptions":[{"channel":"sms","subscriptionId":"a","events":[],"profile":{"profileId":"p"}},{"channel":"SMS","subscriptionId":"b/c","events":[],"profile":{"profileId":"p"}},
			{"channel":"SMS","subscriptionId":"d","events":["SEEN"],"profile":{"profileId":"p"}}],
			"certificates":[{"certificateId":"c"}],"prune":["users"]}`, 400, []string{
			`/securitySettings/0/type`, `/securitySettings/1/credentials/password","detail":"is a masked value`, `/profiles/0/webhook/notifyUrl`, `/profiles/1/webhook/notifyUrl`, `/profiles/1/headers/X-Api-Key`,
			`/profiles/2/profileId","detail":"is a duplicate of profiles[0]`, `/profiles/3/security","detail":"must contain only authId`, `/subscriptions/0/channel`, `/subscriptions/1/subscriptionId`,
			`/subscriptions/2/events/0","detail":"is not an event of this channel; valid events:`, `/certificates/0/certificateContent","detail":"must not be empty: there is no certificate c yet`, `/prune/0`,
		}},
		{"unknown member", `{"profiles":[{"profileId":"p","webhok":{}}]}`, 400, []string{`/profiles/0/webhok","detail":"is not a known field`}},
		{"unknown profile", `{"subscriptions":[{"channel":"SMS","subscriptionId":"a","events":[],"profile":{"profileId":"none"}}]}`, 400, []string{`/subscriptions/0","detail"`, "profile.profileId: this id is unknown"}},
	} {
		body := apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: tt.body, Status: tt.status, Has: tt.has}.On(t, h)
		if strings.Contains(body, "first-secret") {
			t.Errorf("%s: a secret is in the answer", tt.name)
		}
	}
	apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyRead, Body: `{}`, Status: http.StatusForbidden}.On(t, h)
	wantChanges(t, "nothing has changed", apitest.Apply(t, h, "", shopConfiguration))
}

// A configuration has at most 4 MiB.
func TestConfiguration_size(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	body := `{"prune":[]}`
	body += strings.Repeat(" ", subscriptions.MaxConfiguration-len(body))
	wantChanges(t, "at the limit", apitest.Apply(t, h, "", body))
	apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: body + " ", Status: http.StatusRequestEntityTooLarge, Has: []string{"4194304 bytes"}}.On(t, h)
}
