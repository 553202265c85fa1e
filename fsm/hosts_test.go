package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// What the credentials of a setting are bound to holds in every way in which a
// profile gets a setting, a URL, or the setting its hosts.
func TestHosts_rules(t *testing.T) {
	t.Parallel()
	h, dev, admin := head(epoch), head(epoch), head(epoch)
	dev.By.Name, admin.By.Name = "key:dev", "user:boss"
	setting := func(id string, hosts ...string) model.Security {
		s := testSecurity("a", id)
		s.Hosts = hosts
		return s
	}
	to := func(id, url, setting string) model.Profile {
		p := testProfile("a", id)
		p.URL, p.SecurityID = url, setting
		return p
	}
	change := func(by Header, p model.SecurityPatch) Command {
		return UpdateSecurity{Header: by, Account: "a", ID: "b", Patch: p}
	}
	secrets := func(fields ...model.SecretField) map[model.SecretField]model.Opt[model.Sealed] {
		m := map[model.SecretField]model.Opt[model.Sealed]{}
		for _, f := range fields {
			m[f] = model.Some(model.Sealed("new"))
		}
		return m
	}
	hosts := func(list ...string) model.Opt[[]string] { return model.Some(list) }
	oauth := model.Security{
		Account: "a", ID: "b", Type: model.CredentialsOAuth, TokenURL: "https://id.shop.example/token", GrantType: "client_credentials", Hosts: []string{"hooks.shop.example"},
		Secrets: map[model.SecretField]model.Sealed{model.FieldClientSecret: model.Sealed("sealed")},
	}
	hmac := model.Security{
		Account: "a", ID: "b", Type: model.CredentialsHMAC, Algorithm: model.HMACSHA256, Hosts: []string{"hooks.shop.example"},
		Secrets: map[model.SecretField]model.Sealed{model.FieldSecretKey: model.Sealed("sealed")},
	}
	rotated := UpdateSecurity{Header: dev, Account: "a", ID: "b", IfUpdatedIndex: 8, Patch: model.SecurityPatch{
		Hosts: model.Null[[]string](), PreviousUntilMs: model.Some(epoch.UnixMilli()), Sealed: secrets(model.FieldSecretKey, model.FieldPreviousSecretKey),
	}}
	const (
		elsewhere = "must use a host that the authentication setting b allows: hooks.shop.example. Use one of these hosts, choose another setting, or add the host to this one"
		stored    = "would send the stored credentials to a host that they are not bound to: include all secrets of the setting in the same request, or use a key or user with the scope security:reveal"
	)
	bound, used := setting("b", "hooks.shop.example"), CreateProfile{h, newProfile(to("q", "https://hooks.shop.example/in", "b"), nil)}
	for _, c := range []struct {
		name    string
		setting model.Security
		setup   []Command
		c       Command
		want    string
	}{
		{"a profile on a host of it", bound, nil, CreateProfile{dev, newProfile(to("q", "https://Hooks.Shop.example:8443/in", "b"), nil)}, ""},
		{"a profile elsewhere", bound, nil, CreateProfile{dev, newProfile(to("q", "https://thief.example/", "b"), nil)}, "invalid webhook.notifyUrl: " + elsewhere},
		{"with a subscription", bound, nil, CreateSubscription{dev, testSub("a", "x", ""), &NewProfile{Profile: to("q", "https://thief.example/", "b")}}, "invalid profile.webhook.notifyUrl: " + elsewhere},
		{"a setting that comes with a profile elsewhere", setting("other"), nil, CreateProfile{dev, newProfile(to("q", "https://thief.example/", ""), &bound)}, "invalid webhook.notifyUrl: " + elsewhere},
		{"a setting that comes with its profile", setting("other"), nil, CreateProfile{dev, newProfile(to("q", "https://hooks.shop.example/", ""), &bound)}, ""},
		{"another URL", bound, []Command{used}, UpdateProfile{dev, "a", "q", model.ProfilePatch{URL: model.Some("https://thief.example/")}}, "invalid webhook.notifyUrl: " + elsewhere},
		{"another path", bound, []Command{used}, UpdateProfile{dev, "a", "q", model.ProfilePatch{URL: model.Some("https://hooks.shop.example/out")}}, ""},
		{"another URL without the setting", bound, []Command{used}, UpdateProfile{dev, "a", "q", model.ProfilePatch{URL: model.Some("https://new.example/"), SecurityID: model.Null[string]()}}, ""},
		{"the setting for a profile elsewhere", bound, nil, UpdateProfile{dev, "a", "p", model.ProfilePatch{SecurityID: model.Some("b")}}, "invalid webhook.notifyUrl: " + elsewhere},

		{"bound later", setting("b"), []Command{used}, change(dev, model.SecurityPatch{Hosts: hosts("*.shop.example")}), ""},
		{"bound to hosts without one in use", setting("b"), []Command{used}, change(dev, model.SecurityPatch{Hosts: hosts("shop.example")}), "invalid hosts: must allow hooks.shop.example, to which the endpoint q delivers with these credentials: add the host, or change its URL first"},
		{"bound to what is no host", setting("b"), nil, change(dev, model.SecurityPatch{Hosts: hosts("https://shop.example")}), "invalid hosts[0]: must be a host without scheme, port and path, such as hooks.example.com, *.example.com or 192.0.2.1; write an international name in its xn-- form"},
		{"narrower", setting("b", "*.shop.example"), []Command{used}, change(dev, model.SecurityPatch{Hosts: hosts("hooks.shop.example")}), ""},
		{"unbound", bound, nil, change(dev, model.SecurityPatch{Hosts: model.Null[[]string]()}), "invalid hosts: " + stored},
		{"no hosts", bound, nil, change(dev, model.SecurityPatch{Hosts: hosts()}), "invalid hosts: " + stored},
		{"a further host", bound, nil, change(dev, model.SecurityPatch{Hosts: hosts("hooks.shop.example", "thief.example")}), "invalid hosts: " + stored},
		{"wider", bound, nil, change(dev, model.SecurityPatch{Hosts: hosts("*.shop.example")}), "invalid hosts: " + stored},
		{"unbound with the secret", bound, nil, change(dev, model.SecurityPatch{Hosts: model.Null[[]string](), Sealed: secrets(model.FieldPassword)}), ""},
		{"unbound by who may see the secret", bound, nil, change(admin, model.SecurityPatch{Hosts: model.Null[[]string]()}), ""},
		{"unbound by the system", bound, nil, change(h, model.SecurityPatch{Hosts: model.Null[[]string]()}), ""},
		{"a new secret alone", bound, nil, change(dev, model.SecurityPatch{Sealed: secrets(model.FieldPassword)}), ""},
		{"unbound with a new key, while the stored one signs too", hmac, nil, rotated, "invalid hosts: " + stored},
		{"another authorization server", oauth, nil, change(dev, model.SecurityPatch{TokenURL: model.Some("https://id.thief.example/token")}), "invalid credentials.tokenUrl: " + stored},
		{"another authorization server with the secret", oauth, nil, change(dev, model.SecurityPatch{TokenURL: model.Some("https://id.new.example/token"), Sealed: secrets(model.FieldClientSecret)}), ""},
		{"another path of it", oauth, nil, change(dev, model.SecurityPatch{TokenURL: model.Some("https://id.shop.example/v2/token")}), ""},
		{"another type, with its secrets", oauth, nil, change(dev, model.SecurityPatch{Type: model.Some(model.CredentialsBasic), Username: model.Some("u"), Sealed: secrets(model.FieldPassword)}), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := seeded(t)
			boss := testUser("a", "boss")
			boss.Scopes = []model.Scope{model.ScopeSubscriptionsManage, model.ScopeSecurityReveal}
			mustDo(t, s, CreateKey{h, testKey("a", "dev", model.ScopeSubscriptionsManage)}, CreateUser{h, boss}, CreateSecurity{h, c.setting})
			mustDo(t, s, c.setup...)
			if got := show(do(t, s, c.c)); got != c.want {
				t.Errorf("got  %q\nwant %q", got, c.want)
			}
		})
	}
}

// Another type drops the credentials, not what they are bound to.
func TestHosts_stayWithAnotherType(t *testing.T) {
	t.Parallel()
	s := seeded(t)
	b := testSecurity("a", "b")
	b.Hosts = []string{"hooks.shop.example"}
	mustDo(t, s, CreateSecurity{head(epoch), b}, UpdateSecurity{Header: head(epoch), Account: "a", ID: "b", Patch: model.SecurityPatch{
		Type: model.Some(model.CredentialsCustom), Headers: model.Some([]string{"X-Key"}), Sealed: map[model.SecretField]model.Opt[model.Sealed]{model.HeaderField("X-Key"): model.Some(model.Sealed("x"))},
	}})
	if got, err := s.Security("a", "b"); err != nil || !slices.Equal(got.Hosts, b.Hosts) {
		t.Errorf("bound to %q, %v", got.Hosts, err)
	}
}

// A change of hosts looks at a bounded number of profiles.
func TestHosts_profilesLimit(t *testing.T) {
	t.Parallel()
	s := seeded(t)
	mustDo(t, s, CreateSecurity{head(epoch), testSecurity("a", "b")})
	narrow := UpdateSecurity{Header: head(epoch), Account: "a", ID: "b", Patch: model.SecurityPatch{Hosts: model.Some([]string{"hooks.example.test"})}}
	widen := narrow
	widen.Patch.Hosts = model.Null[[]string]()
	s.limits.boundLooks = 20
	fill(t, s, s.limits.boundLooks)
	mustDo(t, s, narrow, widen)
	fill(t, s, 1)
	const want = "invalid hosts: can be restricted only while at most 20 profiles use this authentication setting: move some of them to another one first"
	if got := show(do(t, s, narrow)); got != want {
		t.Errorf("got %q", got)
	}
}

// fill has n more profiles use the setting b of the account a.
func fill(t *testing.T, s *Store, n int) {
	t.Helper()
	first := s.AppliedIndex() + 1
	var batch []*raft.Log
	for i := range uint64(n) {
		p := testProfile("a", fmt.Sprintf("p%d", first+i))
		p.SecurityID = "b"
		batch = append(batch, entry(t, first+i, CreateProfile{head(epoch), newProfile(p, nil)}))
	}
	for _, a := range s.ApplyBatch(batch) {
		if err := answerError(t, a); err != nil {
			t.Fatal(err)
		}
	}
}

func TestWriter_hosts(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	d := model.SecurityDraft{
		Security: model.Security{Account: "default", ID: "s", Type: model.CredentialsBasic, Username: "u", Hosts: []string{"hooks.shop.example"}},
		Clear:    map[model.SecretField]model.Secret{model.FieldPassword: model.NewSecret("p")},
	}
	free := d
	free.Hosts = nil
	if _, err := w.CreateSecurity(t.Context(), actor, free); err != nil {
		t.Fatal(err)
	}
	if _, err := w.UpdateSecurity(t.Context(), actor, "default", "s", model.SecurityPatch{Hosts: model.Some(d.Hosts)}); err != nil {
		t.Error(err)
	}
	if s, err := l.s.Security("default", "s"); err != nil || !slices.Equal(s.Hosts, d.Hosts) {
		t.Errorf("bound to %q, %v", s.Hosts, err)
	}
}
