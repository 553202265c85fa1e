//go:build interop

package webhook_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook"
)

// OpenSSL, unlike nginx, can refuse a client certificate in the handshake: what
// a connection test makes of its alerts.
func TestInterop_openssl(t *testing.T) {
	t.Parallel()
	program := need(t, "openssl")
	dir := t.TempDir()
	servers, clients := newAuthority(t, nil, "servers"), newAuthority(t, nil, "clients")
	below := newAuthority(t, clients, "below clients")
	server := servers.server(t)
	writePEM(t, filepath.Join(dir, "server.pem"), server.Certificate, server.PrivateKey)
	writePEM(t, filepath.Join(dir, "clients.pem"), [][]byte{clients.cert.Raw}, nil)
	good, foreign := below.client(t, "acme"), newAuthority(t, nil, "others").client(t, "acme")
	usage := below.issue(t, &x509.Certificate{
		Subject: pkix.Name{CommonName: "acme"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})

	for flag, version := range map[string]uint16{"-tls1_2": tls.VersionTLS12, "-tls1_3": tls.VersionTLS13} {
		address := dispatchtest.ReserveAddress(t)
		file := filepath.Join(dir, "server.pem")
		alive := start(t, program, "s_server", "-accept", address, flag, "-cert", file, "-key", file,
			"-CAfile", filepath.Join(dir, "clients.pem"), "-Verify", "3", "-verify_return_error", "-www")
		poll(alive, t, "s_server is ready", func() bool { return listens(t, address) })
		s := newSender(t, func(o *webhook.SenderOptions) { o.RootCAs = servers.pool() })
		none := "certificate"
		if version == tls.VersionTLS12 {
			none = "" // the alert of TLS 1.2 is the one for every failed handshake
		}
		for _, tt := range []struct {
			name   string
			cert   *tls.Certificate
			reason string // its beginning
			hint   string
		}{
			{"good", &good, "timeout while waiting for a response", "application"}, // s_server answers nothing but GET
			{"foreign", &foreign, "TLS: the server rejected the connection: unknown certificate authority", "trust the CA"},
			{"usage", &usage, "TLS: the server rejected the connection: ", "certificate"},
			{"none", nil, "TLS: the server rejected the connection: ", none},
		} {
			d := newDestination("https://" + address + "/in")
			d.Certificate, d.MaxTLS = tt.cert, version
			if tt.cert == &good {
				d.ReadTimeout = time.Second / 2
			}
			ct := s.TestConnection(t.Context(), d)
			t.Logf("%s %s: %+v", flag, tt.name, ct)
			if ct.Success || !strings.HasPrefix(ct.FailReasons[0], tt.reason) || ct.Hint == "" || !strings.Contains(ct.Hint, tt.hint) {
				t.Errorf("%s %s: %+v, want %q and %q", flag, tt.name, ct, tt.reason, tt.hint)
			}
			if res := send(t, s, d, tt.name); res.Class != webhook.ClassTemporary || res.StatusCode != 0 {
				t.Errorf("%s %s: %+v", flag, tt.name, res)
			}
		}
	}
}

// Servers such as IIS ask for the client certificate when they have seen the
// path. With TLS 1.2 they get it, for each request on a kept connection.
func TestInterop_renegotiation(t *testing.T) {
	t.Parallel()
	need(t, "openssl")
	program := need(t, "python3")
	dir := t.TempDir()
	servers, clients := newAuthority(t, nil, "servers"), newAuthority(t, nil, "clients")
	server, client := servers.server(t), clients.client(t, "acme")
	writePEM(t, filepath.Join(dir, "server.pem"), server.Certificate, server.PrivateKey)
	writePEM(t, filepath.Join(dir, "clients.pem"), [][]byte{clients.cert.Raw}, nil)
	for _, tt := range []struct {
		cert   *tls.Certificate
		status int
	}{{&client, http.StatusOK}, {nil, http.StatusForbidden}} {
		address := dispatchtest.ReserveAddress(t)
		alive := start(t, program, "testdata/interop/late.py", address, filepath.Join(dir, "server.pem"), filepath.Join(dir, "clients.pem"))
		poll(alive, t, "s_server is ready", func() bool { return listens(t, address) })
		s := newSender(t, func(o *webhook.SenderOptions) { o.RootCAs = servers.pool() })
		d := newDestination("https://" + address)
		d.Certificate = tt.cert
		for i := range 3 {
			if res := send(t, s, d, "late-"+strconv.Itoa(i)); res.StatusCode != tt.status || res.Timing.Reused != (i > 0) {
				t.Errorf("request %d: %+v, want %d", i, res, tt.status)
			}
		}
	}
}
