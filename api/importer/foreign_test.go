package importer

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// belfryServer is a server of the contract with all channels of belfry.
func belfryServer(tb testing.TB, key string) *contractServer {
	tb.Helper()
	s := newContractServer(tb, key)
	s.session = `{"accountId":"acme","routing":"ALL"}`
	for _, c := range model.Channels() {
		s.channels(c.Name)
	}
	return s
}

// bodies notes the bodies of the requests that are no GET.
func (s *contractServer) bodies() *[]string {
	var out []string
	s.before = func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet {
			b, _ := io.ReadAll(r.Body)
			out, r.Body = append(out, string(b)), io.NopCloser(strings.NewReader(string(b)))
		}
		return false
	}
	return &out
}

// INV cli-import-keeps-own.
func TestImport_keepsOwnFields(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.add(t, subscriptions.path+"SMS", `{"subscriptionId":"s","name":"new","events":[],"profile":{"profileId":"p"}}`)
	to.add(t, subscriptions.path+"SMS", `{"subscriptionId":"s","users":["u"],"events":[],"profile":{"profileId":"p"},"filter":"true"}`)
	sent := to.bodies()
	move(t, from, to, "", overwrite)
	if want := []string{`{"events":[],"filter":"true","name":"new","profile":{"profileId":"p"}}`}; !slices.Equal(*sent, want) {
		t.Errorf("%q", *sent)
	}
}

// Only a secret that a setting cannot do without is missing.
func TestImport_neededSecrets(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.channels("SMS")
	for _, x := range [][2]string{
		{"header", `"client_credentials","clientId":"c","headers":{"Authorization":"Basic YTpi"}`},
		{"no-client", `"client_credentials"`},
		{"tenant", `"client_credentials","clientId":"c","headers":{"X-Tenant":"7"}`},
		{"refresh", `"refresh_token"`},
	} {
		from.add(t, security.path, `{"authId":"`+x[0]+`","type":"OAUTH","credentials":{"grantType":`+x[1]+`}}`)
	}
	r := move(t, from, to, "")
	if got := r.states(); got != "security header created\nsecurity no-client created\nsecurity tenant secretMissing credentials.clientSecret\nsecurity refresh secretMissing credentials.refreshToken" {
		t.Error(got)
	}
}

// The way back sends only what the contract has, and never a mask.
func TestImport_wayBack(t *testing.T) {
	t.Parallel()
	from, to := routed(t, "BEST"), newContractServer(t, toTestKey)
	to.channels("SMS")
	const hook = `"webhook":{"notifyUrl":"https://x.example"}`
	from.add(t, security.path, `{"authId":"same","type":"BASIC","hosts":["x.example"],"credentials":{"username":"u","password":"********"}}`,
		`{"authId":"other","type":"BASIC","credentials":{"username":"new","password":"********"}}`)
	to.add(t, security.path, `{"authId":"same","type":"BASIC","credentials":{"username":"u"}}`, `{"authId":"other","type":"BASIC","credentials":{"username":"u","password":"***"}}`)
	from.add(t, profiles.path, `{"profileId":"old",`+hook+`,"windowSize":20,"headers":{"X-Key":"k"}}`, `{"profileId":"new",`+hook+`,"ordering":"KEY","enabled":false,"disabledReason":"410"}`,
		`{"profileId":"listen","delivery":"PULL","temporary":true}`, `{"profileId":"pull","delivery":"PULL"}`)
	to.add(t, profiles.path, `{"profileId":"old",`+hook+`,"headers":{"X-Key":"***"}}`)
	sub := func(id, profile, more string) string {
		return `{"subscriptionId":"` + id + `","events":[],"profile":{"profileId":"` + profile + `"}` + more + `}`
	}
	from.add(t, subscriptions.path+"SMS", sub("old", "old", `,"filter":"true"`), sub("new", "new", ""), sub("narrow", "new", `,"filter":"false"`), sub("listen", "listen", ""))
	to.add(t, subscriptions.path+"SMS", sub("old", "old", ""))
	from.add(t, subscriptions.path+"VKONTAKTE", sub("vk", "new", ""))
	from.add(t, subscriptions.path+"BELFRY", sub("notices", "new", ""))
	sent := to.bodies()
	const states = "security other different credentials.username\nprofile new created\nprofile pull refused delivery\nsubscription new created\nsubscription narrow refused filter\nsubscription vk refused"
	if r := move(t, from, to, "objects missing 3, different 1", overwrite, dryRun); r.states() != states || r.Unchecked == "" {
		t.Errorf("dry run: %q\n%s", r.Unchecked, r.states())
	}
	r := move(t, from, to, "the target does not match", overwrite)
	if got := r.states(); got != states {
		t.Error(got)
	}
	if want := []string{`{"profileId":"new",` + hook + `}`, `{"events":[],"profile":{"profileId":"new"},"subscriptionId":"new"}`}; !slices.Equal(*sent, want) {
		t.Errorf("%q", *sent)
	}
	for _, want := range []string{"{security hosts 1}", "{profile ordering 1}", "{profile temporary 1}", "{subscription filter 2}", "{subscription channel BELFRY 1}"} {
		if got := fmt.Sprint(r.Ignored); !strings.Contains(got, want) {
			t.Errorf("%s is not in %s", want, got)
		}
	}
}

// A dry run has belfry check the objects with those that they need, and counts quotas.
func TestImport_dryRun(t *testing.T) {
	t.Parallel()
	from, to := newContractServer(t, fromTestKey), belfryServer(t, toTestKey)
	from.add(t, security.path, `{"authId":"a","type":"BASIC"`+`,"credentials":{"username":"u","password":"p-in-the-clear"}}`)
	from.add(t, profiles.path, `{"profileId":"bad"}`, `{"profileId":"p","security":{"authId":"a"}}`)
	for _, x := range [][2]string{{"blocked", "bad"}, {"one", "p"}, {"two", "p"}} {
		from.add(t, subscriptions.path+"SMS", `{"subscriptionId":"`+x[0]+`","profile":{"profileId":"`+x[1]+`"}}`)
	}
	var last string
	to.before = func(w http.ResponseWriter, r *http.Request) bool {
		switch r.URL.String() {
		case "/accounts/1/accounts/acme/quotas":
			_, _ = io.WriteString(w, `{"subscriptions":{"limit":5,"used":4}}`)
		case "/accounts/1/configuration?dryRun=true":
			b, _ := io.ReadAll(r.Body)
			if last = string(b); strings.Contains(last, "bad") {
				w.WriteHeader(http.StatusBadRequest)
				_, _ = io.WriteString(w, `{"errors":[{"pointer":"/profiles/0/webhook","detail":"is required"}]}`)
			} else {
				_, _ = io.WriteString(w, `{"changes":[]}`)
			}
		default:
			return false
		}
		return true
	}
	r := move(t, from, to, "objects missing 3", dryRun)
	if got := r.states(); got != "security a created\nprofile bad refused\nprofile p created\nsubscription blocked blocked\nsubscription one created\nsubscription two refused" || r.Unchecked != "" || len(to.changes) > 0 {
		t.Fatalf("%q, %v\n%s", r.Unchecked, to.changes, got)
	}
	if r.Objects[1].Reason != "400: webhook is required" || !strings.Contains(last, `"securitySettings":[{"authId":"a"`) || !strings.Contains(last, `"channel":"SMS"`) {
		t.Errorf("%s; asked %s", r.Objects[1].Reason, last)
	}
}
