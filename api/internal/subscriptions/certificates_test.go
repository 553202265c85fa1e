package subscriptions_test

import (
	"crypto"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/youmark/pkcs8"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// An upload is stored as chain and key, and shown without either.
func TestCertificate_uploadAndShow(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	apitest.Scenario{
		Method: "POST", URL: apitest.Certs, Key: apitest.KeyManage, Body: apitest.UploadBody("c", apitest.TestPEM(), ""), Status: 201,
		Headers: map[string]string{"Location": apitest.Certs + "/c"}, Has: []string{`{"certificateId":"c","status":"READY"}`},
	}.On(t, h)
	want := `{"certificateId":"c","issuedBy":"CN=inter.acme.example,O=Acme\\, Ltd.,C=HR","issuedTo":"CN=leaf.acme.example,O=Acme\\, Ltd.,C=HR",` +
		`"validFrom":1767225600000,"validUntil":1798761600000,"certificateStatus":"READY","serialNumber":"3","sha256Fingerprint":"` + h.Config.Certs[apitest.JoinPath(apitest.Acme, "c")].Fingerprint() + `"}`
	if got := h.Must(t, "GET", apitest.Certs+"/c", apitest.KeyRead, "", 200); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	if got := h.Must(t, "GET", apitest.Certs, apitest.KeyRead, "", 200); !strings.Contains(got, want) {
		t.Errorf("the list has %s", got)
	}
	c := h.Config.Certs[apitest.JoinPath(apitest.Acme, "c")]
	if strings.Contains(string(c.ChainPEM), "PRIVATE") || !strings.HasPrefix(string(c.Secrets[model.FieldPrivateKey]), apitest.SealedPrefix) {
		t.Error("the key is not kept apart from the chain")
	}
	if log := h.Log.String(); strings.Contains(log, "PRIVATE") || strings.Contains(log, "LS0tLS1") {
		t.Error("the file is in the log")
	}
}

// The status is derived at every read.
func TestCertificate_status(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Cluster.Behind = true
	body := h.Must(t, "POST", apitest.Certs, apitest.KeyManage, apitest.UploadBody("c", apitest.TestPEM(), ""), 201)
	check := func(want string) {
		t.Helper()
		for url, member := range map[string]string{apitest.Certs + "/status/c": "status", apitest.Certs + "/status": "status", apitest.Certs + "/c": "certificateStatus", apitest.Certs: "certificateStatus"} {
			apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyRead, Status: 200, Has: []string{`"` + member + `":"` + want + `"`}}.On(t, h)
		}
	}
	if body != `{"certificateId":"c","status":"PROCESSING"}` {
		t.Errorf("upload: %s", body)
	}
	check("PROCESSING")
	h.Cluster.Behind = false
	check("READY")
	h.Advance(apitest.FixtureEnd.Sub(h.Options.Now()))
	check("READY") // to the last moment
	h.Advance(time.Nanosecond)
	check("EXPIRED")
	h.Cluster.Behind = true
	check("EXPIRED")
	if got := h.Must(t, "POST", apitest.Certs, apitest.KeyManage, apitest.UploadBody("late", apitest.TestPEM(), ""), 201); got != `{"certificateId":"late","status":"EXPIRED"}` {
		t.Errorf("upload of an expired one: %s", got)
	}
}

// The Base64 of content and passphrase may come in any of its usual forms.
func TestCertificate_base64(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	content := []byte(apitest.TestPEM() + "\n>>>???") // what differs between the alphabets
	lines := base64.StdEncoding.EncodeToString(content)
	for i, enc := range []string{
		lines, base64.RawStdEncoding.EncodeToString(content), base64.URLEncoding.EncodeToString(content), base64.RawURLEncoding.EncodeToString(content),
		strings.Join(slices.Collect(chunks(lines, 64)), `\n`), strings.Join(slices.Collect(chunks(lines, 76)), `\r\n`),
	} {
		h.Must(t, "POST", apitest.Certs, apitest.KeyManage, fmt.Sprintf(`{"certificateId":"c%d","certificateContent":"%s"}`, i, enc), 201)
	}
	for body, field := range map[string]string{
		`"certificateContent":"` + lines[1:] + `"`: "certificateContent",
		`"certificateContent":"not base64!"`:       "certificateContent",
		`"certificateContent":""`:                  "certificateContent",
		`"certificateContent":7`:                   "certificateContent",
		`"certificateContent":null`:                "certificateContent",
		`"passphrase":"x"`:                         "certificateContent",
		`"certificateContent":"` + lines + `","passphrase":"` + apitest.Canary + `!"`: "passphrase",
		`"certificateContent":"` + lines + `","passphrase":{}`:                        "passphrase",
	} {
		sc := apitest.Scenario{Method: "POST", URL: apitest.Certs, Key: apitest.KeyManage, Body: `{"certificateId":"bad",` + body + `}`, Status: 400, HasNot: []string{apitest.Canary}}
		if e := apitest.ReadContractError(t, sc.On(t, h)); len(e.Errors[field]) != 1 {
			t.Errorf("%.60s names %v, want %s", body, e.Errors, field)
		}
	}
}

// A file that does not hold together is refused by name and kept nowhere.
func TestCertificate_refused(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	f := apitest.Fixtures()
	enc := apitest.EncryptedPEM(f.Key, pkcs8.PBKDF2Opts{SaltSize: 8, IterationCount: 1, HMACHash: crypto.SHA256}, pkcs8.AES256CBC) + apitest.CertPEM(f.Leaf)
	for field, body := range map[string]string{
		"certificateContent": apitest.UploadBody("c", apitest.KeyPEM(f.RootKey)+apitest.CertPEM(f.Leaf), ""),
		"passphrase":         apitest.UploadBody("c", enc, apitest.Canary),
	} {
		before := h.Config.Changes()
		sc := apitest.Scenario{Method: "POST", URL: apitest.Certs, Key: apitest.KeyManage, Body: body, Status: 400, Headers: map[string]string{"Location": ""}}
		if e := apitest.ReadContractError(t, sc.On(t, h)); len(e.Errors) != 1 || len(e.Errors[field]) != 1 {
			t.Errorf("names %v, want %s", e.Errors, field)
		}
		if h.Config.Changes() != before {
			t.Error("something was changed")
		}
	}
	if log := h.Log.String(); strings.Contains(log, apitest.Canary) || strings.Contains(log, "LS0tLS1") {
		t.Error("the file is in the log")
	}
}

// chunks cuts s into pieces of n bytes.
func chunks(s string, n int) func(func(string) bool) {
	return func(yield func(string) bool) {
		for len(s) > n {
			if !yield(s[:n]) {
				return
			}
			s = s[n:]
		}
		yield(s)
	}
}

// The seven certificate operations share 100 requests a minute per account;
// nothing else counts, and no other account pays.
func TestCertificate_rate(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	for i := range 100 {
		u := apitest.Certs
		if i%2 == 1 {
			u = apitest.Certs + "/status/cert-1"
		}
		h.Must(t, "GET", u, []string{apitest.KeyRead, apitest.KeyManage}[i%2], "", 200)
	}
	for _, op := range apitest.ContractOps() {
		if strings.HasPrefix(op.Path, apitest.Certs) {
			apitest.Scenario{
				Method: op.Method, URL: op.URL, Key: apitest.KeyManage, Body: op.Body, Status: 429, Has: []string{`"TOO_MANY_REQUESTS"`},
				Headers: map[string]string{"Retry-After": "1", apitest.HeaderErrorCode: "limit"},
			}.On(t, h)
		}
	}
	h.Must(t, "GET", apitest.Certs, apitest.KeyOther, "", 200)
	h.Must(t, "GET", apitest.Profiles, apitest.KeyManage, "", 200)
	h.Advance(600 * time.Millisecond)
	h.Must(t, "GET", apitest.Certs, apitest.KeyManage, "", 200)
	h.Must(t, "GET", apitest.Certs, apitest.KeyManage, "", 429)
}
