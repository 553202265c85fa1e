package erasure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const number = "+385987650432"

// world is a cluster in virtual time: real configurations behind one log, and events in memory.
type world struct {
	t    *testing.T
	ring *seal.Ring

	mu    sync.Mutex
	log   []*raft.Log
	nodes map[string]*node
}

// node is a member, with its history and its replicas. world.mu guards it.
type node struct {
	*Service
	w      *world
	id     string
	store  *fsm.Store
	writer *fsm.Writer
	stop   func()

	cut, behind bool // it reaches no node; it gets no entries
	hung        bool // calls to it run out of time
	events      map[string]string
	gaps        []event.Gap
	hidden      int
	steps       []string
	fail        error
	slow        time.Duration // is the history of the account "large"
}

func inWorld(t *testing.T, test func(*world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ring, err := seal.NewRing()
		must(t, err)
		w := &world{t: t, ring: ring, nodes: map[string]*node{}}
		first := w.start("n1", nil)
		w.start("n2", nil)
		w.start("n3", nil)
		key := model.Key{Account: model.DefaultAccount, ID: "root", Hash: make([]byte, 32), Scopes: []model.Scope{model.ScopeAdminAccounts}}
		must(t, first.writer.Bootstrap(t.Context(), model.Actor{}, model.Account{ID: model.DefaultAccount}, key))
		must(t, first.writer.SetFeatureLevel(t.Context(), model.Actor{}, model.FeatureLevel))
		first.run(first.Leader.Run)
		synctest.Wait() // so that no first round sees only some of the test's jobs
		test(w)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start adds a node, or replaces the one with its id. set changes it before it runs.
func (w *world) start(id string, set func(*node)) *node {
	if old := w.node(id); old != nil {
		old.stop()
	}
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(w.t.TempDir(), "config.db"), NoSync: true})
	must(w.t, err)
	w.t.Cleanup(func() { must(w.t, store.Close()) })
	n := &node{w: w, id: id, store: store, events: map[string]string{}}
	none := func(context.Context) error { return nil }
	n.writer = fsm.NewWriter(fsm.WriterOptions{Proposer: w, Sealer: seal.NewSealer(w.ring, store.DataKey), Store: store, Now: time.Now, CatchUp: none})
	n.Service = New(Options{
		Jobs: erasureJobs{fsm.Erasures{Writer: n.writer}}, Account: store.Account, Cluster: n, Peers: n.peers, Caller: n, CatchUpEvents: none, KeysReady: none,
		Histories: []History{history{n}}, Replicas: replicas{n}, RemoveOldFiles: func() error { return nil }, Logger: hclog.NewNullLogger(),
	})
	w.change(func() {
		w.nodes[id] = n
		if set != nil {
			set(n)
		}
	})
	n.stop = n.run(n.Worker.Run)
	return n
}

func (n *node) run(part func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(n.w.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := part(ctx); err != nil {
			n.w.t.Error(err)
		}
	})
	stop = func() { cancel(); running.Wait() }
	n.w.t.Cleanup(stop)
	return stop
}

func (w *world) node(id string) (n *node) {
	w.change(func() { n = w.nodes[id] })
	return n
}

// change calls f under the lock, and replicates.
func (w *world) change(f func()) (answer any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	for _, n := range w.nodes {
		if rest := w.log[n.store.AppliedIndex():]; !n.cut && !n.behind && len(rest) > 0 {
			answer = n.store.ApplyBatch(rest)[len(rest)-1]
		}
	}
	return answer
}

func (w *world) Propose(_ context.Context, cmd []byte) (uint64, []byte, error) {
	answer := w.change(func() { w.log = append(w.log, &raft.Log{Index: uint64(len(w.log) + 1), Data: cmd}) })
	b, _ := answer.([]byte)
	err, _ := answer.(error)
	return 1, b, err
}

func (n *node) NodeID() string                                     { return n.id }
func (n *node) Now() time.Time                                     { return time.Now() }
func (n *node) Unchanging(_ context.Context, f func() error) error { return f() }

func (n *node) Fresh() (fresh bool) {
	n.w.change(func() { fresh = !n.cut && !n.behind })
	return fresh
}

func (n *node) peers() (all, live []string) {
	n.w.change(func() {
		all = without(slices.Sorted(maps.Keys(n.w.nodes)), []string{n.id})
		live = slices.DeleteFunc(slices.Clone(all), func(id string) bool { return n.w.nodes[id].cut })
	})
	return all, live
}

func (n *node) Call(ctx context.Context, id, method string, body []byte) ([]byte, error) {
	var to *node
	var hung bool
	n.w.change(func() {
		if to = n.w.nodes[id]; to != nil && (to.cut || n.cut) {
			to, hung = nil, to.hung
		}
	})
	if hung {
		<-ctx.Done()
	}
	if to == nil {
		return nil, errors.New("unreachable")
	}
	return to.Handlers()[method](ctx, n.id, body)
}

func (n *node) step(name string) (err error) {
	n.w.change(func() { n.steps, err = append(n.steps, name), n.fail })
	return err
}

// erasureJobs is the configuration's store of erasures, as a node passes it.
type erasureJobs struct{ fsm.Erasures }

func (j erasureJobs) State() (State, error) {
	state, err := j.Erasures.State()
	return State(state), err
}

func (j erasureJobs) Work(known time.Time) (Work, error) {
	w, err := j.Erasures.Work(known)
	return Work{State: State(w.ErasureState), Ahead: w.Ahead, Orders: w.Orders, New: w.New}, err
}

func (erasureJobs) LacksKey(err error) bool { return errors.Is(err, seal.ErrUnknownKey) }

type history struct{ n *node }

func (history) Accounts() []string                               { return []string{model.DefaultAccount, "former"} }
func (history) Erased(time.Time, map[string]time.Time) error     { return nil }
func (history) DropMissed(time.Time, map[string]time.Time) error { return nil }

func (h history) Hide(_ time.Time, xs []*event.Erasure) {
	h.n.w.change(func() { h.n.hidden = max(h.n.hidden, len(xs)) })
}

func (h history) each(xs []*event.Erasure, found func(int, event.Ref), erase bool) {
	var events map[string]string
	h.n.w.change(func() { events = maps.Clone(h.n.events) })
	for id, text := range events {
		e := &event.Event{Account: model.DefaultAccount, ID: id, Payload: []byte(text)}
		for _, x := range event.NewErasureSet(xs).Covering(e, time.Unix(1, 0)) {
			found(x, event.Ref{EventID: id})
			if erase {
				h.n.w.change(func() { delete(h.n.events, id) })
			}
		}
	}
}

func (h history) Gaps(string) []event.Gap { return h.n.gaps }

func (h history) CoveredBy(_ context.Context, xs []*event.Erasure, found func(int, event.Ref)) error {
	h.each(xs, found, false)
	return nil
}

func (h history) Erase(ctx context.Context, _ time.Time, xs []*event.Erasure, found func(int, event.Ref)) error {
	if xs[0].Account == "large" && !job.Sleep(ctx, h.n.slow) {
		return ctx.Err()
	}
	h.each(xs, found, true)
	return h.n.step("history")
}

type replicas struct{ n *node }

func (replicas) CoveredBy(context.Context, []*event.Erasure, func(int, event.Ref)) error {
	return nil
}

func (replicas) Forget(context.Context, string) error           { return nil }
func (replicas) Reach(context.Context, string, time.Time) error { return nil }
func (replicas) LogTime() time.Time                             { return time.Now().Add(time.Second) }

func (r replicas) CleanEvents(context.Context) error { return r.n.step("events") }

func (r replicas) CleanConfig(context.Context) error { return r.n.step("config") }

func (r replicas) Erase(context.Context, []*event.Erasure, func(int, event.Ref)) error {
	return r.n.step("outbox")
}

// hold puts events with the number on a node.
func (w *world) hold(id string, events ...string) {
	w.change(func() {
		for _, e := range events {
			w.nodes[id].events[e] = `{"to":"` + number + `"}`
		}
	})
}

func (w *world) erase(id string, d model.ErasureDraft) {
	w.t.Helper()
	d.Account = model.DefaultAccount
	_, err := w.node("n1").Start(w.t.Context(), model.Actor{}, id, d)
	must(w.t, err)
}

var search = model.ErasureDraft{Account: model.DefaultAccount, Search: model.NewSecret(number)}

// expect lets time pass, then checks the count of a job and whom it waits for; "": it is done.
func (w *world) expect(id string, events int, waitsFor string) model.Erasure {
	w.t.Helper()
	time.Sleep(10 * time.Second)
	x, err := w.node("n1").Get(model.DefaultAccount, id)
	must(w.t, err)
	members, err := w.node("n1").Progress()
	must(w.t, err)
	got := ""
	for _, p := range members {
		if x.WaitsFor(p) {
			got += p.Node + map[bool]string{true: " away"}[p.Away] + p.Problem
		}
	}
	if x.Events != events || got != waitsFor || x.FinishedAt.IsZero() != (waitsFor != "") {
		w.t.Errorf("job %s has %d events and waits for %q, want %d and %q: %+v", id, x.Events, got, events, waitsFor, x)
	}
	return x
}

func (w *world) did(id string, steps ...string) {
	w.t.Helper()
	w.change(func() {
		if n := w.nodes[id]; !slices.Equal(n.steps, steps) || len(n.events) > 0 {
			w.t.Errorf("%s did %v and has %v, want %v", id, n.steps, n.events, steps)
		}
	})
}

var allSteps = []string{"outbox", "history", "events", "events", "config"}

// INV erasure-clean-after-all, erasure-present-members.
func TestErasure_waitsForEveryMember(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		w.hold("n1", "a", "b")
		w.hold("n2", "b", "c")
		w.hold("n3", "c", "d")
		w.change(func() { w.nodes["n3"].cut = true })
		p, err := w.node("n1").Preview(t.Context(), search)
		if err != nil || p.Events != 3 || !slices.Equal(p.Unreachable, []string{"n3"}) || !p.Before.Equal(time.Now().Add(time.Second)) {
			t.Errorf("dry run: %+v, %v", p, err)
		}
		w.erase("x", search)
		w.expect("x", 3, "n3 away")
		w.did("n2", allSteps[:3]...)

		// The report of the node that is replaced counts for nothing.
		w.start("n2", func(n *node) { n.fail = errors.New("disk") })
		w.change(func() { w.nodes["n3"].cut = false })
		w.expect("x", 4, "n2cannot erase pending deliveries and dead letters: see its log")
		w.start("n4", nil)
		w.change(func() { delete(w.nodes, "n2") })
		w.expect("x", 4, "")
		for _, id := range []string{"n1", "n3", "n4"} {
			w.did(id, allSteps...)
		}
	})
}

// As many jobs as may run share each step.
//
//test:long
func TestErasure_manyTogether(t *testing.T) {
	inWorld(t, func(w *world) {
		for i := range model.MaxRunningErasures {
			w.hold("n2", fmt.Sprint(i))
			w.erase(fmt.Sprint(i), model.ErasureDraft{EventID: fmt.Sprint(i)})
		}
		w.expect("0", 1, "")
		w.expect(fmt.Sprint(model.MaxRunningErasures-1), 1, "")
		w.did("n2", allSteps...)
	})
}

// INV erasure-accounts-apart.
func TestErasure_smallOvertakesLarge(t *testing.T) {
	inWorld(t, func(w *world) {
		t, n := w.t, w.node("n1")
		w.start("n2", func(n *node) { n.slow = 2 * time.Minute })
		_, err := n.writer.CreateAccount(t.Context(), model.Actor{}, model.Account{ID: "large"})
		must(t, err)
		_, err = n.Start(t.Context(), model.Actor{}, "x", model.ErasureDraft{Account: "large"})
		must(t, err)
		w.hold("n2", "a", "b")
		w.erase("small", search)
		w.expect("small", 2, "")
		w.hold("n2", "c")
		w.erase("next", search)
		w.expect("next", 1, "")
		var proposals int
		w.change(func() { proposals = len(w.log) })
		time.Sleep(time.Minute)
		if x, err := n.Get("large", "x"); err != nil || x.Erased || len(w.log) != proposals {
			t.Errorf("the large job: %+v, %v, with %d proposals while nothing changed", x, err, len(w.log)-proposals)
		}
		time.Sleep(time.Minute)
		if work, err := n.Work(never); err != nil || work.Unfinished+len(work.Ahead) > 0 || !work.Erased.Equal(work.Newest) {
			t.Errorf("in the end: %+v, %v", work, err)
		}
	})
}

// INV erasure-in-effect-when-applied: also on a node whose worker does not run.
func TestWorker_Selects(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.node("n2")
		n.stop()
		selects := func(when, account string, want bool) {
			w.t.Helper()
			e := &event.Event{Account: account, ID: "dropped", Payload: []byte(`{"to":"` + number + `"}`)}
			if got, err := n.Worker.Selects(e, time.Unix(1, 0)); got != want || err != nil {
				w.t.Errorf("%s: %v, %v", when, got, err)
			}
		}
		selects("before", model.DefaultAccount, false)
		w.erase("x", search)
		selects("at once", model.DefaultAccount, true)
		selects("of another account", "other", false)
		n.run(n.Worker.Run)
		w.expect("x", 1, "")
		selects("when it is done", model.DefaultAccount, false)
	})
}

// While a term cannot be decrypted, the node does not guess about its account, and goes on with the others.
func TestWorker_Selects_lockedTerm(t *testing.T) {
	inWorld(t, func(w *world) {
		t, own := w.t, w.ring
		other, err := seal.NewRing()
		must(t, err)
		w.ring = other
		n := w.start("n2", func(n *node) {
			n.Gate.o.KeysReady = func(context.Context) error { return errors.New("it may have the wrong keys") }
		})
		w.erase("x", search)
		for account, unsure := range map[string]bool{model.DefaultAccount: true, "other": false} {
			if got, err := n.Worker.Selects(&event.Event{Account: account}, time.Unix(1, 0)); got || (err != nil) != unsure {
				t.Errorf("%s: %v, %v", account, got, err)
			}
		}
		w.expect("x", 0, "n2cannot decrypt search terms: see its log")
		if n.Serves(t.Context()) == nil {
			t.Error("it serves")
		}
		w.ring = own
		w.start("n2", nil)
		w.expect("x", 0, "")
	})
}

func TestErasure_unreadableTermHoldsUpNoOther(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		cmd, err := fsm.Encode(fsm.StartErasure{Header: fsm.Header{At: time.Now()}, Erasure: model.Erasure{
			Account: model.DefaultAccount, Of: model.DefaultAccount, ID: "damaged", Kind: model.ErasureOfSearch, Search: model.Sealed("x"), Before: time.Now(),
		}})
		must(t, err)
		w.hold("n2", "a", "b")
		_, _, err = w.Propose(t.Context(), cmd)
		must(t, err)
		w.erase("x", model.ErasureDraft{EventID: "a"})
		if !w.expect("damaged", 0, "").Unreadable || w.expect("x", 1, "").Unreadable {
			t.Error("the wrong job has failed")
		}
	})
}

func TestWorker_deletedAccountsAndRetention(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		n := w.node("n1")
		time.Sleep(retentionEvery + time.Minute)
		w.did("n2")
		_, err := n.writer.CreateAccount(t.Context(), model.Actor{}, model.Account{ID: "a", PayloadRetention: new(int64)})
		must(t, err)
		time.Sleep(retentionEvery + time.Minute)
		w.did("n2", "events", "events")
		w.start("n2", nil)
		time.Sleep(time.Minute)
		w.did("n2", "events")
		_, err = n.writer.UpdateAccount(t.Context(), model.Actor{}, "a", model.AccountPatch{PayloadRetention: model.Null[int64]()})
		must(t, err)
		time.Sleep(retentionEvery + time.Minute)
		w.did("n2", "events", "events")
		must(t, n.writer.DeleteAccount(t.Context(), model.Actor{}, "a"))
		time.Sleep(time.Minute)
		p, err := n.List(model.DefaultAccount, 0, 10)
		if err != nil || p.Total != 2 || p.Items[0].Of != "former" || p.Items[0].FinishedAt.IsZero() {
			t.Errorf("jobs: %+v, %v", p, err)
		}
	})
}

// INV erasure-hidden-before-served.
func TestGate(t *testing.T) {
	inWorld(t, func(w *world) {
		t := w.t
		serves := func(when string, n *node, want bool) {
			t.Helper()
			_, peer := n.Guard(n.Handlers())[methodNewest](t.Context(), "n1", []byte("{}"))
			if err := n.Serves(t.Context()); (err == nil) != want || (peer == nil) != want {
				t.Errorf("%s: %v, for peers %v", when, err, peer)
			}
		}
		time.Sleep(time.Second)
		n := w.node("n3")
		w.change(func() { n.cut = true })
		serves("it has lost the quorum", n, true)
		n = w.start("n3", func(n *node) { n.cut = true })
		serves("it starts alone", n, false)
		time.Sleep(aloneFor)
		serves("it stays alone", n, true)
		n = w.start("n3", func(n *node) { n.behind = true })
		serves("a quorum knows of no erasure", n, true)
		w.erase("x", search)
		serves("a peer knows of one", n, false)
		w.change(func() { n.cut = true })
		serves("that peer is gone", n, false)
		n.stop()
		w.change(func() { n.cut, n.behind = false, false })
		serves("it has caught up", n, true)
		if n.hidden != 1 {
			t.Error("it serves without hiding")
		}
	})
}

func TestGate_peerHangs(t *testing.T) {
	inWorld(t, func(w *world) {
		n, other := w.start("n3", func(n *node) { n.behind = true }), w.node("n2")
		serves := func(when string, want bool, wait time.Duration) {
			began := time.Now()
			if err := n.Serves(w.t.Context()); (err == nil) != want || time.Since(began) != wait {
				w.t.Errorf("%s: %v after %v", when, err, time.Since(began))
			}
		}
		w.change(func() { other.cut, other.hung = true, true })
		var callers sync.WaitGroup
		for range 10 {
			callers.Go(func() { serves("all wait together", true, askTimeout) })
		}
		callers.Wait()
		serves("it is not waited for again", true, 0)
		w.erase("x", search)
		serves("the other peer is still asked", false, 0)
		time.Sleep(askTimeout)
		serves("it gets another chance", false, askTimeout)
	})
}

func TestTally(t *testing.T) {
	t.Parallel()
	for _, n := range []int{0, 1, maxExact, maxExact + 1, 5 * maxExact} {
		var a, b tally
		for i := range n * 2 / 3 {
			a.add(event.Ref{EventID: fmt.Sprint(i)})
		}
		for i := n / 3; i < n; i++ {
			b.add(event.Ref{EventID: fmt.Sprint(i)})
		}
		a.merge(b.encode())
		got := a.outcome()
		if off := math.Abs(float64(got.Events - n)); got.Estimated != (n > maxExact) || off > float64(n)/100 || off > 0 && !got.Estimated || len(a.hashes) > maxExact+1 {
			t.Errorf("%d events: %+v", n, got)
		}
	}
}

// The counts of more jobs than one command takes must not be overtaken by their progress.
func TestCollector_holdsBack(t *testing.T) {
	t.Parallel()
	c := &collector{sums: map[int64]*sum{}, unsaved: map[int64]bool{}}
	for ms := range int64(fsm.MaxErasureStep + 1) {
		c.sums[ms+1], c.unsaved[ms+1] = &sum{}, true
	}
	members := []model.ErasureProgress{{Erased: time.Now()}}
	if out := c.outcomes(members); len(out) != fsm.MaxErasureStep || members[0].Erased.UnixMilli() != fsm.MaxErasureStep {
		t.Errorf("%d outcomes, %+v", len(out), members)
	}
}
