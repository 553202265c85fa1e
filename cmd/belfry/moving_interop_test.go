//go:build interop

package main

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_movingPage moves from one node to another with the commands of
// docs/guides/moving.md. Then both deliver an event, as the page says: with the same body and
// HMAC, and ids of their own.
func TestInterop_movingPage(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the page needs bash: install it")
	}
	const hmacKey, password = "the-hmac-key-of-the-shop", "the-password-of-the-shop"
	hook, dir := dispatchtest.New(t, dispatchtest.Options{}), t.TempDir()
	servers := map[string]*client.Client{}
	var urls []string
	for _, name := range []string{"old", "belfry"} {
		port, key := freeBase(t, 1), "the-admin-key-of-"+name
		api := "127.0.0.1:" + strconv.Itoa(port)
		n := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--node-id", "n1", "--data-dir", name, "--api-addr", api, "--peer-addr", "127.0.0.1:"+strconv.Itoa(port+100), "--bootstrap", "--dev")
		n.waitFor(t, "node n1 is serving") // the key works
		c, err := client.New(client.Options{BaseURLs: []string{"http://" + api}, Key: client.Secret(key)})
		if err != nil {
			t.Fatal(err)
		}
		servers[name], urls = c, append(urls, "http://"+api)
		writeFile(t, filepath.Join(dir, name+".key"), key)
	}
	writeFile(t, filepath.Join(dir, "shop-hmac.key"), hmacKey)
	writeKeyPair(t, filepath.Join(dir, "pair"), dispatchtest.NewCA(t).Client(t, "shop"))
	pem := readFile(t, filepath.Join(dir, "pair.key")) + readFile(t, filepath.Join(dir, "pair.pem"))
	writeFile(t, filepath.Join(dir, "shop-client.pem"), pem)
	configureShop(t, servers["old"], hook.URL, pem, hmacKey, password)

	replace := strings.NewReplacer("https://old.example", urls[0], "http://127.0.0.1:8600", urls[1])
	wants := []struct{ text, code string }{
		{"dry run: nothing was changed", "exit status 1"}, // as secrets are missing
		{"only here", ""},
		{"signed", ""}, // belfry match
		{"ready to switch", ""},
		{"only here", ""}, // the way back
	}
	blocks := pageCommands(t, "guides/moving.md")
	if len(blocks) != len(wants) {
		t.Fatalf("the page has %d blocks of commands, want %d", len(blocks), len(wants))
	}
	for i, block := range blocks {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", "set -eu\n"+replace.Replace(strings.TrimPrefix(block, "sh")))
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "SHOP_PASSWORD="+password)
		out, err := cmd.CombinedOutput()
		code := ""
		if err != nil {
			code = err.Error()
		}
		if code != wants[i].code || !strings.Contains(strings.ToLower(string(out)), wants[i].text) {
			t.Fatalf("%s\n%v\n%s", block, err, out)
		}
	}

	var ids, signatures, bodies []string
	for _, c := range servers {
		if _, err := c.Publish(t.Context(), client.Event{EventID: "e-1", Channel: "SMS", Event: "DELIVERY", Payload: map[string]any{"messageId": "m-1"}}); err != nil {
			t.Fatal(err)
		}
		a := hook.Next(t)
		ids, signatures, bodies = append(ids, a.Header.Get("Webhook-Id")), append(signatures, a.Header.Get("X-Ib-Hmac-Signature")), append(bodies, string(a.Body))
		if a.Header.Get("Belfry-Channel") == "" {
			t.Error("no header tells that the request is belfry's")
		}
	}
	if ids[0] == ids[1] || signatures[0] == "" || signatures[0] != signatures[1] || bodies[0] != bodies[1] {
		t.Errorf("ids %q, signatures %q, bodies %q", ids, signatures, bodies)
	}
}

// configureShop makes what secrets.yaml of the page is about, and subscriptions.
func configureShop(t *testing.T, c *client.Client, hook, pem, hmacKey, password string) {
	t.Helper()
	_, err := c.CreateCertificate(t.Context(), client.NewCertificate{CertificateID: "shop-client", Content: base64.StdEncoding.EncodeToString([]byte(pem))})
	errs := []error{err}
	for _, s := range []client.Security{
		{AuthID: "shop-hmac", Type: "HMAC", Credentials: &client.Credentials{SecretKey: hmacKey, Algorithm: "HMAC_SHA_256"}},
		{AuthID: "shop-basic", Type: "BASIC", Credentials: &client.Credentials{Username: "shop", Password: password}},
	} {
		_, err := c.CreateSecurity(t.Context(), s)
		errs = append(errs, err)
	}
	for channel, p := range map[string]client.Profile{
		"SMS":   {ProfileID: "signed", Webhook: &client.Webhook{NotifyURL: hook + "/signed"}, Security: &client.Security{AuthID: "shop-hmac"}},
		"EMAIL": {ProfileID: "basic", Webhook: &client.Webhook{NotifyURL: hook + "/basic"}, Security: &client.Security{AuthID: "shop-basic"}},
		"MMS":   {ProfileID: "mutual", Webhook: &client.Webhook{NotifyURL: hook + "/mutual"}, ClientCertificateID: "shop-client"},
	} {
		_, err := c.CreateSubscription(t.Context(), channel, client.Subscription{SubscriptionID: strings.ToLower(channel), Events: []client.EventName{}, Profile: p})
		errs = append(errs, err)
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		t.Fatal(errs[i])
	}
}
