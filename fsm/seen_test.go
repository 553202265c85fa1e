package fsm

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// TestSeen: a change for another version of an object than it has is refused, whatever
// the object and the change.
func TestSeen(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	h := head(epoch)
	mustDo(
		t, s, Bootstrap{h, testAccount("default"), testKey("default", "root", model.ScopeAdminAccounts)}, CreateAccount{h, testAccount("a")}, CreateAccount{h, testAccount("b")},
		CreateSecurity{h, testSecurity("a", "s")}, CreateCertificate{h, testCertificate("a", "c")}, CreateProfile{h, newProfile(testProfile("a", "p"), nil)},
		CreateSubscription{h, testSub("a", "x", "p"), nil}, CreateKey{h, testKey("a", "k")}, CreateUser{h, testUser("a", "u")},
	)
	version := func(v interface{ Version() uint64 }, err error) uint64 {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v.Version()
	}
	for _, tt := range []struct {
		what   string
		now    func() uint64
		change func(h Header) Command
	}{
		{"subscription", func() uint64 { return version(s.Subscription("a", "SMS", "x")) }, func(h Header) Command { return ReplaceSubscription{h, testSub("a", "x", "p")} }},
		{"subscription", func() uint64 { return version(s.Subscription("a", "SMS", "x")) }, func(h Header) Command { return DeleteSubscription{h, "a", "SMS", "x"} }},
		{"profile", func() uint64 { return version(s.Profile("a", "p")) }, func(h Header) Command { return UpdateProfile{Header: h, Account: "a", ID: "p"} }},
		{"profile", func() uint64 { return version(s.Profile("a", "p")) }, func(h Header) Command { return DeleteProfile{h, "a", "p"} }},
		{"authentication setting", func() uint64 { return version(s.Security("a", "s")) }, func(h Header) Command { return UpdateSecurity{Header: h, Account: "a", ID: "s"} }},
		{"authentication setting", func() uint64 { return version(s.Security("a", "s")) }, func(h Header) Command { return DeleteSecurity{h, "a", "s"} }},
		{"certificate", func() uint64 { return version(s.Certificate("a", "c")) }, func(h Header) Command { return DeleteCertificate{h, "a", "c"} }},
		{"key", func() uint64 { return version(s.Key("k")) }, func(h Header) Command { return UpdateKey{Header: h, Account: "a", ID: "k"} }},
		{"key", func() uint64 { return version(s.Key("k")) }, func(h Header) Command { return DeleteKey{h, "a", "k"} }},
		{"user", func() uint64 { return version(s.User("u")) }, func(h Header) Command { return UpdateUser{Header: h, Account: "a", Username: "u"} }},
		{"user", func() uint64 { return version(s.User("u")) }, func(h Header) Command { return DeleteUser{h, "a", "u"} }},
		{"account", func() uint64 { return version(s.Account("b")) }, func(h Header) Command { return UpdateAccount{Header: h, ID: "b"} }},
		{"account", func() uint64 { return version(s.Account("b")) }, func(h Header) Command { return DeleteAccount{h, "b"} }},
	} {
		old, now := h, h
		old.Seen, now.Seen = tt.now()-1, tt.now()
		if err := do(t, s, tt.change(old)); model.CodeOf(err) != model.CodeChanged {
			t.Errorf("%T of another version of the %s: %v", tt.change(old), tt.what, err)
		}
		if err := do(t, s, tt.change(now)); err != nil {
			t.Errorf("%T of this version of the %s: %v", tt.change(now), tt.what, err)
		}
	}
}

// TestSeen_renewedToken: a node that renews the token of a setting does not disturb those
// who edit it.
func TestSeen_renewedToken(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	h := head(epoch)
	sec := model.Security{
		Account: "a", ID: "s", Type: model.CredentialsOAuth, TokenURL: "https://id.example.test/", GrantType: model.GrantRefreshToken,
		Secrets: map[model.SecretField]model.Sealed{model.FieldRefreshToken: model.Sealed("sealed")},
	}
	mustDo(t, s, CreateAccount{h, testAccount("a")}, CreateSecurity{h, sec})
	first := s.AppliedIndex()
	mustDo(t, s, RenewToken{h, "a", "s", first, "n1", nil}, RenewToken{h, "a", "s", first + 1, "", model.Sealed("next")})
	got, err := s.Security("a", "s")
	if err != nil || got.Version() != first || got.UpdatedIndex != first+2 {
		t.Fatalf("version %d, updated %d, %v; want %d and %d", got.Version(), got.UpdatedIndex, err, first, first+2)
	}
	h.Seen = first
	mustDo(t, s, UpdateSecurity{Header: h, Account: "a", ID: "s", Patch: model.SecurityPatch{Scope: model.Some("x")}})
	if got, err = s.Security("a", "s"); err != nil || got.Version() != first+3 {
		t.Errorf("version %d after an edit, %v; want %d", got.Version(), err, first+3)
	}
}

func TestWriter_seen(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	a, err := l.s.Account("default")
	if err != nil {
		t.Fatal(err)
	}
	rename := func() error {
		_, err := w.UpdateAccount(model.WithSeen(t.Context(), a.Version()), actor, "default", model.AccountPatch{Name: model.Some("n")})
		return err
	}
	if err := rename(); err != nil {
		t.Error(err)
	}
	if err := rename(); model.CodeOf(err) != model.CodeChanged {
		t.Errorf("again: %v", err)
	}
}
