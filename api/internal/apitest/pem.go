package apitest

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"sync"
	"time"

	"github.com/youmark/pkcs8"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Fixture is a chain of three certificates, made once.
type Fixture struct {
	Key, InterKey, RootKey *ecdsa.PrivateKey
	Leaf, Inter, Root      []byte // DER
}

// Fixtures returns the one Fixture of a test binary.
var Fixtures = sync.OnceValue(func() Fixture {
	var f Fixture
	f.Key, f.InterKey, f.RootKey = ecKey(elliptic.P256()), ecKey(elliptic.P256()), ecKey(elliptic.P256())
	f.Root = Certificate(CertTemplate("root", 1, true), nil, f.RootKey.Public(), f.RootKey)
	f.Inter = Certificate(CertTemplate("inter", 2, true), f.Root, f.InterKey.Public(), f.RootKey)
	f.Leaf = Certificate(CertTemplate("leaf", 3, false), f.Inter, f.Key.Public(), f.InterKey)
	return f
})

func ecKey(c elliptic.Curve) *ecdsa.PrivateKey { return Must(ecdsa.GenerateKey(c, rand.Reader)) }

// Must returns v, and panics on an error.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// CertTemplate is valid through the time of the harness.
func CertTemplate(name string, serial int64, ca bool) *x509.Certificate {
	t := &x509.Certificate{
		SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name + ".acme.example", Organization: []string{"Acme, Ltd."}, Country: []string{"HR"}},
		NotBefore: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: FixtureEnd, KeyUsage: x509.KeyUsageDigitalSignature,
	}
	if ca {
		t.IsCA, t.BasicConstraintsValid, t.KeyUsage = true, true, x509.KeyUsageCertSign
	}
	return t
}

// Certificate signs a template; without a parent it signs itself.
func Certificate(t *x509.Certificate, parent []byte, pub crypto.PublicKey, signer crypto.Signer) []byte {
	p := t
	if parent != nil {
		p = Must(x509.ParseCertificate(parent))
	}
	return Must(x509.CreateCertificate(rand.Reader, t, p, pub, signer))
}

func pemBlock(typ string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: typ, Bytes: der}))
}

// CertPEM encodes a certificate.
func CertPEM(der []byte) string { return pemBlock("CERTIFICATE", der) }

// KeyPEM encodes a private key as PKCS#8.
func KeyPEM(key any) string { return pemBlock("PRIVATE KEY", Must(x509.MarshalPKCS8PrivateKey(key))) }

// SelfSigned is a certificate of key by itself.
func SelfSigned(key crypto.Signer) string {
	return CertPEM(Certificate(CertTemplate("self", 7, true), nil, key.Public(), key))
}

// EncryptedPEM is a PKCS#8 key encrypted with the passphrase "secret".
func EncryptedPEM(key any, kdf pkcs8.KDFOpts, cipher pkcs8.Cipher) string {
	return pemBlock("ENCRYPTED PRIVATE KEY", Must(pkcs8.MarshalPrivateKey(key, []byte("secret"), &pkcs8.Opts{Cipher: cipher, KDFOpts: kdf})))
}

// TestPEM is a file that is taken: key, leaf, intermediate, root.
func TestPEM() string {
	f := Fixtures()
	return KeyPEM(f.Key) + CertPEM(f.Leaf) + CertPEM(f.Inter) + CertPEM(f.Root)
}

// UploadBody is the body of a request that uploads a certificate.
func UploadBody(id, content, passphrase string) string {
	b64 := base64.StdEncoding.EncodeToString
	if passphrase == "" {
		return fmt.Sprintf(`{"certificateId":%q,"certificateContent":%q}`, id, b64([]byte(content)))
	}
	return fmt.Sprintf(`{"certificateId":%q,"certificateContent":%q,"passphrase":%q}`, id, b64([]byte(content)), b64([]byte(passphrase)))
}

// FakeTester is a ConnectionTester with a fixed outcome.
type FakeTester struct {
	Result api.ConnectionTest
	Err    error

	mu    sync.Mutex
	Calls []string
}

// TestConnection implements rest.ConnectionTester.
func (f *FakeTester) TestConnection(_ context.Context, account, certificateID, url string) (api.ConnectionTest, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Calls = append(f.Calls, account+" "+certificateID+" "+url)
	return f.Result, f.Err
}

// TestConnectionAs implements rest.ConnectionTester.
func (f *FakeTester) TestConnectionAs(ctx context.Context, p model.Profile) (rest.ConnectionTest, error) {
	return f.TestConnection(ctx, p.Account, p.CertificateID, p.URL)
}

// TestTokenAs implements rest.ConnectionTester.
func (*FakeTester) TestTokenAs(context.Context, model.Profile) (rest.ConnectionTest, error) {
	return rest.ConnectionTest{Success: true}, nil
}

// FixtureEnd is when the certificates of the Fixture end.
var FixtureEnd = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
