package nodetls

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/dispatch/dispatchtest"
)

var both = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}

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
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		p.tb.Fatal(err)
	}
	return path
}

// pair writes a certificate, what is to follow it in the file, and its key.
func (p pems) pair(name string, c tls.Certificate, chain ...*x509.Certificate) (cert, key string) {
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		p.tb.Fatal(err)
	}
	return p.file(name+".pem", certPEM(append([]*x509.Certificate{c.Leaf}, chain...)...)),
		p.file(name+".key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

func nodeCertificate(days int) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: "n1"}, ExtKeyUsage: both, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, DNSNames: []string{"n1.internal"},
		NotBefore: time.Now().Add(-60 * 24 * time.Hour), NotAfter: time.Now().Add(time.Duration(days) * 24 * time.Hour),
	}
}

// What makes a certificate useless is an error that names the flag, what may
// become a trouble a warning.
func TestCheck(t *testing.T) {
	t.Parallel()
	ca, other := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	roots := certPEM(other.Certificate()) + certPEM(ca.Certificate())
	with := func(change func(*x509.Certificate)) *x509.Certificate {
		c := nodeCertificate(60)
		change(c)
		return c
	}
	for name, c := range map[string]struct {
		cert      *x509.Certificate
		roots     string
		advertise string
		says      []string // of peers; none: it is fine
		api       string   // of the API; empty: it is fine
		warns     string
	}{
		"fine":                     {cert: nodeCertificate(60), roots: roots, advertise: "n1.internal:8700"},
		"fine, by address":         {cert: nodeCertificate(60), roots: roots},
		"byte order mark before":   {cert: nodeCertificate(60), roots: "\ufeff" + certPEM(ca.Certificate()) + certPEM(other.Certificate())},
		"no line end between":      {cert: nodeCertificate(60), roots: strings.TrimSpace(certPEM(other.Certificate())) + certPEM(ca.Certificate()), says: []string{"on a line of its own"}},
		"ends soon":                {cert: nodeCertificate(9), roots: roots, warns: "--peer-tls-cert: the certificate CN=n1 expires on"},
		"has ended":                {cert: nodeCertificate(-1), roots: roots, says: []string{"--peer-tls-cert: the certificate CN=n1 expired on"}, api: "--api-tls-cert: the certificate CN=n1 expired on"},
		"not valid yet":            {cert: with(func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) }), roots: roots, says: []string{"check the clock"}, api: "check the clock"},
		"another authority":        {cert: nodeCertificate(60), roots: certPEM(other.Certificate()), says: []string{"it is not signed by a CA in --peer-tls-ca"}},
		"for servers only":         {cert: with(func(c *x509.Certificate) { c.ExtKeyUsage = both[:1] }), roots: roots, says: []string{"extended key usage clientAuth"}},
		"for clients only":         {cert: with(func(c *x509.Certificate) { c.ExtKeyUsage = both[1:] }), roots: roots, says: []string{"extended key usage serverAuth"}, api: "extended key usage serverAuth"},
		"name of another":          {cert: nodeCertificate(60), roots: roots, advertise: "n2.internal:8700", says: []string{"does not contain n2.internal, the name that peers use"}},
		"for nothing, and a name":  {cert: with(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning} }), roots: roots, advertise: "n2:1", says: []string{"clientAuth", "serverAuth", "n2"}, api: "serverAuth"},
		"an authority that is cut": {cert: nodeCertificate(60), roots: roots[:len(roots)-90], says: []string{"2 PEM blocks, but only 1 can be read"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := pems{t, t.TempDir()}
			cfg := Settings{PeerAddress: cmp.Or(c.advertise, "127.0.0.1:8700")}
			cert, key := files.pair("n1", ca.Issue(t, c.cert))
			cfg.PeerCert, cfg.PeerKey, cfg.PeerCA = cert, key, files.file("ca.pem", c.roots)
			warnings, err := Check(cfg)
			if (err == nil) != (len(c.says) == 0) {
				t.Errorf("peers: %v", err)
			}
			for _, s := range c.says {
				if err != nil && !strings.Contains(err.Error(), s) {
					t.Errorf("peers: %v, want %q", err, s)
				}
			}
			if w := strings.Join(warnings, "\n"); (w == "") != (c.warns == "") || !strings.Contains(w, c.warns) {
				t.Errorf("warnings %q, want %q", w, c.warns)
			}
			apiCfg := Settings{APIAddress: "127.0.0.1:8600", APICert: cert, APIKey: key}
			if _, err := Check(apiCfg); (err == nil) != (c.api == "") || err != nil && !strings.Contains(err.Error(), c.api) {
				t.Errorf("API: %v, want %q", err, c.api)
			}
		})
	}
}

// The order of a chain and the name of the API.
func TestCheck_api(t *testing.T) {
	t.Parallel()
	ca, other := dispatchtest.NewCA(t), dispatchtest.NewCA(t)
	files := pems{t, t.TempDir()}
	var cfg Settings
	leaf := ca.Issue(t, nodeCertificate(60))
	for name, c := range map[string]struct {
		chain     []*x509.Certificate
		advertise string
		err, warn string
	}{
		"whole":        {chain: []*x509.Certificate{ca.Certificate()}},
		"wrong issuer": {chain: []*x509.Certificate{other.Certificate()}, err: "certificate 2 of the file is not the issuer"},
		"other name":   {advertise: "api.example.com:443", warn: "does not contain api.example.com"},
	} {
		cfg.APICert, cfg.APIKey = files.pair("api", leaf, c.chain...)
		cfg.APIAddress = cmp.Or(c.advertise, "127.0.0.1:8600")
		warnings, err := Check(cfg)
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) || !strings.Contains(strings.Join(warnings, ""), c.warn) || len(warnings) > 0 != (c.warn != "") {
			t.Errorf("%s: %v, %q", name, err, warnings)
		}
	}
	cfg.APICert = files.file("other-order.pem", certPEM(ca.Certificate(), leaf.Leaf, leaf.Leaf))
	if _, err := Check(cfg); err != nil {
		t.Errorf("the authority is first: %v", err)
	}
	pair, err := transport.ReadKeyPair(cfg.APICert, cfg.APIKey)
	if err != nil || len(pair.Certificate) != 2 || !bytes.Equal(pair.Certificate[0], leaf.Leaf.Raw) {
		t.Errorf("%d certificates are served, %v", len(pair.Certificate), err)
	}
}

// A certificate that ends soon or has ended is told of once a day, until it is
// renewed.
func TestCertificates_logProblems(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ca := dispatchtest.NewCA(t)
		var log strings.Builder
		var logging sync.Mutex
		c := &Certificates{log: hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: &logging})}
		pair := ca.Issue(t, nodeCertificate(20))
		c.forAPI.Store(&pair)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = c.Run(ctx) }()
		expect := func(step string, after time.Duration, soon, refused int) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			logging.Lock()
			defer logging.Unlock()
			if a, b := strings.Count(log.String(), "expires soon"), strings.Count(log.String(), "will be rejected"); a != soon || b != refused {
				t.Errorf("%s: told %d times that it ends soon and %d times that it is refused, want %d and %d", step, a, b, soon, refused)
			}
		}
		expect("a sixth of its life is 13 days", 6*24*time.Hour, 0, 0)
		expect("12 days before its end", 2*24*time.Hour, 2, 0)
		expect("until its end", 12*24*time.Hour-time.Minute, 14, 0)
		expect("after its end", 2*24*time.Hour, 14, 2)
		renewed := ca.Issue(t, nodeCertificate(365))
		c.forAPI.Store(&renewed)
		expect("renewed", 100*24*time.Hour, 14, 2)
	})
}
