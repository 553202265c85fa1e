//go:build interop

package webhook_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"

	"example.com/belfry/dispatch/webhook"
)

// sampleCertificate is a column of the matrix.
type sampleCertificate struct {
	name  string
	cert  tls.Certificate
	cause string // a part of why the test says that it is unusable; "": it is good
}

// matrix is what the servers have in common: certificates, and an application behind them.
type matrix struct {
	dir, app string
	servers  *webhook.Authorities
	samples  []sampleCertificate
	// chainless is good, although the servers do not name its issuer.
	chainless tls.Certificate
}

func newMatrix(t *testing.T) *matrix {
	t.Helper()
	// The application takes events, and answers all else with the status in the path.
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if status, err := strconv.Atoi(path.Base(r.URL.Path)); err == nil && r.Method != http.MethodPost {
			http.Error(w, "this is no event", status)
		}
	}))
	t.Cleanup(app.Close)
	m := &matrix{dir: t.TempDir(), app: app.Listener.Addr().String()}
	servers, root := newAuthority(t, nil, "servers"), newAuthority(t, nil, "root")
	known, unknown := newAuthority(t, root, "known"), newAuthority(t, root, "unknown")
	server := servers.server(t)
	writePEM(t, filepath.Join(m.dir, "server.pem"), server.Certificate, server.PrivateKey)
	writePEM(t, filepath.Join(m.dir, "root.pem"), [][]byte{root.cert.Raw}, nil)
	writePEM(t, filepath.Join(m.dir, "known.pem"), [][]byte{known.cert.Raw}, nil)
	writePEM(t, filepath.Join(m.dir, "trusted.pem"), [][]byte{root.cert.Raw, known.cert.Raw}, nil)
	var err error
	if m.servers, err = webhook.NewAuthorities(servers.cert.Raw); err != nil {
		t.Fatal(err)
	}

	// again has the root sign a certificate once more, changed.
	again := func(c x509.Certificate, change func(*x509.Certificate)) []byte {
		change(&c)
		der, err := x509.CreateCertificate(rand.Reader, &c, root.cert, c.PublicKey, root.key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	withRSA := tls.Certificate{PrivateKey: key, Certificate: [][]byte{again(*root.client(t, "acme").Leaf, func(c *x509.Certificate) { c.PublicKey = key.Public() })}}
	now, acme := time.Now(), pkix.Name{CommonName: "acme"}
	lapsed := unknown.client(t, "acme")
	lapsed.Certificate[1] = again(*unknown.cert, func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Minute) })
	alone := func(c tls.Certificate) tls.Certificate {
		c.Certificate = c.Certificate[:1]
		return c
	}
	m.chainless = alone(known.client(t, "acme"))
	const unnamed = "does not lead to any CA"
	m.samples = []sampleCertificate{
		{"ECDSA", root.client(t, "acme"), ""},
		{"RSA", withRSA, ""},
		{"with chain", unknown.client(t, "acme"), ""},
		{"known intermediate", m.chainless, ""},
		{"expired", root.issue(t, &x509.Certificate{Subject: acme, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(-time.Minute)}), "has expired"},
		{"not yet valid", root.issue(t, &x509.Certificate{Subject: acme, NotBefore: now.Add(time.Hour), NotAfter: now.Add(2 * time.Hour)}), "is not valid before"},
		{"server only", root.server(t), "lacks clientAuth"},
		{"may not sign", root.issue(t, &x509.Certificate{Subject: acme, KeyUsage: x509.KeyUsageKeyEncipherment}), "lacks digitalSignature"},
		{"foreign", newAuthority(t, nil, "others").client(t, "acme"), unnamed},
		{"expired intermediate", lapsed, "(CN=unknown) expired"},
		{"missing intermediate", alone(unknown.client(t, "acme")), unnamed},
	}
	return m
}

// matrixServer is a program with the set-ups that its file in testdata/interop has.
type matrixServer struct {
	name, file string
	arguments  []string // before the file
	setups     []string
}

// start returns the addresses of the set-ups.
func (m *matrix) start(t *testing.T, s matrixServer) map[string]string {
	t.Helper()
	program := need(t, s.name)
	version, err := exec.CommandContext(t.Context(), program, "-v").CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v", version, err)
	}
	first, _, _ := strings.Cut(string(version), "\n")
	t.Log(first)
	at := map[string]string{}
	for i, port := range reservePorts(t, len(s.setups)) {
		at[s.setups[i]] = "127.0.0.1:" + strconv.Itoa(port)
	}
	var text bytes.Buffer
	if err := template.Must(template.ParseFiles("testdata/interop/"+s.file)).Execute(&text, map[string]any{
		"Dir": m.dir, "App": m.app, "At": at, "Home": filepath.Dir(program), "Root": os.Geteuid() == 0,
		"Modules": []string{"mpm_event", "authz_core", "ssl", "http2", "proxy", "proxy_http"},
	}); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(m.dir, s.file)
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	poll(start(t, program, append(s.arguments, file)...), t, s.name+" is ready", func() bool {
		return !slices.ContainsFunc(slices.Collect(maps.Values(at)), func(address string) bool { return !listens(t, address) })
	})
	return at
}

// cell makes a connection test and a delivery, which must both end as wanted.
func (m *matrix) cell(t *testing.T, name string, d *webhook.Destination, want bool) (webhook.ConnectionTest, webhook.Result) {
	t.Helper()
	s := newSender(t, nil)
	d.Authorities = m.servers
	ct, res := s.TestConnection(t.Context(), d), send(t, s, d, "matrix")
	if ct.Success != want || (res.Class == webhook.ClassOK) != want || !want && ct.Hint == "" {
		t.Errorf("%s: test %+v, delivery %d %q; want success: %t", name, ct, res.StatusCode, res.Error, want)
	}
	return ct, res
}

// INV webhook-test-agrees: for good and unusable certificates, each way in which the servers
// verify them, and both versions of TLS. With -v it prints the table.
func TestInterop_certificateMatrix(t *testing.T) {
	t.Parallel()
	m := newMatrix(t)
	for _, server := range []matrixServer{
		{"nginx", "matrix-nginx.conf", []string{"-e", "stderr", "-c"}, []string{"on", "optional", "own error page", "off"}},
		{"apache", "matrix-apache.conf", []string{"-DFOREGROUND", "-f"}, []string{"require", "per directory"}},
		{"haproxy", "matrix-haproxy.conf", []string{"-db", "-f"}, []string{"required", "deny rule"}},
		{"node", "matrix-node.cjs", nil, []string{"rejectUnauthorized", "check in handler"}},
	} {
		t.Run(server.name, func(t *testing.T) {
			t.Parallel()
			at := m.start(t, server)
			for _, setup := range server.setups {
				m.row(t, setup, at[setup], tls.VersionTLS12)
				m.row(t, setup, at[setup], tls.VersionTLS13)
			}
		})
	}
}

// row tries every certificate with one set-up and version.
func (m *matrix) row(t *testing.T, setup, address string, version uint16) {
	t.Helper()
	row := setup + ", " + tls.VersionName(version)
	to := func(status int, cert *tls.Certificate) *webhook.Destination {
		d := newDestination(fmt.Sprintf("https://%s/in/%d", address, status))
		d.Certificate, d.MaxTLS = cert, version
		return d
	}
	// crypto/tls has no post-handshake authentication, so no certificate gets through.
	late := setup == "per directory" && version == tls.VersionTLS13
	var cells []string
	for _, sample := range m.samples {
		unsent := sample.name == "expired"
		want := (sample.cause == "" || setup == "off") && !unsent && !late
		if late && !unsent {
			sample.cause = "after the handshake"
		}
		ct, res := m.cell(t, row+", "+sample.name, to(http.StatusOK, &sample.cert), want)
		if !want && !strings.Contains(strings.Join(ct.FailReasons, "\n"), sample.cause) {
			t.Errorf("%s, %s: %q lacks %q", row, sample.name, ct.FailReasons, sample.cause)
		}
		delivery := string(res.ErrorClass)
		if res.StatusCode != 0 {
			delivery = strconv.Itoa(res.StatusCode)
		}
		cells = append(cells, fmt.Sprintf("%s: %s/%s", sample.name, map[bool]string{true: "SUCCESS", false: "FAIL"}[ct.Success], delivery))
	}
	t.Logf("%s | %s", row, strings.Join(cells, " | "))
	for _, status := range []int{400, 401, 403, 404, 405} {
		for _, least := range slices.Compact([]uint16{tls.VersionTLS12, version}) {
			d := to(status, &m.chainless)
			d.MinTLS = least
			m.cell(t, fmt.Sprintf("%s, an ordinary %d, from %s", row, status, tls.VersionName(least)), d, !late)
		}
	}
}
