package setup_test

import (
	"maps"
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

func editedSetting(kind string, c client.Credentials) editable {
	return editable{editedOAuth.page, editedOAuth.route, client.Security{AuthID: "o", Type: kind, Credentials: &c}}
}

// credentialValues are fields of the credentials, as names and values in turns.
func credentialValues(pairs ...string) url.Values {
	out := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		out.Set("credentials."+pairs[i], pairs[i+1])
	}
	return out
}

// From every type to every other: what is sent is what was typed and the defaults of the new type.
func TestSecurityForm_anotherType(t *testing.T) {
	t.Parallel()
	const mask = model.SecretMask
	kinds := map[string]struct {
		stored client.Credentials
		typed  url.Values
		want   string
	}{
		"BASIC": {client.Credentials{Username: "old", Password: mask}, credentialValues("username", "u", "password", "p"), `{"username": "u", "password": "p"}`},
		"HMAC": {
			client.Credentials{SecretKey: mask, Algorithm: "HMAC_MD5", HeaderName: "X-Old", Encoding: "base64"},
			credentialValues("secretKey", "k"), `{"secretKey": "k", "algorithm": "HMAC_SHA_256", "headerName": null, "encoding": null}`,
		},
		"OAUTH": {
			client.Credentials{TokenURL: "https://old.example", GrantType: "password", Username: "old", Password: mask, Scope: "old", Headers: map[string]string{"Old": mask}},
			credentialValues("tokenUrl", "https://t.example", "password", "hidden", "refreshToken", "hidden"),
			`{"tokenUrl": "https://t.example", "grantType": "client_credentials", "username": null, "clientId": null, "scope": null, "resource": null, "audience": null, "parameters": null, "clientAuthMethod": null}`,
		},
		"CUSTOM": {client.Credentials{Headers: map[string]string{"Old": mask}}, credentialValues("headers", "Old: "+mask+"\r\nK: v"), `{"headers": {"K": "v"}}`},
	}
	for from, old := range kinds {
		for to, now := range kinds {
			if from == to {
				continue
			}
			t.Run(from+" to "+to, func(t *testing.T) {
				t.Parallel()
				typed := maps.Clone(now.typed)
				typed.Set("type", to)
				status, page, sent := editedSetting(from, old.stored).save(t, typed)
				if status != http.StatusSeeOther {
					t.Fatalf("%d\n%s", status, page)
				}
				fakeapi.SameJSON(t, sent, `{"type": "`+to+`", "hosts": null, "credentials": `+now.want+`}`)
			})
		}
	}
}

// Another grant or client authentication takes away what the form hides then.
func TestSecurityForm_anotherGrant(t *testing.T) {
	t.Parallel()
	e := editedSetting("OAUTH", client.Credentials{
		TokenURL: "https://t.example", GrantType: "password", Username: "u", Password: model.SecretMask, ClientID: "c", ClientSecret: model.SecretMask,
	})
	for want, typed := range map[string]url.Values{
		`{}`: nil, // it is sent all the same, so that the access tokens are discarded
		`{"grantType": "client_credentials", "username": null, "password": null, "refreshToken": null}`: credentialValues("grantType", "client_credentials", "password", "hidden"),
		`{"grantType": "refresh_token", "username": null, "password": null, "refreshToken": "r"}`:       credentialValues("grantType", "refresh_token", "refreshToken", "r"),
		`{"clientAuthMethod": "tls_client_auth", "clientSecret": null}`:                                 credentialValues("clientAuthMethod", "tls_client_auth", "clientSecret", "hidden"),
		`{"clientAuthMethod": "client_secret_basic_unencoded"}`:                                         credentialValues("clientAuthMethod", "client_secret_basic_unencoded"),
	} {
		_, _, sent := e.save(t, typed)
		fakeapi.SameJSON(t, sent, `{"type": "OAUTH", "credentials": `+want+`}`)
	}
	// A field that is hidden is not asked for again.
	_, page, _ := e.save(t, credentialValues("parameters", "x", "refreshToken", "hidden"))
	if strings.Contains(page, "Enter this secret again") || !strings.Contains(page, "Enter one parameter per line") {
		t.Errorf("the form after an error:\n%s", page)
	}
}

// A new setting has the defaults of its type wherever it is made, and no select chooses a
// profile or a setting for somebody who has not.
func TestForms_defaults(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	for path, prefix := range map[string]string{"/new-authentication": "", "/new-profile": "security.", "/new-subscription": "profile.security."} {
		f := web.NewForm()
		f.Fields = consoletest.FormValues(t, consoletest.Get(t, c, path).Body.String(), "")
		if f.Value("useProfile")+f.Value(strings.TrimSuffix(prefix, "security.")+"useSecurity") != "" {
			t.Errorf("%s has chosen: %v", path, f.Fields)
		}
		for _, name := range []string{"username", "password", "refreshToken"} {
			f.Set(prefix+"credentials."+name, "hidden")
		}
		f.Set(prefix+"type", "HMAC")
		hmac := setup.SecurityOf(f, prefix).Credentials
		f.Set(prefix+"type", "OAUTH")
		oauth := setup.SecurityOf(f, prefix).Credentials
		if hmac.Algorithm != "HMAC_SHA_256" || oauth.GrantType != "client_credentials" || oauth.Username+oauth.Password+oauth.RefreshToken+oauth.ClientAuthMethod != "" {
			t.Errorf("%s: %+v, %+v", path, hmac, oauth)
		}
	}
}
