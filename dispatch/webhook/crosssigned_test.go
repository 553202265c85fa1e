package webhook

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"strings"
	"testing"
	"time"
)

// namedChain has a certificate for each word "subject<issuer"; one that ends with ! has expired.
// The word is its DNS name.
func namedChain(t *testing.T, words string, now time.Time) *tls.Certificate {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	var out tls.Certificate
	for word := range strings.FieldsSeq(words) {
		names, expired := strings.CutSuffix(word, "!")
		subject, issuer, _ := strings.Cut(names, "<")
		c := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: subject}, DNSNames: []string{word}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour)}
		if expired {
			c.NotAfter = now.Add(-time.Minute)
		}
		der, err := x509.CreateCertificate(rand.Reader, c, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		out.Certificate = append(out.Certificate, der)
	}
	return &out
}

func TestPresented(t *testing.T) {
	t.Parallel()
	now := time.Now()
	const both = "l<i i<a a<a i<b b<b"
	for _, tt := range []struct{ stored, named, sent string }{
		{both, "a", both},
		{both, "b", "l<i i<b i<a a<a b<b"},
		{both, "i", both},
		{both, "stranger", both},
		{"l<i i<a a<a a<old", "old", "l<i i<a a<old a<a"},
		{"l<i i<a! i<a", "a", "l<i i<a i<a!"},
		{"l<i i<a a<i", "stranger", "l<i i<a a<i"},
	} {
		name := chainOf(namedChain(t, tt.named+"<x", now))[0].RawSubject
		var sent []string
		for _, c := range chainOf(presented(namedChain(t, tt.stored, now), [][]byte{name}, now)) {
			sent = append(sent, c.DNSNames[0])
		}
		if got := strings.Join(sent, " "); got != tt.sent {
			t.Errorf("%s for %s: %s, want %s", tt.stored, tt.named, got, tt.sent)
		}
	}
}

// An expired certificate is no flaw where a valid version takes its place.
func TestChain_flawsOfSpares(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for words, want := range map[string]int{"l<i i<a a<old! old<old! a<a": 0, "l<i i<a! i<a": 0, "l<i i<a! a<a": 1, "l<i i<a a<i!": 1, "l<i! i<a": 1} {
		if got := chainOf(namedChain(t, words, now)).flaws(now); len(got) != want {
			t.Errorf("%s: %q", words, got)
		}
	}
}
