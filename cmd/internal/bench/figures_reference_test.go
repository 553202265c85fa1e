//go:build chaos

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"example.com/belfry/chaos/process"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/dispatchtest"
)

// roleEnv makes the test binary a process of a reference.
const roleEnv = "BENCH_REFERENCE"

type role struct {
	Dir, Addr string
	Groups    [][]string // addresses of the raft servers of each; none: a plain file
	Self      int
}

func TestMain(m *testing.M) {
	var r role
	if json.Unmarshal([]byte(os.Getenv(roleEnv)), &r) == nil {
		panic(r.serve())
	}
	m.Run()
	belfry.Close()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (r role) serve() error {
	var webhooks Webhooks
	must(0, json.NewDecoder(os.Stdin).Decode(&webhooks))
	l := must(net.Listen("tcp", r.Addr))
	var events *raft.Raft
	for _, servers := range r.Groups {
		events = r.bareRaft(servers)
	}
	fmt.Println("ready")
	if events == nil {
		return serveFromFile(context.Background(), l, r.Dir, webhooks)
	}
	return serveReference(context.Background(), l, webhooks, func(b []byte) error { return events.Apply(bytes.Clone(b), 0).Error() })
}

// bareRaft is a server with the log and the timeouts of a node, and no state. The first leads.
func (r role) bareRaft(servers []string) *raft.Raft {
	c := raft.DefaultConfig()
	c.LocalID, c.Logger, c.NoLegacyTelemetry, c.BatchApplyCh = raft.ServerID(servers[r.Self]), hclog.NewNullLogger(), true, true
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = cluster.DefaultHeartbeat, cluster.DefaultHeartbeat, cluster.DefaultHeartbeat
	c.CommitTimeout, c.SnapshotInterval = cluster.DefaultHeartbeat/2, time.Hour
	log := must(wal.Open(must(os.MkdirTemp(r.Dir, ""))))
	transport := must(raft.NewTCPTransportWithLogger(servers[r.Self], nil, 3, requestTimeout, c.Logger))
	server := must(raft.NewRaft(c, noState{}, must(raft.NewLogCache(16, log)), log, raft.NewDiscardSnapshotStore(), transport))
	if r.Self == 0 {
		var all raft.Configuration
		for _, s := range servers {
			all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(s), Address: raft.ServerAddress(s)})
		}
		must(0, server.BootstrapCluster(all).Error())
		<-server.LeaderCh()
	}
	return server
}

type noState struct{}

func (noState) Apply(*raft.Log) any                 { return nil }
func (noState) Snapshot() (raft.FSMSnapshot, error) { return nil, raft.ErrNothingNewToSnapshot }
func (noState) Restore(io.ReadCloser) error         { return nil }

// referenceOn is Options.Reference for the plain reference (0), or for one that replicates its
// file with bare raft to so many processes, beside an idle group as that of the configuration.
func referenceOn(t *testing.T, rafts int) func(context.Context, Webhooks) (*Processes, error) {
	t.Helper()
	return func(ctx context.Context, webhooks Webhooks) (*Processes, error) {
		n := max(1, rafts)
		addrs := make([]string, 3*n)
		for i := range addrs {
			addrs[i] = dispatchtest.ReserveAddress(t)
		}
		r, all := role{Dir: t.TempDir()}, &Processes{URLs: make([]string, n), Stop: func() {}}
		if rafts > 0 {
			r.Groups = [][]string{addrs[n : 2*n], addrs[2*n:]}
		}
		for r.Self = n - 1; r.Self >= 0; r.Self-- {
			r.Addr, all.URLs[r.Self] = addrs[r.Self], "http://"+addrs[r.Self]
			cmd := exec.Command(os.Args[0])
			cmd.Env = append(os.Environ(), roleEnv+"="+string(must(json.Marshal(r))))
			cmd.Stdin = bytes.NewReader(must(json.Marshal(webhooks)))
			p := must(process.Run(cmd, &process.Output{}))
			t.Cleanup(p.Kill)
			all.Pids = append(all.Pids, cmd.Process.Pid)
			if err := p.WaitFor(ctx, "ready"); err != nil {
				return nil, err
			}
		}
		return all, nil
	}
}
