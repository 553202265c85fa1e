package fsm

import (
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// withBackend is withLink with the key "backend" of the account "staff".
func withBackend(t *testing.T, scopes ...model.Scope) *Store {
	t.Helper()
	s, h := withLink(t, "key:maker"), head(epoch)
	mustDo(t, s, CreateKey{h, testKey("staff", "backend", scopes...)})
	return s
}

func linkOfBackend(account, id string, scopes ...model.Scope) CreatePortalLink {
	l := testLink(account, id, epoch.Add(time.Hour))
	l.Scopes = scopes
	return CreatePortalLink{inNameOf("key:backend", epoch), l}
}

// INV fsm-no-escalation: admin:customers gives a link's default scopes, to links of customers alone.
func TestCustomers_grants(t *testing.T) {
	t.Parallel()
	s, h := withBackend(t, model.ScopeAdminCustomers, model.ScopeEventsWrite, model.ScopeAdminEvents), head(epoch)
	u := testUser("staff", "bo")
	u.Scopes = []model.Scope{model.ScopeAdminCustomers}
	mustDo(t, s, CreateUser{h, u})
	backend := inNameOf("key:backend", epoch)
	for name, tt := range map[string]struct {
		c    Command
		want model.Code
	}{
		"the default scopes":     {linkOfBackend("shop", "a", model.DefaultPortalScopesOf(model.AllScopes())...), ""},
		"by a user":              {CreatePortalLink{inNameOf("user:bo", epoch), testLink("shop", "b", epoch.Add(time.Hour))}, ""},
		"a scope that it holds":  {linkOfBackend("shop", "c", model.ScopeEventsWrite), model.CodeForbidden},
		"a scope that it lacks":  {linkOfBackend("shop", "d", model.ScopeSecurityReveal), model.CodeForbidden},
		"the operator's account": {linkOfBackend("default", "e", model.ScopeEventsTest), model.CodeForbidden},
		"its own account":        {linkOfBackend("staff", "f", model.ScopeEventsRead), model.CodeForbidden},
		"a key":                  {CreateKey{backend, testKey("shop", "k", model.ScopeEventsRead)}, model.CodeForbidden},
	} {
		if err := do(t, s, tt.c); model.CodeOf(err) != tt.want {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}

// An account that gets the notices of all others would show them to the holder of a link.
func TestCustomers_accountOfThePlatform(t *testing.T) {
	t.Parallel()
	s, h := withBackend(t, model.ScopeAdminCustomers), head(epoch)
	notices := model.Subscription{Account: "shop", Channel: model.ChannelNotices, ID: "own"}
	mustDo(t, s, CreateSubscription{h, notices, &NewProfile{Profile: testProfile("shop", "p")}}, linkOfBackend("shop", "a", model.ScopeEventsRead))
	notices.ID, notices.AllAccounts = "all", true
	mustDo(t, s, CreateSubscription{h, notices, &NewProfile{Profile: testProfile("shop", "q")}})
	if err := do(t, s, linkOfBackend("shop", "b", model.ScopeEventsRead)); model.CodeOf(err) != model.CodeForbidden {
		t.Errorf("with admin:customers: %v", err)
	}
	mustDo(t, s, CreatePortalLink{inNameOf("key:maker", epoch), testLink("shop", "c", epoch.Add(time.Hour))})
}

// Links that were given before the account became the platform's end then, unless they could be given again.
func TestCustomers_linksEndWithAllAccounts(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	all := model.Subscription{Account: "shop", Channel: model.ChannelNotices, ID: "all", ProfileID: "p", AllAccounts: true}
	widened := all
	widened.ID = "own"
	for name, c := range map[string]Command{"created": CreateSubscription{h, all, nil}, "widened": ReplaceSubscription{h, widened}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := withBackend(t, model.ScopeAdminCustomers)
			mustDo(t, s, CreateAccount{h, testAccount("shop2")}, CreateKey{h, testKey("shop", "own", model.ScopeAccountsManage, model.ScopeEventsRead, model.ScopeSubscriptionsManage)},
				linkOfBackend("shop", "open", model.ScopeEventsRead), UsePortalLink{inNameOf("portal:open", epoch), "shop", "open"},
				linkOfBackend("shop", "unused", model.ScopeEventsRead), linkOfBackend("shop2", "elsewhere", model.ScopeEventsRead),
				CreatePortalLink{inNameOf("key:own", epoch), testLink("shop", "own", epoch.Add(time.Hour))},
				CreateSubscription{h, model.Subscription{Account: "shop", Channel: model.ChannelNotices, ID: "own"}, &NewProfile{Profile: testProfile("shop", "p")}})
			check := func(when string, customers bool) {
				t.Helper()
				for id, want := range map[string]bool{"open": customers, "unused": customers, "elsewhere": true, "own": true, "l": true} {
					if _, err := s.PortalLink(id, epoch); (err == nil) != want {
						t.Errorf("%s, the link %s: %v; want it to hold: %t", when, id, err, want)
					}
				}
			}
			if err := do(t, s, Together{h, []Step{{c}, {DeleteProfile{Account: "shop", ID: "none"}}}}); err == nil {
				t.Fatal("a profile that is not there was deleted")
			}
			check("after a refused change", true)
			mustDo(t, s, c)
			check("afterwards", false)
		})
	}
}

// INV fsm-portal-link-follows-creator: a customer's link lasts as long as its key has
// admin:customers, by name or within admin:accounts.
func TestCustomers_linkFollowsKey(t *testing.T) {
	t.Parallel()
	const customers, admin, other = model.ScopeAdminCustomers, model.ScopeAdminAccounts, model.ScopeEventsRead
	for name, tt := range map[string]struct {
		// The key has these one after another, and creates the link with the first.
		keyHas []model.Scope
		link   model.Scope
		holds  bool
	}{
		"unchanged":                    {[]model.Scope{customers}, other, true},
		"widened":                      {[]model.Scope{customers, admin}, other, true},
		"widened and narrowed":         {[]model.Scope{customers, admin, customers}, other, true},
		"narrowed":                     {[]model.Scope{admin, customers}, other, true},
		"narrowed below the link":      {[]model.Scope{admin, customers}, model.ScopeAuditRead, false},
		"taken":                        {[]model.Scope{customers, other}, other, false},
		"given back":                   {[]model.Scope{customers, other, customers}, other, false},
		"given back in admin:accounts": {[]model.Scope{customers, other, admin}, other, false},
		"narrowed after a gap":         {[]model.Scope{admin, other, admin, customers}, other, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := withBackend(t, tt.keyHas[0])
			mustDo(t, s, linkOfBackend("shop", "m", tt.link))
			for _, scope := range tt.keyHas[1:] {
				mustDo(t, s, UpdateKey{head(epoch), "staff", "backend", model.KeyPatch{Scopes: model.Some([]model.Scope{scope})}})
			}
			if _, err := s.PortalLink("m", epoch); (err == nil) != tt.holds {
				t.Errorf("%v; want the link to hold: %t", err, tt.holds)
			}
			if customers.Allows(tt.keyHas[len(tt.keyHas)-1:]) {
				mustDo(t, s, linkOfBackend("shop", "later", other))
				if _, err := s.PortalLink("later", epoch); err != nil {
					t.Errorf("a new link: %v", err)
				}
			}
		})
	}
}
