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

	"example.com/belfry/fsm/job"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/drill"
	"example.com/belfry/chaos/process"
)

const (
	adminKey = "bench-admin-key-0123456789"
	// tolerance is how much worse than kept a figure may be.
	tolerance = 0.15
	// fleetTolerance is the same for the ratios of a fleet: each of two searches is 6 % coarse.
	fleetTolerance = 0.25
	// memoryTolerance is that of a fleet's memory, whose runs differ by a few percent.
	memoryTolerance = 0.06
	keptFile        = "testdata/figures.json"
	// baseline is release 0.4, with which the check compares the cases of one fast host and a fleet's latency.
	// Compared with the reference, these would follow the machine's speed and disk, whatever the build.
	baseline = "e97434b5"
	// fleetRuns is how often the check measures a fleet, each time with new processes. One slow second
	// in one step can lower a search's result by a fifth, and a process's memory depends on its start.
	fleetRuns = 3
	// latencyRounds is how many rounds each build gets to show a fleet's latency. If chance makes a p99 too
	// long in three rounds of ten, it does so in nine of twelve in one check of 600.
	latencyRounds = 12
)

var (
	belfry process.Builder
	update = flag.Bool("update", false, "write "+keptFile)
	binary = flag.String("binary", "", "measure this belfry, for example an older one")
	rival  = flag.String("rival", "", "a second belfry that takes turns in place of the reference")
	rounds = flag.Int("rounds", 10, "of 2 s")
)

// open starts nodes, and returns how to measure them. What l leaves out is as usual.
func open(t *testing.T, nodes int, l Load, flags ...string) (*process.Cluster, trial) {
	t.Helper()
	return openBinary(t, builtBinary(t), nodes, l, flags...)
}

// builtBinary returns -binary, or else builds this checkout.
func builtBinary(t *testing.T) string {
	t.Helper()
	if *binary == "" {
		*binary = must(belfry.Path(t.Context()))
	}
	return *binary
}

func openBinary(t *testing.T, binary string, nodes int, l Load, flags ...string) (*process.Cluster, trial) {
	t.Helper()
	c := must(process.Open(t.Context(), process.Options{Binary: binary, Dir: t.TempDir(), Nodes: nodes, AdminKey: adminKey, Direct: true, Flags: flags}))
	t.Cleanup(func() { c.Close() })
	for v, usual := range map[*int]int{&l.Connections: 64, &l.Batch: 1, &l.Payload: 1024, &l.Accounts: 1, &l.Destinations: 1, &l.FanOut: 1, &l.Bucket: 1, &l.Window: 200} {
		*v = cmp.Or(*v, usual)
	}
	o := trial{Options: optionsOf(l)}
	for _, n := range c.Nodes() {
		o.Pids = append(o.Pids, n.Pid())
	}
	o.URL, o.Key = c.Nodes()[0].URL(), client.Secret(adminKey)
	o.Admin = must(client.New(client.Options{BaseURLs: []string{o.URL}, Key: o.Key, Retry: client.Retry{Attempts: setUpAttempts}}))
	return c, o
}

// optionsOf returns how to measure l, without nodes.
func optionsOf(l Load) Options {
	return Options{Load: l, Spread: true, Listen: loopback + ":0", Duration: 2 * time.Second, Rounds: *rounds, Patience: time.Minute, Keep: true, Progress: func(string, ...any) {}}
}

// compare has the reference take turns with the nodes of o, or as many nodes of -rival.
func compare(t *testing.T, o *trial, nodes int, flags ...string) {
	t.Helper()
	if *rival == "" {
		o.Reference = referenceOn(t, 0)
		return
	}
	compareWith(t, o, *rival, nodes, flags...)
}

// compareWith has nodes of another build take turns with those of o.
func compareWith(t *testing.T, o *trial, build string, nodes int, flags ...string) {
	t.Helper()
	_, second := openBinary(t, build, nodes, o.Load, flags...)
	o.Rival = &second.Options
}

// other names what compare has chosen.
func other() string { return filepath.Base(cmp.Or(*rival, "reference")) }

func measure(t *testing.T, o trial) comparison {
	t.Helper()
	r, err := o.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	writeSteps(os.Stdout, "belfry", r.Belfry)
	if r.Reference != nil {
		writeSteps(os.Stdout, other(), r.Reference)
	}
	show := func(r *Result) string {
		if r.Unaccepted > 0 {
			fmt.Printf("%s: WARNING: the receiver was %d times out of descriptors\n", t.Name(), r.Unaccepted)
		}
		return fmt.Sprintf("%.0f/s, p99 %.1f ms, %.3f s per 1,000, heap %.0f MiB", r.DeliveredPerSecond, r.Arrival.P99, r.CPUSecondsPer1000, r.HeapMiB)
	}
	line := fmt.Sprintf("%s: %s, %d repeated, %d refused %s", t.Name(), show(r.Belfry), r.Belfry.Repeated, r.Belfry.Refused, r.Belfry.Refusal)
	if r.Reference != nil {
		line += fmt.Sprintf("| %s | ratio %.2f", show(r.Reference), r.Ratio)
	}
	fmt.Println(line)
	if r.Belfry.Lost > 0 {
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
	{"5 nodes, 64 connections", 5, Load{}},
}

// figures are kept in keptFile. Those of one fast host, and P50 and P99, are ratios to the baseline. The
// others of a fleet are ratios to the reference, except Allocations and Bytes. 0: not kept.
type figures struct {
	Ratio, Allocations, Bytes float64 `json:",omitempty"`
	CPU, Memory, Handshakes   float64 `json:",omitempty"`
	P50, P99                  float64 `json:",omitempty"`
}

func (f *figures) each() []*float64 {
	return []*float64{&f.Ratio, &f.Allocations, &f.Bytes, &f.CPU, &f.Memory, &f.Handshakes, &f.P50, &f.P99}
}

// check compares the figures of a case with those that are kept.
func check(t *testing.T, name string, got figures, ratioTolerance float64) {
	t.Helper()
	kept := map[string]figures{}
	must(0, json.Unmarshal(must(os.ReadFile(keptFile)), &kept))
	if *update {
		kept[name] = got
		must(0, os.WriteFile(keptFile, append(must(json.MarshalIndent(kept, "", "  ")), '\n'), 0o644))
	}
	want, ok := kept[name]
	t.Logf("%+v", got)
	above := func(got, want, tolerance float64) bool { return got > want*(1+tolerance) }
	if !ok || got.Ratio < want.Ratio*(1-ratioTolerance) || above(got.Allocations, want.Allocations, tolerance) || above(got.Bytes, want.Bytes, tolerance) ||
		above(got.CPU, want.CPU, ratioTolerance) || above(got.Memory, want.Memory, memoryTolerance) || above(got.Handshakes, want.Handshakes, ratioTolerance) ||
		above(got.P50, want.P50, ratioTolerance) || above(got.P99, want.P99, ratioTolerance) {
		t.Errorf("%+v is too much worse than %+v", got, want)
	}
}

// TestFigures_check is "make bench-check".
func TestFigures_check(t *testing.T) {
	if *rival != "" {
		t.Fatal("the kept figures are ratios to release 0.4 and to the reference: omit -rival")
	}
	hundredths := func(ratio float64) float64 { return math.Round(100*ratio) / 100 }
	t.Run("one fast host", func(t *testing.T) {
		released := drill.Release(t, baseline) // skips these cases where the repository has no history
		for _, c := range cases {
			t.Run(c.name, func(t *testing.T) {
				_, o := open(t, c.nodes, c.load)
				compareWith(t, &o, released, c.nodes)
				r := measure(t, o)
				check(t, c.name, figures{
					Ratio:       hundredths(r.Ratio),
					Allocations: hundredths(r.Belfry.AllocationsPerEvent / r.Reference.AllocationsPerEvent),
					Bytes:       hundredths(r.Belfry.AllocatedBytesPerEvent / r.Reference.AllocatedBytesPerEvent),
				}, tolerance)
			})
		}
	})
	const latency, steady, highest = "fleet, latency", "fleet, 1000 a second", "fleet, highest rate"
	t.Run(latency, func(t *testing.T) {
		released := drill.Release(t, baseline)
		o, flags := fleetNodes(t, 1, mixedFleet(1))
		compareWith(t, &o, released, 1, flags...)
		o.Rounds = latencyRounds
		p50, p99 := measure(t, o).latencyRatios()
		check(t, latency, figures{P50: hundredths(p50), P99: hundredths(p99)}, fleetTolerance)
	})
	t.Run(steady, func(t *testing.T) {
		check(t, steady, medianOfRuns(t, func(t *testing.T) figures {
			t.Helper()
			r := measure(t, openFleet(t, 1, mixedFleet(1), true))
			b, ref := r.Belfry, r.Reference
			got := figures{Ratio: hundredths(r.Ratio), Allocations: math.Round(b.AllocationsPerEvent), Bytes: math.Round(b.AllocatedBytesPerEvent)}
			got.CPU, got.Memory = hundredths(b.CPUSecondsPer1000/ref.CPUSecondsPer1000), hundredths(settledMiB(b)/max(1, settledMiB(ref)))
			got.Handshakes = hundredths(b.HandshakesPer100 / ref.HandshakesPer100)
			return got
		}), fleetTolerance)
	})
	t.Run(highest, func(t *testing.T) {
		check(t, highest, medianOfRuns(t, func(t *testing.T) figures {
			t.Helper()
			return figures{Ratio: hundredths(measure(t, searching(openFleet(t, 1, UsualFleet(*fleetHosts), true))).Ratio)}
		}), fleetTolerance)
	})
}

// settledMiB is the memory after the last round. The warm-up, which connects to every host, leaves a
// node larger by a varying amount, and it takes about two rounds to return those pages.
func settledMiB(r *Result) float64 { return r.Rounds[len(r.Rounds)-1].OwnMiB }

// medianOfRuns returns the median of each figure over fleetRuns runs.
func medianOfRuns(t *testing.T, run func(*testing.T) figures) (typical figures) {
	t.Helper()
	var runs [fleetRuns]figures
	for i := range runs {
		t.Run(strconv.Itoa(i), func(t *testing.T) { // its processes end before the next run
			runs[i] = run(t)
			t.Logf("%+v", runs[i])
		})
	}
	for n, f := range typical.each() {
		*f = median(fleetRuns, func(i int) float64 { return *runs[i].each()[n] })
	}
	return typical
}

// TestFigures_easy has the cases of the check by themselves, to compare them with -rival.
func TestFigures_easy(t *testing.T) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, o := open(t, c.nodes, c.load)
			compare(t, &o, c.nodes)
			r := measure(t, o)
			fmt.Printf("| %s | %.0f | %.0f (%s) | %.2f | %.1f ms | %.0f / %.0f µs |\n", c.name,
				r.Belfry.DeliveredPerSecond, r.Reference.DeliveredPerSecond, other(), r.Ratio, r.Belfry.Arrival.P99, cpuOf(&r.Belfry.Round), cpuOf(&r.Reference.Round))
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
		job.Sleep(t.Context(), idle)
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
				job.Sleep(t.Context(), 2*time.Second) // for the feature level
				must(0, o.Admin.Do(t.Context(), http.MethodPut, "/cluster/1/event-groups", map[string]int{"count": size[1]}, nil))
				job.Sleep(t.Context(), 20*time.Second) // for the leaders to spread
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
