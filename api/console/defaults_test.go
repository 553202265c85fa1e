package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const defaultsRoute = "/catalogue/1/defaults"

var (
	acmeDefaults = client.ProfileDefaults{
		Signing: &client.ProfileSigning{Scheme: "stripe", Header: "Acme-Signature"}, Retry: &client.RetryPolicy{Policy: "custom", Schedule: []int64{5, 300}}, UserAgent: "Acme/1.0", HeaderPrefix: "Acme-",
	}
	editedDefaults = editable{defaultsPath, defaultsRoute, acmeDefaults}
	editedShape    = editable{editedHook.page, editedHook.route, client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://x.example", ContentType: model.ContentTypeForm}, Envelope: model.EnvelopeNone, UserAgent: "Acme/1.0", HeaderPrefix: model.NoHeaderPrefix,
		Signing: &client.ProfileSigning{Scheme: "github", Header: "X-Sig", Secret: model.SecretMask}, ComputedHeaders: map[string]string{"X-Kind": "payload.ok\n  ? \"a\"\n  : \"b\""},
	}}
)

func withDefaults(f *fakeAPI) {
	shop().behind(f)
	f.set("GET "+defaultsRoute, acmeDefaults).set("GET "+editedShape.route, editedShape.stored)
}

func defaultsFixtures() []fixture {
	return []fixture{
		{screen: defaultsPath, path: defaultsPath, kind: "one", api: withDefaults, want: []string{"Existing profiles keep theirs", `value="stripe" selected`, `value="5s 5m"`, ">Save<"}},
		{screen: defaultsPath, path: defaultsPath, kind: "reader", want: []string{"requires the <code>admin:accounts"}, not: []string{">Save<"}, api: func(f *fakeAPI) {
			f.set("GET "+defaultsRoute, client.ProfileDefaults{}).caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}
		}},
		{screen: "/profiles/{id}", path: "/profiles/p", kind: "shaped", api: withDefaults, want: []string{"GitHub", "in X-Sig", "supplied", "Acme/1.0", "X-Kind", "one payload per request"}},
		{screen: "/profiles/{id}/edit", path: "/profiles/p/edit", kind: "shaped", api: withDefaults, want: []string{`value="github" selected`}, not: []string{model.SecretMask}},
	}
}

func TestDefaults_edit(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		editable
		typed url.Values
		want  string // empty: nothing is sent
	}{
		"defaults untouched": {editedDefaults, nil, ""},
		"defaults": {
			editedDefaults,
			url.Values{fieldScheme: {"svix"}, fieldSignatureHeader: {""}, "userAgent": {""}},
			`{"signing": {"scheme": "svix"}, "retry": {"policy": "custom", "schedule": [5, 300]}, "headerPrefix": "Acme-"}`,
		},
		"profile untouched":  {editedShape, nil, ""},
		"a secret":           {editedShape, url.Values{fieldSigningSecret: {" s3cret"}}, `{"signing": {"scheme": "github", "header": "X-Sig", "secret": " s3cret"}}`},
		"a secret, standard": {editedHook, url.Values{fieldSigningSecret: {"whsec_x"}}, `{"signing": {"scheme": "standard", "secret": "whsec_x"}}`},
		"another scheme":     {editedShape, url.Values{fieldScheme: {"standard"}, fieldSignatureHeader: {""}}, `{"signing": {"scheme": "standard"}}`},
		"cleared":            {editedShape, url.Values{"envelope": {""}, "headerPrefix": {""}, fieldComputed: {""}}, `{"envelope": null, "headerPrefix": null, "computedHeaders": null}`},
		"another header": {
			editedShape,
			url.Values{fieldComputed: {"X-Kind: payload.ok   ? \"a\"   : \"b\"\r\nX-Event: event.event"}},
			`{"computedHeaders": {"X-Kind": "payload.ok\n  ? \"a\"\n  : \"b\"", "X-Event": "event.event"}}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, page, sent := tt.save(t, tt.typed)
			if status != http.StatusSeeOther || (sent == "") != (tt.want == "") {
				t.Fatalf("%d, sent %s\n%s", status, sent, page)
			}
			if sent != "" {
				sameJSON(t, sent, tt.want)
			}
		})
	}
}

// A new profile gets what its form has shown: the platform's defaults, or nothing that an older node would refuse.
func TestDefaults_newProfile(t *testing.T) {
	t.Parallel()
	const route, plain = "POST /subscriptions/1/profiles", `"profileId": "n", "webhook": {"notifyUrl": "https://x.example", "contentType": "application/json"}`
	for want, behind := range map[string]func(*fakeAPI){
		`{` + plain + `}`: shop().behind,
		`{` + plain + `, "signing": {"scheme": "stripe", "header": "Acme-Signature"}, "retry": {"policy": "custom", "schedule": [5, 300]}, "userAgent": "Acme/1.0", "headerPrefix": "Acme-"}`: withDefaults,
	} {
		api := newFakeAPI().set(route, client.Profile{ProfileID: "n"})
		behind(api)
		submit(t, api, "/new-profile", url.Values{"profileId": {"n"}, "webhook.notifyUrl": {"https://x.example"}})
		sameJSON(t, ranLast(t, api, route), want)
	}
}

// INV console-no-secret-back: a supplied secret is asked for again, also in a subscription's form.
func TestDefaults_refused(t *testing.T) {
	t.Parallel()
	for path, prefix := range map[string]string{"/new-profile": "", "/new-subscription?channel=SMS": "profile."} {
		api := newFakeAPI()
		withDefaults(api)
		err := model.Invalid(prefix+"computedHeaders.X-Kind", "does not compile")
		api.set("POST /subscriptions/1/profiles", err).set("POST /subscriptions/1/subscription/SMS", err)
		_, page := submit(t, api, path, url.Values{"profileMode": {modeNew}, prefix + fieldSigningSecret: {"s3cret"}, prefix + fieldComputed: {"X-Kind: typed("}})
		for _, want := range []string{"Header X-Kind: does not compile", "X-Kind: typed(", "Signing secret: Enter this secret again"} {
			if !strings.Contains(page, want) || strings.Contains(page, "s3cret") {
				t.Errorf("%s lacks %q, or has the secret", path, want)
			}
		}
	}
	status, page, sent := editedDefaults.save(t, url.Values{"retry.maxAge": {"soon"}})
	if status != http.StatusUnprocessableEntity || sent != "" || !strings.Contains(page, `id="f-retry-maxAge-error"`) || !strings.Contains(page, `value="soon"`) {
		t.Errorf("unreadable defaults: %d, sent %s", status, sent)
	}
}
