package accounts_test

import (
	"encoding/json"
	"strings"
	"testing"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// Users without any scope change their password with the present one, which ends
// their other sessions.
func TestPassword_own(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "eve"})
	const old, next = apitest.Canary + "-password", apitest.Canary + "-another-password"
	body := func(name, password, now string) string {
		b, err := json.Marshal(map[string]string{"username": name, "password": password, "newPassword": now})
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	token := func(answer string) string {
		var out accounts.SessionOut
		if err := json.Unmarshal([]byte(answer), &out); err != nil {
			t.Fatal(err)
		}
		return out.Token
	}
	signIn := func(password string, status int) string {
		return h.Must(t, "POST", apitest.SessionPath, "", `{"username":"eve","password":"`+password+`"}`, status)
	}
	before := token(signIn(old, 200))
	h.Must(t, "PUT", apitest.PasswordPath, "", body("eve", old, "short"), 400)
	h.Must(t, "PUT", apitest.PasswordPath, "", body("eve", old, old), 400)
	h.Must(t, "PUT", apitest.PasswordPath, "", body("eve", "not the password", next), 401)
	h.Must(t, "PUT", apitest.PasswordPath, "", body("nobody", old, next), 401)
	h.Must(t, "PUT", apitest.PasswordPath, "", body("", old, next), 401)
	signIn(old, 200)
	after := token(h.Must(t, "PUT", apitest.PasswordPath, "", body("eve", old, next), 200))
	signIn(old, 401)
	signIn(next, 200)
	for token, status := range map[string]int{before: 401, after: 200} {
		apitest.Scenario{Method: "GET", URL: apitest.SessionPath, Header: map[string]string{"Authorization": "IBSSO " + token}, Status: status}.On(t, h)
	}
	records, err := h.Config.ListAudit(apitest.Acme, 0, 1)
	if err != nil || len(records.Items) != 1 || records.Items[0].Actor != "user:eve" || records.Items[0].ActorFrom == "" {
		t.Errorf("the audit log has %+v, %v", records.Items, err)
	}
}

// A new password is neither short, nor the name, nor a repetition, however it is set. A stored one works.
func TestPassword_easyToGuess(t *testing.T) {
	t.Parallel()
	const name, stored = "admin@example.com", "aaaaaaaaaaaa"
	h := apitest.New(t)
	if _, err := h.Config.CreateUser(t.Context(), model.Actor{Name: "system"}, model.User{Account: apitest.Acme, Username: name, PasswordHash: credential.HashPassword(stored)}); err != nil {
		t.Fatal(err)
	}
	for password, why := range map[string]string{
		"password1234": "between 15", "äöüßéèêñçåøæœð": "between 15", name: "username", "Admin@Example.com ": "username",
		"aaaaaaaaaaaaaaa": "repetition", "abcabcabcabcabca": "repetition", "passwordPassword": "repetition", "password password": "repetition",
		"üüüüüüüüüüüüüüü": "repetition", "               ": "repetition",
	} {
		for _, way := range []struct{ method, url, body, field string }{
			{"POST", apitest.AcmeUsers, `{"username":"` + name + `","scopes":[],`, "password"},
			{"PUT", apitest.AcmeUsers + "/" + name, `{`, "password"},
			{"PUT", "/auth/1/password", `{"username":"` + name + `","password":"` + stored + `",`, "newPassword"},
		} {
			_, at := apitest.RefusalOf(t, h.Must(t, way.method, way.url, apitest.KeyFull, way.body+`"`+way.field+`":"`+password+`"}`, 400))
			if !strings.Contains(at["/"+way.field], why) {
				t.Errorf("%s %s with %q: %v, want %q", way.method, way.url, password, at, why)
			}
		}
	}
	h.Must(t, "PUT", apitest.AcmeUsers+"/"+name, apitest.KeyFull, `{"scopes":[]}`, 200)
	h.Must(t, "PUT", "/auth/1/password", "", `{"username":"`+name+`","password":"`+stored+`","newPassword":"one horse, two horses"}`, 200)
}
