package expr

import (
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// MaxWaiting is how many requests of one account may wait for a turn, for each purpose. Deliveries
// are limited by the slots of the dispatcher.
const MaxWaiting = 1024

// Processors is the part of a node's processors that expressions may use. It is safe for
// concurrent use. With the nil Processors nothing takes turns.
//
// INV expr-fair-processors: beyond their FreeSteps at most n Works run at a time, and the next
// turn goes to the waiting account that has had the least time.
type Processors struct {
	n        int
	seconds  prometheus.Counter
	waiting  prometheus.Gauge
	refusals prometheus.Counter

	mu       sync.Mutex
	running  int
	accounts []*claimant // in the order of their arrival
	byName   map[string]*claimant
	clock    time.Duration // what the account had used whose turn began last
}

// claimant is an account that waits, runs, or has had more time than those who do.
type claimant struct {
	name    string
	used    time.Duration
	running int
	waiting int
	queues  [purposes][]*Work
	next    Purpose
}

// NewProcessors lets expressions run on n processors at a time; 0: half of those of the
// process, and at least one. reg may be nil.
func NewProcessors(n int, reg prometheus.Registerer) *Processors {
	if n == 0 {
		n = max(1, runtime.GOMAXPROCS(0)/2)
	}
	with := promauto.With(reg)
	return &Processors{
		n: n, byName: map[string]*claimant{},
		seconds:  with.NewCounter(prometheus.CounterOpts{Name: "belfry_expression_seconds_total", Help: "Time that filters and transforms have run in turns."}),
		waiting:  with.NewGauge(prometheus.GaugeOpts{Name: "belfry_expression_waiting", Help: "Requests and deliveries whose expressions wait for a turn."}),
		refusals: with.NewCounter(prometheus.CounterOpts{Name: "belfry_expression_refusals_total", Help: "Requests refused and deliveries put back because their account is over its share of the processors."}),
	}
}

// join has w wait for a turn, unless too many do. If it has one, it stays ahead of its account's
// other Works: so each is finished before the next begins, and few hold memory.
func (p *Processors) join(w *Work) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := p.byName[w.account]
	if a == nil {
		a = &claimant{name: w.account}
		p.byName[a.name], p.accounts = a, append(p.accounts, a)
	}
	if a.waiting == 0 && a.running == 0 {
		a.used = max(a.used, p.clock) // a rest earns nothing
	}
	switch q := &a.queues[w.purpose]; {
	case !w.since.IsZero():
		p.charge(a, w)
		*q = slices.Insert(*q, 0, w)
	case len(*q) >= MaxWaiting && w.purpose != ForDelivery:
		return false
	default:
		*q = append(*q, w)
	}
	a.waiting++
	p.waiting.Inc()
	p.grant()
	return true
}

// leave ends the turn of w, or its wait for one.
func (p *Processors) leave(w *Work) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := p.byName[w.account]
	if a == nil {
		return
	}
	if len(w.granted) > 0 { // in the moment in which it gave up
		<-w.granted
		w.since = time.Now()
	}
	if !w.since.IsZero() {
		p.charge(a, w)
	} else if i := slices.Index(a.queues[w.purpose], w); i >= 0 {
		p.take(a, w.purpose, i)
	}
	p.grant()
}

func (p *Processors) charge(a *claimant, w *Work) {
	took := time.Since(w.since)
	w.since = time.Time{}
	a.used += took
	a.running--
	p.running--
	p.seconds.Add(took.Seconds())
}

func (p *Processors) take(a *claimant, purpose Purpose, i int) *Work {
	w := a.queues[purpose][i]
	a.queues[purpose] = slices.Delete(a.queues[purpose], i, i+1)
	a.waiting--
	p.waiting.Dec()
	return w
}

// grant hands out the free processors, and forgets the accounts that owe nothing to anybody.
func (p *Processors) grant() {
	for p.running < p.n {
		var first *claimant
		for _, a := range p.accounts {
			if a.waiting > 0 && (first == nil || a.used < first.used) {
				first = a
			}
		}
		if first == nil {
			break
		}
		for len(first.queues[first.next]) == 0 {
			first.next = (first.next + 1) % purposes
		}
		p.take(first, first.next, 0).granted <- struct{}{}
		first.next = (first.next + 1) % purposes
		first.running++
		p.running++
		p.clock = max(p.clock, first.used)
	}
	p.accounts = slices.DeleteFunc(p.accounts, func(a *claimant) bool {
		even := a.waiting == 0 && a.running == 0 && (a.used <= p.clock || p.running == 0)
		if even {
			delete(p.byName, a.name)
		}
		return even
	})
}
