package certfile

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// today is when the certificates of the tests are valid.
var today = time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC)

// fixture is a chain of three certificates, made once.
type fixture struct {
	key, interKey, rootKey *ecdsa.PrivateKey
	leaf, inter, root      []byte // DER
}

var fixtures = sync.OnceValue(func() fixture {
	var f fixture
	f.key, f.interKey, f.rootKey = ecKey(elliptic.P256()), ecKey(elliptic.P256()), ecKey(elliptic.P256())
	f.root = certificate(certTemplate("root", 1, true), nil, f.rootKey.Public(), f.rootKey)
	f.inter = certificate(certTemplate("inter", 2, true), f.root, f.interKey.Public(), f.rootKey)
	f.leaf = certificate(certTemplate("leaf", 3, false), f.inter, f.key.Public(), f.interKey)
	return f
})

func ecKey(c elliptic.Curve) *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(c, rand.Reader)) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// certTemplate is valid through 2026.
func certTemplate(name string, serial int64, ca bool) *x509.Certificate {
	t := &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name + ".acme.example", Organization: []string{"Acme, Ltd."}, Country: []string{"HR"}},
		NotBefore: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: today.AddDate(1, 0, 0), KeyUsage: x509.KeyUsageDigitalSignature,
	}
	if ca {
		t.IsCA, t.BasicConstraintsValid, t.KeyUsage = true, true, x509.KeyUsageCertSign
	}
	return t
}

// certificate signs a template; without a parent it signs itself.
func certificate(t *x509.Certificate, parent []byte, pub crypto.PublicKey, signer crypto.Signer) []byte {
	p := t
	if parent != nil {
		p = must(x509.ParseCertificate(parent))
	}
	return must(x509.CreateCertificate(rand.Reader, t, p, pub, signer))
}

func pemBlock(typ string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der}))
}

func certPEM(der []byte) string { return pemBlock("CERTIFICATE", der) }

func keyPEM(key any) string { return pemBlock("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))) }

func read(content, passphrase string) (Identity, error) {
	return new(Reader).Read([]byte(content), []byte(passphrase), today)
}

// checkFieldError wants a refusal of one field with a text.
func checkFieldError(t *testing.T, err error, field, says string) {
	t.Helper()
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code != model.CodeInvalid || e.Field != field || !strings.Contains(e.Message, says) {
		t.Errorf("got %v, want a complaint about %s: %s", err, field, says)
	}
}

// checkParsed wants a chain of n that begins with the key's certificate.
func checkParsed(t *testing.T, id Identity, n int) {
	t.Helper()
	if len(id.Chain) != n {
		t.Fatalf("%d certificates, want %d", len(id.Chain), n)
	}
	if pub, ok := id.Key.Public().(interface{ Equal(crypto.PublicKey) bool }); !ok || !pub.Equal(id.Chain[0].PublicKey) {
		t.Error("the first certificate is not the key's")
	}
	for i := range n - 1 {
		if err := id.Chain[i].CheckSignatureFrom(id.Chain[i+1]); err != nil {
			t.Errorf("certificate %d is not signed by the next: %v", i, err)
		}
	}
}
