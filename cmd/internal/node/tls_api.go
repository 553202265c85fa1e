package node

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cluster/transport"
	"example.com/belfry/config"
)

// apiTLS provides the certificate of the API's address, which must answer before the certificates can be
// loaded. The zero value is ready for use.
type apiTLS struct {
	loaded atomic.Pointer[nodetls.Certificates]
}

// use makes all further handshakes use the current certificate of c.
func (a *apiTLS) use(c *nodetls.Certificates) { a.loaded.Store(c) }

// config returns the TLS configuration of the API, or nil for plaintext. Before use is called, it serves the
// certificate in the configured files. A node that still waits for its first certificate uses a self-signed one,
// which is enough for probes that do not verify it, such as those of Kubernetes.
func (a *apiTLS) config(c config.Config) *tls.Config {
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
			return loaded.ForAPI(), nil
		}
		if isRegularFile(certFile) && isRegularFile(keyFile) { // a pipe can be read only once, by nodetls.Load
			pair, err := transport.ReadKeyPair(certFile, keyFile)
			return &pair, err
		}
		return standIn()
	}}
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func selfSigned() (*tls.Certificate, error) {
	key, err := nodetls.NewKey()
	if err != nil {
		return nil, err
	}
	own := &x509.Certificate{Subject: pkix.Name{CommonName: "belfry is starting"}, NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, own, own, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}
