//go:build chaos

package bench

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/fsm/job"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

var soakFor = flag.Duration("soak", 20*time.Minute, "how long the soak lasts; the limits take ten minutes to fill")

const (
	soakHosts                            = 500
	sampleEvery, searchEvery, eraseEvery = 5 * time.Second, 2 * time.Second, time.Minute
	// choreLag is how long ago the event was posted that a search or an erasure is for.
	choreLag = 20 * time.Second
)

// soakLimits are all reached in the first half. Five minutes of ids are enough for them to move to files.
var soakLimits = []string{
	"--attempt-log-bytes=8MiB", "--idempotency-window=5m", "--dead-letter-age=2m", "--max-account-backlog=200",
	"--memory-budget=4MiB", "--snapshot-threshold=64",
}

// logSegments are counted apart from the rest of the disk: each has 64 MiB, and one more or less is chance.
const logSegments = "log segments"

var soakFigures = [...]string{"MiB of memory", "goroutines", "descriptors", "MiB of other files", logSegments}

// soak is three nodes under the load of a fleet.
type soak struct {
	*subject

	t       *testing.T
	nodes   []*process.Node
	began   time.Time
	first   int // the number of its first event
	samples [3][len(soakFigures)][]float64

	searches, found int
	erasures        map[string]*client.Client // by id
}

// TestSoak is "make soak".
func TestSoak(t *testing.T) {
	load := UsualFleet(soakHosts).Load()
	c, o := open(t, 3, load, soakLimits...)
	o.Load, o.Duration = load, maxLeadIn
	var all run
	defer all.close()
	must(0, all.open(t.Context(), o.Options))
	must(0, all.warmUp(t.Context()))
	s := &soak{subject: all.subjects[0], t: t, nodes: c.Nodes(), began: time.Now(), first: all.subjects[0].next, erasures: map[string]*client.Client{}}

	ctx, cancel := context.WithTimeout(t.Context(), *soakFor)
	defer cancel()
	var chores sync.WaitGroup
	for every, chore := range map[time.Duration]func(){sampleEvery: s.observe, searchEvery: s.search, eraseEvery: s.erase} {
		chores.Go(func() {
			for job.Sleep(ctx, max(every, choreLag)); ctx.Err() == nil; job.Sleep(ctx, every) {
				chore()
			}
		})
	}
	var segments []string
	chores.Go(func() {
		job.Sleep(ctx, *soakFor/8)
		s.nodes[2].Kill()
		job.Sleep(ctx, sampleEvery)
		must(0, s.nodes[2].Start())
		job.Sleep(ctx, *soakFor*3/8)
		segments = segmentsOf(s.nodes...)
	})
	r := must(s.round(t.Context(), s.subject, plan{rate: load.Rate, length: *soakFor}))
	chores.Wait()

	fmt.Printf("%d events accepted, %d refused; %d lost, %d repeated; p50 %.0f ms, p99 %.0f ms; %d of %d searches found their event; %d erasures\n",
		r.Accepted, r.Refused, r.Lost, r.Repeated, r.Arrival.P50, r.Arrival.P99, s.found, s.searches, len(s.erasures))
	if r.Lost > 0 || len(c.Crashes()) > 0 || float64(r.Accepted) < 0.95*float64(load.Rate)*soakFor.Seconds() {
		t.Errorf("events were lost or too few accepted, or nodes crashed: %v; first refusal: %s", c.Crashes(), r.Refusal)
	}
	s.checkGrowth()
	s.checkTurnover(r.Accepted, segments)
	s.checkChores()
}

// observe samples the nodes, and prints a line every minute.
func (s *soak) observe() {
	line := fmt.Sprintf("%5.0f s", time.Since(s.began).Seconds())
	for i, n := range s.nodes {
		m, errMetrics := n.Metrics(s.t.Context())
		_, own, errMemory := n.Memory()
		if (errMetrics != nil || errMemory != nil) && time.Since(s.began) > *soakFor/2 {
			s.t.Errorf("%s cannot be measured: %v, %v", n.ID(), errMetrics, errMemory)
		}
		line += " | " + n.ID()
		for f, v := range [...]float64{float64(own >> 10), m.Sum("go_goroutines"), m.Sum("process_open_fds"), diskMiB(n.Dir()), float64(len(segmentsOf(n)))} {
			s.samples[i][f], line = append(s.samples[i][f], v), fmt.Sprintf("%s %5.0f", line, v)
		}
	}
	n := len(s.samples[0][0])
	if n == 1 {
		fmt.Println("of each node:", strings.Join(soakFigures[:], ", "))
	}
	if n%int(time.Minute/sampleEvery) == 1 {
		fmt.Println(line)
	}
}

// diskMiB counts blocks, because database files have holes. Files come and go meanwhile.
func diskMiB(dir string) (sum float64) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if st := (syscall.Stat_t{}); filepath.Ext(path) != ".wal" && syscall.Stat(path, &st) == nil {
			sum += float64(st.Blocks) * 512 / (1 << 20)
		}
		return nil
	})
	return sum
}

func segmentsOf(nodes ...*process.Node) (all []string) {
	for _, n := range nodes {
		all = append(all, must(filepath.Glob(filepath.Join(n.Dir(), "raft", "*", "*", "*.wal")))...)
	}
	return all
}

// recent returns the id of an event that was due choreLag ago, and its account.
func (s *soak) recent() (string, account) {
	n := s.first + int((time.Since(s.began)-choreLag).Seconds()*float64(s.Rate))
	return fmt.Sprint("e", n), s.accounts[s.traffic.host(n)]
}

// search looks for an event by its id, and for a phone number in all of its account.
func (s *soak) search() {
	id, a := s.recent()
	list, errID := a.client.SearchEvents(s.t.Context(), event.Filter{EventID: id}, client.Part{})
	_, errNumber := a.client.SearchEvents(s.t.Context(), event.Filter{Search: "+447700900123"}, client.Part{})
	s.searches++
	if errID == nil && errNumber == nil && len(list.Events) == 1 {
		s.found++
	}
}

// erase selects an event by its id or, every other time, all events of its account up to that one.
func (s *soak) erase() {
	id, a := s.recent()
	what := client.ErasureRequest{EventID: id}
	if len(s.erasures)%2 == 1 {
		what = client.ErasureRequest{Before: time.Now().Add(-choreLag)}
	}
	key := must(s.Admin.CreateKey(s.t.Context(), a.id, client.NewKey{Name: "eraser", Scopes: []model.Scope{model.ScopeEventsErase}}))
	c := must(client.New(client.Options{BaseURLs: []string{s.URL}, Key: key.Secret, HTTPClient: s.http, Retry: client.Retry{Attempts: setUpAttempts}}))
	s.erasures[must(c.Erase(s.t.Context(), what)).ErasureID] = c
}

func (s *soak) checkGrowth() {
	for i, n := range s.nodes {
		for f, name := range soakFigures {
			third, fourth, grows := growth(s.samples[i][f])
			grows = grows && (name != logSegments || fourth > third+1)
			fmt.Printf("%s: %.0f %s in the third quarter, %.0f in the fourth\n", n.ID(), third, name, fourth)
			if grows || third == 0 {
				s.t.Errorf("%s has gone from %.0f to %.0f %s", n.ID(), third, fourth, name)
			}
		}
	}
}

// checkTurnover fails if a limit was not reached, so that its bound was not put to the test.
// segments are the files of the event logs at half time.
func (s *soak) checkTurnover(accepted int, segments []string) {
	for _, n := range s.nodes {
		m := must(n.Metrics(s.t.Context()))
		history, ids, dead := m.Sum("belfry_attemptlog_window_seconds"), m.Sum("belfry_outbox_receipts"), m.Sum("belfry_outbox_dead_letters_forgotten_total")
		fmt.Printf("%s: %.0f s of history, %.0f event ids, %.0f dead letters removed\n", n.ID(), history, ids, dead)
		if history == 0 || history > soakFor.Seconds()/2 || ids == 0 || ids > float64(accepted)/2 || dead <= m.Sum("belfry_outbox_dead_letters") {
			s.t.Errorf("%s: history, event ids or dead letters have not turned over", n.ID())
		}
	}
	if len(segments) == 0 || slices.ContainsFunc(segmentsOf(s.nodes...), func(f string) bool { return slices.Contains(segments, f) }) {
		s.t.Errorf("the logs have not turned over: %v at half time, %v now", segments, segmentsOf(s.nodes...))
	}
}

// checkChores allows for the events that were refused while a node was down.
func (s *soak) checkChores() {
	if s.found*100 < s.searches*95 || s.found == 0 {
		s.t.Errorf("%d of %d searches found their event", s.found, s.searches)
	}
	erased := 0
	for id, c := range s.erasures {
		job := must(c.Erasure(s.t.Context(), id))
		erased += job.Events
		if job.State != client.ErasureDone && time.Since(job.CreatedAt) > 2*eraseEvery {
			s.t.Errorf("an erasure has not finished: %+v", job)
		}
	}
	if erased < max(1, len(s.erasures)) {
		s.t.Errorf("%d erasures have erased %d events", len(s.erasures), erased)
	}
}
