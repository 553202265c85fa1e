package nodetest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// PEMFiles writes the certificates and keys of a test into Dir.
type PEMFiles struct {
	TB  testing.TB
	Dir string
}

// File writes a file and returns its path.
func (p PEMFiles) File(name, text string) string {
	path := filepath.Join(p.Dir, name)
	putFile(p.TB, path, text)
	return path
}

// Pair writes a certificate and its key, and returns their paths.
func (p PEMFiles) Pair(name string, c tls.Certificate) (cert, key string) {
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		p.TB.Fatal(err)
	}
	return p.File(name+".pem", CertPEM(c.Leaf)),
		p.File(name+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

func putFile(tb testing.TB, path, text string) {
	tb.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
}

// CertPEM encodes certificates as PEM.
func CertPEM(certs ...*x509.Certificate) string {
	var b bytes.Buffer
	for _, c := range certs {
		_ = pem.Encode(&b, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	return b.String()
}

var serverAndClient = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

// NodeCertificate returns the template of a certificate for node n1 that ends in the given number of days.
func NodeCertificate(days int) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: "n1"}, ExtKeyUsage: serverAndClient, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"n1.internal"},
		NotBefore: time.Now().Add(-60 * 24 * time.Hour), NotAfter: time.Now().Add(time.Duration(days) * 24 * time.Hour),
	}
}
