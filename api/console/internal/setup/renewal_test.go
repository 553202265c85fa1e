package setup_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/fsm/model"
)

const (
	renewalScreen = "/certificates/shop-client/renew"
	renewalRoute  = "POST /accounts/1/certificates/shop-client/renewal"
	uploadRoute   = "POST /subscriptions/1/certificates"
)

// withProblem is the shop, in which the certificate of orders-hook cannot work.
func withProblem(p model.CertificateProblem) func(*fakeapi.API) {
	a := fakeapi.Shop()
	a.Profiles[0].ClientCertificateProblem = p
	return a.Behind
}

func renewalFixtures() []consoletest.Fixture {
	const profile, renew = "/profiles/orders-hook", `href="/console` + renewalScreen
	fingerprint := fakeapi.CertificateNamed("", "", 0, 0).SHA256Fingerprint
	return []consoletest.Fixture{
		{Screen: "/certificates/{id}/renew", Path: renewalScreen, Kind: "one", API: fakeapi.Shop().Behind, Want: []string{`value="shop-client-2026-11-26"`, "orders-hook", fingerprint}},
		{Screen: "/certificates/{id}/renew", Path: "/certificates/shop-client-2025/renew", Kind: "dated", API: fakeapi.Shop().Behind, Want: []string{`value="shop-client-2026-11-26"`}},
		{Screen: "/certificates/{id}", Path: "/certificates/shop-client", Kind: "fingerprint", API: fakeapi.Shop().Behind, Want: []string{fingerprint, renew}},
		{Screen: "/certificates/{id}", Path: "/certificates/shop-client-2025", Kind: "unused", API: fakeapi.Shop().Behind, Want: []string{"expired 35 days ago"}, Not: []string{`class="tag bad"`}},
		{Screen: "/certificates", Path: "/certificates", Kind: "unused", API: fakeapi.Shop().Behind, Want: []string{fingerprint, renew, "not in use"}, Not: []string{`class="tag bad"`}},
		{Screen: "/profiles/{id}", Path: profile, Kind: "expired", API: withProblem(model.ProblemExpired), Want: []string{"shop-client has expired", renew}},
		{Screen: "/profiles/{id}", Path: profile, Kind: "early", API: withProblem(model.ProblemNotYetValid), Want: []string{"is not valid yet"}},
		{Screen: "/profiles/{id}", Path: profile, Kind: "http", API: withProblem(model.ProblemHTTP), Want: []string{"use an https URL"}, Not: []string{renew}},
		{Screen: "/profiles", Path: "/profiles", Kind: "expired", API: withProblem(model.ProblemExpired), Want: []string{"certificate </span>expired<"}},
		{Screen: "/profiles", Path: "/profiles", Kind: "early", API: withProblem(model.ProblemNotYetValid), Want: []string{"certificate </span>not yet valid<"}},
		{Screen: "/profiles", Path: "/profiles", Kind: "http", API: withProblem(model.ProblemHTTP), Want: []string{"certificate </span>requires HTTPS<"}},
	}
}

func TestRenewal(t *testing.T) {
	t.Parallel()
	passed := client.RenewalTest{Result: "SUCCESS", Tests: []client.RenewalConnection{{WebhookURL: "https://a.example/", Result: "SUCCESS", ProfileIDs: strings.Fields("a b c d e f g")}}}
	failed := fakeapi.Tagged{Tag: `"tested"`, V: client.RenewalTest{Result: "FAIL", Tests: append([]client.RenewalConnection{
		{WebhookURL: "https://b.example/", Result: "FAIL", ProfileIDs: []string{"x", "y"}, FailReasons: []string{"unknown <authority>"}, Hint: "send the chain"},
	}, passed.Tests...)}}
	moved := client.MovedProfiles{ProfileIDs: []string{"a", "b"}}
	upload := url.Values{"certificateId": {"partner"}, "certificateContent": {"-----BEGIN canary"}, "passphrase": {"canary"}}
	named, anyway := url.Values{setup.FieldNewCertificate: {"partner"}}, url.Values{setup.FieldNewCertificate: {"partner"}, setup.FieldAnyway: {`"tested"`}}
	const deleteOld = "Delete old certificate"
	for name, tc := range map[string]struct {
		form               url.Values
		upload, test, move any
		// calls are uploads, tests and moves.
		calls [3]int
		want  []string
	}{
		"passed":         {upload, nil, passed, moved, [3]int{1, 1, 1}, []string{"2 profiles were moved", "and 2 more", deleteOld}},
		"failed":         {upload, nil, failed, moved, [3]int{1, 1, 0}, []string{"No profiles were moved", "for 2 profiles", "unknown &lt;authority&gt;", "The certificate is saved", `name="anyway" value="&#34;tested&#34;"`}},
		"anyway":         {anyway, nil, failed, moved, [3]int{0, 0, 1}, []string{"2 profiles were moved", "reject it will fail", deleteOld}},
		"changed since":  {anyway, nil, failed, model.Errorf(model.CodeChanged, "changed"), [3]int{0, 1, 1}, []string{"the test was run again", "No profiles were moved"}},
		"one is left":    {named, nil, passed, client.MovedProfiles{ProfileIDs: []string{"a"}, Remaining: 1}, [3]int{0, 1, 1}, []string{"1 profile has started using it"}},
		"no test":        {upload, nil, model.Errorf(model.CodeLimit, "too many"), moved, [3]int{1, 1, 0}, []string{"Too many", "The certificate is saved"}},
		"upload refused": {upload, model.Invalid("certificateId", "is taken"), passed, moved, [3]int{1, 0, 0}, []string{`id="f-certificateId-error"`}},
		"unknown":        {url.Values{setup.FieldNewCertificate: {"none"}}, nil, passed, moved, [3]int{}, []string{"No certificate found with this ID"}},
		"both":           {url.Values{setup.FieldNewCertificate: {"partner"}, "certificateContent": {"canary"}}, nil, passed, moved, [3]int{}, []string{"Must be empty"}},
	} {
		api, _ := fakeapi.WithShop()
		c := consoletest.New(t, api)
		if tc.upload == nil {
			tc.upload = client.CertificateStatus{}
		}
		api.Set(uploadRoute, tc.upload).Set(renewalRoute+"-test", tc.test).Set(renewalRoute, tc.move)
		res := consoletest.Post(t, c, renewalScreen, tc.form)
		body, tests := res.Body.String(), len(api.Seen(renewalRoute+"-test"))
		if got := [3]int{len(api.Seen(uploadRoute)), tests, len(api.Seen(renewalRoute)) - tests}; got != tc.calls {
			t.Errorf("%s: calls %v, want %v", name, got, tc.calls)
		}
		for _, want := range tc.want {
			if !strings.Contains(body, want) {
				t.Errorf("%s: the page lacks %q", name, want)
			}
		}
		done := strings.Contains(body, "moved to")
		if strings.Contains(body, "canary") || done != (res.Code == http.StatusOK) || strings.Contains(body, deleteOld) != (done && name != "one is left") {
			t.Errorf("%s: status %d, a secret in the page, or a wrong offer to delete", name, res.Code)
		}
		consoletest.CheckPage(t, c, body)
	}
}
