package nodetls

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

func TestAuthority(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	a, err := NewAuthority(now)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := a.Key()
	if err != nil {
		t.Fatal(err)
	}
	if a, err = OpenAuthority(a.Certificate.Raw, secret); err != nil {
		t.Fatal(err)
	}
	key, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	request, err := NewRequest("n1", []string{"n1.internal", "10.0.0.1", "::1"}, key)
	if err != nil {
		t.Fatal(err)
	}
	der, err := a.Issue(request, now)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.Certificate)
	for _, host := range []string{peerName, "n1.internal", "10.0.0.1", "::1"} {
		for _, at := range []time.Time{now.Add(-backdate), now.Add(NodeLifetime)} {
			for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
				if _, err := cert.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{use}}); err != nil {
					t.Errorf("%s at %s: %v", host, at, err)
				}
			}
		}
	}
	if der, err = a.Issue(request, a.Certificate.NotAfter.Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if cert, err = x509.ParseCertificate(der); err != nil || !cert.NotAfter.Equal(a.Certificate.NotAfter) {
		t.Errorf("a certificate outlives its authority: %v, %v", cert.NotAfter, err)
	}

	other, err := NewAuthority(now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := OpenAuthority(other.Certificate.Raw, secret); err == nil {
		t.Error("a key opens another authority")
	}
	for n, want := range map[int]model.Code{maxNames: "", maxNames + 1: model.CodeInvalid} {
		request, err := NewRequest("n1", strings.Split(strings.Repeat("x,", n-1)+"x", ","), key)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.Issue(request, now); model.CodeOf(err) != want {
			t.Errorf("%d names: %v", n, err)
		}
	}
	request[len(request)-1] ^= 1
	if _, err := a.Issue(request, now); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("a request with a wrong signature: %v", err)
	}
}

func TestToken(t *testing.T) {
	t.Parallel()
	made := newToken(pin([]byte("x")), []string{"n1:1", "n2:2", "[::1]:3", "4:4", "5:5", "6:6"})
	text := made.Encode().Reveal()
	half := len(text) / 2
	for name, given := range map[string]string{
		"as it is": text, "quoted": `"` + text + `"`, "broken": text[:half] + "\r\n  " + text[half:], "continued": text[:half] + "\\\n" + text[half:], "from a chat": "“" + text + "”\u200b",
	} {
		got, err := ParseToken(model.NewSecret(given))
		if err != nil || got.Secret() != made.Secret() || got.Authority != made.Authority || strings.Join(got.Addresses, " ") != "n1:1 n2:2 [::1]:3 4:4 5:5" {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	for name, c := range map[string]struct{ given, want string }{
		"cut at the end":       {text[:len(text)-3], "is damaged"},
		"cut at the beginning": {text[3:], "must begin with belfry-join-1-"},
		"another character":    {text[:half] + string(text[half]^1) + text[half+1:], "is damaged"},
		"nothing behind":       {tokenPrefix, "is damaged"},
		"an API key":           {"0123456789abcdef", "must begin with belfry-join-1-"},
		"as long as it may be": {strings.Repeat("x", maxToken), "must begin with"},
		"too long":             {strings.Repeat("x", maxToken+1), "is longer than 4096 bytes"},
	} {
		if _, err := ParseToken(model.NewSecret(c.given)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), text[half:]) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
