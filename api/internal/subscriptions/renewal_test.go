package subscriptions_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/subscriptions"
	"example.com/belfry/fsm/model"
)

// useCertificate creates a profile with cert-1.
func useCertificate(t *testing.T, h *apitest.Harness, id, url string) {
	t.Helper()
	p := model.Profile{Account: apitest.Acme, ID: id, URL: url, CertificateID: "cert-1"}
	if url == "" {
		p.Delivery = model.DeliveryPull
	}
	if _, err := h.Config.CreateProfile(t.Context(), model.Actor{Name: "system"}, model.ProfileDraft{Profile: p}); err != nil {
		t.Fatal(err)
	}
}

func TestRenewal_testAndMove(t *testing.T) {
	t.Parallel()
	h, w, config := apitest.RenewalHarness(t)
	useCertificate(t, h, "twin", "https://hooks.acme.example/in")
	useCertificate(t, h, "strict", "https://refuses.example/")
	useCertificate(t, h, "polled", "")
	test := apitest.Scenario{Method: "POST", URL: apitest.RenewalOfOne + "-test", Key: apitest.KeyManage, Body: apitest.ToFree}
	res := h.Do(t, test)
	want := `{"result":"FAIL","tests":[{"webhookUrl":"https://refuses.example/","profileIds":["strict"],"result":"FAIL","failReasons":["no"],"hint":"ask"},` +
		`{"webhookUrl":"https://hooks.acme.example/in","profileIds":["prof-1","twin"],"result":"SUCCESS","failReasons":[]}]}`
	if got := strings.TrimSpace(res.Body.String()); got != want || w.Asked != 2 {
		t.Errorf("%d tests gave %s\nwant %s", w.Asked, got, want)
	}

	move := apitest.Scenario{Method: "POST", URL: apitest.RenewalOfOne, Key: apitest.KeyManage, Body: apitest.ToFree, Header: map[string]string{apitest.HeaderIfMatch: res.Header().Get(apitest.HeaderETag)}, Status: 412}
	config.Before = []func(){func() { useCertificate(t, h, "late", "https://untested.example/") }}
	move.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles + "?clientCertificateId=cert-free", Key: apitest.KeyManage, Status: 200, Has: []string{`"totalResults":0`}}.On(t, h)

	// Neither a profile with a tested webhook nor another member needs a new test.
	move.Header[apitest.HeaderIfMatch] = h.Do(t, test).Header().Get(apitest.HeaderETag)
	config.Before = []func(){
		func() { useCertificate(t, h, "later", "https://untested.example/") },
		func() { h.Must(t, "PUT", apitest.Profiles+"/twin", apitest.KeyManage, `{"rateLimit":7}`, 200) },
	}
	move.Status, move.Has = 200, []string{`{"profileIds":["prof-1","twin","strict","polled","late","later"],"remaining":0}`}
	move.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles + "/twin", Key: apitest.KeyManage, Status: 200, Has: []string{`"rateLimit":7`, `"clientCertificateId":"cert-free"`}}.On(t, h)
	h.Must(t, "DELETE", apitest.Certs+"/cert-1", apitest.KeyManage, "", 200)
}

func TestRenewal_refused(t *testing.T) {
	t.Parallel()
	h, w, config := apitest.RenewalHarness(t)
	for _, suffix := range []string{"", "-test"} {
		for _, sc := range []apitest.Scenario{
			{Body: `{}`, Status: 400},
			{Body: `{"newCertificateId":"cert-1"}`, Status: 400, Has: []string{"must differ from the certificate"}},
			{Body: `{"newCertificateId":"none"}`, Status: 400, Has: []string{"newCertificateId"}},
			{Body: `{"newCertificateId":"cert-free","dryRun":true}`, Status: 400},
			{Body: apitest.ToFree, URL: "/accounts/1/certificates/a%20b/renewal", Status: 404},
		} {
			if sc.URL == "" {
				sc.URL = apitest.RenewalOfOne
			}
			sc.Method, sc.Key, sc.URL = "POST", apitest.KeyManage, sc.URL+suffix
			sc.On(t, h)
		}
	}
	h.Must(t, "POST", apitest.RenewalOfOne+"?dryRun=true", apitest.KeyManage, apitest.ToFree, 400)
	for i := range subscriptions.MaxApplyTries {
		config.Before = append(config.Before, func() { useCertificate(t, h, fmt.Sprintf("p%d", i), "https://a.example/") })
	}
	h.Must(t, "POST", apitest.RenewalOfOne, apitest.KeyManage, apitest.ToFree, 412)
	if w.Asked != 0 || h.Config.Profiles[apitest.JoinPath(apitest.Acme, "prof-1")].CertificateID != "cert-1" {
		t.Errorf("%d tests were made, or a profile was moved", w.Asked)
	}
}

func renewalResults(t *testing.T, h *apitest.Harness) map[string]int {
	t.Helper()
	var out client.RenewalTest
	if err := json.Unmarshal([]byte(h.Must(t, "POST", apitest.RenewalOfOne+"-test", apitest.KeyManage, apitest.ToFree, 200)), &out); err != nil {
		t.Error(err)
	}
	n := map[string]int{}
	for _, c := range out.Tests {
		n[c.Result]++
	}
	if (out.Result == subscriptions.ResultSuccess) != (n[subscriptions.ResultSuccess] == len(out.Tests)) {
		t.Errorf("%s of %v", out.Result, n)
	}
	return n
}

func TestRenewal_limitOfTests(t *testing.T) {
	t.Parallel()
	h, _, _ := apitest.RenewalHarness(t)
	for i := range subscriptions.MaxRenewalTests { // prof-1 is one more
		useCertificate(t, h, fmt.Sprintf("p%d", i), fmt.Sprintf("https://a.example/%d", i))
	}
	if got, want := renewalResults(t, h), map[string]int{subscriptions.ResultSuccess: subscriptions.MaxRenewalTests, subscriptions.ResultUntested: 1}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRenewal_limitsOfTimeAndPlaces(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h, w, _ := apitest.RenewalHarness(t)
		for i := range subscriptions.RenewalTestsAtOnce + 1 {
			useCertificate(t, h, fmt.Sprintf("p%d", i), fmt.Sprintf("https://hangs.example/%d", i))
		}
		start := time.Now()
		var wg sync.WaitGroup
		for range subscriptions.RenewalsOfAccount {
			wg.Go(func() {
				if got, want := renewalResults(t, h), map[string]int{subscriptions.ResultSuccess: 1, subscriptions.ResultUntested: subscriptions.RenewalTestsAtOnce + 1}; !maps.Equal(got, want) {
					t.Errorf("got %v, want %v", got, want)
				}
			})
		}
		synctest.Wait()
		h.Must(t, "POST", apitest.RenewalOfOne+"-test", apitest.KeyManage, apitest.ToFree, 429)
		wg.Wait()
		if took := time.Since(start); took != subscriptions.RenewalTestTime || w.Most != subscriptions.RenewalsOfAccount*subscriptions.RenewalTestsAtOnce {
			t.Errorf("took %v, with %d tests at once", took, w.Most)
		}
	})
}

// The client tests again when the webhooks change under it, and stops at a failure.
func TestRenewal_client(t *testing.T) {
	t.Parallel()
	h, _, config := apitest.RenewalHarness(t)
	c := apitest.ClientOf(t, h, apitest.KeyManage)
	config.Before = []func(){func() { useCertificate(t, h, "late", "https://refuses.example/") }}
	if got, err := c.Renew(t.Context(), "cert-1", "cert-free", nil); err != nil || got.Moved != nil || got.Test.Tests[0].ProfileIDs[0] != "late" {
		t.Errorf("got %+v, %v; want it stopped by the profile late", got, err)
	}
	if got, err := c.Renew(t.Context(), "cert-1", "cert-free", func(client.RenewalTest) bool { return true }); err != nil || got.Moved == nil || len(got.Moved.ProfileIDs) != 2 {
		t.Errorf("got %+v, %v; want both profiles moved", got, err)
	}
}

// A profile whose certificate cannot work is accepted, and every way to save or read it says so.
func TestWarnings_certificate(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	for id, from := range map[string]time.Duration{"over": -2 * time.Hour, "early": time.Second} {
		c := model.Certificate{Account: apitest.Acme, ID: id, ValidFrom: h.Options.Now().Add(from), ValidUntil: h.Options.Now().Add(from + time.Hour)}
		if _, err := h.Config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
			t.Fatal(err)
		}
	}
	const plain = `"webhook":{"notifyUrl":"HTTP://hooks.acme.example/in"}`
	expired, early, noTLS := "profile p: "+model.ProblemExpired.Text("over"), "profile p: "+model.ProblemNotYetValid.Text("early"), "profile p: "+model.ProblemHTTP.Text("cert-1")
	upload := apitest.UploadBody("fresh", apitest.TestPEM(), "")
	for _, tc := range []struct {
		method, url, body string
		status            int
		want, has         string
	}{
		{http.MethodPost, apitest.Profiles, `{"profileId":"p","clientCertificateId":"over",` + apitest.Hook + `}`, 201, expired, ""},
		{http.MethodGet, apitest.Profiles + "/p", "", 200, expired, `"clientCertificateProblem":"EXPIRED"`},
		{http.MethodPut, apitest.Profiles + "/p", `{"windowSize":50,"clientCertificateProblem":"EXPIRED"}`, 200, expired, ""},
		{http.MethodPut, apitest.Profiles + "/p", `{"clientCertificateId":"early"}`, 200, early, ""},
		{http.MethodGet, apitest.Profiles, "", 200, "", `"clientCertificateProblem":"NOT_YET_VALID"`},
		{http.MethodPut, apitest.Profiles + "/p", `{"clientCertificateId":"cert-1"}`, 200, "certificate cert-1: it expires on 2026-11-23: renew it", ""},
		{http.MethodPut, apitest.Profiles + "/p", `{` + plain + `}`, 200, noTLS, ""},
		{http.MethodPut, apitest.Profiles + "/p", `{"delivery":"PULL"}`, 200, "", ""},
		{http.MethodPut, apitest.ConfigurationPath + "?dryRun=true", `{"profiles":[{"profileId":"p","clientCertificateId":"over",` + apitest.Hook + `}]}`, 200, expired, ""},
		{http.MethodPut, apitest.ConfigurationPath + "?dryRun=true", `{"certificates":[` + upload + `],"profiles":[{"profileId":"p","clientCertificateId":"fresh",` + plain + `}]}`, 200, "profile p: " + model.ProblemHTTP.Text("fresh"), ""},
		{http.MethodDelete, apitest.Profiles + "/p", "", 200, "", ""},
		{http.MethodPost, apitest.SubsSMS, `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","clientCertificateId":"early",` + apitest.Hook + `}}`, 201, early, ""},
		{http.MethodPost, "/accounts/1/certificates/early/renewal", `{"newCertificateId":"over"}`, 200, expired, ""},
	} {
		apitest.Scenario{
			Method: tc.method, URL: tc.url, Key: apitest.KeyManage, Body: tc.body, Status: tc.status, Has: []string{tc.has},
			Headers: map[string]string{apitest.HeaderWarning: tc.want, "Belfry-Ignored-Members": ""}, OffSpec: strings.Contains(tc.body, "Problem"),
		}.On(t, h)
	}
}
