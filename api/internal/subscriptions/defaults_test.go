package subscriptions_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

func TestDefaults(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const all = `{"signing":{"scheme":"stripe","header":"Acme-Signature"},"retry":{"policy":"custom","schedule":[5,60],"maxAge":90},"userAgent":"Acme/1.0","headerPrefix":"NONE"}`
	for _, body := range []string{`{}`, all, `{"disableAfterDays":0}`, `{"disableAfterDays":7}`, `{"headerPrefix":"Acme-"}`} { // each replaces all
		h.Must(t, "PUT", apitest.DefaultsPath, apitest.KeyAdmin, body, 200)
		if got := strings.TrimSpace(h.Must(t, "GET", apitest.DefaultsPath, apitest.KeyManage, "", 200)); got != body {
			t.Errorf("got %s, want %s", got, body)
		}
	}
	h.Must(t, "PUT", apitest.DefaultsPath, apitest.KeyManage, all, 403)
	for body, at := range map[string]string{
		`{"headerPrefix":""}`:                    "/headerPrefix",
		`{"headerPrefix":"none"}`:                "/headerPrefix",
		`{"userAgent":"a\r\nb: c"}`:              "/userAgent",
		`{"signing":{"scheme":"paypal"}}`:        "/signing/scheme",
		`{"signing":{"secret":"for-everybody"}}`: "/signing/secret",
		`{"signing":{"header":"Host"}}`:          "/signing/header",
		`{"retry":{"policy":"custom"}}`:          "/retry/schedule",
		`{"envelope":"NONE"}`:                    "/envelope",
	} {
		if got := h.Must(t, "PUT", apitest.DefaultsPath, apitest.KeyAdmin, body, 400); !strings.Contains(got, `"`+at+`"`) {
			t.Errorf("%s: %s", body, got)
		}
	}
	if got := h.Must(t, "GET", apitest.DefaultsPath, apitest.KeyManage, "", 200); !strings.Contains(got, "Acme-") {
		t.Errorf("a rejected request has changed them: %s", got)
	}
	c := apitest.ClientOf(t, h, apitest.KeyAdmin).Catalogue()
	set := apitest.Must(c.SetDefaults(t.Context(), client.ProfileDefaults{UserAgent: "Acme/2.0", NeverDisable: true}))
	if got := apitest.Must(c.Defaults(t.Context(), client.Read{})); got != set || got.UserAgent != "Acme/2.0" || !got.NeverDisable {
		t.Errorf("the client has set %+v and reads %+v", set, got)
	}
}

func TestProfiles_shape(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const fields = `"envelope":"NONE","computedHeaders":{"X-Shop":"payload.?shop"},"userAgent":"Acme/1.0","headerPrefix":"Acme-"`
	h.Must(t, "POST", apitest.Profiles, apitest.KeyManage, `{"profileId":"p",`+apitest.Hook+`,`+fields+`}`, 201)
	shown := h.Must(t, "GET", apitest.Profiles+"/p", apitest.KeyManage, "", 200)
	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, shown, 200)
	if again := h.Must(t, "GET", apitest.Profiles+"/p", apitest.KeyManage, "", 200); again != shown || !strings.Contains(shown, fields) {
		t.Errorf("shown as %s, and then as %s", shown, again)
	}
	for body, want := range map[string]string{
		`{"headerPrefix":""}`:                         "use NONE",
		`{"computedHeaders":{"X-A":"payload."}}`:      "is not valid CEL",
		`{"computedHeaders":{"X-A":"event.nothing"}}`: "event has no field",
		`{"computedHeaders":{"X-A":"[1]"}}`:           "must return a string",
		`{"computedHeaders":{"X-A":" "}}`:             "must be a CEL expression",
	} {
		if got := h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, body, 400); !strings.Contains(got, want) {
			t.Errorf("%s: %s", body, got)
		}
	}
	h.Must(t, "PUT", apitest.Profiles+"/p", apitest.KeyManage, `{"envelope":null,"computedHeaders":null,"userAgent":null,"headerPrefix":null}`, 200)
	if got := h.Must(t, "GET", apitest.Profiles+"/p", apitest.KeyManage, "", 200); strings.Contains(got, "Acme") || strings.Contains(got, "NONE") || strings.Contains(got, "X-Shop") {
		t.Errorf("after null: %s", got)
	}
}

func TestEvents_formAsContentType(t *testing.T) {
	t.Parallel()
	const body = `{"channel":"SMS","event":"DELIVERY","payload":{},"webhook":{"url":"https://hooks.example/","contentType":"application/x-www-form-urlencoded"}}`
	h := apitest.New(t)
	h.Must(t, "POST", apitest.EventsPath, apitest.KeyAdmin, body, 202)
}

func TestDefaults_changedMeanwhile(t *testing.T) {
	t.Parallel()
	c, tag := apitest.ClientOf(t, apitest.New(t), apitest.KeyAdmin).Catalogue(), ""
	apitest.Must(c.Defaults(client.KeepETag(t.Context(), &tag), client.Read{}))
	apitest.Must(c.SetDefaults(client.IfMatch(t.Context(), tag), client.ProfileDefaults{UserAgent: "first"}))
	if _, err := c.SetDefaults(client.IfMatch(t.Context(), tag), client.ProfileDefaults{HeaderPrefix: "Second-"}); model.CodeOf(err) != model.CodeChanged {
		t.Errorf("a change of what was replaced meanwhile: %v", err)
	}
}
