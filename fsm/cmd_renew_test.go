package fsm

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

func refreshing(id string) model.Security {
	return model.Security{
		Account: "a", ID: id, Type: model.CredentialsOAuth, TokenURL: "https://id.shop.example/token", GrantType: model.GrantRefreshToken,
		Secrets: map[model.SecretField]model.Sealed{model.FieldRefreshToken: model.Sealed("r0"), model.FieldClientSecret: model.Sealed("s")},
	}
}

// INV fsm-refresh-token-one-user.
func TestRenewToken(t *testing.T) {
	t.Parallel()
	h, s := head(epoch), seeded(t)
	read := func() model.Security {
		t.Helper()
		got, err := s.Security("a", "o")
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	refused := func(c Command, want model.Code) {
		t.Helper()
		before := read()
		if err := do(t, s, c); model.CodeOf(err) != want {
			t.Errorf("%+v: %v, want %s", c, err, want)
		}
		if d := cmp.Diff(before, read()); d != "" {
			t.Errorf("a refused command changed the setting:\n%s", d)
		}
	}
	mustDo(t, s, CreateSecurity{h, refreshing("o")})
	renew := func(node string, next string) RenewToken {
		return RenewToken{h, "a", "o", read().UpdatedIndex, node, model.Sealed(next)}
	}

	two := renew("n2", "")
	mustDo(t, s, renew("n1", ""))
	refused(two, model.CodeConflict) // it has not seen that the other one was first
	if got := read(); got.Renewing != "n1" || string(got.Secrets[model.FieldRefreshToken]) != "r0" {
		t.Errorf("%+v", got)
	}
	audit, err := s.ListAudit("a", 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	mustDo(t, s, renew("", "r1"))
	if got := read(); got.Renewing != "" || string(got.Secrets[model.FieldRefreshToken]) != "r1" || string(got.Secrets[model.FieldClientSecret]) != "s" {
		t.Errorf("%+v", got)
	}
	if now, err := s.ListAudit("a", 0, 1); err != nil || now.Total != audit.Total {
		t.Errorf("renewals are in the audit log: %v", err)
	}

	// Another refresh token is nobody's yet; any other change leaves it to the node.
	mustDo(t, s, renew("n1", ""))
	patch := func(p model.SecurityPatch) UpdateSecurity {
		return UpdateSecurity{Header: h, Account: "a", ID: "o", Patch: p}
	}
	mustDo(t, s, patch(model.SecurityPatch{Scope: model.Some("x")}))
	if read().Renewing != "n1" {
		t.Error("another scope took the refresh token from the node that uses it")
	}
	mustDo(t, s, patch(model.SecurityPatch{Sealed: map[model.SecretField]model.Opt[model.Sealed]{model.FieldRefreshToken: model.Some(model.Sealed("new"))}}))
	if got := read(); got.Renewing != "" || got.RefreshIndex != got.UpdatedIndex {
		t.Errorf("a new refresh token is in use before anybody has it, or not known as a new one: %+v", got)
	}
	mustDo(t, s, patch(model.SecurityPatch{GrantType: model.Some(model.GrantClientCredentials)}))
	refused(renew("n1", ""), model.CodeConflict) // there is none to use any more
	refused(RenewToken{h, "a", "none", 1, "n1", nil}, model.CodeNotFound)
}

func TestWriter_tokenRequest(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	s, by := l.s, model.Actor{Name: "system"}
	draft := func(id string, change func(*model.Security)) model.SecurityDraft {
		d := model.SecurityDraft{Security: refreshing(id), Clear: map[model.SecretField]model.Secret{model.FieldRefreshToken: model.NewSecret(strings.Repeat("r", model.MaxRefreshToken))}}
		d.Account, d.ClientID, d.Secrets = "default", "c", nil
		change(&d.Security)
		return d
	}
	added := map[string]func(*model.Security){
		"audience":         func(s *model.Security) { s.Audience = "https://api.shop.example/" },
		"parameters":       func(s *model.Security) { s.Parameters = map[string]string{"organization": "7"} },
		"clientAuthMethod": func(s *model.Security) { s.ClientAuthMethod = model.ClientSecretBasic },
	}
	if _, err := w.CreateSecurity(t.Context(), by, draft("o", func(*model.Security) {})); err != nil {
		t.Fatal(err)
	}
	if _, err := w.UpdateSecurity(t.Context(), by, "default", "o", model.SecurityPatch{Audience: model.Null[string](), Parameters: model.Null[map[string]string](), ClientAuthMethod: model.Null[string]()}); err != nil {
		t.Error(err)
	}
	for field, change := range added {
		if _, err := w.CreateSecurity(t.Context(), by, draft(field, change)); err != nil {
			t.Errorf("%s: %v", field, err)
		}
	}
	got, _ := s.Security("default", "o")
	at, err := w.RenewToken(t.Context(), by, "default", "o", got.UpdatedIndex, "n1", model.Secret{})
	if err != nil || at <= got.UpdatedIndex {
		t.Errorf("%d, %v", at, err)
	}
	if _, err = w.RenewToken(t.Context(), by, "default", "o", at, "", model.NewSecret("r1")); err != nil {
		t.Error(err)
	}
	if got, _ = s.Security("default", "o"); got.Renewing != "" || got.UpdatedIndex <= at || opened(t, sealer, got, model.FieldRefreshToken) != "r1" {
		t.Errorf("%+v", got)
	}
}
