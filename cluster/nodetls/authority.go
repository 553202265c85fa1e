package nodetls

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// authorityLifetime is how long an authority lasts.
	authorityLifetime = 10 * 365 * 24 * time.Hour
	// NodeLifetime is how long a certificate of a node lasts.
	NodeLifetime = 90 * 24 * time.Hour
	// RenewAfter is when a node renews its certificate.
	RenewAfter = 30 * 24 * time.Hour
	// backdate is how far the clock of another machine may be behind.
	backdate = time.Hour

	// peerName is the name that every node's certificate carries and that peers ask
	// for, whatever the address: nodes may change those.
	peerName = "peer.belfry.internal"
	// maxNames is how many names and addresses a certificate may have besides.
	maxNames = 64
)

// Authority signs the certificates of a cluster's nodes.
type Authority struct {
	Certificate *x509.Certificate
	key         crypto.Signer
}

// NewAuthority makes an authority with a random key.
func NewAuthority(now time.Time) (*Authority, error) {
	key, err := NewKey()
	if err != nil {
		return nil, err
	}
	serial := serialNumber()
	t := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: "belfry cluster " + hex.EncodeToString(serial.Bytes()[:4])},
		NotBefore: now.Add(-backdate), NotAfter: now.Add(authorityLifetime),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return &Authority{cert, key}, err
}

// OpenAuthority is the authority with a certificate (DER) and the key that Key gave.
func OpenAuthority(certificate []byte, key model.Secret) (*Authority, error) {
	cert, err := x509.ParseCertificate(certificate)
	if err != nil {
		return nil, fmt.Errorf("the certificate of the cluster's authority: %w", err)
	}
	k, err := x509.ParsePKCS8PrivateKey([]byte(key.Reveal()))
	signer, ok := k.(*ecdsa.PrivateKey)
	if err != nil || !ok || !signer.PublicKey.Equal(cert.PublicKey) {
		return nil, errors.New("the key of the cluster's certificate authority does not match its certificate")
	}
	return &Authority{cert, signer}, nil
}

// Key is the private key as PKCS#8.
func (a *Authority) Key() (model.Secret, error) {
	b, err := x509.MarshalPKCS8PrivateKey(a.key)
	return model.NewSecret(string(b)), err
}

// Issue makes the certificate (DER) that a request asks for, for both sides of
// connections between nodes and for the API.
func (a *Authority) Issue(request []byte, now time.Time) ([]byte, error) {
	r, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, model.Errorf(model.CodeInvalid, "the certificate request is invalid: %v", err)
	}
	if n := len(r.DNSNames) + len(r.IPAddresses); n > maxNames+1 {
		return nil, model.Errorf(model.CodeInvalid, "a certificate may have %d names and addresses, not %d", maxNames, n-1)
	}
	end := now.Add(NodeLifetime)
	if end.After(a.Certificate.NotAfter) {
		end = a.Certificate.NotAfter
	}
	return x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: serialNumber(), Subject: pkix.Name{CommonName: r.Subject.CommonName}, DNSNames: r.DNSNames, IPAddresses: r.IPAddresses,
		NotBefore: now.Add(-backdate), NotAfter: end, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.Certificate, r.PublicKey, a.key)
}

// NewKey makes the key of a certificate.
func NewKey() (*ecdsa.PrivateKey, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }

// NewRequest asks for a certificate of a node that is known by hosts, which are names
// and IP addresses.
func NewRequest(nodeID string, hosts []string, key crypto.Signer) ([]byte, error) {
	t := &x509.CertificateRequest{Subject: pkix.Name{CommonName: nodeID}}
	t.DNSNames, t.IPAddresses = split(hosts)
	return x509.CreateCertificateRequest(rand.Reader, t, key)
}

// split tells names from addresses.
func split(hosts []string) (names []string, addresses []net.IP) {
	names = []string{peerName}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			addresses = append(addresses, ip)
		} else {
			names = append(names, h)
		}
	}
	return names, addresses
}

// pin identifies the certificate of an authority.
func pin(certificate []byte) [sha256.Size]byte { return sha256.Sum256(certificate) }

func serialNumber() *big.Int {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	b[0] = b[0]&0x7f | 0x40
	return new(big.Int).SetBytes(b)
}
