//go:build chaos

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"example.com/belfry/chaos/process"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// trial is how to measure a cluster, and what takes turns with it, if anything does. Each subject
// has its own receiver, so that its retries do not count for another.
type trial struct {
	Options
	// Reference starts the reference.
	Reference func(context.Context, Webhooks) (*Processes, error)
	// Rival is a cluster on this machine that takes the place of the reference. Only its Admin,
	// Key, URL and Pids are read.
	Rival *Options
}

// Webhooks tells a reference where events go.
type Webhooks struct {
	All []string // get every post as it is
	// ByAccount get the payloads of their account. Their certificates come from Roots, in PEM form.
	ByAccount map[string]string
	Roots     []byte
}

// Processes are those of a running reference. The first takes the posts.
type Processes struct {
	URLs []string
	Pids []int
	Stop func()
}

// run is Run with the second subject.
func (o trial) run(ctx context.Context) (_ comparison, err error) {
	var r run
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.open(ctx, o.Options); err != nil {
		return comparison{}, err
	}
	second := r.subjects[0].Options // with the authority that open may have made
	if v := o.Rival; v != nil {
		second.Admin, second.Key, second.URL, second.Pids = v.Admin, v.Key, v.URL, v.Pids
		if err = r.addCluster(ctx, "rival", second, r.subjects[0].roots); err == nil {
			err = errors.Join(r.subjects[0].sendFromFollower(ctx), r.subjects[1].sendFromFollower(ctx))
		}
	} else if o.Reference != nil {
		err = r.addReference(ctx, second, o.Reference)
	}
	if err == nil {
		err = r.warmUp(ctx)
	}
	if err != nil {
		return comparison{}, err
	}
	if o.Highest {
		if err := searchInTurns(ctx, r.subjects); err != nil {
			return comparison{}, err
		}
		return compareSearches(o.Load, r.subjects), nil
	}
	if err := r.measure(ctx, o.Rounds); err != nil {
		return comparison{}, err
	}
	return compareRounds(o.Load, r.subjects), nil
}

func (r *run) addReference(ctx context.Context, o Options, start func(context.Context, Webhooks) (*Processes, error)) error {
	o.Key = model.Secret{}
	b, err := r.newBench(ctx, o)
	if err != nil {
		return fmt.Errorf("the reference: %w", err)
	}
	var w Webhooks
	if o.Fleet.Hosts > 0 {
		w.ByAccount, w.Roots = map[string]string{}, o.Authority.roots
		for i, url := range b.receiver.hosts {
			b.accounts[i].id = "reference-" + strconv.Itoa(i)
			w.ByAccount[b.accounts[i].id] = url
		}
		b.Patience = min(b.Patience, stepPatience) // it does not retry
	} else {
		for i := range o.FanOut {
			w.All = append(w.All, b.receiver.webhook(i))
		}
	}
	p, err := start(ctx, w)
	if err != nil {
		return fmt.Errorf("the reference: %w", err)
	}
	r.undo = append(r.undo, func() error { p.Stop(); return nil })
	b.Pids = p.Pids
	r.subjects = append(r.subjects, &subject{bench: b, name: "reference", urls: p.URLs[:1], metrics: b.watch(ctx, p.URLs, o.Key)})
	return nil
}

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

// referenceOn is trial.Reference for the plain reference (0), or for one that replicates its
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
