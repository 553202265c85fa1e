//go:build drill

package drill

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
)

// signer is an authority for peer traffic.
type signer struct {
	tb   testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newSigner(tb testing.TB, name string) *signer {
	tb.Helper()
	a := &signer{tb: tb}
	a.cert, a.key = a.issue(name, &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

func (a *signer) issue(name string, t *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.tb.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.tb.Fatal(err)
	}
	t.Subject, t.SerialNumber = pkix.Name{CommonName: name}, big.NewInt(time.Now().UnixNano())
	t.NotBefore, t.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(90*24*time.Hour)
	parent, with := a.cert, a.key
	if parent == nil {
		parent, with = t, key
	}
	der, err := x509.CreateCertificate(rand.Reader, t, parent, &key.PublicKey, with)
	if err != nil {
		a.tb.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		a.tb.Fatal(err)
	}
	return cert, key
}

func (a *signer) pem() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw}))
}

// give replaces the certificate and the key of a node by new ones.
func (a *signer) give(dir string) {
	a.tb.Helper()
	cert, key := a.issue("node", &x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	})
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.tb.Fatal(err)
	}
	replace(a.tb, filepath.Join(dir, "peer.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})))
	replace(a.tb, filepath.Join(dir, "peer.key"), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

// replace puts a file in the place of another, as a careful tool does.
func replace(tb testing.TB, path, text string) {
	tb.Helper()
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		tb.Fatal(err)
	}
}

// secureCluster is three nodes that speak TLS, with the folders of their files.
func secureCluster(s *Site, a *signer) (ns []*Node, dirs []string) {
	s.tb.Helper()
	ring := filepath.Join(s.Dir(), "master.keys")
	if out, err := exec.CommandContext(s.tb.Context(), Binary(s.tb), "keys", "create", "--out", ring).CombinedOutput(); err != nil {
		s.tb.Fatalf("%v: %s", err, out)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		dir := filepath.Join(s.Dir(), "etc-"+name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			s.tb.Fatal(err)
		}
		a.give(dir)
		replace(s.tb, filepath.Join(dir, "ca.pem"), a.pem())
		n := s.Node(name)
		n.Flags = []string{
			"--master-key-file", ring, "--egress-allow", "127.0.0.0/8", "--shutdown-delay", "0s",
			"--peer-tls-cert", filepath.Join(dir, "peer.pem"), "--peer-tls-key", filepath.Join(dir, "peer.key"), "--peer-tls-ca", filepath.Join(dir, "ca.pem"),
		}
		if len(ns) == 0 {
			n.Flags = append(n.Flags, "--bootstrap")
		} else {
			n.Flags = append(n.Flags, "--join", ns[0].Peer)
		}
		n.Start()
		ns, dirs = append(ns, n), append(dirs, dir)
	}
	s.Voters(ns...)
	removeBootstrap(ns[0])
	return ns, dirs
}

// certificates are those that the nodes say they work with.
func (s *Site) certificates(ns []*Node) (of map[string][]client.CertificateHealth) {
	h, err := s.Client(ns...).ClusterHealth(s.tb.Context())
	if err != nil {
		return nil
	}
	of = map[string][]client.CertificateHealth{}
	for _, n := range h.Nodes {
		of[n.NodeID] = n.Certificates
	}
	return of
}

// vouched reports whether every node depends on an authority and has no problem.
func (s *Site) vouched(ns []*Node, authority string) bool {
	of := s.certificates(ns)
	for _, n := range ns {
		cs := of[n.Name]
		if len(cs) != 2 || cs[0].Problem != "" || cs[1].Subject != "CN="+authority {
			return false
		}
	}
	return true
}

// TestDrill_authority: the peer authority is replaced as docs/operations/keys.md says,
// without a signal. No event is refused, and the old authority opens no
// connection any more.
func TestDrill_authority(t *testing.T) {
	s := New(t)
	old, next := newSigner(t, "old"), newSigner(t, "next")
	ns, dirs := secureCluster(s, old)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	s.For(time.Second)

	// took waits until every node has taken n changes over.
	took := func(n int) {
		t.Helper()
		s.Wait("all nodes have taken the change over", func() bool {
			for _, x := range ns {
				if strings.Count(x.Log(), "loaded changed files") < n {
					return false
				}
			}
			return true
		})
	}
	for _, d := range dirs {
		old.give(d)
	}
	took(1) // a renewal by the same authority
	for _, d := range dirs {
		replace(t, filepath.Join(d, "ca.pem"), old.pem()+next.pem())
	}
	took(2)
	for _, d := range dirs {
		next.give(d)
	}
	s.Wait("every node depends on the new authority", func() bool { return s.vouched(ns, "next") })
	for _, d := range dirs {
		replace(t, filepath.Join(d, "ca.pem"), next.pem())
	}
	took(4)
	s.For(time.Second)
	if n := load.repeated(); n != 0 {
		t.Errorf("%d events were refused at first", n)
	}

	// New connections in all directions, and none for a certificate of before.
	for _, n := range ns {
		n.Stop()
		n.Start()
		s.Voters(ns...)
	}
	ns[2].Stop()
	old.give(dirs[2])
	replace(t, filepath.Join(dirs[2], "ca.pem"), old.pem()+next.pem())
	ns[2].Start()
	s.Wait("the others refuse the old authority", func() bool {
		return strings.Contains(ns[0].Log()+ns[1].Log(), "rejected a peer connection")
	})
	next.give(dirs[2])
	s.Voters(ns...)
	load.Settled(hook)
}
