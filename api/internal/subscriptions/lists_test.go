package subscriptions_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
)

// listsHarness has subscriptions of three channels, profiles that share
// settings and certificates, and a setting that nothing uses.
func listsHarness(t *testing.T) *apitest.Harness {
	t.Helper()
	h := apitest.ContractHarness(t) // sub-1 → prof-1 → sec-1 and cert-1; prof-free, sec-free, cert-free
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"crm","webhook":{"notifyUrl":"https://CRM.shop.example/in"},"security":{"authId":"sec-1"}}`, 201)
	for _, s := range []struct{ channel, body string }{
		{"EMAIL", `{"subscriptionId":"news","name":"Zürich","events":["OPEN"],"profile":{"profileId":"crm"}}`},
		{"SMS", `{"subscriptionId":"all-sms","events":[],"profile":{"profileId":"crm"},"users":["ops"]}`},
		{"WHATSAPP", `{"subscriptionId":"wa","events":["SEEN"],"profile":{"profileId":"prof-1"},"resources":["A"]}`},
	} {
		h.Must(t, "POST", apitest.ContractPrefix+"/subscription/"+s.channel, apitest.KeyManage, s.body, 201)
	}
	return h
}

func TestLists_filters(t *testing.T) {
	t.Parallel()
	h := listsHarness(t)
	for _, tt := range []struct {
		list, query, id string
		want            []string // newest first
	}{
		{apitest.AllSubs, "", "subscriptionId", []string{"wa", "all-sms", "news", "sub-1"}},
		{apitest.AllSubs, "search=", "subscriptionId", []string{"wa", "all-sms", "news", "sub-1"}},
		{apitest.AllSubs, "search=SUB", "subscriptionId", []string{"sub-1"}},
		{apitest.AllSubs, "search=z%C3%9CRICH", "subscriptionId", []string{"news"}},
		{apitest.AllSubs, "search=zurich", "subscriptionId", []string{}},
		{apitest.AllSubs, "search=whats", "subscriptionId", []string{"wa"}},
		{apitest.AllSubs, "search=Crm", "subscriptionId", []string{"all-sms", "news"}},
		{apitest.AllSubs, "profileId=crm", "subscriptionId", []string{"all-sms", "news"}},
		{apitest.AllSubs, "profileId=crm&search=news", "subscriptionId", []string{"news"}},
		{apitest.AllSubs, "profileId=nobody", "subscriptionId", []string{}},
		{apitest.AllSubs, "event=DELIVERY", "subscriptionId", []string{"all-sms", "sub-1"}},
		{apitest.AllSubs, "event=SEEN&consistency=stale&page=0&size=5", "subscriptionId", []string{"wa"}},
		{apitest.AllSubs, "user=ops", "subscriptionId", []string{"all-sms"}},
		{apitest.AllSubs, "resource=A&profileId=prof-1", "subscriptionId", []string{"wa"}},
		{apitest.SubsSMS, "search=sms", "subscriptionId", []string{"all-sms"}}, // the channel is not searched
		{apitest.SubsSMS, "event=CLICK", "subscriptionId", []string{"all-sms"}},
		{apitest.SubsSMS, "profileId=prof-1", "subscriptionId", []string{"sub-1"}},
		{apitest.Profiles, "search=crm.SHOP", "profileId", []string{"crm"}},
		{apitest.Profiles, "search=SEC-", "profileId", []string{"crm", "prof-1"}},
		{apitest.Profiles, "search=cert-1", "profileId", []string{"prof-1"}},
		{apitest.Profiles, "authId=sec-1", "profileId", []string{"crm", "prof-1"}},
		{apitest.Profiles, "authId=sec-1&clientCertificateId=cert-1", "profileId", []string{"prof-1"}},
		{apitest.Profiles, "clientCertificateId=cert-free", "profileId", []string{}},
		{apitest.Profiles, "authId=sec-1&search=prof&unknown=x", "profileId", []string{"prof-1"}},
		{apitest.Security, "search=FREE", "authId", []string{"sec-free"}},
		{apitest.Security, "search=hmac", "authId", []string{"sec-free", "sec-1"}},
		{apitest.Security, "unused=true", "authId", []string{"sec-free"}},
		{apitest.Security, "unused=false", "authId", []string{"sec-free", "sec-1"}},
		{apitest.Certs, "search=CERT-F", "certificateId", []string{"cert-free"}},
	} {
		ids, got := results(t, h.Must(t, "GET", tt.list+"?"+tt.query, apitest.KeyRead, "", 200), tt.id)
		if d := cmp.Diff(tt.want, ids); d != "" || got.TotalResults != len(tt.want) {
			t.Errorf("%s?%s: %d rows (-want +got):\n%s", tt.list, tt.query, got.TotalResults, d)
		}
	}
	if body := h.Must(t, "GET", apitest.AllSubs+"?search=news", apitest.KeyRead, "", 200); !strings.HasPrefix(body, `{"results":[{"channel":"EMAIL","subscriptionId":"news","name":"Zürich","profile":{"profileId":"crm","security":{"authId":"sec-1"}},`) {
		t.Errorf("a subscription of all channels is %s", body)
	}
	if ids, _ := results(t, h.Must(t, "GET", apitest.AllSubs, apitest.KeyOther, "", 200), "subscriptionId"); len(ids) > 0 {
		t.Errorf("another account sees %v", ids)
	}
}

// Each filter takes what is at its limit, and names itself with what is one
// above or no value of it.
func TestLists_filterLimits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Limits.CertificateRequests = 1000 })
	const most = 255
	for _, tt := range []struct {
		list, name string
		id, empty  bool // empty: may be empty
	}{
		{apitest.AllSubs, "search", false, true},
		{apitest.SubsSMS, "search", false, true},
		{apitest.Profiles, "search", false, true},
		{apitest.Security, "search", false, true},
		{apitest.Certs, "search", false, true},
		{apitest.Certs + "/status", "search", false, true},
		{apitest.AllSubs, "profileId", true, false},
		{apitest.SubsSMS, "profileId", true, false},
		{apitest.Profiles, "authId", true, false},
		{apitest.Profiles, "clientCertificateId", true, false},
	} {
		q := tt.list + "?" + tt.name + "="
		h.Must(t, "GET", q+strings.Repeat("x", most), apitest.KeyRead, "", 200)
		bad := []string{strings.Repeat("x", most+1), "a&" + tt.name + "=a", "%00", "%ff"}
		if tt.id {
			bad = append(bad, "a%2Fb", "..", "%C3%BC")
		} else {
			h.Must(t, "GET", q+url.QueryEscape(strings.Repeat("ü", most)), apitest.KeyRead, "", 200)
			bad = append(bad, url.QueryEscape(strings.Repeat("ü", most+1)))
		}
		if tt.empty {
			h.Must(t, "GET", q, apitest.KeyRead, "", 200)
		} else {
			bad = append(bad, "")
		}
		for _, value := range bad {
			e := apitest.ReadContractError(t, h.Must(t, "GET", q+value, apitest.KeyRead, "", 400))
			if len(e.Errors) != 1 || len(e.Errors[tt.name]) != 1 {
				t.Errorf("%.60s names %v", q+value, e.Errors)
			}
		}
	}
	for query, fields := range map[string][]string{
		apitest.SubsSMS + "?event=OPEN":                             {"event"}, // of EMAIL
		apitest.SubsSMS + "?event=":                                 {"event"},
		apitest.SubsSMS + "?event=CLICK&event=CLICK":                {"event"},
		apitest.AllSubs + "?event=delivery":                         {"event"},
		apitest.AllSubs + "?event=" + strings.Repeat("X", 300):      {"event"},
		apitest.AllSubs + "?channel=SMS&profile=x":                  {"channel", "profile"},
		apitest.AllSubs + "?profileId=%20&search=a&search=b&serch=": {"profileId", "search", "serch"},
		apitest.AllSubs + "?user=" + strings.Repeat("x", most+1):    {"user"},
		apitest.AllSubs + "?keyword=a&subscriptionGroupId=":         {"subscriptionGroupId"},
		apitest.Security + "?unused=":                               {"unused"},
		apitest.Security + "?unused=yes":                            {"unused"},
		apitest.Security + "?unused=true&unused=true":               {"unused"},
	} {
		e := apitest.ReadContractError(t, h.Must(t, "GET", query, apitest.KeyRead, "", 400))
		var got []string
		for name := range e.Errors {
			got = append(got, name)
		}
		slices.Sort(got)
		if !slices.Equal(got, fields) {
			t.Errorf("%.60s names %v, want %v", query, got, fields)
		}
	}
	e := apitest.ReadContractError(t, h.Must(t, "GET", apitest.Profiles+"?search="+strings.Repeat("x", most+1), apitest.KeyRead, "", 400))
	if text := e.Errors["search"][0]; !strings.Contains(text, "255") {
		t.Errorf("the limit is not named: %q", text)
	}
}
