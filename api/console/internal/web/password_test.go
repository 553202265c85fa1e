package web_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// Users change their own password, and go on with the session that the answer gives.
func TestPassword_own(t *testing.T) {
	t.Parallel()
	const route = "PUT /auth/1/password"
	api := fakeapi.New()
	api.Caller.Scopes = nil
	c := consoletest.New(t, api)
	form := url.Values{"present": {"CANARY the old one"}, "newPassword": {"CANARY the new one"}, "again": {"CANARY the new one"}}
	for field, refusal := range map[string]error{
		"present": model.Errorf(model.CodeUnauthorized, "wrong"), "newPassword": &model.Error{Code: model.CodeInvalid, Field: "/newPassword", Message: "is short"},
	} {
		api.Set(route, refusal)
		res := consoletest.Post(t, c, "/password", form)
		if body := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, `id="f-`+field+`-error"`) || strings.Contains(body, "CANARY") {
			t.Errorf("%s: %d\n%s", field, res.Code, body)
		}
	}
	api.Set(route, map[string]string{"token": "a-later-token"})
	res := consoletest.Post(t, c, "/password", form)
	consoletest.WantRedirect(t, res, web.Prefix+"/password")
	if cookies := strings.Join(res.Header().Values("Set-Cookie"), "\n"); !strings.Contains(cookies, "a-later-token") {
		t.Errorf("the session goes on with %s", cookies)
	}
	calls := api.Seen(route)
	if got, want := calls[len(calls)-1].Body, `{"newPassword":"CANARY the new one","password":"CANARY the old one","username":"ana"}`; got != want {
		t.Errorf("the API is sent %s, want %s", got, want)
	}
	if res := consoletest.Post(t, c, "/password", url.Values{"present": {"a"}, "newPassword": {"b"}, "again": {"c"}}); !strings.Contains(res.Body.String(), `id="f-again-error"`) {
		t.Errorf("two passwords that differ are taken: %d", res.Code)
	}
	api.Caller.Username = ""
	if body := consoletest.Get(t, consoletest.New(t, api), "/password").Body.String(); !strings.Contains(body, "has no password") || strings.Contains(body, `name="present"`) {
		t.Error("who is signed in by a key is asked for a password")
	}
}
