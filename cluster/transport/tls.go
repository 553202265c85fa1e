package transport

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// MaxPEM is the size of the largest PEM file that is read, in bytes.
const MaxPEM = 1 << 20

// TLS names the PEM files that authenticate this node to its peers and its peers to
// this node. Both sides of every connection are verified, with TLS 1.3 only.
type TLS struct {
	CertFile string
	KeyFile  string
	// CAFile holds the only authorities that peers may be signed by.
	CAFile string
	// ServerName, when set, is the name that every peer's certificate must
	// carry. Empty: the certificate must carry the host that was dialled.
	ServerName string
}

// Credentials are what the files of a TLS held when they were read.
type Credentials struct {
	// Certificate has its Leaf.
	Certificate tls.Certificate
	Authorities []*x509.Certificate
	serverName  string
}

// Read reads the files. The key fits the certificate; nothing else is looked
// at.
func (t *TLS) Read() (*Credentials, error) {
	if t.CertFile == "" || t.KeyFile == "" || t.CAFile == "" {
		return nil, errors.New("peer TLS needs a certificate, a key and a CA file")
	}
	c := Credentials{serverName: t.ServerName}
	var err error
	if c.Certificate, err = ReadKeyPair(t.CertFile, t.KeyFile); err != nil {
		return nil, err
	}
	c.Authorities, err = ReadCertificates(t.CAFile)
	return &c, err
}

// ReadKeyPair reads a certificate chain and its key from two PEM files, which
// may be one.
func ReadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	chain, err := ReadCertificates(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	blocks, err := readPEM(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	i := slices.IndexFunc(blocks, func(b *pem.Block) bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") })
	if i < 0 {
		return tls.Certificate{}, fmt.Errorf("%s contains no private key", keyFile)
	}
	if blocks[i].Type == "ENCRYPTED PRIVATE KEY" || blocks[i].Headers["DEK-Info"] != "" {
		return tls.Certificate{}, fmt.Errorf("the key in %s is encrypted: a node cannot ask for a passphrase, so store it decrypted", keyFile)
	}
	one := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chain[0].Raw})
	pair, first := tls.X509KeyPair(one, pem.EncodeToMemory(blocks[i]))
	for _, c := range chain[1:] {
		if first == nil {
			break
		}
		// The key's certificate may stand behind its issuers.
		one = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
		if other, err := tls.X509KeyPair(one, pem.EncodeToMemory(blocks[i])); err == nil {
			pair, first = other, nil
		}
	}
	if first != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s with key %s: %w", certFile, keyFile, first)
	}
	ordered, others := model.OrderChain(chain, pair.Leaf.PublicKey)
	pair.Certificate = nil
	for _, c := range append(ordered, others...) {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	pair.Leaf = ordered[0]
	return pair, nil
}

// ReadCertificates reads every certificate of a PEM file; none is an error.
func ReadCertificates(file string) ([]*x509.Certificate, error) {
	blocks, err := readPEM(file)
	if err != nil {
		return nil, err
	}
	var out []*x509.Certificate
	for i, b := range blocks {
		if b.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: block %d: %w", file, i+1, err)
		}
		out = append(out, c)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("%s contains no certificate", file)
	}
	return out, nil
}

func readPEM(file string) ([]*pem.Block, error) {
	f, err := os.Open(file) //nolint:gosec // the operator's own setting
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, MaxPEM+1))
	if err != nil {
		return nil, err
	}
	if len(text) > MaxPEM {
		return nil, fmt.Errorf("%s is larger than %d bytes", file, MaxPEM)
	}
	blocks, err := model.PEMBlocks(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	return blocks, nil
}

// tlsConfigs are those of both sides of a connection.
type tlsConfigs struct{ server, client *tls.Config }

func (c *Credentials) configs() *tlsConfigs {
	pool := x509.NewCertPool()
	for _, a := range c.Authorities {
		pool.AddCert(a)
	}
	return &tlsConfigs{
		server: &tls.Config{
			Certificates: []tls.Certificate{c.Certificate}, ClientCAs: pool,
			ClientAuth: tls.RequireAndVerifyClientCert, MinVersion: tls.VersionTLS13,
		},
		client: &tls.Config{
			Certificates: []tls.Certificate{c.Certificate}, RootCAs: pool,
			ServerName: c.serverName, MinVersion: tls.VersionTLS13,
		},
	}
}

// configs are those of this node, which may take newcomers.
func (t *Transport) configs(c *Credentials) *tlsConfigs {
	cs := c.configs()
	if t.o.Newcomer != nil {
		withNewcomers(cs.server)
	}
	return cs
}

// UseCredentials has every further connection work with c. Those that are open
// stay as they are. It does nothing when peers speak plaintext.
func (t *Transport) UseCredentials(c *Credentials) {
	if t.tls.Load() != nil {
		t.tls.Store(t.configs(c))
	}
}

// overCertificates reports whether a handshake failed because one side rejected the
// other's certificate. Port scans do not get that far.
func overCertificates(err error) bool {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return true
	}
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error" // what crypto/tls calls an alert of the other side
}
