//go:build drill

package drill

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// command runs a belfry command as an operator would, with an admin key, against
// a node. It returns both outputs.
func command(t *testing.T, at *Node, key string, args ...string) (out string, ok bool) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), Binary(t), args...)
	cmd.Env = append(os.Environ(), "BELFRY_API_KEY="+key, "BELFRY_URL="+at.URL())
	b, err := cmd.CombinedOutput()
	t.Logf("belfry %s: %s", strings.Join(args, " "), strings.ReplaceAll(string(b), key, "…"))
	return string(b), err == nil
}

func mustCommand(t *testing.T, at *Node, args ...string) string {
	t.Helper()
	out, ok := command(t, at, AdminKey, args...)
	if !ok {
		t.Fatalf("belfry %v failed", args)
	}
	return out
}

// refuses waits for a node that must end by itself and say why.
func refuses(t *testing.T, n *Node, why string) {
	t.Helper()
	if code := n.ExitCode(); code == 0 || !strings.Contains(n.Log(), why) {
		t.Errorf("%s ended with exit code %d and not with %q", n.Name, code, why)
	}
	if strings.Contains(n.Log(), `"ready"`) {
		t.Errorf("%s was ready", n.Name)
	}
}

// signed is the subscription "reports", whose deliveries carry an HMAC signature, and a
// webhook that takes only what is signed rightly.
func signed(t *testing.T, s *Site) (hook *Webhook, wrong *atomic.Int64) {
	t.Helper()
	const name, secret = "reports", "drill-hmac-secret"
	hook, wrong = s.Webhook(), &atomic.Int64{}
	hook.AnswerBy(func(a dispatchtest.Arrival) dispatchtest.Answer {
		mac := hmac.New(sha256.New, []byte(secret))
		mac.Write(a.Body)
		if a.Header.Get("X-Ib-Hmac-Signature") != "SHA256="+hex.EncodeToString(mac.Sum(nil)) {
			wrong.Add(1)
			return dispatchtest.Answer{Status: http.StatusUnauthorized}
		}
		return dispatchtest.Answer{}
	})
	s.Subscribe(name, hook.URL())
	c := s.Client(s.nodes[0])
	err := c.Do(t.Context(), http.MethodPost, "/subscriptions/1/security", map[string]any{
		"authId": name, "type": "HMAC", "credentials": map[string]any{"secretKey": secret, "algorithm": "HMAC_SHA_256"},
	}, nil)
	if err == nil {
		_, err = c.UpdateProfile(t.Context(), name, client.ProfileUpdate{Security: model.Some(client.Security{AuthID: name})})
	}
	if err != nil {
		t.Fatal(err)
	}
	return hook, wrong
}

// TestDrill_wrongKeyFile: somebody makes a new master key file where the
// cluster's was to be copied to: for a new node, for one that starts again, and
// after a restore.
func TestDrill_wrongKeyFile(t *testing.T) {
	s := New(t)
	right, wrong := filepath.Join(s.Dir(), "right.keys"), filepath.Join(s.Dir(), "wrong.keys")
	first := s.Node("n1", "--bootstrap", "--master-key-file", right)
	mustCommand(t, first, "cluster", "master-keys", "create", "--out", right)
	mustCommand(t, first, "cluster", "master-keys", "create", "--out", wrong)
	first.Start()
	s.Voters(first)
	hook, bad := signed(t, s)
	load := s.Load("reports", first)

	second := s.Node("n2", "--join", first.Peer, "--master-key-file", wrong)
	second.Start()
	refuses(t, second, "--master-key-file "+wrong+" does not match the cluster")
	s.Voters(first) // nothing has changed
	second.Flags[len(second.Flags)-1] = right
	second.Start()
	s.Voters(first, second)

	if code := second.Stop(); code != 0 {
		t.Errorf("n2 ended with %d", code)
	}
	second.Flags[len(second.Flags)-1] = wrong
	second.Start()
	refuses(t, second, "--master-key-file "+wrong+" does not match the cluster")
	second.Flags[len(second.Flags)-1] = right
	second.Start()
	s.Voters(first, second)
	load.Settled(hook)
	if n := bad.Load(); n > 0 {
		t.Errorf("%d deliveries had no or a wrong signature", n)
	}

	backup := filepath.Join(s.Dir(), "one.backup")
	mustCommand(t, first, "backup", "save", "--out", backup)
	first.Kill()
	second.Kill()
	third := s.Node("m1", "--bootstrap", "--master-key-file", wrong)
	restore := []string{"backup", "restore", "--file", backup, "--node-id", third.Name, "--data-dir", third.Dir, "--peer-addr", third.Peer}
	if out, ok := command(t, third, AdminKey, append(restore, "--master-key-file", wrong)...); ok || !strings.Contains(out, wrong+" does not match the backup") {
		t.Error("a backup was restored with the wrong master key file")
	}
	mustCommand(t, third, restore...)
	third.Start()
	refuses(t, third, "--master-key-file "+wrong+" does not match the cluster")
	third.Flags[len(third.Flags)-1] = right
	third.Start()
	s.Voters(third)
	before := load.Accepted()
	load.Use(third)
	load.Resume()
	s.Wait("the restored node accepts events", func() bool { return load.Accepted() > before+5 })
	load.Settled(hook)
	if n := bad.Load(); n > 0 {
		t.Errorf("%d deliveries had no or a wrong signature after the restore", n)
	}
}

// TestDrill_wrongKeyFileDuringUpgrade: the member that checks the keys of a new node runs the previous release.
func TestDrill_wrongKeyFileDuringUpgrade(t *testing.T) {
	s := New(t)
	right, wrong := filepath.Join(s.Dir(), "right.keys"), filepath.Join(s.Dir(), "wrong.keys")
	first := s.Node("n1", "--bootstrap", "--master-key-file", right)
	first.Binary = Previous(t)
	mustCommand(t, first, "cluster", "master-keys", "create", "--out", right)
	mustCommand(t, first, "cluster", "master-keys", "create", "--out", wrong)
	first.Start()
	s.Voters(first)
	hook, bad := signed(t, s)
	load := s.Load("reports", first)
	second := s.Node("n2", "--join", first.Peer, "--master-key-file", wrong)
	second.Start()
	refuses(t, second, "--master-key-file "+wrong+" does not match the cluster")
	s.Voters(first)
	second.Wipe()
	second.Flags[len(second.Flags)-1] = right
	second.Start()
	s.Voters(first, second)
	load.Settled(hook)
	if n := bad.Load(); n > 0 {
		t.Errorf("%d deliveries had no or a wrong signature", n)
	}
}

// TestDrill_keyRotation: the master key is changed on three nodes under load, and
// the old one is taken out, as docs/operations/keys.md says.
func TestDrill_keyRotation(t *testing.T) {
	s := New(t)
	files := map[string]string{}
	var ns []*Node
	for _, name := range []string{"n1", "n2", "n3"} {
		files[name] = filepath.Join(s.Dir(), name+".keys")
		how := []string{"--bootstrap"}
		if len(ns) > 0 {
			how = []string{"--join", ns[0].Peer}
		}
		n := s.Node(name, append(how, "--master-key-file", files[name])...)
		if len(ns) == 0 {
			mustCommand(t, n, "cluster", "master-keys", "create", "--out", files[name])
		} else {
			copyKeys(t, files["n1"], files[name])
		}
		n.Start()
		ns = append(ns, n)
	}
	s.Voters(ns...)
	hook, bad := signed(t, s)
	c := s.Client(ns...)
	for _, id := range []string{"acme", "bravo"} {
		if _, err := c.CreateAccount(t.Context(), id, ""); err != nil {
			t.Fatal(err)
		}
	}
	keys, err := c.Keys(t.Context(), model.DefaultAccount, client.Read{})
	if err != nil {
		t.Fatal(err)
	}
	token, err := c.IssueToken(t.Context(), keys.Results[0].KeyID, model.NewSecret(AdminKey))
	if err != nil {
		t.Fatal(err)
	}
	signedIn := func(when string) {
		t.Helper()
		for _, n := range ns {
			c, err := client.New(client.Options{BaseURLs: []string{n.URL()}, Token: token.AccessToken, TokenScheme: "Bearer"})
			if err == nil {
				_, err = c.Nodes(t.Context())
			}
			if err != nil {
				t.Errorf("%s: %s does not take the token: %v", when, n.Name, err)
			}
		}
	}
	s.Wait("the cluster is at the feature level of a rotation", func() bool {
		return isRaised(ns)
	})
	load := s.Load("reports", ns...)

	mustCommand(t, ns[0], "keys", "add", "--file", files["n1"])
	copyKeys(t, files["n1"], files["n2"])
	if out, ok := command(t, ns[1], AdminKey, "keys", "rotate"); ok || !strings.Contains(out, "node n3 lacks master key 2") {
		t.Error("the master key was changed though n3 has not got it")
	}
	copyKeys(t, files["n1"], files["n3"])
	mustCommand(t, ns[1], "keys", "rotate")
	signedIn("after the rotation")
	if out := mustCommand(t, ns[2], "keys", "status"); !strings.Contains(out, "not needed") {
		t.Error("the old key is still needed")
	}
	for _, n := range ns {
		text, err := os.ReadFile(files[n.Name])
		if err == nil {
			err = os.WriteFile(files[n.Name], regexp.MustCompile(`(?m)^1 .*\n`).ReplaceAll(text, nil), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		if code := n.Stop(); code != 0 {
			t.Errorf("%s ended with %d", n.Name, code)
		}
		n.Start()
		s.Voters(ns...)
	}
	signedIn("without the old master key")
	s.For(time.Second)
	load.Settled(hook)
	if n := bad.Load(); n > 0 {
		t.Errorf("%d deliveries had no or a wrong signature", n)
	}
}

func copyKeys(t *testing.T, from, to string) {
	t.Helper()
	b, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestDrill_lostAdminKey: the only admin key is lost. Somebody with the machine
// of one node gets another one, without a pause of any node.
func TestDrill_lostAdminKey(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook := s.Webhook()
	s.Subscribe("reports", hook.URL())
	load := s.Load("reports", ns...)
	out := mustCommand(t, ns[1], "cluster", "recover-admin", "--data-dir", ns[1].Dir)
	key := regexp.MustCompile(`blf_\S+`).FindString(out)
	for _, n := range ns {
		if out, ok := command(t, n, key, "cluster", "nodes"); !ok {
			t.Errorf("%s does not take the new key: %s", n.Name, out)
		}
	}
	c, err := client.New(client.Options{BaseURLs: []string{ns[0].URL()}, Key: model.NewSecret(key)})
	if err != nil {
		t.Fatal(err)
	}
	audit, err := c.Audit(t.Context(), model.DefaultAccount, client.Read{})
	if err != nil || !slices.ContainsFunc(audit.Results, func(r client.AuditRecord) bool { return r.Action == "key.create" && r.ActorFrom == "node n2" }) {
		t.Errorf("the audit log says %+v, %v", audit.Results, err)
	}
	load.Settled(hook)
}
