package subscriptions_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
)

// Event lists on create and on update: [] is all, unknown names are ignored
// and named, a list of unknown names alone is refused.
func TestSubscription_events(t *testing.T) {
	t.Parallel()
	many := make([]string, 30)
	for i := range many {
		many[i] = fmt.Sprintf("%q", fmt.Sprintf("X%02d", i))
	}
	tests := map[string]struct {
		channel, in string
		out         string // in the answer of GET; "": refused with 400
		ignored     string
		field       string
	}{
		"all by an empty list":   {"SMS", `[]`, `"events":[]`, "", ""},
		"one":                    {"SMS", `["CLICK"]`, `"events":["CLICK"]`, "", ""},
		"repeated":               {"SMS", `["CLICK","DELIVERY","CLICK"]`, `"events":["CLICK","DELIVERY"]`, "", ""},
		"with format":            {"SMS", `["DELIVERY",{"event":"INBOUND_MESSAGE","format":"MO_JSON_2"}]`, `"events":["DELIVERY",{"event":"INBOUND_MESSAGE","format":"MO_JSON_2"}]`, "", ""},
		"in both forms":          {"MMS", `["DELIVERY",{"event":"DELIVERY","format":"F"}]`, `"events":["DELIVERY",{"event":"DELIVERY","format":"F"}]`, "", ""},
		"older name":             {"FACEBOOK", `["MARKETING_OPT_IN"]`, `"events":["MARKETING_OPT_IN"]`, "", ""},
		"unknown ignored":        {"SMS", `["SEEN","DELIVERY","delivery"]`, `"events":["DELIVERY"]`, "SEEN, delivery", ""},
		"unknown with format":    {"SMS", `["DELIVERY",{"event":"SEEN","format":"F"}]`, `"events":["DELIVERY"]`, "SEEN", ""},
		"unknown made harmless":  {"SMS", `["DELIVERY","a\r\nSet-Cookie: x","b,c","ü","` + strings.Repeat("y", 70) + `"]`, `"events":["DELIVERY"]`, "a??Set-Cookie:?x, b?c, ??, " + strings.Repeat("y", 64), ""},
		"many unknown":           {"SMS", `["DELIVERY",` + strings.Join(many, ",") + `]`, `"events":["DELIVERY"]`, strings.ReplaceAll(strings.Join(many[:20], ", "), `"`, "") + ", ...", ""},
		"255":                    {"SMS", apitest.Repeat(`"CLICK"`, 255), `"events":["CLICK"]`, "", ""},
		"256":                    {"SMS", apitest.Repeat(`"CLICK"`, 256), "", "", "events"},
		"all unknown":            {"SMS", `["SEEN"]`, "", "", "events"},
		"of another channel":     {"KAKAO_ALIM", `["CLICK","SEEN"]`, "", "", "events"},
		"format where none is":   {"EMAIL", `["OPEN",{"event":"DELIVERY","format":"F"}]`, "", "", "events[1]"},
		"number":                 {"SMS", `["DELIVERY",7]`, "", "", "events[1]"},
		"null":                   {"SMS", `[null]`, "", "", "events[0]"},
		"empty name":             {"SMS", `["DELIVERY",""]`, "", "", "events[1]"},
		"object without event":   {"SMS", `[{"format":"F"}]`, "", "", "events[0].event"},
		"object without format":  {"SMS", `[{"event":"DELIVERY"}]`, "", "", "events[0].format"},
		"object of wrong types":  {"SMS", `[{"event":"DELIVERY","format":1}]`, "", "", "events[0].format"},
		"format too long":        {"SMS", `[{"event":"DELIVERY","format":"` + strings.Repeat("f", 256) + `"}]`, "", "", "events[0].format"},
		"not a list":             {"SMS", `"DELIVERY"`, "", "", "events"},
		"null for the list":      {"SMS", `null`, "", "", "events"},
		"format at its limit":    {"SMS", `[{"event":"DELIVERY","format":"` + strings.Repeat("f", 255) + `"}]`, `"format":"f`, "", ""},
		"channel of an old list": {"VKONTAKTE", `["DELIVERY"]`, `"events":["DELIVERY"]`, "", ""},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			chain := apitest.ContractPrefix + "/subscription/" + tt.channel
			h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`}`, 201)
			h.Must(t, "POST", chain, apitest.KeyManage, `{"subscriptionId":"old","events":[],"profile":{"profileId":"p"}}`, 201)
			for _, sc := range []apitest.Scenario{
				{Method: "POST", URL: chain, Body: `{"subscriptionId":"new","events":` + tt.in + `,"profile":{"profileId":"p"}}`, Status: 201},
				{Method: "PUT", URL: chain + "/old", Body: `{"events":` + tt.in + `,"profile":{"profileId":"p"}}`, Status: 200},
			} {
				sc.Key, sc.Headers, sc.OffSpec = apitest.KeyManage, map[string]string{apitest.HeaderIgnored: tt.ignored}, tt.ignored != ""
				if tt.out == "" {
					sc.Status = 400
					if e := apitest.ReadContractError(t, sc.On(t, h)); len(e.Errors[tt.field]) != 1 {
						t.Errorf("%s names %v, want %s", sc.Method, e.Errors, tt.field)
					}
					continue
				}
				sc.On(t, h)
				id := map[string]string{"POST": "/new", "PUT": "/old"}[sc.Method]
				apitest.Scenario{Method: "GET", URL: chain + id, Key: apitest.KeyRead, Status: 200, Has: []string{tt.out}}.On(t, h)
			}
		})
	}
}

// A refusal for another reason does not tell of ignored events.
func TestSubscription_noIgnoredEventsWithAnError(t *testing.T) {
	t.Parallel()
	apitest.Scenario{
		Method: "POST", URL: apitest.SubsSMS, Key: apitest.KeyManage, Status: 400, Body: `{"subscriptionId":"new","events":["SEEN","CLICK"],"profile":{"profileId":"none"}}`,
		Headers: map[string]string{apitest.HeaderIgnored: ""}, Has: []string{`"profile.profileId"`},
	}.Run(t)
}

// PUT replaces: what is left out is cleared; channel and id stay.
func TestSubscription_putReplaces(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p2",`+apitest.Hook+`}`, 201)
	h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, `{"subscriptionId":"s","name":"N","events":["CLICK"],"criteria":[{"applicationId":"a"},{}],"resources":["r",""],"users":["u"],"profile":{"profileId":"p",`+apitest.Hook+`}}`, 201)
	apitest.Scenario{
		Method: "GET", URL: apitest.SubsSMS + "/s", Key: apitest.KeyManage, Status: 200,
		Has: []string{`"name":"N"`, `"criteria":[{"applicationId":"a"},{}]`, `"resources":["r",""]`, `"users":["u"]`, `"profile":{"profileId":"p"}`},
	}.On(t, h)
	body := `{"subscriptionId":"other","events":[],"criteria":null,"name":null,"profile":{"profileId":"p2","webhook":7,"security":"x"}}`
	apitest.Scenario{Method: "PUT", URL: apitest.SubsSMS + "/s", Key: apitest.KeyManage, Body: body, Status: 200, Has: []string{`{"subscriptionId":"s","profile":{"profileId":"p2"}}`}, OffSpec: true}.On(t, h)
	want := `{"subscriptionId":"s","profile":{"profileId":"p2"},"events":[],"criteria":[],"resources":[],"users":[]}`
	if got := h.Must(t, "GET", apitest.SubsSMS+"/s", apitest.KeyManage, "", 200); got != want {
		t.Errorf("after PUT: %s\nwant %s", got, want)
	}
	h.Must(t, "GET", apitest.SubsSMS+"/other", apitest.KeyManage, "", 404)
	h.Must(t, "GET", apitest.ContractPrefix+"/subscription/MMS/s", apitest.KeyManage, "", 404)
}

// The profile of a new subscription: the id alone reuses, more creates.
func TestSubscription_profileOfACreate(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		profile string
		status  int
		has     string
	}{
		"reuse":                         {`{"profileId":"prof-1"}`, 201, `"profile":{"profileId":"prof-1","security":{"authId":"sec-1"}}`},
		"reuse with nulls":              {`{"profileId":"prof-1","webhook":null,"windowSize":null,"retry":null}`, 201, `"prof-1"`},
		"reuse with unknown members":    {`{"profileId":"prof-1","color":"red"}`, 201, `"prof-1"`},
		"reuse of none":                 {`{"profileId":"none"}`, 400, `"profile.profileId"`},
		"reuse of another account's":    {`{"profileId":"prof-other"}`, 400, `"profile.profileId"`},
		"full":                          {`{"profileId":"new",` + apitest.Hook + `}`, 201, `"profile":{"profileId":"new"}}`},
		"full with an id that exists":   {`{"profileId":"prof-1",` + apitest.Hook + `}`, 400, `"profile.profileId"`},
		"full without webhook":          {`{"profileId":"new","windowSize":20}`, 400, `"profile.webhook.notifyUrl"`},
		"full with a setting":           {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"sec-1"}}`, 201, `"security":{"authId":"sec-1"}`},
		"full with no setting's id":     {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"none"}}`, 400, `"profile.security.authId"`},
		"full with empty setting":       {`{"profileId":"new",` + apitest.Hook + `,"security":{}}`, 400, `"profile.security.authId":["must not be empty"]`},
		"full with a new setting":       {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"s2","type":"BASIC","credentials":{"username":"u","password":"p"}}}`, 201, `"security":{"authId":"s2"}`},
		"new setting whose id exists":   {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"sec-1","type":"BASIC","credentials":{"username":"u","password":"p"}}}`, 400, `"profile.security.authId"`},
		"new setting incomplete":        {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"s2","type":"HMAC","credentials":{}}}`, 400, `"profile.security.credentials.secretKey"`},
		"new setting without type":      {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"s2","credentials":{}}}`, 400, `"profile.security.type"`},
		"certificate that is not there": {`{"profileId":"new",` + apitest.Hook + `,"clientCertificateId":"none"}`, 400, `"profile.clientCertificateId"`},
		"no id":                         {`{}`, 400, `"profile.profileId"`},
		"bad id":                        {`{"profileId":"a b",` + apitest.Hook + `}`, 400, `"profile.profileId":["may contain only letters, digits and - _ . ~"]`},
		"bad id of a setting":           {`{"profileId":"new",` + apitest.Hook + `,"security":{"authId":"a/b"}}`, 400, `"profile.security.authId":["may contain only letters, digits and - _ . ~"]`},
		"list":                          {`[]`, 400, `"profile":["must be an object"]`},
		"null":                          {`null`, 400, `"profile":["must not be null or absent"]`},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.ContractHarness(t)
			h.Must(t, "POST", apitest.Profiles, apitest.KeyOther, `{"profileId":"prof-other",`+apitest.Hook+`}`, 201)
			before := h.Config.Changes()
			apitest.Scenario{
				Method: "POST", URL: apitest.SubsSMS, Key: apitest.KeyManage, Body: `{"subscriptionId":"new","events":[],"profile":` + tt.profile + `}`,
				Status: tt.status, Has: []string{tt.has}, OffSpec: strings.Contains(tt.profile, "null"),
			}.On(t, h)
			if made := h.Config.Changes() - before; (made == 1) != (tt.status == 201) {
				t.Errorf("%d changes", made)
			}
			if tt.status == 400 { // all or none
				h.Must(t, "GET", apitest.Profiles+"/new", apitest.KeyManage, "", 404)
				h.Must(t, "GET", apitest.Security+"/s2", apitest.KeyManage, "", 404)
				h.Must(t, "GET", apitest.SubsSMS+"/new", apitest.KeyManage, "", 404)
			}
		})
	}
}

// Ids hold what needs no URL encoding, 1 to 255 of them. INV api-ids-checked: others are
// not looked for.
func TestIDs_charset(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Limits.CertificateRequests = 1000 })
	all := "ABCXYZabcxyz0189-_.~"
	good := []string{"a", all, strings.Repeat("x", 255), "...", "status", "test", "-", "null"}
	bad := []string{"", ".", "..", strings.Repeat("x", 256), "a b", "a/b", "a%20b", "ü", "a:b", "a\\u0000", "a\\n", "a+b", strings.Repeat("y", 4096)}
	kinds := map[string]struct{ url, member, body string }{
		"subscription": {apitest.SubsSMS, "subscriptionId", `{"subscriptionId":"%s","events":[],"profile":{"profileId":"p"}}`},
		"profile":      {apitest.Profiles, "profileId", `{"profileId":"%s",` + apitest.Hook + `}`},
		"security":     {apitest.Security, "authId", `{"authId":"%s","type":"BASIC","credentials":{"username":"u","password":"p"}}`},
		"certificate":  {apitest.Certs, "certificateId", strings.Replace(apitest.UploadBody("ID", apitest.TestPEM(), ""), "ID", "%s", 1)},
	}
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`}`, 201)
	for kind, k := range kinds {
		for _, id := range good {
			body := fmt.Sprintf(k.body, id)
			if kind == "certificate" && (id == "status" || id == "test") {
				e := apitest.ReadContractError(t, h.Must(t, "POST", k.url, apitest.KeyManage, body, 400))
				if len(e.Errors["certificateId"]) != 1 {
					t.Errorf("certificate %s: %v", id, e.Errors)
				}
				continue
			}
			apitest.Scenario{Method: "POST", URL: k.url, Key: apitest.KeyManage, Body: body, Status: 201, Headers: map[string]string{"Location": k.url + "/" + id}}.On(t, h)
			h.Must(t, "GET", k.url+"/"+id, apitest.KeyManage, "", 200)
		}
		for _, id := range bad {
			e := apitest.ReadContractError(t, h.Must(t, "POST", k.url, apitest.KeyManage, fmt.Sprintf(k.body, id), 400))
			if len(e.Errors[k.member]) != 1 {
				t.Errorf("%s %.20q: %v", kind, id, e.Errors)
			}
			apitest.Scenario{Method: "GET", URL: k.url + "/" + url.PathEscape(id) + "%01", Key: apitest.KeyManage, Status: 404, HasNot: []string{"\x01", `\u0001`}}.On(t, h)
		}
		// A duplicate is refused by name.
		e := apitest.ReadContractError(t, h.Must(t, "POST", k.url, apitest.KeyManage, fmt.Sprintf(k.body, "a"), 400))
		if len(e.Errors[k.member]) != 1 {
			t.Errorf("second %s a: %v", kind, e.Errors)
		}
	}
	// Ids of subscriptions are unique per channel, not per account.
	h.Must(t, "POST", apitest.ContractPrefix+"/subscription/MMS", apitest.KeyManage, `{"subscriptionId":"a","events":[],"profile":{"profileId":"p"}}`, 201)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyOther, `{"profileId":"a",`+apitest.Hook+`}`, 201)
}

// Deleting is refused while something refers to the object, and the text
// names what does. A subscription leaves its profile behind.
func TestDelete_hierarchy(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	for _, row := range []struct{ url, referrer string }{
		{apitest.Profiles + "/prof-1", "SMS/sub-1"}, {apitest.Security + "/sec-1", "prof-1"}, {apitest.Certs + "/cert-1", "prof-1"},
	} {
		apitest.Scenario{Method: "DELETE", URL: row.url, Key: apitest.KeyManage, Status: 400, Has: []string{row.referrer, `"BAD_REQUEST"`}, Headers: map[string]string{apitest.HeaderErrorCode: "in_use"}}.On(t, h)
	}
	for _, u := range []string{apitest.SubsSMS + "/sub-1", apitest.Profiles + "/prof-1", apitest.Security + "/sec-1", apitest.Certs + "/cert-1"} {
		h.Must(t, "GET", u, apitest.KeyManage, "", 200)
		h.Must(t, "DELETE", u, apitest.KeyManage, "", 200)
		h.Must(t, "DELETE", u, apitest.KeyManage, "", 404)
	}
}

func TestSubscription_memberLimits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`}`, 201)
	long, longer := strings.Repeat("ü", 255), strings.Repeat("ü", 256)
	tests := []struct{ good, bad, field string }{
		{`"name":"` + long + `"`, `"name":"` + longer + `"`, "name"},
		{`"name":"x"`, `"name":""`, "name"},
		{`"name":null`, `"name":7`, "name"},
		{`"criteria":` + apitest.Repeat(`{}`, 255), `"criteria":` + apitest.Repeat(`{}`, 256), "criteria"},
		{`"criteria":[{"applicationId":"` + long + `"}]`, `"criteria":[{},{"applicationId":"` + longer + `"}]`, "criteria[1].applicationId"},
		{`"criteria":[{"entityId":"` + long + `"}]`, `"criteria":[{"entityId":"` + longer + `"}]`, "criteria[0].entityId"},
		{`"criteria":[{"callsConfigurationId":"` + long + `"}]`, `"criteria":[{"callsConfigurationId":"` + longer + `"}]`, "criteria[0].callsConfigurationId"},
		{`"criteria":[{"entityId":""}]`, `"criteria":[{"entityId":"a\u0007"}]`, "criteria[0].entityId"},
		{`"criteria":[]`, `"criteria":[null]`, "criteria[0]"},
		{`"resources":` + apitest.Repeat(`"r"`, 255), `"resources":` + apitest.Repeat(`"r"`, 256), "resources"},
		{`"resources":["` + long + `",""]`, `"resources":["","` + longer + `"]`, "resources[1]"},
		{`"users":` + apitest.Repeat(`"u"`, 255), `"users":` + apitest.Repeat(`"u"`, 256), "users"},
		{`"users":["` + long + `"]`, `"users":[{}]`, "users[0]"},
	}
	for i, tt := range tests {
		const body = `{"subscriptionId":"s%d","events":[],"profile":{"profileId":"p"},%s}`
		apitest.Scenario{Method: "POST", URL: apitest.SubsSMS, Key: apitest.KeyManage, Body: fmt.Sprintf(body, i, tt.good), Status: 201, OffSpec: tt.good == `"name":null`}.On(t, h)
		e := apitest.ReadContractError(t, h.Must(t, "POST", apitest.SubsSMS, apitest.KeyManage, fmt.Sprintf(body, 1000+i, tt.bad), 400))
		if len(e.Errors[tt.field]) != 1 {
			t.Errorf("%.60s names %v", tt.bad, e.Errors)
		}
	}
}
