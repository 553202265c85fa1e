package apitest

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// AcmeKeys is the path of the keys of the account Acme.
const AcmeKeys = AccountsPath + "/acme/keys"

// CreatedKey is the response that shows a new API key.
type CreatedKey struct {
	client.Key
	Plaintext string `json:"key"`
}

// CreateKey makes a key and returns the answer.
func (h *Harness) CreateKey(t *testing.T, body string) CreatedKey {
	t.Helper()
	var out CreatedKey
	if err := json.Unmarshal([]byte(h.Must(t, "POST", AcmeKeys, KeyFull, body, 201)), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// Password is that of every user that tests sign in as.
const Password = Canary + "-password"

// UserHarness has the user ana of acme, who may read subscriptions.
func UserHarness(t *testing.T, change ...func(*api.Options)) *Harness {
	t.Helper()
	h := New(t, change...)
	h.AddUser(t, model.User{Account: Acme, Username: "ana", Scopes: []model.Scope{model.ScopeSubscriptionsRead}})
	return h
}

// AddUser stores a user who has the Password.
func (h *Harness) AddUser(t *testing.T, u model.User) {
	t.Helper()
	u.PasswordHash = SampleHash()
	if _, err := h.Config.CreateUser(t.Context(), model.Actor{Name: "system"}, u); err != nil {
		t.Fatal(err)
	}
}

// SignIn opens a session and returns its Authorization header.
func SignIn(t *testing.T, h *Harness, username string) string {
	t.Helper()
	var out struct{ Token string }
	body := Must(json.Marshal(map[string]string{"username": username, "password": Password}))
	if err := json.Unmarshal([]byte(h.Must(t, "POST", SessionPath, "", string(body), 200)), &out); err != nil {
		t.Fatal(err)
	}
	return "IBSSO " + out.Token
}

// Node makes another node of the same cluster: the same state and token key.
func (h *Harness) Node(t *testing.T) *Harness {
	t.Helper()
	other := *h
	return other.Rebuilt(t, func(*api.Options) {})
}

// AcmeUsers is the path of the users of the account Acme.
const AcmeUsers = AccountsPath + "/acme/users"
