package setup_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const defaultsRoute = "/catalogue/1/defaults"

var (
	acmeDefaults = client.ProfileDefaults{
		Signing: &client.ProfileSigning{Scheme: "stripe", Header: "Acme-Signature"}, Retry: &client.RetryPolicy{Policy: "custom", Schedule: []int64{5, 300}}, UserAgent: "Acme/1.0", HeaderPrefix: "Acme-",
	}
	editedDefaults = editable{setup.DefaultsPath, defaultsRoute, acmeDefaults}
	editedShape    = editable{editedHook.page, editedHook.route, client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://x.example", ContentType: model.ContentTypeForm}, Envelope: model.EnvelopeNone, FormStyle: "JSON", UserAgent: "Acme/1.0", HeaderPrefix: model.NoHeaderPrefix,
		Signing: &client.ProfileSigning{Scheme: "github", Header: "X-Sig", Secret: model.SecretMask}, ComputedHeaders: map[string]string{"X-Kind": "payload.ok\n  ? \"a\"\n  : \"b\""},
	}}
)

func withDefaults(f *fakeapi.API) {
	fakeapi.Shop().Behind(f)
	f.Set("GET "+defaultsRoute, acmeDefaults).Set("GET "+editedShape.route, editedShape.stored)
}

func defaultsFixtures() []consoletest.Fixture {
	return []consoletest.Fixture{
		{Screen: setup.DefaultsPath, Path: setup.DefaultsPath, Kind: "one", API: withDefaults, Want: []string{"Existing profiles keep theirs", `value="stripe" selected`, `value="5s 5m"`, ">Save<"}},
		{Screen: setup.DefaultsPath, Path: setup.DefaultsPath, Kind: "reader", Want: []string{"requires the <code>admin:accounts"}, Not: []string{">Save<"}, API: func(f *fakeapi.API) {
			f.Set("GET "+defaultsRoute, client.ProfileDefaults{}).Caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}
		}},
		{Screen: "/profiles/{id}", Path: "/profiles/p?tab=settings", Kind: "shaped", API: withDefaults, Want: []string{"GitHub", "in X-Sig", "supplied", "Acme/1.0", "X-Kind", "one payload per request", "JSON in one field"}},
		{Screen: "/profiles/{id}/edit", Path: "/profiles/p/edit", Kind: "shaped", API: withDefaults, Want: []string{`value="github" selected`, `value="JSON" selected`}, Not: []string{model.SecretMask}},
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
			url.Values{setup.FieldScheme: {"svix"}, setup.FieldSignatureHeader: {""}, "userAgent": {""}},
			`{"signing": {"scheme": "svix"}, "retry": {"policy": "custom", "schedule": [5, 300]}, "headerPrefix": "Acme-"}`,
		},
		"never disable": {
			editedDefaults,
			url.Values{setup.FieldScheme: {"svix"}, setup.FieldSignatureHeader: {""}, "userAgent": {""}, "disableAfterDays": {"0"}},
			`{"signing": {"scheme": "svix"}, "retry": {"policy": "custom", "schedule": [5, 300]}, "headerPrefix": "Acme-", "disableAfterDays": 0}`,
		},
		"profile untouched":  {editedShape, nil, ""},
		"a secret":           {editedShape, url.Values{setup.FieldSigningSecret: {" s3cret"}}, `{"signing": {"scheme": "github", "header": "X-Sig", "secret": " s3cret"}}`},
		"a secret, standard": {editedHook, url.Values{setup.FieldSigningSecret: {"whsec_x"}}, `{"signing": {"scheme": "standard", "secret": "whsec_x"}}`},
		"another scheme":     {editedShape, url.Values{setup.FieldScheme: {"standard"}, setup.FieldSignatureHeader: {""}}, `{"signing": {"scheme": "standard"}}`},
		"cleared":            {editedShape, url.Values{"envelope": {""}, "headerPrefix": {""}, web.FieldComputed: {""}}, `{"envelope": null, "headerPrefix": null, "computedHeaders": null}`},
		"a form style":       {editedShape, url.Values{"formStyle": {"REPEATED"}}, `{"formStyle": "REPEATED"}`},
		"a transform":        {editedShape, url.Values{"transform": {"payload"}}, `{"transform": "payload", "formStyle": "JSON"}`},
		"another header": {
			editedShape,
			url.Values{web.FieldComputed: {"X-Kind: payload.ok   ? \"a\"   : \"b\"\r\nX-Event: event.event"}},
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
				fakeapi.SameJSON(t, sent, tt.want)
			}
		})
	}
}

// A new profile gets what its form has shown: the platform's defaults, or only what was entered.
func TestDefaults_newProfile(t *testing.T) {
	t.Parallel()
	const route, plain = "POST /subscriptions/1/profiles", `"profileId": "n", "webhook": {"notifyUrl": "https://x.example", "contentType": "application/json"}`
	for want, behind := range map[string]func(*fakeapi.API){
		`{` + plain + `}`: fakeapi.Shop().Behind,
		`{` + plain + `, "signing": {"scheme": "stripe", "header": "Acme-Signature"}, "retry": {"policy": "custom", "schedule": [5, 300]}, "userAgent": "Acme/1.0", "headerPrefix": "Acme-"}`: withDefaults,
	} {
		api := fakeapi.New().Set(route, client.Profile{ProfileID: "n"})
		behind(api)
		consoletest.Submit(t, api, "/new-profile", url.Values{"profileId": {"n"}, "webhook.notifyUrl": {"https://x.example"}})
		fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, route), want)
	}
}

// INV console-no-secret-back: a supplied secret is asked for again, also in a subscription's form.
func TestDefaults_refused(t *testing.T) {
	t.Parallel()
	for path, prefix := range map[string]string{"/new-profile": "", "/new-subscription?channel=SMS": "profile."} {
		api := fakeapi.New()
		withDefaults(api)
		err := model.Invalid(prefix+"computedHeaders.X-Kind", "does not compile")
		api.Set("POST /subscriptions/1/profiles", err).Set("POST /subscriptions/1/subscription/SMS", err)
		_, page := consoletest.Submit(t, api, path, url.Values{"profileMode": {setup.ModeNew}, prefix + setup.FieldSigningSecret: {"s3cret"}, prefix + web.FieldComputed: {"X-Kind: typed("}})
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
