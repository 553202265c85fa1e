package fsm

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV fsm-spent-token-stays-out.
func TestWriter_spentTokens(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriterAt(t, model.LevelTwo)
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	read := func() model.Security {
		s, err := l.s.Security("default", "o")
		ok(s, err)
		return s
	}
	patch := func(token string) model.SecurityPatch {
		return model.SecurityPatch{Clear: map[model.SecretField]model.Opt[model.Secret]{model.FieldRefreshToken: model.Some(model.NewSecret(token))}}
	}
	renew := func(token string) {
		ok(w.RenewToken(t.Context(), actor, "default", "o", read().UpdatedIndex, "", model.NewSecret(token)))
	}
	put := func(token string) { ok(w.UpdateSecurity(t.Context(), actor, "default", "o", patch(token))) }
	apply := func(p model.SecurityPatch) int {
		out, err := w.Together(t.Context(), actor, []model.ObjectChange{{Entity: model.EntitySecurity, Account: "default", ID: "o", Seen: read().Version(), SecurityPatch: &p}}, nil, false)
		ok(out, err)
		return len(out)
	}
	has := func(want string) {
		t.Helper()
		if got := opened(t, sealer, read(), model.FieldRefreshToken); got != want {
			t.Fatalf("the refresh token is %s, want %s", got, want)
		}
	}
	d := model.SecurityDraft{Security: refreshing("o"), Clear: map[model.SecretField]model.Secret{model.FieldRefreshToken: model.NewSecret("file")}}
	d.Account = "default"
	ok(w.CreateSecurity(t.Context(), actor, d))
	renew("r1")
	if row := string(encodeRow(read())); strings.Contains(row, "spentTokens") || strings.Contains(row, "refreshIssued") {
		t.Errorf("below level three: %s", row)
	}
	put("file")
	has("file")

	mustDo(t, l.s, raiseTo(model.FeatureLevel))
	for i := range maxSpentTokens + 2 {
		renew(fmt.Sprint("issued-", i))
	}
	renew("latest")
	if n := apply(patch("file")); n != 0 {
		t.Errorf("an unchanged file makes %d changes", n)
	}
	moved := patch("file")
	moved.TokenURL = model.Some("https://id.shop.example/v2/token")
	apply(moved)
	put("file")
	has("latest")

	for i := range maxSpentTokens {
		put("file")
		has("latest")
		apply(patch(fmt.Sprint("given-", i)))
		has(fmt.Sprint("given-", i))
		renew("latest")
	}
	put("file") // one more than is remembered
	has("file")

	ok(w.UpdateSecurity(t.Context(), actor, "default", "o", model.SecurityPatch{
		GrantType: model.Some(model.GrantClientCredentials), Clear: map[model.SecretField]model.Opt[model.Secret]{model.FieldRefreshToken: model.Null[model.Secret]()},
	}))
	if s := read(); s.SpentTokens != nil {
		t.Error("spent tokens outlive the refresh token")
	}
	audit, err := l.s.ListAudit("default", 0, 100)
	if text := fmt.Sprint(audit); err != nil || strings.Contains(text, "spentTokens") || strings.Contains(text, "refreshIssued") {
		t.Errorf("audit log: %s, %v", text, err)
	}
}

// A dry run refuses what is too large to be proposed, whoever asks.
//
//test:long
func TestWriter_Together_size(t *testing.T) {
	t.Parallel()
	w, _, _ := newWriter(t)
	var changes []model.ObjectChange
	var c Together
	for size := 0; size < maxStepsSize; {
		p := testProfile("default", fmt.Sprint("p", len(changes)))
		p.URL = "https://hooks.example.test/" + strings.Repeat("&", 1000)
		changes = append(changes, model.ObjectChange{Entity: model.EntityProfile, Account: "default", ID: p.ID, Profile: &p})
		c.Steps = append(c.Steps, Step{CreateProfile{NewProfile: NewProfile{Profile: p}}})
		size += len(encodeRow(c.Steps[len(c.Steps)-1])) + 1
	}
	for _, dry := range []bool{true, false} {
		if _, err := w.Together(t.Context(), actor, changes, nil, dry); model.CodeOf(err) != model.CodeTooLarge {
			t.Errorf("dry %t, one too many: %v", dry, err)
		}
		if _, err := w.Together(t.Context(), actor, changes[1:], nil, dry); err != nil {
			t.Errorf("dry %t, at the limit: %v", dry, err)
		}
	}
}

// The audit log has the filter that a replacement removes.
func TestReplaceSubscription_auditsRemovedFilter(t *testing.T) {
	t.Parallel()
	s, filtered := newTogether(t), testSub("a", "x", "p")
	filtered.Filter = "payload.n == 1"
	mustDo(t, s, ReplaceSubscription{head(epoch), filtered}, ReplaceSubscription{head(epoch), testSub("a", "x", "p")})
	audit, err := s.ListAudit("a", 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got := audit.Items[0].Changes; len(got) != 1 || got[0] != (model.AuditChange{Object: "subscription SMS/x", Member: "filter", Before: filtered.Filter}) {
		t.Errorf("%+v", got)
	}
}
