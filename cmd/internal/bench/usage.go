package bench

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const metricsTimeout = 3 * time.Second

// cluster finds the nodes to post to, and those whose metrics can be read.
func (b *bench) cluster(ctx context.Context, name string) (*subject, error) {
	s := &subject{bench: b, name: name, urls: []string{strings.TrimRight(b.URL, "/")}}
	nodes, err := b.Admin.Nodes(ctx)
	if err != nil && b.Spread {
		return nil, fmt.Errorf("--spread: %w", err)
	}
	scheme, _, _ := strings.Cut(b.URL, "://")
	var all []string
	for _, n := range nodes {
		if n.Live {
			all = append(all, scheme+"://"+n.APIAddress)
		}
	}
	if len(all) <= 1 {
		all = s.urls
	}
	if b.Spread {
		s.urls = all
	}
	if err := s.awaitSubscriptions(ctx); err != nil {
		return nil, err
	}
	s.metrics = b.watch(ctx, all, b.Key)
	return s, nil
}

// awaitSubscriptions reads from each node that gets posts: a read waits until the node has the subscriptions.
func (s *subject) awaitSubscriptions(ctx context.Context) error {
	for _, url := range s.urls {
		c, err := client.New(client.Options{BaseURLs: []string{url}, Key: s.Key, HTTPClient: s.http})
		if err == nil {
			_, err = c.Account(ctx, s.accounts[s.Accounts-1].id, client.Read{})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// watch returns clients of those processes that show their metrics.
func (b *bench) watch(ctx context.Context, urls []string, key model.Secret) (seen []*client.Client) {
	for _, url := range urls {
		c, err := client.New(client.Options{BaseURLs: []string{url}, Key: key, HTTPClient: b.http, AnyServer: true}) // the reference is no node
		if err == nil && usageOf(ctx, []*client.Client{c})[0].cpu >= 0 {
			seen = append(seen, c)
		}
	}
	return seen
}

// usage is what a process has used since it started.
type usage struct {
	cpu                                float64 // seconds; negative: unknown
	resident, heap, objects, allocated float64
	terms                              float64 // of all raft groups
}

func usageOf(ctx context.Context, processes []*client.Client) []usage {
	ctx, cancel := context.WithTimeout(ctx, metricsTimeout)
	defer cancel()
	all := make([]usage, len(processes))
	for i, c := range processes {
		u := &all[i]
		wanted := map[string]*float64{
			"process_cpu_seconds_total": &u.cpu, "process_resident_memory_bytes": &u.resident, "go_memstats_next_gc_bytes": &u.heap,
			"go_memstats_mallocs_total": &u.objects, "go_memstats_alloc_bytes_total": &u.allocated, "belfry_raft_term": &u.terms,
		}
		page, _ := c.Metrics(ctx) // a node may be killed during a run
		addUp(page, wanted)
		if !bytes.Contains(page, []byte("\nprocess_cpu_seconds_total ")) {
			u.cpu = -1
		}
	}
	return all
}

// addUp adds the numbers of a page of metrics, whatever their labels, or of a file in /proc.
func addUp(page []byte, wanted map[string]*float64) {
	for line := range strings.Lines(string(page)) {
		if fields := strings.Fields(line); len(fields) >= 2 {
			if name, _, _ := strings.Cut(fields[0], "{"); wanted[name] != nil {
				value, _ := strconv.ParseFloat(fields[1], 64)
				*wanted[name] += value
			}
		}
	}
}

// sample is what a subject has used and caused since it started.
type sample struct {
	processes                       []usage
	written, ownKiB                 float64 // by all processes on this machine; of the largest
	handshakes, resumed, unaccepted int64
}

func (s *subject) sample(ctx context.Context) sample {
	r := s.receiver
	all := sample{processes: usageOf(ctx, s.metrics), handshakes: r.handshakes.Load(), resumed: r.resumed.Load(), unaccepted: r.unaccepted.Load()}
	for _, pid := range s.Pids {
		var own float64
		for _, file := range []string{"io", "status"} {
			page, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)) // only Linux has it, and only for the same user
			addUp(page, map[string]*float64{"write_bytes:": &all.written, "RssAnon:": &own})
		}
		all.ownKiB = max(all.ownKiB, own)
	}
	return all
}

// use adds what was used for so many events, by the processes that ran throughout the round.
func (r *Round) use(before, after sample, counted int) {
	events := float64(max(1, counted))
	r.HandshakesPer100, r.ResumedPer100 = float64(after.handshakes-before.handshakes)*100/events, float64(after.resumed-before.resumed)*100/events
	r.DiskBytesPerEvent, r.OwnMiB = max(0, after.written-before.written)/events, after.ownKiB/(1<<10)
	r.Unaccepted = int(after.unaccepted - before.unaccepted)
	for i, a := range after.processes {
		if b := before.processes[i]; b.cpu >= 0 && a.cpu >= b.cpu {
			r.Processes++
			r.Elections = max(r.Elections, int(a.terms-b.terms))
			r.CPUSecondsPer1000 += (a.cpu - b.cpu) * 1000 / events
			r.AllocationsPerEvent += (a.objects - b.objects) / events
			r.AllocatedBytesPerEvent += (a.allocated - b.allocated) / events
			r.ResidentMiB, r.HeapMiB = max(r.ResidentMiB, a.resident/(1<<20)), max(r.HeapMiB, a.heap/(1<<20))
		}
	}
}
