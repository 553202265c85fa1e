package node

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

var both = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

func putFile(tb testing.TB, path, text string) {
	tb.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
}

// pems writes certificates of a test.
type pems struct {
	tb  testing.TB
	dir string
}

func certPEM(certs ...*x509.Certificate) string {
	var b bytes.Buffer
	for _, c := range certs {
		_ = pem.Encode(&b, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
	}
	return b.String()
}

func (p pems) file(name, text string) string {
	path := filepath.Join(p.dir, name)
	putFile(p.tb, path, text)
	return path
}

// pair writes a certificate and its key.
func (p pems) pair(name string, c tls.Certificate) (cert, key string) {
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		p.tb.Fatal(err)
	}
	return p.file(name+".pem", certPEM(c.Leaf)),
		p.file(name+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

func nodeCertificate(days int) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: "n1"}, ExtKeyUsage: both, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"n1.internal"},
		NotBefore: time.Now().Add(-60 * 24 * time.Hour), NotAfter: time.Now().Add(time.Duration(days) * 24 * time.Hour),
	}
}

// Both certificates are replaced while the node runs: files that others would
// refuse change nothing, and the metric and the health page follow.
//
//test:long
func TestNode_renewsCertificates(t *testing.T) {
	t.Parallel()
	files := pems{t, t.TempDir()}
	old, next := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	roots := files.file("ca.pem", certPEM(old.Certificate()))
	cert, key := files.pair("n1", old.Issue(t, nodeCertificate(60)))
	cfg := config.Default()
	cfg.NodeID, cfg.DataDir, cfg.Bootstrap, cfg.Dev = "n1", filepath.Join(t.TempDir(), "n1"), true, true
	cfg.APIAddr, cfg.PeerAddr = "127.0.0.1:0", "127.0.0.1:0"
	cfg.PeerTLSCert, cfg.PeerTLSKey, cfg.PeerTLSCA = cert, key, roots
	cfg.APITLSCert, cfg.APITLSKey = cert, key
	c := &testCluster{tb: t, log: &syncBuffer{}}
	n := c.start(cfg)
	t.Cleanup(func() { c.stop(n) })
	shown := func(addr string, peer bool) string {
		t.Helper()
		conf := &tls.Config{InsecureSkipVerify: true} // the test looks at what is shown
		if peer {
			mine := old.Issue(t, nodeCertificate(1))
			conf.Certificates = []tls.Certificate{mine}
		}
		d := tls.Dialer{Config: conf}
		conn, err := d.DialContext(t.Context(), "tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		return conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	check := func(step string, want tls.Certificate) {
		t.Helper()
		serial := want.Leaf.SerialNumber.String()
		if a, p := shown(n.APIAddr(), false), shown(n.PeerAddr(), true); a != serial || p != serial {
			t.Errorf("%s: the API shows %s, the peer port %s, want %s", step, a, p, serial)
		}
	}
	renewed := old.Issue(t, nodeCertificate(90))
	files.pair("n1", renewed)
	if err := n.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	check("renewed", renewed)

	files.pair("n1", next.Issue(t, nodeCertificate(90)))
	if err := n.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "peer certificate: it is not signed by a CA in --peer-tls-ca") {
		t.Errorf("the certificate came before its authority: %v", err)
	}
	if p := shown(n.PeerAddr(), true); p != renewed.Leaf.SerialNumber.String() {
		t.Errorf("peers are shown %s, which they refuse", p)
	}
	files.pair("n1", renewed)
	files.file("ca.pem", certPEM(next.Certificate()))
	if err := n.Reload(t.Context()); err == nil {
		t.Error("the old authority was taken out while the node's own certificate is signed by it")
	}
	files.file("ca.pem", certPEM(old.Certificate(), next.Certificate()))
	if err := n.Reload(t.Context()); err != nil {
		t.Error(err)
	}
	signed := next.Issue(t, nodeCertificate(10))
	files.pair("n1", signed)
	if err := n.Reload(t.Context()); err != nil {
		t.Error(err)
	}
	check("signed by the next authority", signed)
	health := n.certificates.Health()
	if len(health) != 3 || !health[0].EndsSoon || health[1].Use != "peerAuthority" || health[1].Subject != next.Certificate().Subject.String() || health[2].Use != "api" {
		t.Errorf("the health is %+v", health)
	}
	metric := `belfry_certificate_end_timestamp_seconds{use="api"} ` + strconv.FormatFloat(float64(signed.Leaf.NotAfter.Unix()), 'g', -1, 64) + "\n"
	scraped := httptest.NewRecorder()
	promhttp.HandlerFor(n.reg, promhttp.HandlerOpts{}).ServeHTTP(scraped, httptest.NewRequest(http.MethodGet, "/", nil))
	if !strings.Contains(scraped.Body.String(), metric) {
		t.Errorf("the metrics lack %s", metric)
	}
}
