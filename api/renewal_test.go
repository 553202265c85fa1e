package api

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	renewalOfOne = "/accounts/1/certificates/cert-1/renewal"
	toFree       = `{"newCertificateId":"cert-free"}`
)

// Renewal implements Renewals.
func (f *fakeConfig) Renewal(account, oldID, newID string) (out model.Renewal, err error) {
	if out.Old, err = f.Certificate(account, oldID); err != nil {
		return out, err
	}
	if out.New, err = f.Certificate(account, newID); err != nil {
		return out, model.Invalid("newCertificateId", "there is no certificate with this id")
	}
	users, err := f.ListProfiles(account, model.ProfileFilter{CertificateID: oldID}, 0, wholeList)
	for _, p := range slices.Backward(users.Items) {
		out.Profiles = append(out.Profiles, model.RenewedProfile{ID: p.ID, Version: p.Version(), URL: p.URL, Connection: sha256.Sum256([]byte(p.URL))})
	}
	return out, err
}

// Renew implements Renewals.
func (f *fakeConfig) Renew(ctx context.Context, by model.Actor, r model.Renewal) error {
	if now, err := f.Renewal(r.Old.Account, r.Old.ID, r.New.ID); err != nil || !slices.Equal(now.Profiles, r.Profiles) {
		return model.Errorf(model.CodeChanged, "overtaken")
	}
	for _, p := range r.Profiles {
		if _, err := f.UpdateProfile(ctx, by, r.Old.Account, p.ID, model.ProfilePatch{CertificateID: model.Some(r.New.ID)}); err != nil {
			return err
		}
	}
	return nil
}

// overtakenConfig runs a function before each of the next renewals.
type overtakenConfig struct {
	*fakeConfig
	before []func()
}

func (o *overtakenConfig) Renew(ctx context.Context, by model.Actor, r model.Renewal) error {
	if len(o.before) > 0 {
		o.before[0]()
		o.before = o.before[1:]
	}
	return o.fakeConfig.Renew(ctx, by, r)
}

// webhooks refuse at URLs with "refuses", never answer at those with "hangs", and count.
type webhooks struct {
	fakeTester
	asked, running, most int
}

func (w *webhooks) TestConnectionAs(ctx context.Context, p model.Profile) (ConnectionTest, error) {
	w.mu.Lock()
	w.asked, w.running, w.most = w.asked+1, w.running+1, max(w.most, w.running+1)
	w.mu.Unlock()
	defer func() { w.mu.Lock(); w.running--; w.mu.Unlock() }()
	if strings.Contains(p.URL, "hangs") {
		<-ctx.Done()
	}
	if ctx.Err() != nil || strings.Contains(p.URL, "refuses") || p.CertificateID != "cert-free" {
		return ConnectionTest{FailReasons: []string{"no"}, Hint: "ask"}, nil
	}
	return ConnectionTest{Success: true}, nil
}

func renewalHarness(t *testing.T) (*harness, *webhooks, *overtakenConfig) {
	t.Helper()
	w, config := &webhooks{}, &overtakenConfig{}
	h := contractHarness(t, func(o *Options) {
		config.fakeConfig = o.Changes.(*fakeConfig)
		o.Tester, o.Changes = w, config
	})
	return h, w, config
}

// useCertificate creates a profile with cert-1.
func (h *harness) useCertificate(t *testing.T, id, url string) {
	t.Helper()
	p := model.Profile{Account: accAcme, ID: id, URL: url, CertificateID: "cert-1"}
	if url == "" {
		p.Delivery = model.DeliveryPull
	}
	if _, err := h.config.CreateProfile(t.Context(), model.Actor{Name: "system"}, model.ProfileDraft{Profile: p}); err != nil {
		t.Fatal(err)
	}
}

func TestRenewal_testAndMove(t *testing.T) {
	t.Parallel()
	h, w, config := renewalHarness(t)
	h.useCertificate(t, "twin", "https://hooks.acme.example/in")
	h.useCertificate(t, "strict", "https://refuses.example/")
	h.useCertificate(t, "polled", "")
	test := scenario{method: "POST", url: renewalOfOne + "-test", key: keyManage, body: toFree}
	res := h.do(t, test)
	want := `{"result":"FAIL","tests":[{"webhookUrl":"https://refuses.example/","profileIds":["strict"],"result":"FAIL","failReasons":["no"],"hint":"ask"},` +
		`{"webhookUrl":"https://hooks.acme.example/in","profileIds":["prof-1","twin"],"result":"SUCCESS","failReasons":[]}]}`
	if got := strings.TrimSpace(res.Body.String()); got != want || w.asked != 2 {
		t.Errorf("%d tests gave %s\nwant %s", w.asked, got, want)
	}

	move := scenario{method: "POST", url: renewalOfOne, key: keyManage, body: toFree, header: map[string]string{headerIfMatch: res.Header().Get(headerETag)}, status: 412}
	config.before = []func(){func() { h.useCertificate(t, "late", "https://untested.example/") }}
	move.on(t, h)
	scenario{method: "GET", url: profiles + "?clientCertificateId=cert-free", key: keyManage, status: 200, has: []string{`"totalResults":0`}}.on(t, h)

	// Neither a profile with a tested webhook nor another member needs a new test.
	move.header[headerIfMatch] = h.do(t, test).Header().Get(headerETag)
	config.before = []func(){
		func() { h.useCertificate(t, "later", "https://untested.example/") },
		func() { h.must(t, "PUT", profiles+"/twin", keyManage, `{"rateLimit":7}`, 200) },
	}
	move.status, move.has = 200, []string{`{"profileIds":["prof-1","twin","strict","polled","late","later"],"remaining":0}`}
	move.on(t, h)
	scenario{method: "GET", url: profiles + "/twin", key: keyManage, status: 200, has: []string{`"rateLimit":7`, `"clientCertificateId":"cert-free"`}}.on(t, h)
	h.must(t, "DELETE", certs+"/cert-1", keyManage, "", 200)
}

func TestRenewal_refused(t *testing.T) {
	t.Parallel()
	h, w, config := renewalHarness(t)
	for _, suffix := range []string{"", "-test"} {
		for _, sc := range []scenario{
			{body: `{}`, status: 400},
			{body: `{"newCertificateId":"cert-1"}`, status: 400, has: []string{"must differ from the certificate"}},
			{body: `{"newCertificateId":"none"}`, status: 400, has: []string{"newCertificateId"}},
			{body: `{"newCertificateId":"cert-free","dryRun":true}`, status: 400},
			{body: toFree, url: "/accounts/1/certificates/a%20b/renewal", status: 404},
		} {
			if sc.url == "" {
				sc.url = renewalOfOne
			}
			sc.method, sc.key, sc.url = "POST", keyManage, sc.url+suffix
			sc.on(t, h)
		}
	}
	h.must(t, "POST", renewalOfOne+"?dryRun=true", keyManage, toFree, 400)
	for i := range maxApplyTries {
		config.before = append(config.before, func() { h.useCertificate(t, jsonf("p%d", i), "https://a.example/") })
	}
	h.must(t, "POST", renewalOfOne, keyManage, toFree, 412)
	if w.asked != 0 || h.config.profiles[path(accAcme, "prof-1")].CertificateID != "cert-1" {
		t.Errorf("%d tests were made, or a profile was moved", w.asked)
	}
}

func renewalResults(t *testing.T, h *harness) map[string]int {
	t.Helper()
	var out client.RenewalTest
	if err := json.Unmarshal([]byte(h.must(t, "POST", renewalOfOne+"-test", keyManage, toFree, 200)), &out); err != nil {
		t.Error(err)
	}
	n := map[string]int{}
	for _, c := range out.Tests {
		n[c.Result]++
	}
	if (out.Result == resultSuccess) != (n[resultSuccess] == len(out.Tests)) {
		t.Errorf("%s of %v", out.Result, n)
	}
	return n
}

func TestRenewal_limitOfTests(t *testing.T) {
	t.Parallel()
	h, _, _ := renewalHarness(t)
	for i := range maxRenewalTests { // prof-1 is one more
		h.useCertificate(t, jsonf("p%d", i), jsonf("https://a.example/%d", i))
	}
	if got, want := renewalResults(t, h), map[string]int{resultSuccess: maxRenewalTests, resultUntested: 1}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRenewal_limitsOfTimeAndPlaces(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h, w, _ := renewalHarness(t)
		for i := range renewalTestsAtOnce + 1 {
			h.useCertificate(t, jsonf("p%d", i), jsonf("https://hangs.example/%d", i))
		}
		start := time.Now()
		var wg sync.WaitGroup
		for range renewalsOfAccount {
			wg.Go(func() {
				if got, want := renewalResults(t, h), map[string]int{resultSuccess: 1, resultUntested: renewalTestsAtOnce + 1}; !maps.Equal(got, want) {
					t.Errorf("got %v, want %v", got, want)
				}
			})
		}
		synctest.Wait()
		h.must(t, "POST", renewalOfOne+"-test", keyManage, toFree, 429)
		wg.Wait()
		if took := time.Since(start); took != renewalTestTime || w.most != renewalsOfAccount*renewalTestsAtOnce {
			t.Errorf("took %v, with %d tests at once", took, w.most)
		}
	})
}

// The client tests again when the webhooks change under it, and stops at a failure.
func TestRenewal_client(t *testing.T) {
	t.Parallel()
	h, _, config := renewalHarness(t)
	c := clientOf(t, h, keyManage)
	config.before = []func(){func() { h.useCertificate(t, "late", "https://refuses.example/") }}
	if got, err := c.Renew(t.Context(), "cert-1", "cert-free", nil); err != nil || got.Moved != nil || got.Test.Tests[0].ProfileIDs[0] != "late" {
		t.Errorf("got %+v, %v; want it stopped by the profile late", got, err)
	}
	if got, err := c.Renew(t.Context(), "cert-1", "cert-free", func(client.RenewalTest) bool { return true }); err != nil || got.Moved == nil || len(got.Moved.ProfileIDs) != 2 {
		t.Errorf("got %+v, %v; want both profiles moved", got, err)
	}
}

func clientRenewal(t *testing.T, m tried) {
	t.Helper()
	h, _, _ := renewalHarness(t)
	c := clientOf(t, h, keyManage)
	if got := answerOf[client.RenewalTest](t, m, "TestRenewal")(c.TestRenewal(t.Context(), "cert-1", "cert-free")); !got.Passed() || got.ETag == "" {
		t.Errorf("TestRenewal: %+v", got)
	}
	answerOf[client.Renewal](t, m, "Renew")(c.Renew(t.Context(), "cert-1", "cert-free", nil))
	if got := answerOf[client.MovedProfiles](t, m, "MoveProfiles")(c.MoveProfiles(t.Context(), "cert-free", "cert-1")); !slices.Equal(got.ProfileIDs, []string{"prof-1"}) {
		t.Errorf("MoveProfiles: %+v", got)
	}
}

// A profile whose certificate cannot work is accepted, and every way to save or read it says so.
func TestWarnings_certificate(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	for id, from := range map[string]time.Duration{"over": -2 * time.Hour, "early": time.Second} {
		c := model.Certificate{Account: accAcme, ID: id, ValidFrom: h.opts.Now().Add(from), ValidUntil: h.opts.Now().Add(from + time.Hour)}
		if _, err := h.config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret("key")); err != nil {
			t.Fatal(err)
		}
	}
	const plain = `"webhook":{"notifyUrl":"HTTP://hooks.acme.example/in"}`
	expired, early, noTLS := "profile p: "+model.ProblemExpired.Text("over"), "profile p: "+model.ProblemNotYetValid.Text("early"), "profile p: "+model.ProblemHTTP.Text("cert-1")
	upload := uploadBody("fresh", testPEM(), "")
	for _, tc := range []struct {
		method, url, body string
		status            int
		want, has         string
	}{
		{http.MethodPost, profiles, `{"profileId":"p","clientCertificateId":"over",` + hook + `}`, 201, expired, ""},
		{http.MethodGet, profiles + "/p", "", 200, expired, `"clientCertificateProblem":"EXPIRED"`},
		{http.MethodPut, profiles + "/p", `{"windowSize":50,"clientCertificateProblem":"EXPIRED"}`, 200, expired, ""},
		{http.MethodPut, profiles + "/p", `{"clientCertificateId":"early"}`, 200, early, ""},
		{http.MethodGet, profiles, "", 200, "", `"clientCertificateProblem":"NOT_YET_VALID"`},
		{http.MethodPut, profiles + "/p", `{"clientCertificateId":"cert-1"}`, 200, "certificate cert-1: it expires on 2026-11-23: renew it", ""},
		{http.MethodPut, profiles + "/p", `{` + plain + `}`, 200, noTLS, ""},
		{http.MethodPut, profiles + "/p", `{"delivery":"PULL"}`, 200, "", ""},
		{http.MethodPut, configurationPath + "?dryRun=true", `{"profiles":[{"profileId":"p","clientCertificateId":"over",` + hook + `}]}`, 200, expired, ""},
		{http.MethodPut, configurationPath + "?dryRun=true", `{"certificates":[` + upload + `],"profiles":[{"profileId":"p","clientCertificateId":"fresh",` + plain + `}]}`, 200, "profile p: " + model.ProblemHTTP.Text("fresh"), ""},
		{http.MethodDelete, profiles + "/p", "", 200, "", ""},
		{http.MethodPost, subsSMS, `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","clientCertificateId":"early",` + hook + `}}`, 201, early, ""},
		{http.MethodPost, "/accounts/1/certificates/early/renewal", `{"newCertificateId":"over"}`, 200, expired, ""},
	} {
		scenario{
			method: tc.method, url: tc.url, key: keyManage, body: tc.body, status: tc.status, has: []string{tc.has},
			headers: map[string]string{headerWarning: tc.want, "Belfry-Ignored-Members": ""}, offSpec: strings.Contains(tc.body, "Problem"),
		}.on(t, h)
	}
}
