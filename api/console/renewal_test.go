package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	renewalScreen = "/certificates/shop-client/renew"
	renewalRoute  = "POST /accounts/1/certificates/shop-client/renewal"
	uploadRoute   = "POST /subscriptions/1/certificates"
)

// withProblem is the shop, in which the certificate of orders-hook cannot work.
func withProblem(p model.CertificateProblem) func(*fakeAPI) {
	a := shop()
	a.profiles[0].ClientCertificateProblem = p
	return a.behind
}

func renewalFixtures() []fixture {
	const profile, renew = "/profiles/orders-hook", `href="/console` + renewalScreen
	fingerprint := certificateNamed("", "", 0, 0).SHA256Fingerprint
	return []fixture{
		{screen: "/certificates/{id}/renew", path: renewalScreen, kind: "one", api: shop().behind, want: []string{`value="shop-client-2026-11-26"`, "orders-hook", fingerprint}},
		{screen: "/certificates/{id}/renew", path: "/certificates/shop-client-2025/renew", kind: "dated", api: shop().behind, want: []string{`value="shop-client-2026-11-26"`}},
		{screen: "/certificates/{id}", path: "/certificates/shop-client", kind: "fingerprint", api: shop().behind, want: []string{fingerprint, renew}},
		{screen: "/certificates/{id}", path: "/certificates/shop-client-2025", kind: "unused", api: shop().behind, want: []string{"expired 35 days ago"}, not: []string{`class="tag bad"`}},
		{screen: "/certificates", path: "/certificates", kind: "unused", api: shop().behind, want: []string{fingerprint, renew, "not in use"}, not: []string{`class="tag bad"`}},
		{screen: "/", path: "/", kind: "unused certificates", api: shop().behind, want: []string{"No certificates in use expire within 30 days"}},
		{screen: "/profiles/{id}", path: profile, kind: "expired", api: withProblem(model.ProblemExpired), want: []string{"shop-client has expired", renew}},
		{screen: "/profiles/{id}", path: profile, kind: "early", api: withProblem(model.ProblemNotYetValid), want: []string{"is not valid yet"}},
		{screen: "/profiles/{id}", path: profile, kind: "http", api: withProblem(model.ProblemHTTP), want: []string{"use an https URL"}, not: []string{renew}},
		{screen: "/profiles", path: "/profiles", kind: "expired", api: withProblem(model.ProblemExpired), want: []string{"certificate </span>expired<"}},
		{screen: "/profiles", path: "/profiles", kind: "early", api: withProblem(model.ProblemNotYetValid), want: []string{"certificate </span>not yet valid<"}},
		{screen: "/profiles", path: "/profiles", kind: "http", api: withProblem(model.ProblemHTTP), want: []string{"certificate </span>requires HTTPS<"}},
	}
}

func TestRenewal(t *testing.T) {
	t.Parallel()
	passed := client.RenewalTest{Result: "SUCCESS", Tests: []client.RenewalConnection{{WebhookURL: "https://a.example/", Result: "SUCCESS", ProfileIDs: strings.Fields("a b c d e f g")}}}
	failed := tagged{`"tested"`, client.RenewalTest{Result: "FAIL", Tests: append([]client.RenewalConnection{
		{WebhookURL: "https://b.example/", Result: "FAIL", ProfileIDs: []string{"x", "y"}, FailReasons: []string{"unknown <authority>"}, Hint: "send the chain"},
	}, passed.Tests...)}}
	moved := client.MovedProfiles{ProfileIDs: []string{"a", "b"}}
	upload := url.Values{"certificateId": {"partner"}, "certificateContent": {"-----BEGIN canary"}, "passphrase": {"canary"}}
	named, anyway := url.Values{fieldNewCertificate: {"partner"}}, url.Values{fieldNewCertificate: {"partner"}, fieldAnyway: {`"tested"`}}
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
		"unknown":        {url.Values{fieldNewCertificate: {"none"}}, nil, passed, moved, [3]int{}, []string{"No certificate found with this ID"}},
		"both":           {url.Values{fieldNewCertificate: {"partner"}, "certificateContent": {"canary"}}, nil, passed, moved, [3]int{}, []string{"Must be empty"}},
	} {
		api, _ := setupAPI()
		c := newConsole(t, api)
		if tc.upload == nil {
			tc.upload = client.CertificateStatus{}
		}
		api.set(uploadRoute, tc.upload).set(renewalRoute+"-test", tc.test).set(renewalRoute, tc.move)
		res := post(t, c, renewalScreen, tc.form)
		body, tests := res.Body.String(), len(api.seen(renewalRoute+"-test"))
		if got := [3]int{len(api.seen(uploadRoute)), tests, len(api.seen(renewalRoute)) - tests}; got != tc.calls {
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
		checkPage(t, c, body)
	}
}
