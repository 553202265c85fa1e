package nodetls

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/cluster/authority"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/config"
)

// API provides the certificate of the API's address, which must answer before Load can be called. The zero value
// is ready for use.
type API struct{ loaded atomic.Pointer[Certificates] }

// Use makes all further handshakes use the current certificate of c.
func (a *API) Use(c *Certificates) { a.loaded.Store(c) }

// ServerTLS returns the TLS configuration of the API, or nil for plaintext. Before Use is called, it serves the
// certificate in the configured files. A node that still waits for its first certificate uses a self-signed one,
// which is enough for probes that do not verify it, such as those of Kubernetes.
func (a *API) ServerTLS(c config.Config) *tls.Config {
	certFile, keyFile := c.APITLSCert, c.APITLSKey
	if c.APITLS == "auto" {
		certFile, keyFile = c.OwnCertificate(), c.OwnCertificate()
	}
	if certFile == "" {
		return nil
	}
	standIn := sync.OnceValues(selfSigned)
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		if loaded := a.loaded.Load(); loaded != nil {
			return loaded.forAPI.Load(), nil
		}
		if regular(certFile) && regular(keyFile) { // a pipe can be read only once, by Load
			pair, err := transport.ReadKeyPair(certFile, keyFile)
			return &pair, err
		}
		return standIn()
	}}
}

func regular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func selfSigned() (*tls.Certificate, error) {
	key, err := authority.NewKey()
	if err != nil {
		return nil, err
	}
	own := &x509.Certificate{Subject: pkix.Name{CommonName: "belfry is starting"}, NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, own, own, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}
