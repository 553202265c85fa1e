package node_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

// failedStart returns the error with which a node refuses to start.
func failedStart(t *testing.T, cfg config.Config) error {
	t.Helper()
	n, err := node.New(node.Options{Config: cfg, FounderWait: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	if err = n.Start(t.Context()); err == nil {
		t.Fatal(errors.Join(errors.New("the node has started"), n.Stop(t.Context())))
	}
	return err
}

// INV node-first-key-is-kept: a start that cannot write the file leaves no valid key behind, so the next makes one.
func TestStart_firstKeyFile(t *testing.T) {
	t.Parallel()
	c, cfg := nodetest.NewCluster(t, 0), config.Default()
	cfg.NodeID, cfg.DataDir, cfg.Dev, cfg.Bootstrap, cfg.ShutdownDelay = "n1", t.TempDir(), true, true, 0
	cfg.APIAddr, cfg.PeerAddr = "127.0.0.1:0", "127.0.0.1:0"
	if err := os.MkdirAll(filepath.Join(cfg.FirstKeyFile(), "in-the-way"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := failedStart(t, cfg); !strings.Contains(err.Error(), "write the first admin key") {
		t.Fatal(err)
	}
	if err := errors.Join(os.RemoveAll(cfg.FirstKeyFile()), os.WriteFile(cfg.FirstKeyFile(), []byte("never valid"), 0o644)); err != nil {
		t.Fatal(err)
	}
	n := c.Start(cfg)
	defer c.Stop(n)
	key, made := n.BootstrapKey()
	text, err := os.ReadFile(cfg.FirstKeyFile())
	if st, statErr := os.Stat(cfg.FirstKeyFile()); !made || errors.Join(err, statErr) != nil || string(text) != key+"\n" || st.Mode().Perm() != 0o600 {
		t.Errorf("a key was made: %t; its file: %v, %v, %v", made, st, err, statErr)
	}
}

// A member of a larger cluster starts with --bootstrap only if it also has --join.
func TestStart_bootstrapLeftOn(t *testing.T) {
	t.Parallel()
	files := peerFiles(t)
	production := func(cfg *config.Config) {
		cfg.Dev, cfg.MasterKeyFile = false, files.masterKey
		cfg.PeerTLSCert, cfg.PeerTLSKey, cfg.PeerTLSCA = files.cert, files.key, files.ca
	}
	nodetest.NewCluster(t, 1, production).Restart(0)
	nodetest.NewCluster(t, 2).Restart(0) // --dev

	c := nodetest.NewCluster(t, 2, production)
	c.Stop(c.Nodes[0])
	err := failedStart(t, c.Nodes[0].Config)
	if _, ofSettings := errors.AsType[config.ValidationErrors](err); !ofSettings || !strings.Contains(err.Error(), "remove --bootstrap") {
		t.Fatal(err)
	}
	c.Nodes[0].Config.Join = []string{c.Nodes[1].PeerAddr()}
	c.Restart(0)
	c.Nodes[0].Config.Bootstrap, c.Nodes[0].Config.Join = false, nil
	c.Restart(0)
}
