package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// shopConfiguration has one object of every kind but certificates.
const shopConfiguration = `{
	"securitySettings":[{"authId":"s","type":"HMAC","credentials":{"algorithm":"HMAC_SHA_256","secretKey":"first-secret","headerName":"X-Sig"}}],
	"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"security":{"authId":"s"},"rateLimit":50,"headers":{"X-Api-Key":"k-4711","X-Shop":"1"}}],
	"subscriptions":[{"channel":"SMS","subscriptionId":"x","events":["DELIVERY"],"profile":{"profileId":"p"}}]}`

// apply sends a configuration and gives "action kind id [members]" of its changes.
func apply(t *testing.T, h *harness, query, body string) []string {
	t.Helper()
	return changesIn(t, h.must(t, http.MethodPut, configurationPath+query, keyManage, body, http.StatusOK))
}

func changesIn(t *testing.T, body string) []string {
	t.Helper()
	var out configurationOut
	if err := json.Unmarshal([]byte(body), &out); err != nil {
		t.Fatal(err)
	}
	value := func(raw json.RawMessage) (v any) {
		if err := json.Unmarshal(raw, &v); raw != nil && err != nil {
			t.Fatal(err)
		}
		return v
	}
	list := []string{}
	for _, c := range out.Changes {
		s := c.Action + " " + c.Kind + " " + c.ID
		for _, m := range c.Members {
			if m.Secret {
				s += fmt.Sprintf(" %s!", m.Member)
				continue
			}
			s += fmt.Sprintf(" %s:%v>%v", m.Member, value(m.Before), value(m.After))
		}
		list = append(list, s)
	}
	return list
}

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
	h := newHarness(t)
	all := []string{"create securitySettings s", "create profiles p", "create subscriptions x"}
	wantChanges(t, "dry run", apply(t, h, "?dryRun=true", shopConfiguration), all...)
	if _, err := h.config.Profile(accAcme, "p"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("a dry run has made a profile: %v", err)
	}
	wantChanges(t, "first", apply(t, h, "", shopConfiguration), all...)
	wantChanges(t, "again", apply(t, h, "", shopConfiguration))
	masked := strings.ReplaceAll(strings.ReplaceAll(shopConfiguration, "first-secret", model.SecretMask), "k-4711", model.SecretMask)
	wantChanges(t, "with masks", apply(t, h, "", masked))
	less := `{"securitySettings":[{"authId":"s","type":"HMAC","credentials":{"algorithm":"HMAC_SHA_256"}}],
		"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"headers":{"X-Api-Key":"k-4712"}}]}`
	wantChanges(t, "less", apply(t, h, "", less),
		"update securitySettings s credentials.headerName:X-Sig><nil>", "update profiles p headers.X-Api-Key! headers.X-Shop:1><nil> rateLimit:50><nil> security.authId:s><nil>")
	other := strings.Replace(less, `"HMAC_SHA_256"`, `"HMAC_SHA_256","secretKey":"second-secret"`, 1)
	wantChanges(t, "another secret", apply(t, h, "", other), "update securitySettings s credentials.secretKey!")
	if s, err := h.config.Security(accAcme, "s"); err != nil || string(s.Secrets[model.FieldSecretKey]) != sealedPrefix+"second-secret" {
		t.Errorf("stored: %v, %v", s.Secrets, err)
	}
}

// prune deletes what the configuration does not have, of the kinds it names.
func TestConfiguration_prune(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	apply(t, h, "", shopConfiguration)
	wantChanges(t, "other kinds stay", apply(t, h, "", `{"prune":["certificates"]}`))
	wantChanges(t, "one kind", apply(t, h, "", `{"prune":["subscriptions"]}`), "delete subscriptions x")
	h.must(t, http.MethodPut, configurationPath, keyManage, `{"profiles":[{"profileId":"p","webhook":{"notifyUrl":"https://hooks.shop.example/in"},"security":{"authId":"s"}}],"prune":["securitySettings","profiles"]}`, http.StatusConflict)
	wantChanges(t, "all that is left", apply(t, h, "", `{"profiles":[],"prune":["profiles","securitySettings"]}`), "delete profiles p", "delete securitySettings s")
	if _, err := h.config.Subscription(accOther, "SMS", "x"); model.CodeOf(err) != model.CodeNotFound {
		t.Error(err)
	}
}

// What was looked at in a dry run is what is applied, or nothing.
func TestConfiguration_changedSinceDryRun(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	apply(t, h, "", shopConfiguration)
	next := strings.Replace(shopConfiguration, `"rateLimit":50`, `"rateLimit":60`, 1)
	res := h.do(t, scenario{method: http.MethodPut, url: configurationPath + "?dryRun=true", key: keyManage, body: next})
	tag := map[string]string{headerIfMatch: res.Header().Get(headerETag)}
	h.must(t, http.MethodPut, profiles+"/p", keyManage, `{"windowSize":77}`, http.StatusOK)
	scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: next, header: tag, status: http.StatusPreconditionFailed, has: []string{"since the dry run"}}.on(t, h)
	res = h.do(t, scenario{method: http.MethodPut, url: configurationPath + "?dryRun=true", key: keyManage, body: next})
	tag[headerIfMatch] = res.Header().Get(headerETag)
	h.must(t, http.MethodPost, security, keyManage, `{"authId":"unrelated","type":"BASIC","credentials":{"username":"u","password":"p"}}`, http.StatusCreated)
	body := scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: next, header: tag, status: http.StatusOK}.on(t, h)
	wantChanges(t, "applied", changesIn(t, body), "update profiles p rateLimit:50>60 windowSize:77>20")
}

// Everything that is wrong is named, with its object.
func TestConfiguration_refused(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	apply(t, h, "", shopConfiguration)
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
		body := scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: tt.body, status: tt.status, has: tt.has}.on(t, h)
		if strings.Contains(body, "first-secret") {
			t.Errorf("%s: a secret is in the answer", tt.name)
		}
	}
	scenario{method: http.MethodPut, url: configurationPath, key: keyRead, body: `{}`, status: http.StatusForbidden}.on(t, h)
	wantChanges(t, "nothing has changed", apply(t, h, "", shopConfiguration))
}

// A configuration has at most 4 MiB.
func TestConfiguration_size(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	body := `{"prune":[]}`
	body += strings.Repeat(" ", MaxConfiguration-len(body))
	wantChanges(t, "at the limit", apply(t, h, "", body))
	scenario{method: http.MethodPut, url: configurationPath, key: keyManage, body: body + " ", status: http.StatusRequestEntityTooLarge, has: []string{"4194304 bytes"}}.on(t, h)
}

// A member that is added to profiles or credentials has its default in files that do not
// name it, too.
func TestConfiguration_everyMember(t *testing.T) {
	t.Parallel()
	kept := map[string]bool{ // secrets, and what belongs to them
		"Password": true, "SecretKey": true, "PreviousSecretKey": true, "PreviousUntil": true, "ClientSecret": true, "RefreshToken": true, "credentialsIn.Headers": true,
	}
	for _, whole := range []any{wholeProfile(profileIn{}, model.Profile{Disabled: true}), wholeCredentials(credentialsIn{})} {
		v := reflect.ValueOf(whole)
		for _, f := range reflect.VisibleFields(v.Type()) {
			if strings.HasPrefix(f.Type.Name(), "Opt[") && !kept[f.Name] && !kept[v.Type().Name()+"."+f.Name] && !v.FieldByIndex(f.Index).FieldByName("Set").Bool() {
				t.Errorf("%s.%s stays as it is stored when a file does not name it", v.Type().Name(), f.Name)
			}
		}
	}
}
