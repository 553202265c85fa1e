package scheme

import (
	"errors"
	"go/format"
	"net/http"
	"strings"
	"testing"
	"time"
)

const (
	secret  = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	formURL = "application/x-www-form-urlencoded"
)

var at = time.Unix(1614265330, 0)

func message() Message {
	return Message{
		ID: "msg_p5jXN8AQM9LWM0D4loKWxJek", Timestamp: "1614265330", Event: "issues.opened", URL: "https://hooks.example:8443/in?a=1",
		ContentType: "application/json", Body: []byte(`{"test": 2432232314}`),
	}
}

func signed(tb testing.TB, s Scheme, m Message, secrets ...string) (http.Header, Message) {
	tb.Helper()
	var keys [][]byte
	for _, secret := range secrets {
		keys = append(keys, keyOf(tb, s, secret))
	}
	h := http.Header{"Content-Type": {m.ContentType}}
	m.URL = s.Address(m)
	s.Sign(h, m, keys...)
	return h, Message{URL: m.URL, Body: m.Body}
}

func keyOf(tb testing.TB, s Scheme, secret string) []byte {
	tb.Helper()
	key, err := s.Key.Of(secret)
	if err != nil {
		tb.Fatal(err)
	}
	return key
}

// The values were made by the platforms' libraries for Node.js.
func TestSign_vectors(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]map[string]string{
		"standard": {"webhook-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek"},
		"svix":     {"svix-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", "svix-id": "msg_p5jXN8AQM9LWM0D4loKWxJek", "svix-timestamp": "1614265330"},
		"polar":    {"webhook-signature": "v1,TcxlhK9b6UD6iVI1ZU2tTqp8PEVfYRseNNfa6b+LcUg="},
		"stripe":   {"Stripe-Signature": "t=1614265330,v1=2e37df5d4a028c51a7f3133d64ae1e300d2c2c900f1b1d49d4369ad2530f8964"},
		"github":   {"X-Hub-Signature-256": "sha256=80ec8a89ce3cd22133a1066caecb4d04fea7467657c8514d717ec42c38a5c94c", "X-Hub-Signature": "sha1=2da57a63580e1b8259222d7c976d87cd11bdfb5b", "X-GitHub-Event": "issues", "X-GitHub-Delivery": "msg_p5jXN8AQM9LWM0D4loKWxJek"},
		"shopify":  {"X-Shopify-Hmac-Sha256": "gOyKic480iEzoQZsrstNBP6nRnZXyFFNcX7ELDilyUw=", "X-Shopify-Topic": "issues.opened", "X-Shopify-Webhook-Id": "msg_p5jXN8AQM9LWM0D4loKWxJek"},
		"base64":   {"X-Webhook-Signature": "gOyKic480iEzoQZsrstNBP6nRnZXyFFNcX7ELDilyUw="},
		"twilio":   {"X-Twilio-Signature": "A9zy309g2IDq2ksvVkA02aViZso="},
	} {
		s, _ := Find(name, "")
		h, _ := signed(t, s, message(), secret)
		for header, value := range want {
			if h.Get(header) != value {
				t.Errorf("%s: %s is %q, want %q", name, header, h.Get(header), value)
			}
		}
	}
}

func TestSign_form(t *testing.T) {
	t.Parallel()
	s, _ := Find("twilio", "")
	m := message()
	m.ContentType, m.Body = formURL+"; charset=utf-8", []byte("b=2&b=1&b=2&B=x+y&a=&%F0%9F%98%80=1&%EF%BC%A1=%26")
	h, sent := signed(t, s, m, secret)
	if got := h.Get(s.Header()); got != "OvqTX5L3KIP21SrulRKCCj+C9ZA=" || sent.URL != m.URL {
		t.Errorf("%s to %s", got, sent.URL)
	}
}

func TestAddress(t *testing.T) {
	t.Parallel()
	const hash = "bodySHA256=e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	s, _ := Find("twilio", "")
	for url, want := range map[string]string{
		"https://a.example":                     "https://a.example/?" + hash,
		"https://a.example:443/x%2Fy?z=1&a=%27": "https://a.example:443/x%2Fy?z=1&a=%27&" + hash,
		"http://a.example/x?bodySHA256=0&a":     "http://a.example/x?a&" + hash,
	} {
		if got := s.Address(Message{URL: url}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestVerify(t *testing.T) {
	t.Parallel()
	const previous = "whsec_YWJjZGVmZ2hpag=="
	for _, name := range Names() {
		for _, header := range []string{"", "X-Other"} {
			s, _ := Find(name, header)
			h, m := signed(t, s, message(), secret, previous)
			key := keyOf(t, s, secret)
			if err := s.Verify(h, m, key, at.Add(Tolerance)); err != nil || header != "" && h.Get(header) == "" {
				t.Errorf("%s in %q: %v", name, header, err)
			}
			if err := s.Verify(h, m, keyOf(t, s, previous), at); (err == nil) != s.Overlaps() {
				t.Errorf("%s with the previous secret: %v", name, err)
			}
			if err := s.Verify(h, m, key, at.Add(Tolerance+time.Second)); (err != nil) != strings.Contains(s.Text, "{timestamp}") {
				t.Errorf("%s, late: %v", name, err)
			}
			if err := s.Verify(h, Message{URL: m.URL, Body: []byte("{}")}, key, at); !errors.Is(err, ErrMismatch) {
				t.Errorf("%s with another body: %v", name, err)
			}
			if err := s.Verify(h, Message{URL: m.URL + "&b", Body: m.Body}, key, at); (err != nil) != s.SignsURL() {
				t.Errorf("%s with another URL: %v", name, err)
			}
		}
	}
}

func TestSign_configuredHeadersStay(t *testing.T) {
	t.Parallel()
	h := http.Header{"X-Shopify-Shop-Domain": {"a.example"}, "Svix-Id": {"forged"}}
	for _, s := range All() {
		s.Sign(h, message(), []byte("k"))
	}
	if h.Get("X-Shopify-Shop-Domain") != "a.example" || h.Get("Svix-Id") != message().ID {
		t.Error(h)
	}
}

func TestKeyForm(t *testing.T) {
	t.Parallel()
	for secret, want := range map[string][3]string{ // text, prefixed, base64
		"whsec_YWJj": {"whsec_YWJj", "abc", "abc"}, "YWJj": {"YWJj", "YWJj", "abc"}, "whsec_a_b": {"whsec_a_b", "", ""}, "a b": {"a b", "a b", ""},
	} {
		for i, form := range []KeyForm{KeyText, KeyPrefixed, KeyBase64} {
			if key, err := form.Of(secret); string(key) != want[i] || (err != nil) != (want[i] == "") {
				t.Errorf("%s of %s: %q, %v", form, secret, key, err)
			}
		}
	}
}

func TestSnippets(t *testing.T) {
	t.Parallel()
	for _, name := range Names() {
		s, _ := Find(name, "X-Other")
		for _, x := range s.Snippets(secret) {
			if !strings.Contains(x.Code, `"x-other"`) || strings.Contains(x.Code, "$") || strings.Contains(x.Code, secret) || strings.Contains(strings.ToLower(x.Code), "belfry") {
				t.Errorf("%s in %s:\n%s", name, x.Title, x.Code)
			}
			code := "package p\n\n" + x.Code + "\n"
			if x.Language == "go" {
				if tidy, err := format.Source([]byte(code)); err != nil || string(tidy) != code {
					t.Errorf("%s: %v\n%s", name, err, code)
				}
			}
		}
	}
}

// What is signed verifies, and no header of a stranger makes Verify panic or pass.
func FuzzVerify(f *testing.F) {
	f.Add("t=1614265330,v1=00", "a=1&a=%zz;&=", true)
	f.Add("v1, v1,AA==", "{}", false)
	f.Fuzz(func(t *testing.T, value, body string, form bool) {
		for _, s := range All() {
			m := message()
			m.Body = []byte(body)
			if form {
				m.ContentType = formURL
			}
			h, sent := signed(t, s, m, secret)
			if err := s.Verify(h, sent, keyOf(t, s, secret), at); err != nil {
				t.Errorf("%s: %v", s.Name, err)
			}
			h.Set(s.Header(), value)
			if s.Verify(h, sent, []byte("another key"), at) == nil {
				t.Errorf("%s takes %q", s.Name, value)
			}
		}
	})
}
