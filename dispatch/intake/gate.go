// Package intake keeps posts of events from taking the CPU time that deliveries and raft need.
//
// Goroutines have no priorities, so clients that post without waiting would get all the CPU
// they ask for. A [Gate] makes posts wait before they are parsed, and rejects those that wait
// too long. It has two rules:
//
//   - Rounds. A limited number of posts start per pass through the runtime's run queue. That
//     keeps the queue, in which raft waits too, short. With an idle processor a pass takes no
//     time.
//   - Debt, the number of deliveries accepted minus those finished. Once it reaches the burst
//     limit, the node accepts one delivery for each that it finishes, and slightly fewer until
//     the debt is down to a quarter. The debt is dropped when processors are idle or nothing
//     finishes: the deliveries are then waiting for something else, such as their receivers.
//
// Posts that wait take turns by account. One large post closes the gate for a while, so those of
// accounts that use little overtake. Meanwhile fewer of the others are in progress, because the
// overtaking posts and their deliveries wait for the same processors.
//
// INV intake-only-processors: a post waits only while the processors are busy, or for the few
// samples needed to detect that they are not.
package intake

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Limits of a Gate.
const (
	// Patience is how long a post may wait.
	Patience = 5 * time.Second
	// OverloadedPatience is Patience on an overloaded node.
	OverloadedPatience = time.Second
	// MaxWaiting is how many posts may wait. One account gets four fifths.
	MaxWaiting = 16_384
	// overloadedFor is how long a node counts as overloaded after a refusal.
	overloadedFor = 10 * time.Second

	// roundCost is what may start in a round on each processor: about 5 ms of work.
	roundCost = 128
	// burstDeliveries is the debt allowed for each processor: a few seconds of work.
	burstDeliveries = 8192
	// While posts wait for the debt, one outcome in repayEvery lowers what is allowed, down to
	// 1/standingPart. A backlog that stands only costs time, connections and writes of the outbox.
	repayEvery, standingPart = 8, 4

	// For overtakenFor after a post has overtaken, busy processors have only overtakenRounds in progress.
	overtakenFor, overtakenRounds = time.Second, 2

	// sampleEvery is how often the processors are looked at, from half of the allowed debt on.
	sampleEvery = 5 * time.Millisecond
	// idleSamples in a row with an idle processor drop the debt, and so do stalledSamples without an outcome.
	idleSamples, stalledSamples = 4, 100
)

// cost stands for the work of a post, and for its deliveries until they are known.
func cost(bytes int) int { return 1 + bytes>>10 }

// Options of New. Outcomes is required.
type Options struct {
	// Outcomes returns how many outcomes of deliveries this node has had so far. It must not block.
	Outcomes   func() uint64
	Registerer prometheus.Registerer // nil: none
}

// processors is what a Gate asks of the runtime.
type processors struct {
	count func() int
	busy  func() bool // goroutines wait for a processor
	pass  func()      // returns when those that waited have had their turn
}

func runtimeProcessors() processors {
	runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	return processors{
		count: func() int { return runtime.GOMAXPROCS(0) },
		busy: func() bool {
			metrics.Read(runnable)
			return runnable[0].Value.Uint64() > 0
		},
		pass: runtime.Gosched,
	}
}

// Gate admits posts. It is safe for concurrent use, and needs Run.
type Gate struct {
	outcomes func() uint64
	cpu      processors
	refused  prometheus.Counter
	wake     chan struct{}

	mu           sync.Mutex
	round, burst int // for all processors
	room         int // cost that may still start in this round
	inside       int // cost of the posts between Enter and Leave
	debt         int
	paid         uint64 // outcomes that debt accounts for
	repaid       int    // outcomes while posts waited for the debt
	repaidAt     time.Time
	queue        queue
	usage        usage
	overtakenAt  time.Time
	refusedAt    time.Time
	spare        bool // the last samples found a processor idle
	stopped      bool
}

// New returns an open Gate.
func New(o Options) *Gate { return newGate(o, runtimeProcessors()) }

func newGate(o Options, cpu processors) *Gate {
	g := &Gate{outcomes: o.Outcomes, cpu: cpu, wake: make(chan struct{}, 1), queue: queue{accounts: map[string]*account{}}}
	g.usage.of = map[string]int{}
	g.nextRound(cpu.count())
	with := promauto.With(o.Registerer)
	g.refused = with.NewCounter(prometheus.CounterOpts{
		Name: "belfry_intake_refused_total", Help: "Requests with events that were rejected because the processors of this node did not keep up.",
	})
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_intake_waiting_requests", Help: "Requests with events that wait for the processors of this node.",
	}, func() float64 {
		g.mu.Lock()
		defer g.mu.Unlock()
		return float64(g.queue.len)
	})
	with.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_intake_overloaded", Help: "1 if this node rejected events in the last 10 seconds because its processors did not keep up.",
	}, func() float64 {
		if g.Overloaded() {
			return 1
		}
		return 0
	})
	return g
}

// Overloaded reports whether a post was refused in the last 10 seconds.
func (g *Gate) Overloaded() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.overloaded()
}

func (g *Gate) overloaded() bool {
	return !g.refusedAt.IsZero() && time.Since(g.refusedAt) < overloadedFor
}

// Enter returns nil when a post with a body of this size may be parsed; Leave must follow. Otherwise
// the error has CodeLimit, or CodeUnavailable if ctx has ended.
func (g *Gate) Enter(ctx context.Context, account string, bytes int) error {
	g.mu.Lock()
	g.pay()
	overtakes := g.usage.overtakes(account, cost(bytes))
	if overtakes {
		g.overtakenAt = time.Now()
	}
	if overtakes || g.stopped || g.queue.len == 0 && g.open() {
		g.start(account, cost(bytes))
		g.mu.Unlock()
		return nil
	}
	w, patience := g.queue.add(account, cost(bytes)), Patience
	if w == nil {
		defer g.mu.Unlock()
		return g.refuse()
	}
	if g.overloaded() {
		patience = OverloadedPatience
	}
	g.signal()
	g.mu.Unlock()

	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-w.admitted:
		return nil
	case <-timer.C:
	case <-ctx.Done():
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case !g.queue.remove(w): // it was admitted meanwhile
		return nil
	case ctx.Err() != nil:
		return model.Errorf(model.CodeUnavailable, "the request ended before its events were processed").WithCause(ctx.Err())
	}
	return g.refuse()
}

// Leave ends a post that has entered with this account and size, and has made so many deliveries.
func (g *Gate) Leave(account string, bytes, deliveries int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inside -= cost(bytes)
	g.debt += deliveries
	g.usage.add(account, deliveries, g.burst)
	g.pay()
	// One post with a large fan-out must not close the gate for longer than the others can wait.
	g.debt = min(g.debt, g.allowed()+g.burst/2)
	if g.watched() {
		g.signal()
	}
}

func (g *Gate) refuse() error {
	g.refusedAt = time.Now()
	g.refused.Inc()
	e := model.Errorf(model.CodeLimit, "this server is receiving events faster than it can process them: send them again later, or to another server")
	e.RetryAfter = 1
	return e
}

// open reports whether a post may start. Posts in progress count as debt, or all that wait would
// start before the first has ended.
func (g *Gate) open() bool {
	return g.room > 0 && g.debt+min(g.inside, g.allowed()/2) < g.allowed() && (!g.crowded() || g.spare)
}

// crowded reports whether so much is in progress that busy processors would not commit more in
// time. Its outcome would be unknown, which is worse than a refusal. Beside posts that overtake,
// much less is too much.
func (g *Gate) crowded() bool {
	return g.inside >= g.burst/standingPart || g.inside >= overtakenRounds*g.round && time.Since(g.overtakenAt) < overtakenFor
}

func (g *Gate) allowed() int { return max(g.burst/standingPart, g.burst-g.repaid/repayEvery) }

// watched reports whether the debt, or what is in progress, may close the gate.
func (g *Gate) watched() bool { return g.debt >= g.allowed()/2 || g.crowded() }

func (g *Gate) start(account string, cost int) {
	g.usage.add(account, cost, g.burst)
	g.inside += cost
	if g.room -= cost; g.room <= g.round/2 || g.crowded() { // early, so that a few connections never wait
		g.signal()
	}
}

func (g *Gate) pay() {
	total := g.outcomes()
	n := int(total - g.paid) //nolint:gosec // the difference of two readings
	g.debt, g.paid = max(0, g.debt-n), total
	switch {
	case g.queue.len > 0 && g.watched():
		g.repaid, g.repaidAt = min(g.repaid+n, repayEvery*g.burst), time.Now()
	case g.repaid > 0 && time.Since(g.repaidAt) >= overloadedFor:
		g.repaid = 0
	}
}

func (g *Gate) signal() { job.Offer(g.wake, struct{}{}) }

func (g *Gate) nextRound(processors int) {
	g.round, g.burst = roundCost*processors, burstDeliveries*processors
	g.room = min(g.round, g.room+g.round)
}

// admit lets waiting posts start while there is room.
func (g *Gate) admit() {
	for g.pay(); g.queue.len > 0 && (g.stopped || g.open()); {
		w := g.queue.next()
		g.start(w.account.name, w.cost)
		close(w.admitted)
	}
}

// Run begins rounds and watches the debt until ctx ends. From then on no post waits. It returns nil.
func (g *Gate) Run(ctx context.Context) error {
	var idle, stalled int // samples in a row
	var sampled uint64    // outcomes at the last one
	for ctx.Err() == nil {
		g.cpu.pass()
		n := g.cpu.count()
		g.mu.Lock()
		g.nextRound(n)
		g.spare = idle >= idleSamples
		g.admit()
		watched, again := g.watched(), g.room <= g.round/2
		g.mu.Unlock()
		if !watched {
			idle, stalled = 0, 0
			if !again {
				select {
				case <-g.wake:
				case <-ctx.Done():
				}
			}
			continue
		}
		job.Sleep(ctx, sampleEvery)
		idle++
		if g.cpu.busy() {
			idle = 0
		}
		stalled++
		if g.outcomes() != sampled {
			stalled, sampled = 0, g.outcomes()
		}
		if idle >= idleSamples || stalled >= stalledSamples {
			g.mu.Lock()
			g.debt = 0
			g.mu.Unlock()
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.stopped = true
	g.admit()
	return nil
}
