package accounts_test

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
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
