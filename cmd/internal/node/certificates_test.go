package node_test

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// Both certificates are replaced while the node runs: files that others would
// refuse change nothing, and the metric and the health page follow.
//
//test:long
func TestNode_renewsCertificates(t *testing.T) {
	t.Parallel()
	files := nodetest.PEMFiles{TB: t, Dir: t.TempDir()}
	old, next := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	roots := files.File("ca.pem", nodetest.CertPEM(old.Certificate()))
	cert, key := files.Pair("n1", old.Issue(t, nodetest.NodeCertificate(60)))
	cfg := config.Default()
	cfg.NodeID, cfg.DataDir, cfg.Bootstrap, cfg.Dev = "n1", filepath.Join(t.TempDir(), "n1"), true, true
	cfg.APIAddr, cfg.PeerAddr = "127.0.0.1:0", "127.0.0.1:0"
	cfg.PeerTLSCert, cfg.PeerTLSKey, cfg.PeerTLSCA = cert, key, roots
	cfg.APITLSCert, cfg.APITLSKey = cert, key
	c := &nodetest.Cluster{TB: t, Log: &nodetest.SyncBuffer{}}
	n := c.Start(cfg)
	t.Cleanup(func() { c.Stop(n) })
	shown := func(addr string, peer bool) string {
		t.Helper()
		conf := &tls.Config{InsecureSkipVerify: true} // the test looks at what is shown
		if peer {
			mine := old.Issue(t, nodetest.NodeCertificate(1))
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
	renewed := old.Issue(t, nodetest.NodeCertificate(90))
	files.Pair("n1", renewed)
	if err := n.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	check("renewed", renewed)

	files.Pair("n1", next.Issue(t, nodetest.NodeCertificate(90)))
	if err := n.Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "peer certificate: it is not signed by a CA in --peer-tls-ca") {
		t.Errorf("the certificate came before its authority: %v", err)
	}
	if p := shown(n.PeerAddr(), true); p != renewed.Leaf.SerialNumber.String() {
		t.Errorf("peers are shown %s, which they refuse", p)
	}
	files.Pair("n1", renewed)
	files.File("ca.pem", nodetest.CertPEM(next.Certificate()))
	if err := n.Reload(t.Context()); err == nil {
		t.Error("the old authority was taken out while the node's own certificate is signed by it")
	}
	files.File("ca.pem", nodetest.CertPEM(old.Certificate(), next.Certificate()))
	if err := n.Reload(t.Context()); err != nil {
		t.Error(err)
	}
	signed := next.Issue(t, nodetest.NodeCertificate(10))
	files.Pair("n1", signed)
	if err := n.Reload(t.Context()); err != nil {
		t.Error(err)
	}
	check("signed by the next authority", signed)
	health := n.Certificates().Health()
	if len(health) != 3 || !health[0].EndsSoon || health[1].Use != "peerAuthority" || health[1].Subject != next.Certificate().Subject.String() || health[2].Use != "api" {
		t.Errorf("the health is %+v", health)
	}
	metric := `belfry_certificate_end_timestamp_seconds{use="api"} ` + strconv.FormatFloat(float64(signed.Leaf.NotAfter.Unix()), 'g', -1, 64) + "\n"
	scraped := httptest.NewRecorder()
	promhttp.HandlerFor(n.Registry(), promhttp.HandlerOpts{}).ServeHTTP(scraped, httptest.NewRequest(http.MethodGet, "/", nil))
	if !strings.Contains(scraped.Body.String(), metric) {
		t.Errorf("the metrics lack %s", metric)
	}
}
