package subscriptions_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/subscriptions"
	"example.com/belfry/fsm/model"
)

// The connection test tells what came of it with 200, and asks nobody when
// the request is wrong.
func TestConnectionTest(t *testing.T) {
	t.Parallel()
	const u, ok = apitest.Certs + "/test/webhook", `{"certificateId":"cert-1","webhookUrl":"https://hooks.acme.example/in?x=1"}`
	tester := &apitest.FakeTester{Result: api.ConnectionTest{FailReasons: []string{"the server did not ask for a certificate"}, Hint: "ask its operator"}}
	h := apitest.ContractHarness(t, func(o *api.Options) { o.Tester = tester })
	want := `{"certificateId":"cert-1","webhookUrl":"https://hooks.acme.example/in?x=1","result":"FAIL","failReasons":["the server did not ask for a certificate"],"hint":"ask its operator"}`
	if got := h.Must(t, "POST", u, apitest.KeyManage, ok, 200); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	for body, field := range map[string]string{
		`{"webhookUrl":"https://a.example/"}`: "certificateId", `{"certificateId":"a/b","webhookUrl":"https://a.example/"}`: "certificateId", `{"certificateId":"cert-1"}`: "webhookUrl",
		`{"certificateId":"cert-1","webhookUrl":""}`: "webhookUrl", `{"certificateId":"cert-1","webhookUrl":"ftp://a.example/"}`: "webhookUrl", `{"certificateId":"cert-1","webhookUrl":7}`: "webhookUrl",
		`{"certificateId":"cert-1","webhookUrl":"https://a.example/` + strings.Repeat("x", model.MaxURLLength) + `"}`: "webhookUrl",
	} {
		if e := apitest.ReadContractError(t, h.Must(t, "POST", u, apitest.KeyManage, body, 400)); len(e.Errors[field]) != 1 {
			t.Errorf("%.60s names %v, want %s", body, e.Errors, field)
		}
	}
	h.Must(t, "POST", u, apitest.KeyOther, ok, 404)
	if want := []string{"acme cert-1 https://hooks.acme.example/in?x=1"}; !slices.Equal(tester.Calls, want) {
		t.Errorf("tests made: %v, want %v", tester.Calls, want)
	}
	tester.Err = model.Errorf(model.CodeUnavailable, "the certificate is not on this node yet")
	h.Must(t, "POST", u, apitest.KeyManage, ok, 503)
	tester.Err = errors.New("dial 10.0.0.1")
	apitest.Scenario{Method: "POST", URL: u, Key: apitest.KeyManage, Body: ok, Status: 500, HasNot: []string{"10.0.0.1"}}.On(t, h)
}

// profileTester succeeds for profiles that leave the read timeout alone, and says in the
// hint what it was given.
type profileTester struct{ apitest.FakeTester }

func (*profileTester) TestConnectionAs(_ context.Context, p model.Profile) (api.ConnectionTest, error) {
	res := api.ConnectionTest{Success: p.ReadTimeoutMs == 0, Hint: strings.Join([]string{p.Account, p.ID, p.CertificateID, p.URL}, " ")}
	if !res.Success {
		res.FailReasons = []string{"too slow"}
	}
	return res, nil
}

// The test uses the settings of the profile that is named, or of those with the URL.
func TestConnectionTest_profiles(t *testing.T) {
	t.Parallel()
	const u = apitest.Certs + "/test/webhook"
	h := apitest.ContractHarness(t, func(o *api.Options) {
		o.Tester = &profileTester{apitest.FakeTester{Result: api.ConnectionTest{Success: true, Hint: "no profile"}}}
	})
	add := func(id, path, more string) {
		h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, fmt.Sprintf(`{"profileId":%q,"webhook":{"notifyUrl":%q}`, id, "https://t.example"+path)+more+"}", 201)
	}
	check := func(url, profile string, want ...string) {
		t.Helper()
		apitest.Scenario{Method: "POST", URL: u, Key: apitest.KeyManage, Body: fmt.Sprintf(`{"certificateId":"cert-1","webhookUrl":%q,"profileId":%q}`, url, profile), Status: 200, Has: want}.On(t, h)
	}
	add("root", "", "")
	add("plain", "/a", `,"readTimeout":2000`)
	check("https://T.example:443/", "", `"SUCCESS"`, `"acme root cert-1 https://T.example:443/"`)
	check("https://t.example/a", "", `"FAIL"`, `["too slow"]`)
	check("https://t.example/a?x", "", "no profile")
	check("https://t.example/a", "root", `"SUCCESS"`, `"acme root cert-1 https://t.example/a"`)
	add("user", "/a", `,"clientCertificateId":"cert-1"`)
	add("twin", "/a", `,"clientCertificateId":"cert-1"`)
	check("https://t.example/a", "", `"SUCCESS"`)
	add("slow", "/a", `,"clientCertificateId":"cert-1","readTimeout":2000`)
	check("https://t.example/a", "", `"FAIL"`, `["profile slow: too slow"]`)

	for i := range subscriptions.MaxTestedSetups + 1 {
		add(fmt.Sprintf("p%d", i), "/b", fmt.Sprintf(`,"connectTimeout":%d`, 1000+i))
		got := h.Must(t, "POST", u, apitest.KeyManage, `{"certificateId":"cert-1","webhookUrl":"https://t.example/b"}`, 200)
		if strings.Contains(got, "Use profileId to test another") != (i == subscriptions.MaxTestedSetups) {
			t.Errorf("%d settings: %s", i+1, got)
		}
	}

	h.Must(t, "POST", apitest.Profiles, apitest.KeyOther, `{"profileId":"foreign","webhook":{"notifyUrl":"https://t.example/c"}}`, 201)
	check("https://t.example/c", "", "no profile")
	for id, status := range map[string]int{"foreign": 404, "a/b": 400} {
		h.Must(t, "POST", u, apitest.KeyManage, fmt.Sprintf(`{"certificateId":"cert-1","webhookUrl":"https://t.example/c","profileId":%q}`, id), status)
	}
}

// similarProfiles is a config whose profiles share a host. Only the oldest has the path /.
type similarProfiles struct {
	rest.ConfigReader
	count int
}

func (c similarProfiles) ListProfiles(account string, _ model.ProfileFilter, page, size int) (model.Page[model.Profile], error) {
	out := model.Page[model.Profile]{Page: page, Size: size, Total: c.count}
	for i := page * size; i < min((page+1)*size, c.count); i++ {
		p := model.Profile{Account: account, ID: fmt.Sprintf("p%d", i), URL: fmt.Sprintf("https://t.example/%d", i)}
		if i == c.count-1 {
			p.ID, p.URL = "oldest", "https://t.example/"
		}
		out.Items = append(out.Items, p)
	}
	return out, nil
}

// The answer says so when the profile with the URL may have been missed.
func TestConnectionTest_manyProfiles(t *testing.T) {
	t.Parallel()
	for count, hint := range map[int]string{
		subscriptions.MaxTestCandidates:     `"acme oldest cert-1 https://t.example/"`,
		subscriptions.MaxTestCandidates + 1: `"More than 2000 profiles have a similar URL, and only the newest were searched. Specify a profile with profileId."`,
	} {
		h := apitest.ContractHarness(t, func(o *api.Options) { o.Tester, o.Reader = &profileTester{}, similarProfiles{o.Reader, count} })
		apitest.Scenario{Method: "POST", URL: apitest.Certs + "/test/webhook", Key: apitest.KeyManage, Body: `{"certificateId":"cert-1","webhookUrl":"https://t.example/"}`, Status: 200, Has: []string{hint}}.On(t, h)
	}
}
