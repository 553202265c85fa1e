package fsm

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

func testLink(account, id string, end time.Time) model.PortalLink {
	return model.PortalLink{ID: id, Hash: []byte("h"), Account: account, Scopes: []model.Scope{model.ScopeEventsRead}, ExpiresAt: end}
}

func inNameOf(actor string, at time.Time) Header { return Header{At: at, By: model.Actor{Name: actor}} }

// withLink has the link "l" of the account "shop", made by creator for an hour.
func withLink(t *testing.T, creator string) *Store {
	t.Helper()
	return withLinkAt(t, model.FeatureLevel, creator)
}

func withLinkAt(t *testing.T, level uint64, creator string) *Store {
	t.Helper()
	s, h := newStoreAt(t, level), head(epoch)
	u := testUser("staff", "ana")
	u.Scopes = []model.Scope{model.ScopeAdminAccounts}
	mustDo(t, s, bootstrap(), CreateAccount{h, testAccount("shop")}, CreateAccount{h, testAccount("staff")},
		CreateKey{h, testKey("staff", "maker", model.ScopeAdminAccounts)}, CreateUser{h, u},
		CreatePortalLink{inNameOf(creator, epoch), testLink("shop", "l", epoch.Add(time.Hour))})
	return s
}

// INV fsm-portal-link-once, and the other rules of links.
func TestPortalLink_rules(t *testing.T) {
	t.Parallel()
	s, end := withLink(t, "key:maker"), epoch.Add(time.Hour)
	s.limits.portalLinks = 2
	maker, customer := inNameOf("key:maker", epoch), inNameOf("portal:l", epoch)
	misspelt := testLink("shop", "m", end)
	misspelt.ProfileID = "none"
	for _, step := range []struct {
		name string
		c    Command
		want model.Code
	}{
		{"use at its end", UsePortalLink{inNameOf("portal:l", end), "shop", "l"}, model.CodeUnauthorized},
		{"use just before", UsePortalLink{inNameOf("portal:l", end.Add(-time.Millisecond)), "shop", "l"}, ""},
		{"use again", UsePortalLink{customer, "shop", "l"}, model.CodeNotFound},
		{"a link by a link", CreatePortalLink{customer, testLink("shop", "m", end)}, model.CodeForbidden},
		{"a key by a link", CreateKey{customer, testKey("shop", "mine", model.ScopeEventsRead)}, model.CodeForbidden},
		{"revoke in another account", RevokePortalLink{maker, "staff", "l"}, model.CodeNotFound},
		{"unknown profile", CreatePortalLink{maker, misspelt}, model.CodeInvalid},
		{"at the limit", CreatePortalLink{maker, testLink("shop", "m", end)}, ""},
		{"above it", CreatePortalLink{maker, testLink("shop", "n", end)}, model.CodeQuota},
		{"another account", CreatePortalLink{maker, testLink("staff", "o", end)}, ""},
		{"when the others have expired", CreatePortalLink{inNameOf("key:maker", end), testLink("shop", "n", end.Add(time.Hour))}, ""},
		{"expired links of all accounts are forgotten", RevokePortalLink{maker, "staff", "o"}, model.CodeNotFound},
	} {
		if err := do(t, s, step.c); model.CodeOf(err) != step.want {
			t.Errorf("%s: %v, want %q", step.name, err, step.want)
		}
	}
}

// INV fsm-portal-link-follows-creator: for reads, and for changes that are on their way.
func TestPortalLink_ends(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	key := func(p model.KeyPatch) Command { return UpdateKey{h, "staff", "maker", p} }
	pause := func(id string) []Command {
		return []Command{UpdateAccount{h, id, model.AccountPatch{Disabled: model.Some(true)}}, UpdateAccount{h, id, model.AccountPatch{Disabled: model.Some(false)}}}
	}
	for name, tt := range map[string]struct {
		creator string
		then    []Command
		holds   bool
	}{
		"key renamed":              {"key:maker", []Command{key(model.KeyPatch{Name: model.Some("n")})}, true},
		"user unchanged":           {"user:ana", nil, true},
		"revoked":                  {"key:maker", []Command{RevokePortalLink{h, "shop", "l"}}, false},
		"key deleted":              {"key:maker", []Command{DeleteKey{h, "staff", "maker"}}, false},
		"key expired":              {"key:maker", []Command{key(model.KeyPatch{ExpiresMs: model.Some(epoch.UnixMilli())})}, false},
		"key paused":               {"key:maker", []Command{key(model.KeyPatch{Disabled: model.Some(true)}), key(model.KeyPatch{Disabled: model.Some(false)})}, false},
		"key kept to its account":  {"key:maker", []Command{key(model.KeyPatch{Scopes: model.Some([]model.Scope{model.ScopeAccountsManage, model.ScopeEventsRead})})}, false},
		"user disabled":            {"user:ana", []Command{UpdateUser{h, "staff", "ana", model.UserPatch{Disabled: model.Some(true)}}}, false},
		"account paused":           {"key:maker", pause("shop"), false},
		"creator's account paused": {"key:maker", pause("staff"), false},
		"account made again":       {"key:maker", []Command{DeleteAccount{h, "shop"}, CreateAccount{h, testAccount("shop")}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := withLink(t, tt.creator)
			mustDo(t, s, tt.then...)
			_, read := s.PortalLink("l", epoch)
			changed := do(t, s, CreateSecurity{Header: inNameOf("portal:l", epoch), Security: testSecurity("shop", "s")})
			if (read == nil) != tt.holds || (changed == nil) != tt.holds {
				t.Errorf("read: %v, change: %v; want the link to hold: %t", read, changed, tt.holds)
			}
		})
	}
}

// INV fsm-portal-link-follows-creator: a link ends with what it needs of its key, for good, and with
// nothing else. Nobody uses it in between.
func TestPortalLink_staysEnded(t *testing.T) {
	t.Parallel()
	const manage, read, write, admin = model.ScopeAccountsManage, model.ScopeEventsRead, model.ScopeEventsWrite, model.ScopeAdminAccounts
	h := head(epoch)
	scopes := func(s ...model.Scope) Command {
		return UpdateKey{h, "shop", "own", model.KeyPatch{Scopes: model.Some(s)}}
	}
	from := func(ranges ...string) Command {
		return UpdateKey{h, "shop", "own", model.KeyPatch{CIDRs: model.Some(ranges)}}
	}
	raise, back := raiseTo(model.FeatureLevel), scopes(manage, read, write)
	s := withLinkAt(t, model.LevelTwo, "key:maker")
	mustDo(t, s, CreateKey{h, testKey("shop", "own", manage, read, write)}, CreatePortalLink{inNameOf("key:own", epoch), testLink("shop", "own", epoch.Add(time.Hour))})
	start := snapshotOf(t, s)
	operator := func(s ...model.Scope) Command {
		return UpdateKey{h, "staff", "maker", model.KeyPatch{Scopes: model.Some(s)}}
	}
	for name, tt := range map[string]struct {
		link  string
		then  []Command
		holds bool
	}{
		"its scope":                   {"own", []Command{raise, scopes(manage, write), back}, false},
		"the scope that creates it":   {"own", []Command{raise, scopes(read), back}, false},
		"addresses":                   {"own", []Command{raise, from("192.0.2.0/24"), from()}, false},
		"taken before the upgrade":    {"own", []Command{scopes(read), raise, back}, false},
		"other accounts":              {"l", []Command{raise, operator(manage, read), operator(admin)}, false},
		"a scope that it lacks":       {"own", []Command{raise, scopes(manage, read), back}, true},
		"scopes that include its own": {"own", []Command{raise, scopes(admin), back}, true},
		"below level three":           {"own", []Command{scopes(read), back}, true},
	} {
		if err := restore(s, start); err != nil {
			t.Fatal(err)
		}
		mustDo(t, s, tt.then...)
		if _, err := s.PortalLink(tt.link, epoch); (err == nil) != tt.holds {
			t.Errorf("%s: %v; want the link to hold: %t", name, err, tt.holds)
		}
		mustDo(t, s, CreatePortalLink{inNameOf("key:own", epoch), testLink("shop", "later", epoch.Add(time.Hour))})
		if _, err := s.PortalLink("later", epoch); err != nil {
			t.Errorf("%s: a new link: %v", name, err)
		}
	}
}

// portalCommand is a command of the model test.
func (g *generator) portalCommand(h Header, account string) Command {
	id := fmt.Sprint(account, g.IntN(2))
	switch g.IntN(4) {
	case 0:
		return UsePortalLink{h, account, id}
	case 1:
		return RevokePortalLink{h, account, id}
	}
	l := testLink(account, id, h.At.Add(20*time.Second))
	l.Embedded = h.At.UnixMilli()%4 == 0
	return CreatePortalLink{inNameOf("system", h.At), l}
}

// ofPortal answers for the commands of portal links in the model test.
func (r *reference) ofPortal(c any) model.Code {
	if r.level < model.LevelTwo {
		return model.CodeConflict
	}
	switch c := c.(type) {
	case CreatePortalLink:
		_, taken := r.links[c.Link.ID]
		switch {
		case c.Link.Embedded && r.level < model.LevelFour, r.accounts[c.Link.Account]:
			return model.CodeConflict
		case !r.has(c.Link.Account):
			return model.CodeNotFound
		case taken:
			return model.CodeExists
		}
		maps.DeleteFunc(r.links, func(_ string, l refLink) bool { return !c.At.Before(l.End) })
		r.links[c.Link.ID] = refLink{End: c.Link.ExpiresAt}
	case UsePortalLink:
		l := r.links[c.ID]
		if l.Used || !c.At.Before(l.End) {
			return model.CodeNotFound
		}
		r.links[c.ID] = refLink{End: l.End, Used: true}
	case RevokePortalLink:
		if _, found := r.links[c.ID]; !found {
			return model.CodeNotFound
		}
		delete(r.links, c.ID)
	}
	return ""
}

type refLink struct {
	End  time.Time
	Used bool
}

func (r *reference) readLinks(t *testing.T, s *Store) {
	t.Helper()
	if err := s.view(func(tx *bbolt.Tx) error {
		for _, row := range scan(tx, bCluster, prefix(string(kPortalLink))) {
			l := decodeRow[model.PortalLink](bCluster, row)
			r.links[l.ID] = refLink{l.ExpiresAt, l.Used}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func TestPortalLink_look(t *testing.T) {
	t.Parallel()
	for field, look := range map[string]model.PortalLink{"embedded": {Embedded: true}, "theme": {Theme: model.ThemeDark}} {
		s, maker := withLink(t, "key:maker"), inNameOf("key:maker", epoch)
		l := testLink("shop", "m", epoch.Add(time.Hour))
		l.Embedded, l.Theme = look.Embedded, look.Theme
		mustDo(t, s, CreatePortalLink{maker, l})
		if got, err := s.PortalLink("m", epoch); err != nil || got.Embedded != l.Embedded || got.Theme != l.Theme {
			t.Errorf("%s: stored %+v, %v", field, got, err)
		}
	}
}
