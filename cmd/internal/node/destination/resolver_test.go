package destination

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// fakeConfig serves a map of objects and counts the reads of profiles.
type fakeConfig struct {
	profiles map[string]model.Profile
	security map[string]model.Security
	certs    map[string]model.Certificate
	accounts map[string]model.Account // nil: all exist
	reads    int
	onRead   func()
}

func find[T any](m map[string]T, id string) (T, error) {
	v, ok := m[id]
	if !ok {
		return v, model.Errorf(model.CodeNotFound, "there is no %s", id)
	}
	return v, nil
}

func (f *fakeConfig) Profile(_, id string) (model.Profile, error) {
	f.reads++
	if f.onRead != nil {
		f.onRead()
	}
	return find(f.profiles, id)
}

func (f *fakeConfig) Account(id string) (model.Account, error) {
	if f.accounts != nil {
		return find(f.accounts, id)
	}
	return model.Account{ID: id}, nil
}

func (f *fakeConfig) Security(_, id string) (model.Security, error) { return find(f.security, id) }

func (f *fakeConfig) Certificate(_, id string) (model.Certificate, error) { return find(f.certs, id) }

func (*fakeConfig) Defaults() (model.ProfileDefaults, error) { return model.ProfileDefaults{}, nil }

// openAsIs treats the envelope as the clear text and refuses "broken".
type openAsIs struct{}

func (openAsIs) Open(_ string, _ model.Entity, _ string, _ model.SecretField, s model.Sealed) (model.Secret, error) {
	if string(s) == "broken" {
		return model.Secret{}, errors.New("the envelope does not open")
	}
	return model.NewSecret(string(s)), nil
}

// SigningSecrets gives text that says what it is for, and nothing for the account
// "damaged".
func (openAsIs) SigningSecrets(o model.SigningOwner) (model.SigningSecrets, error) {
	if o.Account == "damaged" {
		return model.SigningSecrets{}, errors.New("the data key does not open")
	}
	return model.SigningSecrets{Secret: model.NewSecret(fmt.Sprint(o.ProfileID, " ", o.Generation))}, nil
}

func selfSigned(t *testing.T) (chainPEM, keyDER []byte) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(7), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, tmpl, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err = x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), keyDER
}

func TestResolver_Resolve(t *testing.T) {
	t.Parallel()
	chain, key := selfSigned(t)
	cfg := &fakeConfig{
		profiles: map[string]model.Profile{
			"plain":      {ID: "plain", URL: "http://hook.test/", Meta: model.Meta{UpdatedIndex: 3}},
			"full":       {ID: "full", URL: "https://hook.test/", SecurityID: "s", CertificateID: "c", RateLimit: 5, ConnectTimeoutMs: 300, EnabledSSLProtocols: []string{"TLSv1.3"}},
			"broken":     {ID: "broken", SecurityID: "bad"},
			"dangling":   {ID: "dangling", SecurityID: "nowhere"},
			"brokencert": {ID: "brokencert", CertificateID: "nokey"},
		},
		security: map[string]model.Security{
			"s": {ID: "s", Type: model.CredentialsOAuth, Hosts: []string{"hook.test"}, TokenURL: "https://id.test/token", Secrets: map[model.SecretField]model.Sealed{
				model.FieldClientSecret: []byte("cs"), model.HeaderField("X-Tenant"): []byte("t1"),
			}, Meta: model.Meta{UpdatedIndex: 9}},
			"bad": {ID: "bad", Type: model.CredentialsBasic, Secrets: map[model.SecretField]model.Sealed{model.FieldPassword: []byte("broken")}},
		},
		certs: map[string]model.Certificate{
			"c":     {Account: "a", ID: "c", ChainPEM: chain, Secrets: map[model.SecretField]model.Sealed{model.FieldPrivateKey: key}},
			"nokey": {Account: "a", ID: "nokey", ChainPEM: chain},
		},
	}
	r := &Resolver{cfg, openAsIs{}, NewCache()}

	d, err := r.Resolve("a", "plain")
	if err != nil {
		t.Fatal(err)
	}
	if d.ConnectTimeout != 10*time.Second || d.ReadTimeout != 10*time.Second || d.ContentType != "application/json" || d.Auth != nil || d.Version != 3 {
		t.Errorf("plain profile resolved without its defaults: %+v", d)
	}

	d, err = r.Resolve("a", "full")
	if err != nil {
		t.Fatal(err)
	}
	if got := d.Auth.ClientSecret.Reveal(); got != "cs" {
		t.Errorf("client secret = %q, want cs", got)
	}
	if !slices.Equal(d.Auth.Hosts, []string{"hook.test"}) {
		t.Errorf("credentials are bound to %q", d.Auth.Hosts)
	}
	if got := d.Auth.Headers["X-Tenant"].Reveal(); got != "t1" {
		t.Errorf("secret header = %q, want t1", got)
	}
	if d.MinTLS != tls.VersionTLS13 || d.MaxTLS != tls.VersionTLS13 {
		t.Errorf("TLS range = %x..%x, want 1.3 only", d.MinTLS, d.MaxTLS)
	}
	if d.Certificate == nil || d.Certificate.Leaf.SerialNumber.Int64() != 7 || d.CertificateKey == "" {
		t.Errorf("client certificate is missing: %+v", d.Certificate)
	}
	if d.Version != 9 {
		t.Errorf("version = %d, want that of the newest object, 9", d.Version)
	}

	// Everything fails closed: an error, never a destination without its
	// credentials, and never "not found" for a profile that exists.
	for _, id := range []string{"broken", "dangling", "brokencert"} {
		d, err := r.Resolve("a", id)
		if err == nil || d != nil || model.CodeOf(err) == model.CodeNotFound {
			t.Errorf("Resolve(%s) = %v, %v; want an internal error and nothing else", id, d, err)
		}
	}
	if _, err := r.Resolve("a", "none"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("Resolve(none) = %v, want not_found", err)
	}
}

// edit commits a change to the account "a".
func edit(c *Cache, entity model.Entity) {
	c.Committed(nil, model.ChangeSet{Changes: []model.Change{{Entity: entity, Account: "a"}}})
}

// INV node-destination-current.
func TestResolver_forgetsWhatACommitChanged(t *testing.T) {
	t.Parallel()
	cfg := &fakeConfig{profiles: map[string]model.Profile{"p": {ID: "p", URL: "http://old.test/"}}}
	r := &Resolver{cfg, openAsIs{}, NewCache()}
	if _, err := r.Resolve("a", "p"); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Resolve("a", "p"); err != nil || cfg.reads != 1 {
		t.Fatalf("second Resolve read the config again: reads = %d, err = %v", cfg.reads, err)
	}

	cfg.profiles["p"] = model.Profile{ID: "p", URL: "http://new.test/"}
	edit(r.Cache, model.EntityProfile)
	d, err := r.Resolve("a", "p")
	if err != nil || d.URL != "http://new.test/" {
		t.Fatalf("after a commit: %v, %v; want the new URL", d, err)
	}

	// A commit that lands while a resolution runs: the old answer may be used
	// by that one attempt, which began before, but is not kept.
	edit(r.Cache, model.EntityProfile)
	cfg.onRead = func() { cfg.onRead = nil; edit(r.Cache, model.EntityProfile) }
	if _, err := r.Resolve("a", "p"); err != nil {
		t.Fatal(err)
	}
	before := cfg.reads
	if _, err := r.Resolve("a", "p"); err != nil || cfg.reads != before+1 {
		t.Errorf("an answer that raced with a commit was cached: reads = %d, want %d", cfg.reads, before+1)
	}
}

// An edit drops the destinations of its account only, and those that are unsigned. A restore drops all.
func TestResolver_keepsOtherAccounts(t *testing.T) {
	t.Parallel()
	cfg := &fakeConfig{
		accounts: map[string]model.Account{"a": {ID: "a", Generation: 7}, "b": {ID: "b"}},
		profiles: map[string]model.Profile{"p": {ID: "p"}, "q": {ID: "q"}, "unsigned": {Account: "damaged"}},
	}
	r := &Resolver{cfg, openAsIs{}, NewCache()}
	wantMisses := func(after string, want ...string) {
		t.Helper()
		var got []string
		for _, key := range []cacheKey{{"a@7", "p"}, {"a@7", "q"}, {"b", "p"}, {"b", "unsigned"}} {
			before := cfg.reads
			if _, err := r.Resolve(key.account, key.profile); err != nil {
				t.Fatal(err)
			}
			if cfg.reads > before {
				got = append(got, key.account+"/"+key.profile)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %s %q were resolved, want %q", after, got, want)
		}
	}
	wantMisses("the start", "a@7/p", "a@7/q", "b/p", "b/unsigned")
	for _, entity := range []model.Entity{model.EntityProfile, model.EntitySecurity, model.EntityCertificate, model.EntityAccount} {
		edit(r.Cache, entity)
		wantMisses(fmt.Sprint("an edit of ", entity), "a@7/p", "a@7/q", "b/unsigned")
	}
	edit(r.Cache, model.EntitySubscription)
	wantMisses("an edit of a subscription")
	r.Cache.Committed(nil, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: "a"}, {Entity: model.EntityProfile, Account: "b"}}})
	wantMisses("a commit to both accounts", "a@7/p", "a@7/q", "b/p", "b/unsigned")
	r.Cache.Restored(nil)
	wantMisses("a restore", "a@7/p", "a@7/q", "b/p", "b/unsigned")

	delete(cfg.profiles, "p")
	delete(cfg.accounts, "a")
	r.Cache.Committed(nil, model.ChangeSet{Changes: []model.Change{
		{Entity: model.EntityProfile, Account: "b", ID: "p", Deleted: true}, {Entity: model.EntityAccount, Account: "a", ID: "a", Deleted: true},
	}})
	for _, key := range []cacheKey{{"b", "p"}, {"a@7", "q"}} {
		if _, err := r.Resolve(key.account, key.profile); model.CodeOf(err) != model.CodeNotFound {
			t.Errorf("%v after its deletion: %v", key, err)
		}
	}
	if len(r.Cache.groups) != 0 {
		t.Errorf("keys are left: %v", r.Cache.groups)
	}
}

func TestResolver_hitAllocatesNothing(t *testing.T) {
	r := &Resolver{&fakeConfig{profiles: map[string]model.Profile{"p": {ID: "p"}}}, openAsIs{}, NewCache()}
	if n := testing.AllocsPerRun(100, func() { _, _ = r.Resolve("a", "p") }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestResolver_cacheIsBounded(t *testing.T) {
	t.Parallel()
	r := &Resolver{&fakeConfig{profiles: map[string]model.Profile{"p": {ID: "p"}}}, openAsIs{}, NewCache()}
	for i := range maxCached + 1 {
		if _, err := r.Resolve(big.NewInt(int64(i)).String(), "p"); err != nil {
			t.Fatal(err)
		}
		if r.Cache.entries.Len() > maxCached {
			t.Fatalf("the cache holds %d destinations, limit %d", r.Cache.entries.Len(), maxCached)
		}
	}
	if r.Cache.entries.Len() != maxCached || len(r.Cache.groups) != maxCached {
		t.Errorf("one above the limit the cache holds %d of %d accounts, want it full", r.Cache.entries.Len(), len(r.Cache.groups))
	}
	for _, size := range []int{1, maxCached + 1} {
		r.Cache.Grow(size)
		for _, account := range []string{"x", "y"} {
			_, _ = r.Resolve(account+big.NewInt(int64(size)).String(), "p")
		}
		if n := r.Cache.entries.Len(); n != max(size, maxCached) {
			t.Errorf("grown to %d, the cache holds %d", size, n)
		}
	}
}

// Each profile signs with a secret of its own, deliveries without one with that of the
// account, and a damaged data key stops neither.
func TestResolver_signing(t *testing.T) {
	t.Parallel()
	r := &Resolver{&fakeConfig{profiles: map[string]model.Profile{
		"p": {Account: "a", ID: "p"}, "q": {Account: "damaged", ID: "q"},
	}}, openAsIs{}, NewCache()}
	for _, id := range []string{"p", "q"} {
		d, err := r.Resolve("a", id)
		if err != nil {
			t.Fatal(err)
		}
		if signed := d.Signing != nil; signed != (id == "p") {
			t.Errorf("%s is signed: %v", id, signed)
		}
	}
	own := r.Signing("a")
	if own == nil || own != r.Signing("a") {
		t.Errorf("the account's secret is %v, and not kept", own)
	}
	edit(r.Cache, model.EntityProfile)
	if own == r.Signing("a") {
		t.Error("it is kept beyond a commit")
	}
	if r.Signing("damaged") != nil || r.Signing("a@7") != nil {
		t.Error("an account without a data key, or one that was deleted, signs")
	}
}

// renewedMeanwhile moves the profile and deletes its certificate just before that is read.
type renewedMeanwhile struct{ *fakeConfig }

func (f renewedMeanwhile) Certificate(account, id string) (model.Certificate, error) {
	f.profiles["p"] = model.Profile{ID: "p", URL: "https://hook.test/", CertificateID: "new"}
	delete(f.certs, "old")
	return f.fakeConfig.Certificate(account, id)
}

func TestResolver_renewedMeanwhile(t *testing.T) {
	t.Parallel()
	chain, key := selfSigned(t)
	c := model.Certificate{ID: "new", ChainPEM: chain, Secrets: map[model.SecretField]model.Sealed{model.FieldPrivateKey: key}}
	config := &fakeConfig{
		profiles: map[string]model.Profile{"p": {ID: "p", URL: "https://hook.test/", CertificateID: "old"}},
		certs:    map[string]model.Certificate{"old": {}, "new": c},
	}
	r := &Resolver{renewedMeanwhile{config}, openAsIs{}, NewCache()}
	if d, err := r.Resolve("a", "p"); err != nil || d.CertificateKey != certificateKey(c) {
		t.Errorf("got %+v, %v; want the new certificate", d, err)
	}
}

// An account that was given the id of a deleted one must not get its connections.
func TestResolver_owner(t *testing.T) {
	t.Parallel()
	a := model.Account{ID: "acme", Generation: 7}
	cfg := &fakeConfig{accounts: map[string]model.Account{a.ID: a}, profiles: map[string]model.Profile{"p": {Account: a.ID, ID: "p"}}}
	d, err := (&Resolver{Config: cfg, Secrets: openAsIs{}, Cache: NewCache()}).Resolve(a.EventName(), "p")
	if err != nil || d.Owner != a.EventName() {
		t.Errorf("%+v, %v; want the owner %s", d, err, a.EventName())
	}
}
