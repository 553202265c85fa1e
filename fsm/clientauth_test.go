package fsm

import (
	"errors"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestClientAuth_needsLevelThree(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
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
	for _, level := range []uint64{model.LevelTwo, model.LevelThree} {
		mustDo(t, l.s, SetFeatureLevel{head(epoch), level})
		for _, method := range []string{model.ClientSecretBasicUnencoded, model.TLSClientAuth} {
			patch := model.SecurityPatch{ClientAuthMethod: model.Some(method)}
			_, updated := w.UpdateSecurity(t.Context(), actor, "default", "o", patch)
			// As a node of an earlier version proposes it.
			_, applied := ask[model.Refs](t.Context(), w, UpdateSecurity{Header: w.head(actor), Account: "default", ID: "o", Patch: patch})
			for i, err := range []error{create(method, method, "c", url), updated, applied} {
				if level == model.LevelThree && err != nil || level == model.LevelTwo && model.CodeOf(err) != model.CodeConflict {
					t.Errorf("level %d, %s, way %d: %v", level, method, i, err)
				}
			}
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
