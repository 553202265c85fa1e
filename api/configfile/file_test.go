package configfile

import (
	"encoding/json"
	"io/fs"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// shop has an object of every kind, as the API shows them.
func shop() Objects {
	off := false
	return Objects{
		Security: []client.Security{
			{AuthID: "shop-hmac", Type: "HMAC", Credentials: &client.Credentials{SecretKey: model.SecretMask, Algorithm: "HMAC_SHA_256"}},
			{AuthID: "shop.hmac", Type: "HMAC", Credentials: &client.Credentials{SecretKey: model.SecretMask, Algorithm: "HMAC_SHA_256"}},
			{AuthID: "2fa", Type: "CUSTOM", Credentials: &client.Credentials{Headers: map[string]string{"X-Key": model.SecretMask}}},
		},
		Certificates: []client.Certificate{{CertificateID: "shop-2027", IssuedTo: "CN=shop"}},
		Profiles: []client.Profile{
			{ProfileID: "shop", Webhook: &client.Webhook{NotifyURL: "https://hooks.shop.example/in", ContentType: "application/json"}, Security: &client.Security{AuthID: "shop-hmac"}, MaxBucketSize: 100, WindowSize: 20, ConnectTimeout: 10000, ReadTimeout: 20000, Headers: map[string]string{"X-Api-Key": "in-clear-4711", "X-Shop": "0123"}, Enabled: &off, CACertificates: "-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n"},
			{ProfileID: "gone", Webhook: &client.Webhook{NotifyURL: "https://gone.example/"}, Enabled: &off, DisabledReason: "the webhook answered 410"},
		},
		Subscriptions: []client.ChannelSubscription{
			{Channel: "SMS", Subscription: client.Subscription{SubscriptionID: "b", Events: []client.EventName{{Event: "DELIVERY"}, {Event: "CLICK", Format: "F"}}, Profile: client.Profile{ProfileID: "shop", Security: &client.Security{AuthID: "shop-hmac"}}}},
			{Channel: "RCS", Subscription: client.Subscription{SubscriptionID: "c", Events: []client.EventName{}, Criteria: []client.Criterion{{EntityID: "7"}}, Profile: client.Profile{ProfileID: "shop"}}},
		},
	}
}

const shopYAML = `# How requests to webhooks are authenticated.
securitySettings:
  - authId: 2fa
    type: CUSTOM
    credentials:
      headers:
        X-Key: {env: _2FA_X_KEY}
  - authId: shop-hmac
    type: HMAC
    credentials:
      secretKey: {env: SHOP_HMAC_SECRET_KEY}
      algorithm: HMAC_SHA_256
  - authId: shop.hmac
    type: HMAC
    credentials:
      secretKey: {env: SHOP_HMAC_SECRET_KEY_2}
      algorithm: HMAC_SHA_256
# Client certificates: each file has the certificate and its key.
certificates:
  - certificateId: shop-2027
    certificateContent: {file: shop-2027.pem}
# Where and how to deliver.
profiles:
  - profileId: gone
    webhook:
      notifyUrl: https://gone.example/
  - profileId: shop
    webhook:
      notifyUrl: https://hooks.shop.example/in
    security:
      authId: shop-hmac
    readTimeout: 20000
    headers:
      X-Api-Key: {env: SHOP_X_API_KEY}
      X-Shop: "0123"
    enabled: false
    caCertificates: |
      -----BEGIN CERTIFICATE-----
      MA==
      -----END CERTIFICATE-----
# Which events to deliver. No events: all of the channel.
subscriptions:
  - channel: RCS
    subscriptionId: c
    events: []
    criteria:
      - entityId: "7"
    profile:
      profileId: shop
  - channel: SMS
    subscriptionId: b
    events:
      - DELIVERY
      - event: CLICK
        format: F
    profile:
      profileId: shop
`

func TestYAML(t *testing.T) {
	t.Parallel()
	for range 3 { // maps have no order
		b, err := shop().YAML()
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(shopYAML, string(b)); d != "" {
			t.Fatalf("(-want +got):\n%s", d)
		}
	}
	if b, err := (Objects{}).YAML(); err != nil || string(b) != "{}\n" {
		t.Errorf("nothing: %q, %v", b, err)
	}
}

// newSet reads files with an environment; shop-2027.pem is a file beside them.
func newSet(env map[string]string) *Set {
	return &Set{
		Env: func(name string) (string, bool) { v, ok := env[name]; return v, ok },
		ReadFile: func(_, path string) ([]byte, error) {
			if path == "shop-2027.pem" {
				return []byte("-----BEGIN X-----\n"), nil
			}
			return nil, fs.ErrNotExist
		},
	}
}

// What is exported reads back: secrets that are not given stay as they are stored.
func TestSet_exported(t *testing.T) {
	t.Parallel()
	s := newSet(map[string]string{"SHOP_HMAC_SECRET_KEY": "new"})
	if err := s.Add("shop.yaml", []byte(shopYAML)); err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(s.Body(false))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`{"algorithm":"HMAC_SHA_256","secretKey":"new"}`, `{"algorithm":"HMAC_SHA_256","secretKey":"********"}`, `{"X-Api-Key":"********","X-Shop":"0123"}`,
		`"certificateContent":"LS0tLS1CRUdJTiBYLS0tLS0K"`, `"readTimeout":20000`, `"enabled":false`, `{"event":"CLICK","format":"F"}`,
	} {
		if !strings.Contains(string(b), want) {
			t.Errorf("the body lacks %s:\n%s", want, b)
		}
	}
	if d := cmp.Diff([]string{"env _2FA_X_KEY", "env SHOP_HMAC_SECRET_KEY_2", "env SHOP_X_API_KEY"}, s.Unset()); d != "" {
		t.Error(d)
	}
	if _, ok := s.Body(false)["prune"]; ok {
		t.Error("it prunes unasked")
	}
	if d := cmp.Diff([]string{SecuritySettings, Certificates, Profiles, Subscriptions}, s.Body(true)["prune"]); d != "" {
		t.Error(d)
	}
}

// Several files make one set, and errors name the place.
func TestSet_places(t *testing.T) {
	t.Parallel()
	s := newSet(nil)
	for name, text := range map[string]string{"a.yaml": "profiles:\n- profileId: a\n", "b.yaml": "---\n# nothing\n---\nsubscriptions: []\n"} {
		if err := s.Add(name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Add("c.yaml", []byte("profiles:\n- profileId: b\n  webhook: &w\n    notifyUrl: x\n- {profileId: 12, webhook: *w}\nsecuritySettings:\n- authId: s\n  hosts: [a, b]\n  credentials: {password: {env: PW}}\n")); err != nil {
		t.Fatal(err)
	}
	for pointer, want := range map[string]string{
		"/profiles/0": "a.yaml:2: profile a: x", "/profiles/1/webhook/notifyUrl": "c.yaml:4: profile b: webhook.notifyUrl x", "/profiles/2/webhook/notifyUrl": "c.yaml:4: profile 12: webhook.notifyUrl x",
		"/profiles/1/windowSize": "c.yaml:2: profile b: windowSize x", "/profiles/9": "profiles.9: x", "/prune": "prune: x", "body": "body: x",
		"/profiles/1/caCertificates": "c.yaml:2: profile b: caCertificates x", "/securitySettings/0/credentials/password": "c.yaml:9: authentication settings s: credentials.password is required, but env PW is not set",
		"/securitySettings/0/hosts/1": "c.yaml:8: authentication settings s: hosts[1] x",
	} {
		if got := s.Explain(pointer, "x"); got != want {
			t.Errorf("%s: got %q, want %q", pointer, got, want)
		}
	}
	signed := newSet(map[string]string{"SET": "s"})
	if err := signed.Add("s.yaml", []byte("profiles:\n- {profileId: a, signing: {secret: {env: UNSET}}}\n- {profileId: b, signing: {secret: {env: SET}}}")); err != nil {
		t.Fatal(err)
	}
	if got := signed.Explain("/profiles/0/signing/secret", "x") + "; " + signed.Explain("/profiles/1/signing/secret", "x"); got != "s.yaml:2: profile a: env UNSET is not set, so signing.secret x; s.yaml:3: profile b: signing.secret x" {
		t.Error(got)
	}
	if got := s.Explain("/profiles/1/profileId", "is there twice: see profiles[0]"); got != "c.yaml:2: profile b: profileId is there twice: see a.yaml:2" {
		t.Error(got)
	}
	if d := cmp.Diff([]string{SecuritySettings, Profiles, Subscriptions}, s.Body(true)["prune"]); d != "" {
		t.Error(d)
	}
}

func TestSet_refuses(t *testing.T) {
	t.Parallel()
	deep := "profiles: " + strings.Repeat("[", maxDepth+3) + strings.Repeat("]", maxDepth+3)
	lol := "profiles:\n- a: &a [1,1,1,1,1,1,1,1,1,1]\n"
	for i := 'b'; i < 'i'; i++ {
		lol += "  " + string(i) + ": &" + string(i) + " [" + strings.TrimSuffix(strings.Repeat("*"+string(i-1)+",", 10), ",") + "]\n"
	}
	for _, tt := range []struct{ name, text, want string }{
		{"syntax", "profiles: [", "f.yaml: line 1"},
		{"a list", "- profileId: p", "f.yaml:1: must have securitySettings"},
		{"unknown kind", "profiles: []\nprofile: []", `f.yaml:2: unknown section "profile"`},
		{"no list", "profiles: {profileId: p}", "f.yaml:1: profiles must be a list"},
		{"no object", "profiles:\n- p", "f.yaml:2: must be an object of profiles"},
		{"twice", "profiles:\n- profileId: p\n  profileId: q", "f.yaml:3: duplicate key profileId"},
		{"a URL that is not set", "profiles:\n- webhook: {notifyUrl: {env: HOOK}}", "f.yaml:2: webhook.notifyUrl: env HOOK is not set"},
		{"depth", deep, "nested deeper than 16 levels"},
		{"billion laughs", lol, "more than 500000 values"},
	} {
		if err := newSet(nil).Add("f.yaml", []byte(tt.text)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", tt.name, err, tt.want)
		}
	}
}
