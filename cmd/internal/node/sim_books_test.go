package node

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/chaos/books"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

const (
	// envSimRange names the seeds of TestSim_books, as in 1-200.
	envSimRange = "BELFRY_SIM_RANGE"

	booksRounds  = 3
	booksEditors = 2
	// The limits of the seeds that have any.
	booksBacklog, booksDeadLetters = 12, 12
	// longestHold of a fault is enough to be away from the log.
	longestHold = 12 * time.Second
	// booksPatience bounds a whole run, in virtual time.
	booksPatience = 5 * time.Minute
	// archiveDelay is how long a record may wait for the archive.
	archiveDelay = 65 * time.Second
	// shownFindings of a seed are shown.
	shownFindings = 100
)

// booksPlan is what a seed of TestSim_books decides of the cluster.
type booksPlan struct {
	nodes           int
	faults, limited bool
	groups          int
	waits           bool // for the archive; a stop has it written at once, which costs less
	editors         int
	idWindow        time.Duration // short enough for event ids to be reused, or 0
	losesAnswers    bool          // before the other faults
	kills           bool          // nodes that have just accepted an unmatched event, before the other faults
	noUnmatched     bool          // are kept
	// story takes the place of the seed's faults; it may be nil.
	story func(booksStory)
}

// Of every eight seeds one has neither faults nor limits, and one has only limits.
func newBooksPlan(seed uint64) booksPlan {
	p := booksPlan{nodes: 3, faults: seed%4 != 1, limited: seed%8 == 5 || seed%8 == 2, groups: 1, waits: seed%7 == 5}
	p.losesAnswers, p.kills = seed%4 == 3, seed%4 == 2
	if !testing.Short() && !p.limited {
		p.editors = booksEditors
	}
	if p.editors > 0 && seed%5 == 4 {
		p.idWindow = time.Minute
	}
	p.noUnmatched = p.editors > 0 && seed%24 == 17
	if seed%3 == 0 {
		p.groups = 3
	}
	if seed%10 == 0 {
		p.nodes = 5
	}
	return p
}

// TestSim_books: history, usage, archive and erasure of whole nodes agree with what clients and
// webhooks saw. The rules are those of chaos/books.
//
//test:long seed=(3|5|17|19|26|32)
func TestSim_books(t *testing.T) {
	t.Parallel()
	for _, seed := range booksSeeds(t, 1, 3, 5, 17, 19, 26, 32) { // 17 keeps no unmatched events; 19 reuses ids; 26 loses a disk; 32 needs the copies of history
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { checkBooks(t, seed, newBooksPlan(seed)) })
		})
	}
}

// booksSeeds is simSeeds, or those of envSimRange.
func booksSeeds(t *testing.T, usual ...uint64) []uint64 {
	t.Helper()
	seeds := simSeeds(t, usual...)
	if text := os.Getenv(envSimRange); text != "" {
		var first, last uint64
		if _, err := fmt.Sscanf(text, "%d-%d", &first, &last); err != nil {
			t.Fatalf("%s is not a range such as 1-200: %v", envSimRange, err)
		}
		for seeds = nil; first <= last; first++ {
			seeds = append(seeds, first)
		}
	}
	return seeds
}

func checkBooks(t *testing.T, seed uint64, plan booksPlan) {
	t.Helper()
	s := newWholeSim(t, plan.nodes, seed, func(c *config.Config) {
		if plan.limited {
			c.MaxAccountBacklog, c.MaxDeadLetters = booksBacklog, booksDeadLetters
		}
		if plan.noUnmatched {
			c.UnmatchedBytes = 0
		}
		c.IdempotencyWindow = cmp.Or(plan.idWindow, c.IdempotencyWindow)
		if plan.story != nil {
			c.MinFreeDisk = storyReserve
		}
	})
	if plan.story != nil {
		time.Sleep(time.Minute) // until then the history deletes nothing for its age
	}
	var urls []string
	for _, id := range s.ids {
		urls = append(urls, "http://"+simAddr(id, "8600"))
	}
	client := s.whole.client()
	loser := &answerLoser{RoundTripper: client.Transport, s: s}
	killer := &unmatchedKiller{RoundTripper: loser, s: s, hosts: make(chan string)}
	client.Timeout, client.Transport = 5*time.Second, killer
	checker := books.New(books.Options{
		Seed: seed, Nodes: func() []string { return urls }, Client: client, AdminKey: testKey, Webhooks: "http://" + simWebhookAddr,
		Pace: 400 * time.Millisecond, Transit: simUserLatency, Durable: time.Second, Limited: plan.limited, Log: trafficLog(t, s.log),
		Editors: plan.editors, IDWindow: plan.idWindow, NoUnmatched: plan.noUnmatched, MaxBacklog: booksBacklog, MaxDeadLetters: booksDeadLetters,
	})
	began := time.Now()
	s.whole.serve(checker)
	ctx, cancel := context.WithTimeout(t.Context(), booksPatience)
	defer cancel()
	defer func() {
		found, judged := checker.Findings()
		for _, f := range found[:min(len(found), shownFindings)] {
			t.Error(f)
		}
		t.Logf("%+v: %d findings in %d answers and %v", plan, len(found), judged, time.Since(began).Round(time.Second))
		if t.Failed() {
			t.Logf("what was done:\n%s\nrun it again with: %s=%d go test -count=1 -v -run '^%s$' ./cmd/internal/node", strings.Join(s.did, "\n"), envSimSeed, seed, t.Name())
		}
	}()
	if err := checker.SetUp(ctx); err != nil {
		t.Fatal(err)
	}
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		checker.Run(ctx, stop)
	}()
	rounds := booksSchedule(seed, s.ids)
	if plan.story != nil {
		rounds = nil
		plan.story(booksStory{s, checker})
	}
	if plan.losesAnswers {
		loser.inflict(checker)
	}
	if plan.kills {
		killer.inflict(checker)
	}
	for i, r := range rounds {
		time.Sleep(r.Before)
		if i == 1 && plan.groups > 1 {
			s.whole.grow(client, urls[0], plan.groups)
		}
		if !plan.faults {
			time.Sleep(8 * time.Second)
			continue
		}
		from, over := time.Since(began), checker.Fault(slices.ContainsFunc(r.Faults, cuts))
		s.inflict(r)
		for _, id := range s.ids {
			if at := s.wallClock(id)(); time.Until(at) <= time.Minute { // nodes do not follow a longer jump
				checker.ClockReached(at)
			}
		}
		s.heal()
		s.Wait("all nodes serve", func() bool { s.supervise(); return s.Voters(plan.nodes) && s.whole.serving() })
		over()
		s.did = append(s.did, fmt.Sprintf("%v to %v: %s", from.Round(time.Millisecond), time.Since(began).Round(time.Millisecond), r))
		time.Sleep(r.After + copiesDelay)
	}
	close(stop)
	<-stopped
	checker.Audit(ctx)
	if plan.waits {
		time.Sleep(archiveDelay)
	} else {
		s.whole.stop()
	}
	if err := checker.CheckArchive(s.whole.archives()...); err != nil {
		t.Fatal(err)
	}
}

// trafficLog returns the checker's log, whose file stays if the test fails. Goroutines take turns
// differently in each run, so the seed may not bring a finding back.
func trafficLog(t *testing.T, debug hclog.Logger) func(string) {
	t.Helper()
	if debug.IsDebug() {
		return func(line string) { debug.Debug(line) }
	}
	f, err := os.CreateTemp("", "belfry-books-*.log") //nolint:usetesting // it outlives a failed test
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		f.Close()
		if t.Failed() {
			t.Logf("all requests and answers are in %s", f.Name())
		} else if err := os.Remove(f.Name()); err != nil {
			t.Error(err)
		}
	})
	log := hclog.New(&hclog.LoggerOptions{Output: f})
	return func(line string) { log.Info(line) }
}

// answerLoser breaks the connection between a node and the leader of the events just after the node has
// passed on a post. The command is committed, and the node repeats it. Random faults rarely hit that moment.
type answerLoser struct {
	http.RoundTripper
	s      *sim
	leader atomic.Pointer[string] // nil: no answer is lost
}

func (l *answerLoser) inflict(checker *books.Checker) {
	const lasts = 6 * time.Second
	defer checker.Fault(true)()
	leader := l.s.WaitLeader(model.EventGroupName(0))
	l.s.did = append(l.s.did, fmt.Sprintf("for the first %v, answers of %s to posts are lost", lasts, leader))
	l.leader.Store(&leader)
	time.Sleep(lasts)
	l.leader.Store(nil)
	time.Sleep(time.Second) // for the connections to come back
}

func (l *answerLoser) RoundTrip(r *http.Request) (*http.Response, error) {
	// A hop between nodes takes 1 to 2 ms. The command needs one to arrive, and its answer three more.
	const passedOn = simUserLatency + 3*time.Millisecond
	if leader := l.leader.Load(); leader != nil && r.Method == http.MethodPost && r.URL.Path == "/events/1/events" {
		for _, id := range l.s.ids {
			if id != *leader && r.URL.Host == simAddr(id, "8600") {
				time.AfterFunc(passedOn, func() { l.s.Net.Break(id, *leader) })
			}
		}
	}
	return l.RoundTripper.RoundTrip(r)
}

// unmatchedKiller kills a node as its 202 for an unmatched event arrives. Random faults rarely come so soon.
type unmatchedKiller struct {
	http.RoundTripper
	s     *sim
	hosts chan string // that have given such a response while inflict waited for one
}

// inflict kills one such node, and then all nodes.
func (k *unmatchedKiller) inflict(checker *books.Checker) {
	const patience = 20 * time.Second
	s := k.s
	for _, all := range []bool{false, true} {
		var victims []string
		select {
		case host := <-k.hosts:
			victims = slices.DeleteFunc(slices.Clone(s.ids), func(id string) bool { return !all && simAddr(id, "8600") != host })
		case <-time.After(patience):
			s.t.Errorf("no unmatched event was accepted for %v", patience)
			return
		}
		over := checker.Fault(false)
		s.did = append(s.did, fmt.Sprintf("%v crash just after an unmatched event", victims))
		s.crashAll(victims)
		s.heal()
		s.Wait("all nodes serve", func() bool { return s.Voters(len(s.ids)) && s.whole.serving() })
		over()
		time.Sleep(copiesDelay)
	}
}

func (k *unmatchedKiller) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := k.RoundTripper.RoundTrip(r)
	if err != nil || resp.StatusCode != http.StatusAccepted || r.URL.Path != "/events/1/events" {
		return resp, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	var got struct {
		Events []struct {
			Status     string
			Deliveries int
		}
	}
	if json.Unmarshal(text, &got) == nil && len(got.Events) == 1 && got.Events[0].Status == "ACCEPTED" && got.Events[0].Deliveries == 0 {
		select {
		case k.hosts <- r.URL.Host:
		default:
		}
	}
	read := *resp
	read.Body = io.NopCloser(bytes.NewReader(text))
	return &read, nil
}

// copiesDelay lets a replaced node get its copies before the next fault.
const copiesDelay = 2 * time.Second

// booksSchedule is that of the seed, with a crash in one round: these are what history must survive.
func booksSchedule(seed uint64, ids []string) []simRound {
	rounds, rng := newSchedule(seed, ids, booksRounds), simRand(seed, "crash")
	names := []string{"loss of a disk", "loss of a disk", "crash of the leader of the events", "crashes one after another", "power failure"}
	for i := range rounds {
		rounds[i].Hold = min(rounds[i].Hold, longestHold)
	}
	rounds[1+rng.IntN(booksRounds-1)].Faults = []simFault{newFault(rng, names[rng.IntN(len(names))], ids)}
	return rounds
}

// cuts reports whether a fault may keep a running node from the others. Only crashes do not.
func cuts(f simFault) bool {
	return !strings.HasPrefix(f.Name, "crash") && f.Name != "power failure" && f.Name != "loss of a disk"
}
