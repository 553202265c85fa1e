package e2e

import (
	"encoding/json"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// Supplied secrets have the word canary in them, also after whsec_, which is base64.
const (
	suppliedSecret = "whsec_canaryAAAAAAAAAAAAAAAAAAAAAAAAAA"
	nextSecret     = "whsec_canaryBBBBBBBBBBBBBBBBBBBBBBBBBB"
)

type fields = map[string]any

// signer is a node with a webhook.
type signer struct {
	*nodetest.Cluster
	t    *testing.T
	n    *nodetest.Node
	hook *dispatchtest.Receiver
}

func newSigner(t *testing.T) signer {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	return signer{c, t, c.Nodes[0], nodetest.NewHook(t)}
}

func (s signer) create(id string, signing fields, more fields) {
	s.t.Helper()
	p := fields{"profileId": id, "webhook": fields{"notifyUrl": s.hook.URL + "/in"}, "signing": signing}
	maps.Copy(p, more)
	s.Must(s.n, http.MethodPost, "/subscriptions/1/subscription/SMS", fields{"subscriptionId": id, "events": []string{}, "profile": p})
}

func (s signer) secret(id string) string {
	s.t.Helper()
	return s.SigningSecret(s.n, "/events/1/profiles/"+id+"/signing-secret").Reveal()
}

// verifies sends a test event and wants it to verify with the secrets, but not with those after "!".
func (s signer) verifies(id string, sig model.SigningScheme, secrets ...string) (got dispatchtest.Arrival, result string) {
	s.t.Helper()
	result = string(s.Must(s.n, http.MethodPost, "/events/1/profiles/"+id+"/test", fields{"channel": "SMS", "event": "DELIVERY"}).Body)
	got = s.hook.Next(s.t)
	row, _ := sig.Row()
	m := scheme.Message{URL: s.hook.URL + got.Path, Body: got.Body}
	for i, secret := range secrets {
		secret, refused := strings.CutPrefix(secret, "!")
		own, standard := signature.Scheme(row, got.Header, model.NewSecret(secret), m, time.Now()), signature.Beside(row, got.Header, model.NewSecret(secret), got.Body, time.Now())
		if (own != nil) != refused || (standard != nil) != refused {
			s.t.Errorf("%s, secret %d: %v; %v", id, i, own, standard)
		}
	}
	return got, result
}

func (s signer) refuses(method, path string, body fields, field string) {
	s.t.Helper()
	if a := s.Do(s.n, method, path, body); a.Status != http.StatusBadRequest || !strings.Contains(string(a.Body), field) || strings.Contains(string(a.Body), "canary") {
		s.t.Errorf("want 400 for %s: %s", field, a)
	}
}

// Every scheme signs with a supplied or a generated secret, beside the standard headers, and
// rotates with an overlap only if two signatures fit.
func TestSigning_schemes(t *testing.T) {
	t.Parallel()
	s := newSigner(t)
	for _, row := range scheme.All() {
		id, sig := row.Name, model.SigningScheme{Scheme: row.Name}
		rotate := "/events/1/profiles/" + id + "/signing-secret/rotate"
		s.create(id, fields{"scheme": id, "secret": suppliedSecret}, nil)
		s.hook.Script(dispatchtest.Answer{Status: 200, Body: []byte("you sent " + suppliedSecret)})
		got, result := s.verifies(id, sig, suppliedSecret)
		shown, _ := json.Marshal(got.Header.Get(row.Header()))
		if strings.Contains(result, "canary") || !strings.Contains(result, string(shown)) {
			t.Errorf("%s: the result has the secret, or lacks the signature: %s", id, result)
		}
		old := "!"
		if row.Overlaps() {
			old = ""
		} else {
			s.refuses(http.MethodPost, rotate, fields{"previousSecretKeyValidUntil": time.Now().Add(time.Hour)}, "previousSecretKeyValidUntil")
		}
		if a := s.Must(s.n, http.MethodPost, rotate, fields{"secretKey": nextSecret}); (a.Header.Get("Belfry-Warning") == "") != row.Overlaps() {
			t.Errorf("%s: %s, %v", id, a, a.Header)
		}
		s.verifies(id, sig, nextSecret, old+suppliedSecret)
		s.Must(s.n, http.MethodPost, rotate, fields{"previousSecretKeyValidUntil": nil})
		generated := s.secret(id)
		s.verifies(id, sig, generated, "!"+nextSecret, "!"+suppliedSecret)
		s.Must(s.n, http.MethodPost, rotate, fields{"secretKey": suppliedSecret})
		s.verifies(id, sig, suppliedSecret, old+generated)
	}
	s.Must(s.n, http.MethodPost, ofAccount+"/rotate", fields{"secretKey": nextSecret})
	if s.SigningSecret(s.n, ofAccount).Reveal() != nextSecret {
		t.Error("the account has another secret")
	}
	for _, path := range []string{"/accounts/1/accounts/default/audit?size=100", "/accounts/1/accounts/default", "/subscriptions/1/profiles", "/subscriptions/1/subscription/SMS"} {
		if body := string(s.Must(s.n, http.MethodGet, path, nil).Body); strings.Contains(body, "canary") || strings.Contains(body, "sealed") {
			t.Errorf("%s has a secret: %s", path, body)
		}
	}
}

// Only a secret that is given changes the secret, and an HMAC setting keeps its own.
func TestSigning_updates(t *testing.T) {
	t.Parallel()
	const path = "/subscriptions/1/profiles/p"
	s := newSigner(t)
	s.create("p", fields{"scheme": "stripe", "secret": suppliedSecret}, fields{
		"security": fields{"authId": "h", "type": "HMAC", "credentials": fields{"algorithm": "HMAC_SHA_256", "secretKey": "the other key"}},
	})
	got, _ := s.verifies("p", model.SigningScheme{Scheme: "stripe"}, suppliedSecret)
	other := model.NewSecret("the other key")
	if own, standard := signature.HMAC(got.Header, signature.DefaultHeader, "HMAC_SHA_256", other, got.Body), signature.Standard(got.Header, other, got.Body, time.Now()); own != nil || standard != nil {
		t.Errorf("the key of the setting: %v; %v", own, standard)
	}
	for _, step := range []struct {
		signing any
		want    model.SigningScheme
		secrets []string
	}{
		{fields{"scheme": "stripe", "secret": model.SecretMask}, model.SigningScheme{Scheme: "stripe"}, []string{suppliedSecret}},
		{fields{"scheme": "github"}, model.SigningScheme{Scheme: "github"}, []string{suppliedSecret}},
		{fields{"header": "X-Sig"}, model.SigningScheme{Scheme: "github", Header: "X-Sig"}, []string{suppliedSecret}},
		{fields{"secret": "whsec_canary_no_base64"}, model.SigningScheme{Scheme: "github", Header: "X-Sig"}, []string{"whsec_canary_no_base64", "!" + suppliedSecret}},
		{fields{"secret": nextSecret}, model.SigningScheme{Scheme: "github", Header: "X-Sig"}, []string{nextSecret}},
		{nil, model.SigningScheme{}, []string{nextSecret}},
	} {
		s.Must(s.n, http.MethodPut, path, fields{"signing": step.signing})
		s.verifies("p", step.want, step.secrets...)
	}
}

func TestSigning_refusals(t *testing.T) {
	t.Parallel()
	const profiles = "/subscriptions/1/profiles"
	s := newSigner(t)
	custom := fields{"authId": "c", "type": "CUSTOM", "credentials": fields{"headers": fields{"X-Token": "t"}}}
	for _, tt := range []struct {
		field   string
		signing fields
		more    fields
	}{
		{"signing.scheme", fields{"scheme": "Stripe"}, nil},
		{"signing.secret", fields{"scheme": "svix", "secret": "canary is no base64"}, nil},
		{"signing.secret", fields{"scheme": "github", "secret": ""}, nil},
		{"signing.secret", fields{"secret": "whsec_canary_no_base64"}, nil},
		{"signing.secret", fields{"scheme": "github", "secret": "canary\n"}, nil},
		{"signing.secret", fields{"scheme": "github", "secret": strings.Repeat("x", model.MaxSigningSecret+1)}, nil},
		{"signing.header", fields{"scheme": "base64", "header": "no header"}, nil},
		{"signing.header", fields{"header": "Content-Type"}, nil},
		{"signing.header", fields{"scheme": "github", "header": "x-hub-signature"}, nil},
		{"signing.header", fields{"scheme": "base64", "header": "x-token"}, fields{"security": custom}},
		{"headers", fields{"scheme": "svix"}, fields{"headers": fields{"Svix-Id": "1"}}},
		{"computedHeaders", fields{"scheme": "stripe"}, fields{"computedHeaders": fields{"stripe-signature": "event.event"}}},
	} {
		p := fields{"profileId": "p", "webhook": fields{"notifyUrl": s.hook.URL}, "signing": tt.signing}
		maps.Copy(p, tt.more)
		s.refuses(http.MethodPost, profiles, p, `"`+tt.field+`"`)
	}
	// Nothing of them was stored.
	s.create("p", fields{"scheme": "base64", "secret": strings.Repeat("?", model.MaxSigningSecret)}, fields{"security": custom})
	s.refuses(http.MethodPut, profiles+"/p", fields{"signing": fields{"scheme": "svix"}}, "signing.secret")
	s.refuses(http.MethodPut, "/subscriptions/1/security/c", fields{"type": "CUSTOM", "credentials": fields{"headers": fields{"X-Webhook-Signature": "t"}}}, "credentials")
	s.refuses(http.MethodPost, "/events/1/profiles/p/signing-secret/rotate", fields{"secretKey": model.SecretMask}, "secretKey")
}

func TestSigning_schemeWithoutOverlapWarns(t *testing.T) {
	t.Parallel()
	s := newSigner(t)
	s.create("p", fields{"scheme": "stripe"}, nil)
	warns := func(scheme string) bool {
		a := s.Must(s.n, http.MethodPut, "/subscriptions/1/profiles/p", fields{"signing": fields{"scheme": scheme}})
		return strings.Contains(a.Header.Get("Belfry-Warning"), "room for only one signature")
	}
	if warns("github") || warns("stripe") {
		t.Error("a warning without a previous secret")
	}
	s.Must(s.n, http.MethodPost, "/events/1/profiles/p/signing-secret/rotate", nil)
	if warns("svix") || !warns("github") {
		t.Error("only the scheme that drops the previous secret's signature should warn")
	}
}

// An export changes nothing on its own cluster, and says nothing there. Elsewhere it fails, or brings
// the secrets with it.
func TestSigning_moved(t *testing.T) {
	t.Parallel()
	from, warned, to := newSigner(t), newSigner(t), newSigner(t)
	shellOf := func(s signer) shell { return shell{t, "http://" + s.n.APIAddr(), nodetest.AdminKey, t.TempDir()} }
	from.create("generated", fields{}, nil)
	from.create("supplied", fields{"scheme": "stripe", "secret": suppliedSecret}, nil)
	home := shellOf(from)
	references := home.run("export", 0, "{env: GENERATED_SIGNING_SECRET}", "{env: SUPPLIED_SIGNING_SECRET}", "!whsec_")
	values := home.run("export --signing-secrets", 0, suppliedSecret)
	for _, file := range []string{references, values} {
		home.apply(file, 0, "no differences", "!warning", "!not set")
	}
	shellOf(warned).apply(references, 1, "profile generated: env GENERATED_SIGNING_SECRET is not set", "env SUPPLIED_SIGNING_SECRET is not set", "--signing-secrets", "!warning")
	warned.create("supplied", fields{"scheme": "stripe"}, nil)
	shellOf(warned).apply(values, 0, "signing.secret: changed", "profile supplied: the signing secret is replaced", "!whsec_")
	shellOf(to).apply(values, 0, "!warning")
	to.hook = from.hook
	to.verifies("generated", model.SigningScheme{}, from.secret("generated"))
	to.verifies("supplied", model.SigningScheme{Scheme: "stripe"}, suppliedSecret)

	var key struct{ Key string }
	narrow := fields{"name": "narrow", "scopes": []string{"subscriptions:manage", "signing:reveal"}}
	if err := json.Unmarshal(from.Must(from.n, http.MethodPost, "/accounts/1/accounts/default/keys", narrow).Body, &key); err != nil {
		t.Fatal(err)
	}
	home.key = key.Key
	home.run("export --signing-secrets", 1, "security:reveal", "!whsec_")
	// A plan tells whether a secret is the stored one, so guesses are counted.
	for i := range fsm.MaxMismatches + 1 {
		home.write("guess.yaml", strings.Replace(values, suppliedSecret, suppliedSecret+strconv.Itoa(i), 1))
		if i < fsm.MaxMismatches {
			home.run("diff --file ~/guess.yaml", 1)
		}
	}
	home.run("diff --file ~/guess.yaml", 2, "the profile supplied", "blocked")
	if log := string(from.Must(from.n, http.MethodGet, "/accounts/1/accounts/default/audit?size=100", nil).Body); !strings.Contains(log, "profile.mismatch") || !strings.Contains(log, "profile.reveal") {
		t.Error(log)
	}
}
