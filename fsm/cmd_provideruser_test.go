package fsm

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

func testPerson(subject string, scopes ...model.Scope) model.Person {
	return model.Person{Username: model.ProviderUserPrefix + subject, Issuer: "https://id.example.com", DisplayName: subject + "@example.com", Scopes: scopes}
}

// auditFeed keeps the audit records that observers are given.
type auditFeed struct{ records []model.AuditRecord }

func (f *auditFeed) Committed(_ model.View, ch model.ChangeSet) {
	f.records = append(f.records, ch.Audit...)
}

func (*auditFeed) Restored(model.View) {}

// staffStore has the administrator oidc:ana.
func staffStore(t *testing.T, observers ...Observer) *Store {
	t.Helper()
	s := openStore(t, filepath.Join(t.TempDir(), "config.db"), observers...)
	mustDo(t, s, bootstrap(), SyncUser{head(epoch), testPerson("ana", model.ScopeAdminAccounts)})
	return s
}

func headOf(actor string) Header {
	h := head(epoch)
	h.By.Name = actor
	return h
}

func storedUser(t *testing.T, s *Store, name string) model.User {
	t.Helper()
	u, err := s.User(name)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// INV fsm-sync-keeps-disabled.
func TestSyncUser(t *testing.T) {
	t.Parallel()
	s, h := staffStore(t), head(epoch)
	first := storedUser(t, s, "oidc:ana")
	if first.Account != model.DefaultAccount || first.PasswordHash != "" || !testPerson("ana", model.ScopeAdminAccounts).Is(first) {
		t.Fatalf("created %+v", first)
	}
	mustDo(t, s, SyncUser{h, testPerson("ana", model.ScopeAdminAccounts)})
	if again := storedUser(t, s, "oidc:ana"); again.UpdatedIndex != first.UpdatedIndex {
		t.Error("the same person changed the user, which ends their sessions")
	}
	mustDo(t, s, UpdateUser{h, model.DefaultAccount, "oidc:ana", model.UserPatch{Disabled: model.Some(true)}}, SyncUser{h, testPerson("ana", model.ScopeEventsRead)})
	if u := storedUser(t, s, "oidc:ana"); !u.Disabled || !slices.Equal(u.Scopes, []model.Scope{model.ScopeEventsRead}) || u.CreatedIndex != first.CreatedIndex {
		t.Errorf("after a sign-in, the disabled user is %+v", u)
	}
	if got := model.CodeOf(do(t, s, CreateKey{headOf("user:oidc:ana"), testKey(model.DefaultAccount, "late")})); got != model.CodeUnauthorized {
		t.Errorf("a change by the disabled user: %q", got)
	}
}

func TestSyncUser_refusals(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	update := func(p model.UserPatch) Command { return UpdateUser{h, model.DefaultAccount, "oidc:ana", p} }
	impostor, nameless := testPerson("x"), testPerson("x")
	impostor.Username, nameless.DisplayName = "bob", "two\nlines"
	for name, c := range map[string]struct {
		command Command
		want    model.Code
	}{
		"a user with a password": {SyncUser{h, impostor}, model.CodeInternal},
		"a bad display name":     {SyncUser{h, nameless}, model.CodeInvalid},
		"an unknown scope":       {SyncUser{h, testPerson("x", "root")}, model.CodeInvalid},
		"beyond the quota":       {SyncUser{h, testPerson("third")}, model.CodeQuota},
		"a change at the quota":  {SyncUser{h, testPerson("ana")}, ""},
		"setting a password":     {update(model.UserPatch{PasswordHash: model.Some("$x")}), model.CodeInvalid},
		"setting scopes":         {update(model.UserPatch{Scopes: model.Some([]model.Scope{model.ScopeEventsRead})}), model.CodeInvalid},
		"sending scopes back":    {update(model.UserPatch{Scopes: model.Some([]model.Scope{model.ScopeAdminAccounts})}), ""},
		"taking such a name":     {CreateUser{h, testUser(model.DefaultAccount, "oidc:next")}, model.CodeInvalid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := staffStore(t)
			mustDo(t, s, CreateUser{h, testUser(model.DefaultAccount, "bob")}, SetQuotas{h, model.DefaultAccount, model.QuotaPatch{model.QuotaUsers: model.Some(2)}})
			if got := model.CodeOf(do(t, s, c.command)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// Observers get the records that readers get, which name a user of the provider even as they delete themselves.
func TestStore_auditRecordsReachObservers(t *testing.T) {
	t.Parallel()
	feed := &auditFeed{}
	s, ana := staffStore(t, feed), headOf("user:oidc:ana")
	undone := Together{ana, []Step{{CreateSecurity{Security: testSecurity(model.DefaultAccount, "s")}}, {DeleteProfile{Account: model.DefaultAccount, ID: "none"}}}}
	if err := do(t, s, undone); err == nil {
		t.Fatal("a missing profile was deleted")
	}
	mustDo(t, s, DeleteUser{ana, model.DefaultAccount, "oidc:ana"})
	stored, err := s.ListAudit(model.DefaultAccount, 0, 100)
	if err != nil {
		t.Fatal(err)
	}
	if last := stored.Items[0]; last.Action != "user.delete" || last.ActorName != "ana@example.com" {
		t.Errorf("the last record is %+v", last)
	}
	if slices.ContainsFunc(stored.Items[0].Changes, func(c model.AuditChange) bool { return c.Member == "passwordHash" }) {
		t.Error("the user seems to have had a password")
	}
	slices.Reverse(stored.Items)
	if diff := cmp.Diff(stored.Items, feed.records); diff != "" {
		t.Errorf("(-stored +observed)\n%s", diff)
	}
}
