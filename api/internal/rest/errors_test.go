package rest_test

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// xmlError is the published XML form.
type xmlError struct {
	XMLName xml.Name `xml:"ApiException"`
	Service struct {
		MessageID string `xml:"messageId"`
		Text      string `xml:"text"`
	} `xml:"requestError>serviceException"`
}

// 401, 403, 405, 429, 500 and 503 come as XML to those who prefer it; 400 and
// 404 never do.
func TestErrors_xml(t *testing.T) {
	t.Parallel()
	const id = apitest.Profiles + "/prof-1"
	tests := map[string]struct {
		sc     apitest.Scenario
		id     string
		before func(*apitest.Harness)
	}{
		"401": {apitest.Scenario{Method: "GET", URL: id, Status: 401}, "UNAUTHORIZED", nil},
		"403": {apitest.Scenario{Method: "GET", URL: id, Key: apitest.KeyNone, Status: 403}, "FORBIDDEN", nil},
		"405": {apitest.Scenario{Method: "PATCH", URL: id, Key: apitest.KeyManage, Status: 405, Headers: map[string]string{"Allow": "OPTIONS, DELETE, GET, HEAD, PUT"}}, "METHOD_NOT_ALLOWED", nil},
		"429": {apitest.Scenario{Method: "GET", URL: apitest.Certs, Key: apitest.KeyManage, Status: 429}, "TOO_MANY_REQUESTS", func(h *apitest.Harness) {
			for range 100 {
				h.Router.Rates.Certificates().Take(apitest.Acme)
			}
		}},
		"500": {apitest.Scenario{Method: "DELETE", URL: id, Key: apitest.KeyManage, Status: 500}, "GENERAL_ERROR", func(h *apitest.Harness) { h.Config.Fail = errors.New("disk <full>") }},
		"503": {apitest.Scenario{Method: "GET", URL: id, Key: apitest.KeyManage, Status: 503}, "SERVICE_UNAVAILABLE", func(h *apitest.Harness) { h.Cluster.Err = model.Errorf(model.CodeUnavailable, "no <leader>") }},
		"400": {apitest.Scenario{Method: "GET", URL: apitest.Profiles + "?size=0", Key: apitest.KeyManage, Status: 400}, "", nil},
		"404": {apitest.Scenario{Method: "GET", URL: apitest.Profiles + "/none", Key: apitest.KeyManage, Status: 404}, "", nil},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.ContractHarness(t)
			if tt.before != nil {
				tt.before(h)
			}
			for accept, wantXML := range map[string]bool{
				"application/xml": true, "text/xml;q=0.9, application/json;q=0.1": true, "application/json, application/xml;q=0.9": false,
				"application/xml;q=0": false, "*/*": false, "": false, "application/xml, application/json": false, "nonsense;;": false,
			} {
				sc := tt.sc
				sc.Header = map[string]string{"Accept": accept}
				res := h.Do(t, sc)
				if res.Code != sc.Status {
					t.Fatalf("%q: %d, want %d\n%s", accept, res.Code, sc.Status, res.Body)
				}
				if !wantXML || tt.id == "" {
					if e := apitest.ReadContractError(t, res.Body.String()); tt.id != "" && e.MessageID != tt.id || res.Header().Get("Content-Type") != apitest.TypeJSON {
						t.Errorf("%q: %s %+v", accept, res.Header().Get("Content-Type"), e)
					}
					continue
				}
				var e xmlError
				if err := xml.Unmarshal(res.Body.Bytes(), &e); err != nil || e.Service.MessageID != tt.id || e.Service.Text == "" || res.Header().Get("Content-Type") != apitest.TypeXML {
					t.Errorf("%q: %v\n%s", accept, err, res.Body)
				}
				for k, v := range sc.Headers {
					if got := res.Header().Get(k); got != v {
						t.Errorf("%s: %q, want %q", k, got, v)
					}
				}
			}
		})
	}
}

// Every code of the state machine has its status and messageId on the
// contract, and the code itself in a header.
func TestErrors_table(t *testing.T) {
	t.Parallel()
	for code, m := range rest.Meanings {
		if code == rest.CodeMethod {
			continue // of the router only
		}
		h := apitest.ContractHarness(t)
		h.Config.Fail = &model.Error{Code: code, Message: "text of the error", Field: "profileId", RetryAfter: 7}
		sc := apitest.Scenario{Method: "DELETE", URL: apitest.Profiles + "/prof-1", Key: apitest.KeyManage, Status: m.Contract, Headers: map[string]string{apitest.HeaderErrorCode: string(code)}}
		switch m.Contract {
		case 429, 503:
			sc.Headers["Retry-After"] = "7"
			if code == model.CodeUnknownOutcome { // INV api-retry-after-means-undone
				sc.Headers["Retry-After"] = ""
			}
		case 500:
			sc.HasNot = []string{"text of the error"}
		case 400:
			sc.Has = []string{`"text":"Bad request: profileId text of the error"`, `"validationErrors":{"profileId":["text of the error"]}`}
		default:
			sc.Has, sc.HasNot = []string{`"text":"text of the error"`}, []string{"validationErrors"}
		}
		if e := apitest.ReadContractError(t, sc.On(t, h)); e.MessageID != m.MessageID {
			t.Errorf("%s: messageId %s, want %s", code, e.MessageID, m.MessageID)
		}
		if m.Contract == 409 || m.Contract == 413 || m.Contract == 415 || m.Contract == 422 {
			t.Errorf("%s has the status %d, which the contract does not know", code, m.Contract)
		}
	}
}

// INV api-error-texts: what is not a *model.Error stays in the log, found by the id of
// the request; a panic too.
func TestErrors_internalStaysInside(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	h.Config.Fail = errors.New("secret place: /var/lib/belfry")
	sc := apitest.Scenario{
		Method: "DELETE", URL: apitest.Profiles + "/prof-1", Key: apitest.KeyManage, Status: 500, HasNot: []string{"/var/lib"},
		Header: map[string]string{apitest.HeaderRequestID: "req-77"}, Headers: map[string]string{apitest.HeaderRequestID: "req-77", apitest.HeaderNode: "n1"},
	}
	sc.On(t, h)
	if log := h.Log.String(); !strings.Contains(log, "/var/lib/belfry") || !strings.Contains(log, "req-77") {
		t.Errorf("the log does not explain request req-77:\n%s", log)
	}
	h = apitest.ContractHarness(t, func(o *api.Options) { o.Opener = panickyOpener{} })
	apitest.Scenario{Method: "GET", URL: apitest.Security + "/sec-1?reveal=true", Key: apitest.KeyReveal, Status: 500, HasNot: []string{"boom", "goroutine"}}.On(t, h)
	if !strings.Contains(h.Log.String(), "boom") {
		t.Error("the panic is not in the log")
	}
}

type panickyOpener struct{}

func (panickyOpener) Open(string, model.Entity, string, model.SecretField, model.Sealed) (model.Secret, error) {
	panic("boom")
}

// /subscriptions/v1 answers as /subscriptions/1 does, errors included.
func TestAlias(t *testing.T) {
	t.Parallel()
	alias := func(u string) string { return strings.Replace(u, apitest.ContractPrefix, apitest.ContractAlias, 1) }
	for _, op := range apitest.ContractOps() {
		h := apitest.ContractHarness(t)
		body := h.Must(t, op.Method, alias(op.URL), apitest.KeyManage, op.Body, op.Status)
		if op.Answer != "" && body != op.Answer {
			t.Errorf("%s %s: %s", op.Method, alias(op.URL), body)
		}
	}
	h := apitest.ContractHarness(t)
	apitest.Scenario{
		Method: "POST", URL: alias(apitest.Profiles), Key: apitest.KeyManage, Body: `{"profileId":"p",` + apitest.Hook + `}`, Status: 201,
		Headers: map[string]string{"Location": apitest.Profiles + "/p"},
	}.On(t, h)
	for _, u := range []string{apitest.ContractAlias, apitest.ContractAlias + "/nothing", apitest.ContractPrefix, apitest.ContractPrefix + "/nothing/here", apitest.ContractPrefix + "/certificates/test", apitest.ContractPrefix + "/subscriptions"} {
		sc := apitest.Scenario{Method: "GET", URL: u, Key: apitest.KeyManage, Status: 404}
		if e := apitest.ReadContractError(t, sc.On(t, h)); e.MessageID != "NOT_FOUND" {
			t.Errorf("%s: %+v", u, e)
		}
	}
	apitest.Scenario{Method: "GET", URL: "/subscriptions/2/profiles", Key: apitest.KeyManage, Status: 404, Has: []string{`"code":"not_found"`}}.On(t, h)
}

// Reads are current by default and may be stale on request; writes are not
// read first.
func TestConsistency(t *testing.T) {
	t.Parallel()
	for _, op := range apitest.ContractOps() {
		h := apitest.ContractHarness(t)
		h.Cluster.Stale = 2 * time.Second
		read := op.Method == http.MethodGet || strings.HasSuffix(op.Path, "/test/webhook") || op.Method == http.MethodPut && strings.HasPrefix(op.Path, apitest.Security)
		at := func(q string) string { return op.URL + "?consistency=" + q }
		n := h.Cluster.Linearized
		if op.Path == apitest.EndpointPath && !read { // its changes follow from what is stored
			h.Must(t, op.Method, op.URL, apitest.KeyManage, op.Body, op.Status)
			if h.Cluster.Linearized == n {
				t.Errorf("%s %s plans from a copy that may be stale", op.Method, op.Path)
			}
			continue
		}
		if !read {
			h.Must(t, op.Method, op.URL, apitest.KeyManage, op.Body, op.Status)
			if h.Cluster.Linearized != n {
				t.Errorf("%s %s asks the leader before it writes", op.Method, op.Path)
			}
			continue
		}
		h.Must(t, op.Method, op.URL, apitest.KeyManage, op.Body, op.Status)
		h.Must(t, op.Method, at("linearizable"), apitest.KeyManage, op.Body, op.Status)
		if h.Cluster.Linearized != n+2 {
			t.Errorf("%s %s asked the leader %d times, want 2", op.Method, op.Path, h.Cluster.Linearized-n)
		}
		h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		apitest.Scenario{Method: op.Method, URL: at("stale"), Key: apitest.KeyManage, Body: op.Body, Status: op.Status, Headers: map[string]string{apitest.HeaderStaleness: "2000"}}.On(t, h)
		h.Cluster.Unbounded = true
		apitest.Scenario{Method: op.Method, URL: at("stale"), Key: apitest.KeyManage, Body: op.Body, Status: op.Status, Headers: map[string]string{apitest.HeaderStaleness: "unknown"}}.On(t, h)
	}
}

// What every answer of every surface carries.
func TestHeaders_everyAnswer(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	for _, u := range []string{apitest.Profiles, apitest.Profiles + "/none", "/nowhere", "/livez"} {
		res := h.Do(t, apitest.Scenario{Method: "GET", URL: u, Key: apitest.KeyManage})
		for name, want := range map[string]string{apitest.HeaderNode: "n1", "Cache-Control": "no-store", "X-Content-Type-Options": "nosniff"} {
			if got := res.Header().Get(name); got != want {
				t.Errorf("%s: %s is %q, want %q", u, name, got, want)
			}
		}
		if res.Header().Get(apitest.HeaderRequestID) == "" {
			t.Errorf("%s: no %s", u, apitest.HeaderRequestID)
		}
	}
	for _, id := range []string{"a\x01b", strings.Repeat("x", rest.MaxRequestID+1), "a b", ""} {
		res := h.Do(t, apitest.Scenario{Method: "GET", URL: "/livez", Header: map[string]string{apitest.HeaderRequestID: id}})
		if got := res.Header().Get(apitest.HeaderRequestID); got == id || len(got) != 36 {
			t.Errorf("%q is answered with the id %q", id, got)
		}
	}
}

// Other enums of the document and of the model, both ways.
func TestDocument_enums(t *testing.T) {
	t.Parallel()
	text := func(list any) []string {
		var out []string
		if err := json.Unmarshal(apitest.Must(json.Marshal(list)), &out); err != nil {
			t.Fatal(err)
		}
		return out
	}
	codes := slices.Collect(maps.Keys(rest.Meanings))
	messages := map[string]bool{}
	for _, m := range rest.Meanings {
		messages[m.MessageID] = true
	}
	service := apitest.SchemaOf(t, "ContractError").Properties["requestError"].Value.Properties["serviceException"].Value
	tests := map[string]struct{ document, model []string }{
		"CredentialsType":   {apitest.EnumOf(apitest.SchemaOf(t, "CredentialsType")), text([]model.CredentialsType{model.CredentialsBasic, model.CredentialsHMAC, model.CredentialsOAuth, model.CredentialsCustom})},
		"HmacAlgorithm":     {apitest.EnumOf(apitest.SchemaOf(t, "HmacAlgorithm")), text(model.HMACAlgorithms())},
		"CertificateStatus": {apitest.EnumOf(apitest.SchemaOf(t, "CertificateStatus")), text([]model.CertificateStatus{model.CertificateProcessing, model.CertificateReady, model.CertificateExpired})},
		"Ordering":          {apitest.EnumOf(apitest.SchemaOf(t, "Ordering")), text([]model.Ordering{model.OrderingNone, model.OrderingKey, model.OrderingStrict})},
		"Retry.policy":      {apitest.EnumOf(apitest.SchemaOf(t, "Retry").Properties["policy"].Value), text([]model.RetryPolicy{model.RetryInfobip, model.RetryStandard, model.RetryCustom})},
		"Scope":             {apitest.EnumOf(apitest.SchemaOf(t, "Scope")), text(model.AllScopes())},
		"ErrorCode":         {apitest.EnumOf(apitest.SchemaOf(t, "ErrorCode")), text(codes)},
		"messageId":         {apitest.EnumOf(service.Properties["messageId"].Value), slices.Collect(maps.Keys(messages))},
	}
	for name, tt := range tests {
		slices.Sort(tt.document)
		slices.Sort(tt.model)
		if d := cmp.Diff(tt.model, tt.document); d != "" {
			t.Errorf("%s (-model +document):\n%s", name, d)
		}
	}
}
