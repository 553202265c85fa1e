package node_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

func ownTLSOnly(c *config.Config) { c.Dev, c.AutoTLS, c.APITLS = false, true, "cert" }

// ageCertificate gives the node a certificate that was issued so long ago.
func ageCertificate(t *testing.T, n *nodetest.Node, d time.Duration) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stored, err := n.Store().Authority()
	check(err)
	caKey, err := n.Keys().Sealer().Open(model.DefaultAccount, model.EntityAuthority, stored.ID, model.FieldPrivateKey, stored.Key)
	check(err)
	ca, err := nodetls.OpenAuthority(stored.Certificate, caKey)
	check(err)
	key, err := nodetls.NewKey()
	check(err)
	request, err := nodetls.NewRequest(n.Settings().NodeID, []string{"localhost", "127.0.0.1", "::1"}, key)
	check(err)
	cert, err := ca.Issue(request, time.Now().Add(-d))
	check(err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	check(err)
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	check(datafile.Write(n.Settings().OwnCertificate(), append(text, nodetest.CertPEM(&x509.Certificate{Raw: cert}, ca.Certificate)...)))
}

func certificateEnd(t *testing.T, n *nodetest.Node) time.Time {
	t.Helper()
	c, err := n.Renewer().Settings.PeerTLS().Read()
	if err != nil {
		t.Fatal(err)
	}
	return c.Certificate.Leaf.NotAfter
}

// A node renews its certificate long before the end, while it runs, and also one that
// has ended while it was off.
func TestOwnTLS_renews(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, ownTLSOnly)
	n := c.Nodes[0]
	fresh := time.Now().Add(nodetls.NodeLifetime - time.Minute)
	ageCertificate(t, n, nodetls.RenewAfter-2*time.Hour)
	n.Renewer().Renew(t.Context())
	if end := certificateEnd(t, n); !end.Before(fresh) || strings.Contains(c.Log.String(), "cannot renew") {
		t.Errorf("renewed too early, or failed: it ends %s", end)
	}
	ageCertificate(t, n, nodetls.RenewAfter)
	n.Renewer().Renew(t.Context())
	if end := certificateEnd(t, n); end.Before(fresh) {
		t.Errorf("the certificate was not renewed, it ends %s", end)
	}
	if h := n.Certificates().Health(); len(h) != 2 || h[0].Problem != "" || h[0].NotAfter.Before(fresh) {
		t.Errorf("the node works with %+v", h)
	}
	ageCertificate(t, n, nodetls.NodeLifetime+time.Hour)
	c.Restart(0)
	if end := certificateEnd(t, c.Nodes[0]); end.Before(fresh) {
		t.Errorf("a certificate that had ended was not renewed, it ends %s", end)
	}
	if err := os.Truncate(n.Config.OwnCertificate(), 0); err != nil {
		t.Fatal(err)
	}
	c.Restart(0)
	if end := certificateEnd(t, c.Nodes[0]); end.Before(fresh) {
		t.Errorf("a damaged certificate was replaced with one that ends %s", end)
	}
	if _, err := os.Stat(filepath.Join(n.Config.OwnTLSDir(), "ca.key")); err == nil {
		t.Error("the key of the authority is still in a file")
	}
}

// The API shows the renewed certificate too, without a restart.
func TestOwnTLS_renewsForAPI(t *testing.T) {
	t.Parallel()
	cfg := config.Default()
	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr, cfg.ShutdownDelay = "n1", t.TempDir(), "127.0.0.1:0", "127.0.0.1:0", 0
	cfg.Bootstrap, cfg.AutoTLS, cfg.APITLS, cfg.AdminKey = true, true, "auto", model.NewSecret(nodetest.AdminKey)
	nd, err := node.New(node.Options{Config: cfg, FounderWait: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	if err := nd.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := nd.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	shown := func() *x509.Certificate {
		t.Helper()
		ca, err := os.ReadFile(filepath.Join(cfg.OwnTLSDir(), "ca.pem"))
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca)
		c, err := tls.Dial("tcp", nd.APIAddr(), &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		return c.ConnectionState().PeerCertificates[0]
	}
	first := shown()
	ageCertificate(t, &nodetest.Node{Node: nd}, nodetls.RenewAfter)
	nd.Renewer().Renew(t.Context())
	if now := shown(); now.Equal(first) || now.NotAfter.Before(first.NotAfter) {
		t.Errorf("the API shows a certificate until %s, and showed one until %s", now.NotAfter, first.NotAfter)
	}
}

// Who has not got the answer asks again with the same key; nobody else can.
func TestAdmit(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1, ownTLSOnly)
	n := c.Nodes[0]
	var made struct{ Token string }
	if a := c.Do(n, http.MethodPost, "/cluster/1/join-tokens", nil); a.Status != http.StatusCreated || json.Unmarshal(a.Body, &made) != nil {
		t.Fatal(a)
	}
	token, err := nodetls.ParseToken(model.NewSecret(made.Token))
	if err != nil {
		t.Fatal(err)
	}
	question := func(secret string) []byte {
		t.Helper()
		key, err := nodetls.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		r, err := nodetls.NewRequest("n2", nil, key)
		if err != nil {
			t.Fatal(err)
		}
		b, err := json.Marshal(map[string]any{"nodeId": "n2", "secret": []byte(secret), "request": r})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	for name, q := range map[string][]byte{"another secret": question("0123456789abcdef"), "no question": []byte("x"), "no secret": question("")} {
		if a, err := n.Admit(t.Context(), q); err == nil {
			t.Errorf("%s: %s", name, a)
		}
	}
	if known, err := n.Store().JoinTokens(); err != nil || len(known) != 1 || known[0].UsedBy != "" {
		t.Errorf("callers without a token have changed something (INV node-token-first): %+v, %v", known, err)
	}
	first := question(token.Secret().Reveal())
	for range 2 {
		var e struct{ Members []string }
		if a, err := n.Admit(t.Context(), first); err != nil || json.Unmarshal(a, &e) != nil || !slices.Equal(e.Members, []string{n.PeerAddr()}) {
			t.Errorf("%+v, %v", e, err)
		}
	}
	if _, err := n.Admit(t.Context(), question(token.Secret().Reveal())); model.CodeOf(err) != model.CodeConflict {
		t.Errorf("a second node with the token: %v", err)
	}
}

// Nobody could use a token of a cluster without an authority.
func TestJoinTokens_otherCertificates(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	if a := c.Do(c.Nodes[0], http.MethodPost, "/cluster/1/join-tokens", nil); a.Status != http.StatusConflict || !strings.Contains(string(a.Body), "join tokens require --auto-tls") {
		t.Error(a)
	}
}

// What keeps a node from a certificate is said before it starts anything.
func TestPrepareOwnTLS_refuses(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*config.Config){
		"start this one with --join-token":          func(*config.Config) {},
		"--join-token must begin with belfry-join-": func(c *config.Config) { c.JoinToken = model.NewSecret("blf_a-key") },
	} {
		cfg := config.Default()
		cfg.NodeID, cfg.DataDir, cfg.AutoTLS, cfg.APIAddr, cfg.PeerAddr = "n2", t.TempDir(), true, "127.0.0.1:0", "127.0.0.1:0"
		change(&cfg)
		n, err := node.New(node.Options{Config: cfg})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Start(context.Background()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
