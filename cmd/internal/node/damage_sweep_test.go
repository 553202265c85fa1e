package node_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/keyring"
)

// whatIsStored is what the databases of a node say.
type whatIsStored struct {
	configIndex, outboxIndex uint64
	config, outbox           [32]byte
}

// openAll opens the stores of a data directory as a start does.
func openAll(t *testing.T, tn *nodetest.Node) (is whatIsStored, err error) {
	t.Helper()
	nd, err := node.New(node.Options{Config: tn.Config, FounderWait: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if cerr := nd.Stop(ctx); cerr != nil {
			t.Errorf("close: %v", cerr)
		}
	}()
	keys, err := keyring.LoadFile(node.KeyFileOptions(tn.Config))
	if err != nil {
		t.Fatal(err)
	}
	if err := datadir.Opened(tn.Config.DataDir, func() error { return nd.OpenStores(keys) }); err != nil {
		return is, err
	}
	is.configIndex, is.outboxIndex = nd.Store().AppliedIndex(), nd.Outboxes().Store(0).AppliedIndex()
	if _, is.config, err = nd.Store().DigestAt(context.Background()); err != nil {
		t.Errorf("digest of the config: %v", err)
	}
	if _, is.outbox, err = nd.Outboxes().Store(0).DigestAt(context.Background()); err != nil {
		t.Errorf("digest of the outbox: %v", err)
	}
	return is, nil
}

// writeReleasedHistory puts the history file of a node of release 0.1 at path.
func writeReleasedHistory(t *testing.T, path string) {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(releasedNode(t, releasedFolder), "attempts.db"))
	if err == nil {
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// One bit, wherever it is, and a file that was cut off anywhere, change nothing
// that a node knows, or it does not start and says which file it is and what to
// do. INV fsm-file-intact, outbox-rows-checksummed,
// history-damaged-file-unopened.
//
//test:long
func TestOpenStores_damaged(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	tn := c.Nodes[0]
	url := "http://" + dispatchtest.ReserveAddress(t)
	for i := range 3 {
		c.Subscribe(tn, "SMS", fmt.Sprint("s", i), fmt.Sprint(url, "/", i), "DELIVERY")
	}
	for i := range 20 {
		c.Must(tn, http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("e", i)))
	}
	c.Stop(tn)
	want, err := openAll(t, tn)
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(9, 9))
	for _, name := range []string{"config.db", "outbox.db", "attempts.db", "raft/config/raft.db", "raft/events-0/raft.db", "raft/events-0/wal/wal-meta.db"} {
		path := filepath.Join(tn.Config.DataDir, filepath.FromSlash(name))
		if name == "attempts.db" {
			writeReleasedHistory(t, path)
		}
		good, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		refused := 0
		try := func(what string, content []byte, older bool) {
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			broken := boltfile.Check(path) != nil
			is, err := openAll(t, tn)
			aside, gerr := filepath.Glob(path + ".corrupt-*")
			if gerr != nil || broken && err == nil && len(aside) != 1 { // INV history-damaged-file-unopened
				t.Errorf("%s: bbolt was given the file (%v)", what, gerr)
			}
			for _, p := range aside {
				if err := os.Remove(p); err != nil {
					t.Fatal(err)
				}
			}
			switch {
			case err != nil:
				refused++
				if !strings.Contains(err.Error(), tn.Config.DataDir) || !strings.Contains(err.Error(), "move the data directory aside") {
					t.Errorf("%s: the error does not say what to do: %v", what, err)
				}
			// With one of its two meta pages bbolt shows the transaction before, and
			// raft's log has the rest.
			case is != want && (!older || is.configIndex > want.configIndex || is.outboxIndex > want.outboxIndex ||
				is.configIndex == want.configIndex && is.config != want.config || is.outboxIndex == want.outboxIndex && is.outbox != want.outbox):
				t.Errorf("%s: what is stored is another thing: %+v, want %+v", what, is, want)
			}
		}
		used := positions(good, rng, 60)
		for _, at := range used {
			b := bytes.Clone(good)
			b[at] ^= 1 << rng.IntN(8)
			try(fmt.Sprintf("byte %d of %s", at, name), b, at < 2*pageSizeOf(t, good))
		}
		for range 8 {
			keep := used[rng.IntN(len(used))]
			try(fmt.Sprintf("%s cut to %d", name, keep), good[:keep], false)
		}
		t.Logf("%s: %d of %d damages were refused", name, refused, len(used)+8)
		if err := os.WriteFile(path, good, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// positions picks n bytes among those that hold something: of each page the
// first ones, where bbolt has its own, and any.
func positions(b []byte, rng *rand.Rand, n int) []int {
	page := os.Getpagesize()
	var out []int
	for len(out) < n {
		from := page * rng.IntN(len(b)/page)
		span := page
		if rng.IntN(2) == 0 {
			span = 64
		}
		at := from + rng.IntN(span)
		if len(bytes.TrimRight(b[at:from+page], "\x00")) > 0 {
			out = append(out, at)
		}
	}
	return out
}

// pageSizeOf is how large the pages of a bbolt file are.
func pageSizeOf(t *testing.T, b []byte) int {
	t.Helper()
	m, ok := boltfile.ReadMeta(bytes.NewReader(b))
	if !ok {
		t.Fatal("this is no bbolt file")
	}
	return int(m.PageSize)
}
