package bench

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"sync"
	"time"
)

const (
	rsaBits = 2048
	// validity reaches as far back, for nodes whose clock is behind.
	validity = 7 * 24 * time.Hour
)

// Authority issues the certificates of a fleet: for each type of key a root, an
// intermediate, and a leaf for each host name.
type Authority struct {
	roots   []byte // PEM
	issuers map[string]issuer
	leaves  sync.Map // *tls.Certificate by leafKey
}

type issuer struct {
	cert *x509.Certificate
	key  crypto.Signer
}

type leafKey struct{ keyType, name string }

// NewAuthority makes chains for the given values of Fleet.TLS. They end at root, or, if that is
// nil, at new roots whose keys never leave the process.
func NewAuthority(keyTypes []string, root *tls.Certificate) (*Authority, error) {
	a := &Authority{issuers: map[string]issuer{}}
	for _, keyType := range keyTypes {
		if keyType == tlsNone {
			continue
		}
		key, err := newKey(keyType) // one for the whole chain: verifying costs the same
		if err != nil {
			return nil, err
		}
		top := issuer{key: key}
		if root == nil {
			top.cert, err = top.issue(authorityNamed(keyType+" root"), key)
		} else if top.cert, top.key = root.Leaf, root.PrivateKey.(crypto.Signer); !top.cert.IsCA || top.cert.MaxPathLenZero {
			err = errors.New("the certificate must be that of a CA that may issue intermediate certificates")
		}
		if err != nil {
			return nil, err
		}
		intermediate, err := top.issue(authorityNamed(keyType+" intermediate"), key)
		if err != nil {
			return nil, err
		}
		a.issuers[keyType] = issuer{intermediate, key}
		a.roots = append(a.roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: top.cert.Raw})...)
	}
	return a, nil
}

func newKey(keyType string) (crypto.Signer, error) {
	if keyType == tlsRSA {
		return rsa.GenerateKey(rand.Reader, rsaBits)
	}
	return ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
}

func authorityNamed(name string) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: "belfry bench " + name}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
}

// issue signs c for key. An issuer without a certificate signs its own.
func (i issuer) issue(c *x509.Certificate, key crypto.Signer) (*x509.Certificate, error) {
	c.NotBefore, c.NotAfter = time.Now().Add(-validity), time.Now().Add(validity)
	if i.cert == nil {
		i.cert = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c, i.cert, key.Public(), i.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// leaf returns the chain of a host name or address.
func (a *Authority) leaf(keyType, name string) (*tls.Certificate, error) {
	if known, ok := a.leaves.Load(leafKey{keyType, name}); ok {
		return known.(*tls.Certificate), nil
	}
	c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	if ip := net.ParseIP(name); ip != nil {
		c.IPAddresses = []net.IP{ip}
	} else {
		c.DNSNames = []string{name}
	}
	by := a.issuers[keyType]
	c, err := by.issue(c, by.key)
	if err != nil {
		return nil, err
	}
	chain := &tls.Certificate{Certificate: [][]byte{c.Raw, by.cert.Raw}, PrivateKey: by.key, Leaf: c}
	a.leaves.Store(leafKey{keyType, name}, chain)
	return chain, nil
}
