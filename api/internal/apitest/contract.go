package apitest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Apply sends a configuration and gives "action kind id [members]" of its changes.
func Apply(t *testing.T, h *Harness, query, body string) []string {
	t.Helper()
	return ChangesIn(t, h.Must(t, http.MethodPut, ConfigurationPath+query, KeyManage, body, http.StatusOK))
}

// ChangesIn is what Apply returns, read from the body of a response.
func ChangesIn(t *testing.T, body string) []string {
	t.Helper()
	var out struct{ Changes []client.ConfigurationChange }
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
		words := []string{c.Action, c.Kind, c.ID}
		for _, m := range c.Members {
			if m.Secret {
				words = append(words, m.Member+"!")
				continue
			}
			words = append(words, fmt.Sprintf("%s:%v>%v", m.Member, value(m.Before), value(m.After)))
		}
		list = append(list, strings.Join(words, " "))
	}
	return list
}

// Paths and fragments of the bodies that tests of the contract send.
const (
	AllSubs  = ContractPrefix + "/subscription"
	SubsSMS  = ContractPrefix + "/subscription/SMS"
	Profiles = ContractPrefix + "/profiles"
	Security = ContractPrefix + "/security"
	Certs    = ContractPrefix + "/certificates"
	Hook     = `"webhook":{"notifyUrl":"https://hooks.acme.example/in"}`
	Canary   = "canary-8d1f0c" // part of every secret that tests send
)

// ContractHarness is a harness whose account acme has one of everything:
// subscription sub-1 → profile prof-1 → setting sec-1 and certificate cert-1,
// and prof-free, sec-free and cert-free that nothing uses.
func ContractHarness(t *testing.T, change ...func(*api.Options)) *Harness {
	t.Helper()
	h := New(t, append([]func(*api.Options){func(o *api.Options) { o.Tester = &FakeTester{Result: api.ConnectionTest{Success: true}} }}, change...)...)
	for _, id := range []string{"cert-1", "cert-free"} {
		c := model.Certificate{
			Account: Acme, ID: id, ChainPEM: []byte("chain"), IssuedBy: "CN=ca.acme.example", IssuedTo: "CN=" + id + ".acme.example",
			ValidFrom: h.Options.Now().Add(-time.Hour), ValidUntil: h.Options.Now().Add(time.Hour), SerialNumber: "4711",
		}
		if _, err := h.Config.CreateCertificate(t.Context(), model.Actor{Name: "system"}, c, model.NewSecret(Canary)); err != nil {
			t.Fatal(err)
		}
	}
	hmac := `"type":"HMAC","credentials":{"secretKey":"` + Canary + `","algorithm":"HMAC_SHA_256"}`
	h.Must(t, "POST", SubsSMS, KeyManage, `{"subscriptionId":"sub-1","name":"One","events":["DELIVERY"],"profile":{"profileId":"prof-1",`+Hook+
		`,"clientCertificateId":"cert-1","security":{"authId":"sec-1",`+hmac+`}}}`, 201)
	h.Must(t, "POST", Profiles, KeyManage, `{"profileId":"prof-free",`+Hook+`}`, 201)
	h.Must(t, "POST", Security, KeyManage, `{"authId":"sec-free",`+hmac+`}`, 201)
	return h
}

// ContractOp is one of the 22 operations, or of ours beside them, with a request of each kind.
type ContractOp struct {
	Method, Path string // as in the table
	URL, Body    string // taken
	Status       int
	Answer       string // exact, when not empty
	BadURL, Bad  string // refused with 400, naming field
	Field        string
	Missing      string // URL or body of an object that is not there; "": none can be
	Ours         bool   // an addition to the contract, on its paths
}

// ContractOps lists every operation under /subscriptions/1, with requests that work on a ContractHarness.
func ContractOps() []ContractOp {
	const chain = ContractPrefix + "/subscription/{channel}"
	ids := `{"subscriptionId":"sub-1","profile":{"profileId":"prof-1","security":{"authId":"sec-1"}}}`
	put := `{"events":["DELIVERY"],"profile":{"profileId":"prof-1"}}`
	return []ContractOp{
		{Method: "GET", Path: AllSubs, URL: AllSubs, Status: 200, BadURL: AllSubs + "?event=NONE", Field: "event", Ours: true},
		{Method: "GET", Path: EndpointPath, URL: Endpoints + "prof-1", Status: 200, BadURL: Endpoints + "prof-1?consistency=x", Field: "consistency", Missing: Endpoints + "none", Ours: true},
		{
			Method: "PATCH", Path: EndpointPath, URL: Endpoints + "prof-1", Body: `{"profile":{"description":"Shop"}}`, Status: 200,
			Bad: `{"profile":{"windowSize":1}}`, Field: "profile.windowSize", Missing: Endpoints + "none", Ours: true,
		},
		{Method: "DELETE", Path: EndpointPath, URL: Endpoints + "prof-1", Status: 200, BadURL: Endpoints + "prof-1?dryRun=x", Field: "dryRun", Missing: Endpoints + "none", Ours: true},
		{Method: "GET", Path: chain, URL: SubsSMS, Status: 200, BadURL: SubsSMS + "?size=0", Field: "size"},
		{
			Method: "POST", Path: chain, URL: SubsSMS, Body: `{"subscriptionId":"new","events":[],"profile":{"profileId":"prof-1"}}`, Status: 201,
			Answer: `{"subscriptionId":"new","profile":{"profileId":"prof-1","security":{"authId":"sec-1"}}}`,
			Bad:    `{"subscriptionId":"new","profile":{"profileId":"prof-1"}}`, Field: "events",
		},
		{
			Method: "GET", Path: chain + "/{subscriptionId}", URL: SubsSMS + "/sub-1", Status: 200,
			Answer: `{"subscriptionId":"sub-1","name":"One","profile":{"profileId":"prof-1","security":{"authId":"sec-1"}},"events":["DELIVERY"],"criteria":[],"resources":[],"users":[]}`,
			BadURL: ContractPrefix + "/subscription/PIGEON/sub-1", Field: "channel", Missing: SubsSMS + "/none",
		},
		{
			Method: "PUT", Path: chain + "/{subscriptionId}", URL: SubsSMS + "/sub-1", Body: put, Status: 200, Answer: ids,
			Bad: `{"events":[],"profile":{}}`, Field: "profile.profileId", Missing: SubsSMS + "/none",
		},
		{
			Method: "DELETE", Path: chain + "/{subscriptionId}", URL: SubsSMS + "/sub-1", Status: 200, Answer: ids,
			BadURL: ContractPrefix + "/subscription/sms/sub-1", Field: "channel", Missing: SubsSMS + "/none",
		},
		{Method: "GET", Path: Profiles, URL: Profiles, Status: 200, BadURL: Profiles + "?page=-1", Field: "page"},
		{
			Method: "POST", Path: Profiles, URL: Profiles, Body: `{"profileId":"new",` + Hook + `,"security":{"authId":"sec-1"}}`, Status: 201,
			Answer: `{"profileId":"new","security":{"authId":"sec-1"}}`, Bad: `{"profileId":"new"}`, Field: "webhook.notifyUrl",
		},
		{
			Method: "GET", Path: Profiles + "/{profileId}", URL: Profiles + "/prof-1", Status: 200,
			BadURL: Profiles + "/prof-1?consistency=maybe", Field: "consistency", Missing: Profiles + "/none",
		},
		{
			Method: "PUT", Path: Profiles + "/{profileId}", URL: Profiles + "/prof-1", Body: `{"windowSize":50}`, Status: 200,
			Answer: `{"profileId":"prof-1","security":{"authId":"sec-1"}}`, Bad: `{"windowSize":19}`, Field: "windowSize", Missing: Profiles + "/none",
		},
		{
			Method: "DELETE", Path: Profiles + "/{profileId}", URL: Profiles + "/prof-free", Status: 200, Answer: `{"profileId":"prof-free"}`,
			BadURL: Profiles + "/prof-1", Missing: Profiles + "/none", // in use: no field
		},
		{Method: "GET", Path: Security, URL: Security, Status: 200, BadURL: Security + "?size=101", Field: "size"},
		{
			Method: "POST", Path: Security, URL: Security, Body: `{"authId":"new","type":"BASIC","credentials":{"username":"u","password":"p"}}`, Status: 201,
			Answer: `{"authId":"new"}`, Bad: `{"authId":"new","type":"BASIC","credentials":{"username":"u"}}`, Field: "credentials.password",
		},
		{
			Method: "GET", Path: Security + "/{authId}", URL: Security + "/sec-1", Status: 200,
			Answer: `{"authId":"sec-1","type":"HMAC","credentials":{"secretKey":"********","algorithm":"HMAC_SHA_256"}}`,
			BadURL: Security + "/sec-1?reveal=yes", Field: "reveal", Missing: Security + "/none",
		},
		{
			Method: "PUT", Path: Security + "/{authId}", URL: Security + "/sec-1", Body: `{"credentials":{"algorithm":"HMAC_SHA_512"}}`, Status: 200,
			Answer: `{"authId":"sec-1"}`, Bad: `{"credentials":{"algorithm":"ROT13"}}`, Field: "credentials.algorithm", Missing: Security + "/none",
		},
		{
			Method: "DELETE", Path: Security + "/{authId}", URL: Security + "/sec-free", Status: 200, Answer: `{"authId":"sec-free"}`,
			BadURL: Security + "/sec-1", Missing: Security + "/none",
		},
		{Method: "GET", Path: Certs, URL: Certs, Status: 200, BadURL: Certs + "?sortBy=NAME", Field: "sortBy"},
		{
			Method: "POST", Path: Certs, URL: Certs, Body: UploadBody("new", TestPEM(), ""), Status: 201, Answer: `{"certificateId":"new","status":"READY"}`,
			Bad: `{"certificateId":"new","certificateContent":"%"}`, Field: "certificateContent",
		},
		{
			Method: "GET", Path: Certs + "/{certificateId}", URL: Certs + "/cert-1", Status: 200,
			Answer: `{"certificateId":"cert-1","issuedBy":"CN=ca.acme.example","issuedTo":"CN=cert-1.acme.example","validFrom":1795424400000,"validUntil":1795431600000,"certificateStatus":"READY","serialNumber":"4711"}`,
			BadURL: Certs + "/cert-1?consistency=", Field: "consistency", Missing: Certs + "/none",
		},
		{
			Method: "DELETE", Path: Certs + "/{certificateId}", URL: Certs + "/cert-free", Status: 200, Answer: `{"certificateId":"cert-free"}`,
			BadURL: Certs + "/cert-1", Missing: Certs + "/none",
		},
		{Method: "GET", Path: Certs + "/status", URL: Certs + "/status", Status: 200, BadURL: Certs + "/status?direction=UP", Field: "direction"},
		{
			Method: "GET", Path: Certs + "/status/{certificateId}", URL: Certs + "/status/cert-1", Status: 200, Answer: `{"certificateId":"cert-1","status":"READY"}`,
			BadURL: Certs + "/status/cert-1?consistency=x", Field: "consistency", Missing: Certs + "/status/none",
		},
		{
			Method: "POST", Path: Certs + "/test/webhook", URL: Certs + "/test/webhook", Body: `{"certificateId":"cert-1","webhookUrl":"https://hooks.acme.example/"}`, Status: 200,
			Answer: `{"certificateId":"cert-1","webhookUrl":"https://hooks.acme.example/","result":"SUCCESS","failReasons":[]}`,
			Bad:    `{"certificateId":"cert-1"}`, Field: "webhookUrl", Missing: `{"certificateId":"none","webhookUrl":"https://hooks.acme.example/"}`,
		},
	}
}

// ReadContractError reads the error model and refuses anything else in it.
func ReadContractError(t *testing.T, body string) rest.ServiceException {
	t.Helper()
	var e rest.ContractError
	dec := json.NewDecoder(strings.NewReader(body))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&e); err != nil {
		t.Fatalf("not the error model of the contract: %v\n%s", err, body)
	}
	if e.Request.Service.Text == "" {
		t.Error("the error has no text")
	}
	return e.Request.Service
}

// Changes counts what was written.
func (f *FakeConfig) Changes() int {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	return len(f.Audit)
}

// The paths of endpoints.
const (
	Endpoints    = ContractPrefix + "/endpoints/"
	EndpointPath = Endpoints + "{profileId}"
)
