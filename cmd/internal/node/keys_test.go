package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/keyring"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// keyFile writes a new master key file.
func keyFile(tb testing.TB) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "master.keys")
	if _, err := seal.CreateRing(path); err != nil {
		tb.Fatal(err)
	}
	return path
}

func copyFile(tb testing.TB, from, to string) {
	tb.Helper()
	b, err := os.ReadFile(from)
	if err == nil {
		err = os.WriteFile(to, b, 0o600)
	}
	if err != nil {
		tb.Fatal(err)
	}
}

func withKeys(path string) func(*config.Config) {
	return func(cfg *config.Config) { cfg.MasterKeyFile = path }
}

// startRefused starts a node that must end by itself, and returns why it did.
func startRefused(c *nodetest.Cluster, cfg config.Config) error {
	c.TB.Helper()
	nd, err := node.New(node.Options{Config: cfg, Logger: hclog.New(&hclog.LoggerOptions{Name: cfg.NodeID, Output: c.Log, Level: hclog.Debug}), Version: "test"})
	if err != nil {
		c.TB.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	if err := nd.Start(ctx); err != nil {
		return err
	}
	select {
	case err = <-nd.Done():
	case <-ctx.Done():
		c.TB.Errorf("%s runs", cfg.NodeID)
	}
	if nd.Keys().Ready(ctx) == nil {
		c.TB.Errorf("%s could have been ready", cfg.NodeID)
	}
	if err := nd.Stop(ctx); err != nil {
		c.TB.Errorf("stop %s: %v", cfg.NodeID, err)
	}
	return err
}

func wantMisfit(c *nodetest.Cluster, err error, file string) {
	c.TB.Helper()
	for _, want := range []string{"--master-key-file " + file, "belongs to another cluster", "give this node the master key file that the cluster uses"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			c.TB.Errorf("got %v, want %q", err, want)
		}
	}
}

func membersOf(c *nodetest.Cluster, tn *nodetest.Node) int {
	c.TB.Helper()
	var out struct{ Nodes []struct{} }
	if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/cluster/1/nodes", nil).Body, &out); err != nil {
		c.TB.Fatal(err)
	}
	return len(out.Nodes)
}

// INV node-keys-tried-first: a node with the master key file of another cluster does not enter,
// and its data directory is as good as before.
func TestKeys_wrongFileAtJoin(t *testing.T) {
	t.Parallel()
	right, wrong := keyFile(t), keyFile(t)
	c := nodetest.NewCluster(t, 1, withKeys(right))
	cfg := c.Nodes[0].Config
	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr = "n2", filepath.Join(c.Root, "n2"), "127.0.0.1:0", "127.0.0.1:0"
	cfg.Bootstrap, cfg.Join, cfg.MasterKeyFile = false, []string{c.Nodes[0].PeerAddr()}, wrong
	wantMisfit(c, startRefused(c, cfg), wrong)
	if n := membersOf(c, c.Nodes[0]); n != 1 {
		t.Errorf("the cluster has %d members", n)
	}
	cfg.MasterKeyFile = right
	c.Nodes = append(c.Nodes, c.Start(cfg))
	c.WaitVoters(2)
}

// A node does not join while no member can check its keys.
func TestKeys_wrongFileAtSilentMember(t *testing.T) {
	t.Parallel()
	right, wrong := keyFile(t), keyFile(t)
	c := nodetest.NewCluster(t, 1, withKeys(right))
	first := c.Nodes[0]
	var asked atomic.Int32
	first.Cluster().Handle(keyring.MethodSample, func(ctx context.Context, from string, body []byte) ([]byte, error) {
		if asked.Add(1) <= 3 { // at the node's start, and at its first tries to join
			return nil, model.Errorf(model.CodeUnavailable, "it is busy")
		}
		return first.Keys().SampleHandler()(ctx, from, body)
	})
	cfg := c.Nodes[0].Config
	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr = "n2", filepath.Join(c.Root, "n2"), "127.0.0.1:0", "127.0.0.1:0"
	cfg.Bootstrap, cfg.Join, cfg.MasterKeyFile = false, []string{c.Nodes[0].PeerAddr()}, wrong
	wantMisfit(c, startRefused(c, cfg), wrong)
	if n := membersOf(c, first); n != 1 {
		t.Errorf("the cluster has %d members, want the node not to have joined", n)
	}
}

// A member whose file was replaced by another cluster's does not start, nor one
// that was restored without the file of the old cluster.
func TestKeys_wrongFileAtStart(t *testing.T) {
	t.Parallel()
	right, wrong := keyFile(t), keyFile(t)
	c := nodetest.NewCluster(t, 1, withKeys(right))
	file := filepath.Join(t.TempDir(), "one.backup")
	if err := os.WriteFile(file, c.Must(c.Nodes[0], http.MethodGet, "/cluster/1/backup", nil).Body, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Stop(c.Nodes[0])
	cfg := c.Nodes[0].Config
	cfg.MasterKeyFile = wrong
	wantMisfit(c, startRefused(c, cfg), wrong)
	cfg.MasterKeyFile = right
	c.Nodes[0] = c.Start(cfg)
	c.WaitVoters(1)

	cfg.NodeID, cfg.DataDir, cfg.APIAddr, cfg.PeerAddr = "m1", filepath.Join(c.Root, "m1"), "127.0.0.1:0", dispatchtest.ReserveAddress(t)
	o := backup.RestoreOptions{Backup: file, NodeID: cfg.NodeID, DataDir: cfg.DataDir, PeerAddress: cfg.PeerAddr, MasterKeyFile: wrong}
	if _, err := datadir.Restore(o); err == nil || !strings.Contains(err.Error(), "--master-key-file "+wrong+" does not match the backup") {
		t.Errorf("restored with %v", err)
	} else if _, err := os.Stat(cfg.DataDir); !os.IsNotExist(err) {
		t.Errorf("the data directory was touched: %v", err)
	}
	o.MasterKeyFile = ""
	if _, err := datadir.Restore(o); err != nil {
		t.Fatal(err)
	}
	cfg.MasterKeyFile = wrong
	wantMisfit(c, startRefused(c, cfg), wrong)
	cfg.MasterKeyFile = ""
	if err := startRefused(c, cfg); err == nil || !strings.Contains(err.Error(), "put the master key file of the old cluster there") {
		t.Errorf("without a file in --dev: %v", err)
	}
	cfg.MasterKeyFile = right
	c.Nodes = append(c.Nodes, c.Start(cfg))
	c.Eventually("the restored node is ready", func() bool { return c.Do(c.Nodes[1], http.MethodGet, "/readyz", nil).Status == 200 })
}

func keyStatus(c *nodetest.Cluster, tn *nodetest.Node) client.MasterKeys {
	c.TB.Helper()
	var st client.MasterKeys
	if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/cluster/1/master-keys", nil).Body, &st); err != nil {
		c.TB.Fatal(err)
	}
	return st
}

// A rotation waits for the new key to be everywhere, and then the old one can go:
// secrets, sessions and nodes that start again do not need it.
func TestKeys_rotation(t *testing.T) {
	t.Parallel()
	first := keyFile(t)
	files := []string{first}
	c := nodetest.NewCluster(t, 2, func(cfg *config.Config) {
		cfg.MasterKeyFile = filepath.Join(t.TempDir(), "keys")
		copyFile(t, first, cfg.MasterKeyFile)
		files = append(files, cfg.MasterKeyFile)
	})
	files = files[1:]
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	for i := range 3 {
		c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": fmt.Sprint("a", i)})
	}
	bearer := func() string {
		t.Helper()
		id, _ := api.HashKey(nodetest.AdminKey)
		resp, err := nodetest.HTTPClient.Post("http://"+c.Nodes[0].APIAddr()+"/auth/1/oauth2/token", "application/x-www-form-urlencoded",
			strings.NewReader("grant_type=client_credentials&client_id="+id+"&client_secret="+nodetest.AdminKey))
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		var out struct {
			Token string `json:"access_token"`
		}
		if err := json.NewDecoder(resp.Body).Decode(&out); err != nil || out.Token == "" {
			t.Fatalf("status %d, %v", resp.StatusCode, err)
		}
		return "Bearer " + out.Token
	}
	before := bearer()
	works := func(token string) {
		t.Helper()
		for _, tn := range c.Nodes {
			if a, _ := c.Served(tn, http.MethodGet, "/cluster/1/nodes", nil, "Authorization", token); a.Status != 200 {
				t.Errorf("%s answers a token with %s", tn.Config.NodeID, a)
			}
		}
	}
	rotate := func() nodetest.Response {
		a, _ := c.Served(c.Nodes[1], http.MethodPost, "/cluster/1/master-keys/rotate", nil)
		return a
	}

	c.Eventually("the cluster is at the newest feature level", func() bool {
		level, err := c.Nodes[1].Store().FeatureLevel()
		return err == nil && level >= model.LevelTwo
	})
	const (
		ofProfile      = "/events/1/profiles/dlr-hook/signing-secret"
		ofAccount      = "/accounts/1/accounts/default/signing-secret"
		suppliedSecret = "whsec_canaryAAAAAAAAAAAAAAAAAAAAAAAAAA"
	)
	signing := c.SigningSecret(c.Nodes[0], ofProfile)
	c.Must(c.Nodes[0], http.MethodPost, ofAccount+"/rotate", fields{"secretKey": suppliedSecret})
	c.Must(c.Nodes[1], http.MethodPost, "/cluster/1/master-keys/rotate", nil) // there is no other key
	if st := keyStatus(c, c.Nodes[0]); st.InUse != 1 || len(st.Nodes) != 2 || st.Accounts[0] != (client.MasterKeyUse{Number: 1, Accounts: 4}) {
		t.Fatalf("before: %+v", st)
	}
	if _, err := seal.AddKey(files[0]); err != nil {
		t.Fatal(err)
	}
	if a := rotate(); a.Status != http.StatusConflict || !strings.Contains(string(a.Body), "node n2 lacks master key 2: give it the master key file of node n1") {
		t.Errorf("with one file changed: %s", a)
	}
	if _, err := seal.AddKey(files[1]); err != nil { // another key of the same number
		t.Fatal(err)
	}
	if a := rotate(); a.Status != http.StatusConflict || !strings.Contains(string(a.Body), "nodes n1 and n2 have different keys with the number 2") {
		t.Errorf("with two new keys: %s", a)
	}
	copyFile(t, files[0], files[1])
	c.Must(c.Nodes[1], http.MethodPost, "/cluster/1/master-keys/rotate", nil)
	c.Must(c.Nodes[0], http.MethodPost, "/cluster/1/master-keys/rotate", nil) // once more: nothing to do
	c.Eventually("all accounts are wrapped again", func() bool {
		st := keyStatus(c, c.Nodes[0])
		return st.InUse == 2 && len(st.Accounts) == 1 && st.Accounts[0] == client.MasterKeyUse{Number: 2, Accounts: 4}
	})
	works(before)
	works(bearer())

	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	kept := strings.Split(string(text), "\n")
	for i, line := range kept {
		if strings.HasPrefix(line, "1 ") {
			kept[i] = ""
		}
	}
	for i, f := range files {
		if err := os.WriteFile(f, []byte(strings.Join(kept, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Restart(i)
	}
	c.WaitVoters(2)
	works(before)
	works(bearer())
	if st := keyStatus(c, c.Nodes[0]); len(st.Nodes[0].Keys) != 1 || len(st.Nodes[1].Keys) != 1 {
		t.Errorf("after: %+v", st)
	}
	if c.SigningSecret(c.Nodes[1], ofProfile) != signing || c.SigningSecret(c.Nodes[1], ofAccount).Reveal() != suppliedSecret {
		t.Error("a derived or a supplied signing secret has changed")
	}
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if got := h.Next(t); !strings.Contains(string(got.Body), "m-1") {
		t.Errorf("arrived %s", got.Body)
	}
}

// A file without a key that is needed is not taken over, and the node says so.
func TestKeys_takenOutTooEarly(t *testing.T) {
	t.Parallel()
	file := keyFile(t)
	c := nodetest.NewCluster(t, 1, withKeys(file))
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if _, err := seal.CreateRing(file); err != nil {
		t.Fatal(err)
	}
	st := keyStatus(c, c.Nodes[0])
	if p := st.Nodes[0].Problem; !strings.Contains(p, "belongs to another cluster") {
		t.Errorf("the problem is %q", p)
	}
	if err := c.Nodes[0].Reload(t.Context()); err == nil || !strings.Contains(err.Error(), "belongs to another cluster") {
		t.Errorf("reloaded with %v", err)
	}
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "a"})
}

// damagedKey gives new accounts a data key that opens with no key of the ring.
type damagedKey struct {
	fsm.Sealer
	key model.Sealed
}

func (d damagedKey) NewDataKey(string) model.Sealed { return d.key }

// One account whose data key is damaged does not keep a node from serving others.
func TestKeys_damagedAccount(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	other, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	k := seal.NewSealer(other, func(string) (model.Sealed, bool) { return nil, false }).NewDataKey("bad")
	group := c.Nodes[0].Cluster().Group(datadir.GroupConfig)
	w := fsm.NewWriter(fsm.WriterOptions{Proposer: group, Sealer: damagedKey{c.Nodes[0].Keys().Sealer(), k}, Store: c.Nodes[0].Store(), Now: time.Now, CatchUp: group.Linearize})
	if _, err := w.CreateAccount(t.Context(), job.System, model.Account{ID: "bad"}); err != nil {
		t.Fatal(err)
	}
	c.Restart(0)
	if st := keyStatus(c, c.Nodes[0]); len(st.Damaged) != 1 || st.Damaged[0] != "bad" {
		t.Errorf("damaged are %q", st.Damaged)
	}
}
