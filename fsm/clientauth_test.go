package fsm

import (
	"errors"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestClientAuth(t *testing.T) {
	t.Parallel()
	w, _, _ := newWriter(t)
	create := func(id, method, clientID, tokenURL string) error {
		_, err := w.CreateSecurity(t.Context(), actor, model.SecurityDraft{Security: model.Security{
			Account: "default", ID: id, Type: model.CredentialsOAuth, GrantType: model.GrantClientCredentials, TokenURL: tokenURL, ClientID: clientID, ClientAuthMethod: method,
		}})
		return err
	}
	const url = "https://login.example/token"
	if err := create("o", "", "c", url); err != nil {
		t.Fatal(err)
	}
	for _, method := range []string{model.ClientSecretBasicUnencoded, model.TLSClientAuth} {
		_, updated := w.UpdateSecurity(t.Context(), actor, "default", "o", model.SecurityPatch{ClientAuthMethod: model.Some(method)})
		if err := errors.Join(create(method, method, "c", url), updated); err != nil {
			t.Errorf("%s: %v", method, err)
		}
	}
	for field, err := range map[string]error{
		"clientId": create("x", model.ClientSecretBasicUnencoded, "a:b", url),
		"tokenUrl": create("x", model.TLSClientAuth, "c", "http://login.example/token"),
	} {
		if e, ok := errors.AsType[*model.Error](err); !ok || len(e.Violations()) != 1 || e.Violations()[0].Field != "credentials."+field {
			t.Errorf("%s: %v", field, err)
		}
	}
}
