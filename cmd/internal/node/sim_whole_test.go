package node

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/cluster/clustertest"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport/memnet"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// testKey is the admin key of the simulated clusters.
const testKey = "test-admin-key-0123456789abcdef"

const (
	// simUsers is the host of all clients and webhooks. Addresses exist only in memory, and are
	// numbers so that no node asks a name server.
	simUsers       = "127.0.1.100"
	simWebhookAddr = simUsers + ":80"
	// simUserLatency is between a node and simUsers, in each direction.
	simUserLatency = time.Millisecond
)

func simAddr(id, port string) string { return "127.0.1." + strings.TrimPrefix(id, "n") + ":" + port }

// simWhole runs whole Nodes in a sim, as New and Start make them. Only their networks, their
// raft logs and their clocks are simulated; all other files are real.
type simWhole struct {
	s       *sim
	outside *memnet.Network // to clients and webhooks
	change  func(*config.Config)
	keyFile string
	stopped chan struct{} // closed by stop

	mu sync.Mutex
	// dirs has the folder of each node, with its data and its part of the archive. A crash gives
	// the node a copy, and leaves the old one to what is left of its process.
	dirs map[string]string
	free sync.Map // of int64 by node: the bytes that its disk has left, if that is nearly full
}

func newWholeSim(t *testing.T, nodes int, seed uint64, change func(*config.Config)) *sim {
	t.Helper()
	s := newSimWithoutCluster(t, nodes, seed)
	w := &simWhole{s: s, outside: memnet.New(seed), change: change, stopped: make(chan struct{}), keyFile: filepath.Join(t.TempDir(), "master.keys"), dirs: map[string]string{}}
	w.outside.Latency(simUserLatency, 0)
	if err := seal.WriteRing(w.keyFile, s.ring); err != nil {
		t.Fatal(err)
	}
	for _, id := range s.ids {
		w.dirs[id] = t.TempDir()
	}
	s.whole = w
	s.Cluster = clustertest.New(t, clustertest.Options{Nodes: nodes, Seed: seed, Logger: s.log, Program: w.run, Aborted: func(id string) {
		s.aborted(id)
		w.outside.Reset(id)
	}})
	s.Net.Latency(time.Millisecond, time.Millisecond)
	return s
}

func (w *simWhole) dir(id string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dirs[id]
}

func (w *simWhole) setDir(id, dir string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dirs[id] = dir
}

// archives are the folders that together are the archive.
func (w *simWhole) archives() (dirs []string) {
	for _, id := range w.s.ids {
		dirs = append(dirs, filepath.Join(w.dir(id), "archive"))
	}
	return dirs
}

func (w *simWhole) config(id string, bootstrap bool) config.Config {
	cfg, k := config.Default(), w.s.knobs
	cfg.NodeID, cfg.APIAddr, cfg.PeerAddr = id, simAddr(id, "8600"), simAddr(id, "8700")
	cfg.DataDir, cfg.HistoryArchive = filepath.Join(w.dir(id), "data"), filepath.Join(w.dir(id), "archive")
	cfg.RequireHTTPS = false // as --dev has it
	cfg.Dev, cfg.MasterKeyFile, cfg.AdminKey, cfg.Bootstrap = true, w.keyFile, model.NewSecret(testKey), bootstrap
	cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaseTTL, cfg.SnapshotThreshold = k.heartbeat, k.heartbeat, k.lease, int(k.threshold)
	cfg.ShutdownDelay, cfg.MinFreeDisk, cfg.DeliverySlots = 0, 0, 64
	for _, other := range w.s.ids {
		if other != id && !bootstrap {
			cfg.Join = append(cfg.Join, simAddr(other, "8700"))
		}
	}
	w.change(&cfg)
	return cfg
}

// run is the process of a node; see clustertest.Options.Program.
func (w *simWhole) run(ctx context.Context, given cluster.Options, opened func(*cluster.Node)) error {
	s, id := w.s, given.NodeID
	n, err := New(Options{Config: w.config(id, given.Bootstrap), Logger: given.Logger, Version: "test", FounderWait: given.FounderWait})
	if err != nil {
		return err
	}
	process, host := s.newNode(id, w.dir(id)), w.outside.Host(id)
	n.machine = machine{
		listen: func(_ context.Context, _, addr string) (net.Listener, error) { return host.Listen(addr) },
		dial:   func(ctx context.Context, _, addr string) (net.Conn, error) { return host.Dial(ctx, addr) },
		outbox: process.outboxHooks(),
		freeDisk: func() int64 {
			if free, ok := w.free.Load(id); ok {
				return free.(int64)
			}
			return 1 << 40
		},
		openCluster: func(ctx context.Context, o cluster.Options) (*cluster.Node, error) {
			o.Network, o.Stores, o.Incarnation, o.WallClock = given.Network, given.Stores, given.Incarnation, s.wallClock(id)
			for i := range o.Groups { // who was away for a while comes back through a snapshot
				o.Groups[i].TrailingLogs = s.knobs.trailing
			}
			c, err := cluster.Open(ctx, o)
			if err == nil {
				opened(c)
			}
			return c, err
		},
	}
	if err := n.Start(ctx); err != nil {
		return err
	}
	process.attempts = n.attempts
	process.serving.Store(true)
	select {
	case err = <-n.Done():
		if !process.down.Load() && !errors.Is(err, raftstore.ErrLogFailed) && !errors.Is(err, clustertest.ErrDisk) {
			s.t.Errorf("%s has ended by itself: %v", id, err)
		}
		process.kill()
	case <-w.stopped:
	case <-ctx.Done():
	}
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Hour)
	defer cancel()
	return errors.Join(err, n.Stop(stop))
}

// serving reports whether all nodes have started.
func (w *simWhole) serving() bool {
	return !slices.ContainsFunc(w.s.ids, func(id string) bool { return !w.s.node(id).serving.Load() })
}

// stop ends all nodes in order, as SIGTERM does.
func (w *simWhole) stop() {
	close(w.stopped)
	for _, id := range w.s.ids {
		if err := w.s.Ended(id); err != nil {
			w.s.t.Errorf("stop %s: %v", id, err)
		}
	}
}

// crash is kill -9: the node keeps what it has written, and nothing that it had in memory.
func (w *simWhole) crash(id string) {
	s := w.s
	s.t.Helper()
	synctest.Wait() // no write is under way
	left := s.t.TempDir()
	if err := os.CopyFS(left, os.DirFS(w.dir(id))); err != nil {
		s.t.Fatal(err)
	}
	w.setDir(id, left)
	s.node(id).kill() // first, so that it is not taken for one that ends by itself
	w.outside.Reset(id)
	w.outside.Join(id)
	s.Crash(id)
}

// wipe empties the data directory of a node that has crashed. The archive is elsewhere.
func (w *simWhole) wipe(id string) {
	if err := os.RemoveAll(filepath.Join(w.dir(id), "data")); err != nil {
		w.s.t.Fatal(err)
	}
}

// client reaches the API of the nodes.
func (w *simWhole) client() *http.Client {
	users := w.outside.Host(simUsers)
	t := &http.Transport{DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) { return users.Dial(ctx, addr) }, DisableCompression: true, MaxIdleConnsPerHost: 16}
	w.s.t.Cleanup(t.CloseIdleConnections)
	return &http.Client{Transport: t}
}

// call returns the answer of a node to a request that must succeed.
func (w *simWhole) call(node, method, path, body string) string {
	w.s.t.Helper()
	status, text := w.try(node, method, path, body)
	if status == 0 || status >= http.StatusMultipleChoices {
		w.s.t.Fatalf("%s %s: %s", method, path, text)
	}
	return text
}

// try returns the answer of a node, or the status 0 and why there is none.
func (w *simWhole) try(node, method, path, body string) (status int, text string) {
	req, _ := http.NewRequestWithContext(w.s.t.Context(), method, "http://"+simAddr(node, "8600")+path, strings.NewReader(body))
	req.Header = http.Header{"Authorization": {"App " + testKey}, "Content-Type": {"application/json"}}
	client := w.client()
	defer client.CloseIdleConnections()
	resp, err := client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, string(answer)
}

// serve answers at simWebhookAddr until the test ends.
func (w *simWhole) serve(webhooks http.Handler) {
	l, err := w.outside.Host(simUsers).Listen(simWebhookAddr)
	if err != nil {
		w.s.t.Fatal(err)
	}
	server := &http.Server{Handler: webhooks}
	go server.Serve(l)
	w.s.t.Cleanup(func() { server.Close() })
}

// grow raises the number of event groups, and returns while they are added.
func (w *simWhole) grow(via *http.Client, url string, count int) {
	c, err := client.New(client.Options{BaseURLs: []string{url}, Key: model.NewSecret(testKey), HTTPClient: via})
	if err != nil {
		w.s.t.Fatal(err)
	}
	w.s.Wait("the number of event groups is raised", func() bool {
		_, err := c.SetEventGroups(w.s.t.Context(), count)
		return err == nil
	})
}
