//go:build interop

package webhook_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// behindNginx starts nginx in front of o, and returns its URLs by their ssl_verify_client.
func (o *oidc) behindNginx(t *testing.T, servers, clients *authority) map[string]string {
	t.Helper()
	dir, server, free := t.TempDir(), servers.server(t), reservePorts(t, 3)
	writePEM(t, filepath.Join(dir, "server.pem"), server.Certificate, server.PrivateKey)
	writePEM(t, filepath.Join(dir, "clients.pem"), [][]byte{clients.cert.Raw}, nil)
	ports := map[string]int{"on": free[0], "optional": free[1], "optional_no_ca": free[2]}
	var text bytes.Buffer
	if err := template.Must(template.ParseFiles("testdata/interop/oidc-nginx.conf")).Execute(&text, map[string]any{
		"Dir": dir, "Ports": ports, "Token": o.Token, "Hook": o.Hook,
	}); err != nil {
		t.Fatal(err)
	}
	conf := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(conf, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	alive, urls := start(t, need(t, "nginx"), "-p", dir, "-c", conf), map[string]string{}
	for verify, port := range ports {
		address := fmt.Sprint("127.0.0.1:", port)
		poll(alive, t, "nginx is ready", func() bool { return listens(t, address) })
		urls[verify] = "https://" + address
	}
	return urls
}

// RFC 8705 with oidc-provider behind nginx, and a webhook that checks what tokens are bound to.
func TestInterop_oauthMutualTLS(t *testing.T) {
	t.Parallel()
	const granted = "client_credentials 200"
	o, servers, clients := startOIDC(t), newAuthority(t, nil, "servers"), newAuthority(t, nil, "clients")
	urls := o.behindNginx(t, servers, clients)
	s := newSender(t, func(so *webhook.SenderOptions) { so.RootCAs = servers.pool() })
	acme, renewed, other := clients.client(t, "acme"), clients.client(t, "acme"), clients.client(t, "other")
	stranger := newAuthority(t, nil, "strangers").client(t, "acme")
	to := func(client, verify string, c *tls.Certificate) *webhook.Destination {
		d := o.destination(client, model.GrantClientCredentials)
		d.URL, d.Auth.TokenURL, d.Certificate = urls["optional_no_ca"]+"/forbidding", urls[verify]+"/token", c
		return d
	}
	refused := func(d *webhook.Destination, id, want string) {
		t.Helper()
		if res := send(t, s, d, id); res.Class != webhook.ClassAuth || !strings.Contains(res.Error, want) {
			t.Errorf("%s: %q, want %q", id, res.Error, want)
		}
	}

	// Bound tokens: one for each certificate, and a new one after a 403.
	for _, c := range []*tls.Certificate{&acme, &other, &acme, &other, &renewed} {
		wantOK(t, send(t, s, to("bound", "on", c), "bound"))
	}
	o.revoke(t, "bound")
	wantOK(t, send(t, s, to("bound", "on", &renewed), "bound"))
	for _, d := range o.want(t, "bound", slices.Repeat([]string{granted}, 4), 200, 200, 200, 200, 200, 403, 200) {
		if d.Status == 200 && !d.Bound {
			t.Errorf("not bound: %+v", d)
		}
	}

	// The certificate in place of a secret, with and without the name of the method.
	for _, method := range []string{model.TLSClientAuth, ""} {
		d := to("mutual", "optional", &acme)
		d.Auth.ClientSecret, d.Auth.ClientAuthMethod = model.Secret{}, method
		wantOK(t, send(t, s, d, "mutual"))
	}
	o.want(t, "mutual", []string{granted, granted}, 200, 200)
	d := to("mutual", "optional", &other)
	d.Auth.ClientAuthMethod = model.TLSClientAuth
	refused(d, "another subject", `returned 401 (invalid_client) and said "client authentication failed"`)

	// nginx answers 400 to a certificate that it does not know, also where it needs none.
	wantOK(t, send(t, s, to("plain", "optional", &stranger), "plain"))
	o.want(t, "plain", []string{granted}, 200)
	refused(to("plain", "on", &stranger), "an unknown certificate", "the token endpoint returned 400")

	// This server decodes the secret, as RFC 6749 says.
	d = to("encoded", "optional", nil)
	d.Auth.ClientSecret, d.Auth.ClientAuthMethod = model.NewSecret("a+b/c="), model.ClientSecretBasicUnencoded
	refused(d, "unencoded", "were not URL-encoded")
	d.Auth.ClientAuthMethod = model.ClientSecretBasic
	wantOK(t, send(t, s, d, "encoded"))
}
