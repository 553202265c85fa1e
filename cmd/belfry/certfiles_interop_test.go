//go:build interop

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_certificateFiles uploads what OpenSSL writes, and Java, GnuTLS and NSS where they are
// installed, and delivers with each certificate to an nginx that knows only a root.
func TestInterop_certificateFiles(t *testing.T) {
	t.Parallel()
	nginx, err := exec.CommandContext(t.Context(), "../../.ci/interop", "nginx").Output()
	if _, missing := exec.LookPath("openssl"); err != nil || missing != nil {
		t.Skipf("the test needs nginx and openssl: %v, %v", err, missing)
	}
	c := tokenCluster{dir: t.TempDir(), base: freeBase(t, 4)}
	script := exec.CommandContext(t.Context(), "bash", "-c", readFile(t, "testdata/certificate-files.sh"))
	script.Dir = c.dir
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	hook := dispatchtest.New(t, dispatchtest.Options{})
	servers := map[string]string{"a": c.api(2), "b": c.api(3), "old": c.api(4)} // by the root that they trust
	conf := "daemon off; master_process off; pid pid; error_log stderr info; events {}\nhttp { access_log off;\n"
	for _, name := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		conf += name + "_temp_path " + name + ";\n"
	}
	for root, address := range servers {
		conf += fmt.Sprintf(`server { listen %s ssl; ssl_certificate server.pem; ssl_certificate_key server.key;
ssl_verify_client on; ssl_verify_depth 3; ssl_client_certificate %s.pem;
location / { proxy_pass %s; proxy_set_header X-Client $ssl_client_s_dn; } }
`, address, root, hook.URL)
	}
	writeFile(t, filepath.Join(c.dir, "nginx.conf"), conf+"}\n")
	begin(t, exec.Command(strings.TrimSpace(string(nginx)), "-p", c.dir, "-c", "nginx.conf"))
	c.env = []string{"BELFRY_URL=http://" + c.api(1)}
	c.first(t, "--webhook-ca", "server.pem")
	node := c.client(t, 1)
	eventually(t, "nginx listens and the node takes configurations", func(ctx context.Context) bool {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", servers["a"])
		if err == nil {
			_ = conn.Close()
			_, err = node.CompareConfiguration(ctx, client.Configuration{})
		}
		return err == nil
	})
	delivers := func(id, root string) {
		t.Helper()
		p := client.Profile{ProfileID: id, Webhook: &client.Webhook{NotifyURL: "https://" + servers[root] + "/" + id}, ClientCertificateID: id}
		if _, err := node.CreateSubscription(t.Context(), "SMS", client.Subscription{SubscriptionID: id, Events: []client.EventName{}, Resources: []string{id}, Profile: p}); err != nil {
			t.Fatal(err)
		}
		if _, err := node.Publish(t.Context(), client.Event{Channel: "SMS", Event: "DELIVERY", Resource: id, Payload: map[string]any{"messageId": id}}); err != nil {
			t.Fatal(err)
		}
		if a := hook.Next(t); a.Header.Get("X-Client") != "CN=shop" || !strings.Contains(string(a.Body), `"`+id+`"`) {
			t.Errorf("%s: %s came from %q", id, a.Body, a.Header.Get("X-Client"))
		}
	}

	const notASCII = "Šifra 密码"
	for i, x := range []struct{ flags, passphrase, root string }{
		{"aes.p12", "secret", "a"},
		{"sha512.p12", notASCII, "a"},
		{"empty.p12", "", "a"},
		{"legacy.p12", notASCII, "a"},
		{"legacy-empty.p12", "", "a"},
		{"3des.p12", "secret", "a"},
		{"no-mac.p12", "secret", "a"},
		{"clear.p12", "", "a"},
		{"java.p12", "secret", "a"},
		{"gnutls.p12", "secret", "a"},
		{"nss.p12", "secret", "a"},
		{"aes.p12 --chain a-by-old.pem", "secret", "old"},
		{"bag-attributes.pem", "secret", "a"},
		{"everything.pem", "", "a"},
		{"everything.pem", "", "b"},
		{"everything.pem", "", "old"},
		{"shop.der --private-key pkcs1.der --chain issuers.p7b", "", "a"},
		{"shop.der --private-key pkcs8.der --chain issuers.pem", "secret", "a"},
		{"shop.p7b --private-key pkcs1.key", "secret", "a"},
		{"shop.p7b --private-key pkcs8-3des.key", "secret", "a"},
	} {
		flags, id := strings.Fields(x.flags), fmt.Sprint("c", i)
		if _, err := os.Stat(filepath.Join(c.dir, flags[0])); err != nil {
			t.Logf("%s is left out: its program is not installed", flags[0])
			continue
		}
		t.Log(id, x.flags, "to", x.root)
		c.env = append(c.env, "BELFRY_SECRET="+x.passphrase)
		c.command(t, append([]string{"create", "certificate", id, "--cert"}, flags...)...)
		delivers(id, x.root)
	}

	writeFile(t, filepath.Join(c.dir, "shop.yaml"), "certificates: [{certificateId: applied, certificateContent: {file: aes.p12}, passphrase: {env: BELFRY_SECRET}}]")
	c.command(t, "apply", "--file", "shop.yaml")
	delivers("applied", "a")
	if out := c.command(t, "diff", "--file", "shop.yaml"); out != "no differences" {
		t.Errorf("the same file again: %s", out)
	}
}
