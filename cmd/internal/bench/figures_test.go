//go:build chaos

package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
)

const (
	adminKey = "bench-admin-key-0123456789"
	// tolerance is how much worse than kept a figure may be.
	tolerance = 0.15
	keptFile  = "testdata/figures.json"
)

var (
	belfry process.Builder
	update = flag.Bool("update", false, "write "+keptFile)
	binary = flag.String("binary", "", "measure this belfry, for example an older one")
	rounds = flag.Int("rounds", 10, "of 2 s")
)

// open starts nodes, and returns how to measure them. What l leaves out is as usual.
func open(t *testing.T, nodes int, l Load, flags ...string) (*process.Cluster, Options) {
	t.Helper()
	if *binary == "" {
		*binary = must(belfry.Path(t.Context()))
	}
	c := must(process.Open(t.Context(), process.Options{Binary: *binary, Dir: t.TempDir(), Nodes: nodes, AdminKey: adminKey, Direct: true, Flags: flags}))
	t.Cleanup(func() { c.Close() })
	for v, usual := range map[*int]int{&l.Connections: 64, &l.Batch: 1, &l.Payload: 1024, &l.Accounts: 1, &l.Destinations: 1, &l.FanOut: 1, &l.Bucket: 1, &l.Window: 200} {
		*v = cmp.Or(*v, usual)
	}
	url, key := c.Nodes()[0].URL(), client.Secret(adminKey)
	return c, Options{
		Load: l, URL: url, Key: key, Admin: must(client.New(client.Options{BaseURLs: []string{url}, Key: key, Retry: client.Retry{Attempts: setUpAttempts}})),
		Spread: true, Listen: "127.0.0.1:0", Duration: 2 * time.Second, Rounds: *rounds, Patience: time.Minute, Keep: true, Progress: func(string, ...any) {},
	}
}

func measure(t *testing.T, o Options) *Report {
	t.Helper()
	r, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	show := func(r *Result) string {
		return fmt.Sprintf("%.0f/s, p99 %.1f ms, %.3f s per 1,000, heap %.0f MiB", r.DeliveredPerSecond, r.Arrival.P99, r.CPUSecondsPer1000, r.HeapMiB)
	}
	line := fmt.Sprintf("%s: %s, %d repeated, %d refused %s", t.Name(), show(r.Belfry), r.Belfry.Repeated, r.Belfry.Refused, r.Belfry.Refusal)
	if r.Reference != nil {
		line += fmt.Sprintf("| %s | ratio %.2f", show(r.Reference), r.Ratio)
	}
	if fmt.Println(line); r.Belfry.Lost > 0 {
		t.Errorf("%d deliveries were lost", r.Belfry.Lost)
	}
	return r
}

var cases = []struct {
	name  string
	nodes int
	load  Load
}{
	{"1 node, 1 connection", 1, Load{Connections: 1}},
	{"1 node, 16 connections", 1, Load{Connections: 16}},
	{"1 node, 64 connections", 1, Load{}},
	{"1 node, 10 destinations", 1, Load{Connections: 16, Destinations: 10, FanOut: 10}},
	{"3 nodes, 1 connection", 3, Load{Connections: 1}},
	{"3 nodes, 16 connections", 3, Load{Connections: 16}},
	{"3 nodes, 64 connections", 3, Load{}},
	{"3 nodes, 200 a second", 3, Load{Connections: 15, Rate: 200}},
}

// TestFigures_check is "make bench-check".
func TestFigures_check(t *testing.T) {
	type figures struct{ Ratio, Allocations, Bytes float64 }
	kept := map[string]figures{}
	must(0, json.Unmarshal(must(os.ReadFile(keptFile)), &kept))
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, o := open(t, c.nodes, c.load)
			o.Reference = referenceOn(t, 0)
			r := measure(t, o)
			got := figures{math.Round(100*r.Ratio) / 100, math.Round(r.Belfry.AllocationsPerEvent), math.Round(r.Belfry.AllocatedBytesPerEvent)}
			if *update {
				kept[c.name] = got
				must(0, os.WriteFile(keptFile, append(must(json.MarshalIndent(kept, "", "  ")), '\n'), 0o644))
			}
			if want := kept[c.name]; got.Ratio < want.Ratio*(1-tolerance) || got.Allocations > want.Allocations*(1+tolerance) || got.Bytes > want.Bytes*(1+tolerance) {
				t.Errorf("%+v is more than %.0f %% worse than %+v", got, 100*tolerance, want)
			}
		})
	}
}

// TestFigures_bareRaft shows how much of the distance to the reference is replication.
func TestFigures_bareRaft(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, o := open(t, c.nodes, c.load)
			o.Reference = referenceOn(t, c.nodes)
			measure(t, o)
		})
	}
	t.Run("idle", func(t *testing.T) {
		const idle = 30 * time.Second
		c, o := open(t, 3, Load{})
		urls := must(referenceOn(t, 3)(t.Context(), Webhooks{})).URLs
		for _, n := range c.Nodes() {
			urls = append(urls, n.URL())
		}
		all := (&bench{http: &http.Client{}}).watch(t.Context(), urls, o.Key)
		before := usageOf(t.Context(), all)
		pause(t.Context(), idle)
		var percent []float64
		for i, u := range usageOf(t.Context(), all) {
			percent = append(percent, 100*(u.cpu-before[i].cpu)/idle.Seconds())
		}
		fmt.Printf("%s: %.1f %% of a core | %.1f\n", t.Name(), percent[3:], percent[:3])
	})
}

func TestFigures_growth(t *testing.T) {
	for _, d := range []struct {
		name  string
		sizes []int
		load  func(n int) (nodes int, l Load)
	}{
		{"pending", []int{1e3, 1e4, 1e5, 1e6, 1e7}, func(n int) (int, Load) { return 1, Load{Pending: n, Payload: 100} }},
		{"subscriptions", []int{1e3, 1e4, 1e5, 1e6}, func(n int) (int, Load) { return 1, Load{Subscriptions: n - 1} }},
		{"accounts", []int{1, 100, 1e3, 1e4, 1e5}, func(n int) (int, Load) { return 1, Load{Accounts: n} }},
		{"destinations", []int{1, 100, 1e3, 1e4, 1e5}, func(n int) (int, Load) { return 1, Load{Destinations: n} }},
		{"payload", []int{100, 1 << 10, 10 << 10, 100 << 10, 256 << 10}, func(n int) (int, Load) { return 1, Load{Payload: n} }},
		{"nodes", []int{1, 3, 5}, func(n int) (int, Load) { return n, Load{Accounts: 64} }},
		{"batch", []int{1, 3}, func(n int) (int, Load) { return n, Load{Accounts: 16, Connections: 15, Batch: 100, Bucket: 100} }},
	} {
		for _, n := range d.sizes {
			t.Run(fmt.Sprint(d.name, "=", n), func(t *testing.T) {
				nodes, l := d.load(n)
				_, o := open(t, nodes, l, "--max-backlog=20000000", "--max-account-backlog=20000000", "--account-event-rate=1000000", "--max-event-bytes=512KiB")
				began := time.Now()
				o.Reference = func(ctx context.Context, webhooks Webhooks) (*Processes, error) {
					fmt.Printf("set up in %.1f s; ", time.Since(began).Seconds())
					return referenceOn(t, 0)(ctx, webhooks)
				}
				measure(t, o)
			})
		}
	}
}

// TestFigures_groups gives each node a share of the processors, as if it had a slow
// machine of its own. It needs root.
func TestFigures_groups(t *testing.T) {
	for _, batch := range []int{1, 100} {
		for _, size := range [][2]int{{1, 1}, {3, 1}, {3, 2}, {3, 4}} {
			t.Run(fmt.Sprintf("batch=%d,nodes=%d,groups=%d", batch, size[0], size[1]), func(t *testing.T) {
				c, o := open(t, size[0], Load{Accounts: 64, Connections: max(24, 384/batch), Batch: batch, Bucket: batch})
				pause(t.Context(), 2*time.Second) // for the feature level
				must(0, o.Admin.Do(t.Context(), http.MethodPut, "/cluster/1/event-groups", map[string]int{"count": size[1]}, nil))
				pause(t.Context(), 20*time.Second) // for the leaders to spread
				for _, n := range c.Nodes() {
					limit(t, n)
				}
				measure(t, o)
			})
		}
	}
}

// limit puts a node into a control group with 0.4 processors.
func limit(t *testing.T, n *process.Node) {
	t.Helper()
	root, files := "/sys/fs/cgroup", [][2]string{{"cpu.max", "8000 20000"}}
	if _, err := os.Stat(root + "/cpu/cpu.cfs_quota_us"); err == nil { // version 1
		root, files = root+"/cpu", [][2]string{{"cpu.cfs_period_us", "20000"}, {"cpu.cfs_quota_us", "8000"}}
	}
	dir := must(os.MkdirTemp(root, "belfry-bench-")) //nolint:usetesting // the directory is the control group
	t.Cleanup(func() {
		n.Kill()
		os.Remove(dir)
	})
	for _, f := range append(files, [2]string{"cgroup.procs", strconv.Itoa(n.Pid())}) {
		must(0, os.WriteFile(filepath.Join(dir, f[0]), []byte(f[1]), 0))
	}
}
