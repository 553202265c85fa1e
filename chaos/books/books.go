// Package books checks belfry's bookkeeping: event history, usage, archive and erasure.
//
// [New] returns a [Checker]. Its simulated customers use the public API, and a model of the
// traffic that they and their webhooks saw judges every answer. The same code runs in the
// simulation and against real processes. See DESIGN.md.
package books

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

// Options of New.
type Options struct {
	Seed uint64
	// Nodes returns the URLs of the nodes. It is asked before each request.
	Nodes func() []string
	// Client makes the requests. Its timeout ends those to a node that hangs.
	Client   *http.Client
	AdminKey string
	// Webhooks is the URL at which the nodes reach the Checker as an http.Handler.
	Webhooks string
	// Pace is the mean pause between two operations of a customer.
	Pace time.Duration
	// Transit is the longest time from the start of a request to its arrival at a webhook.
	Transit time.Duration
	// Durable is the time after which a record outlives any one fault.
	Durable time.Duration
	// Limited says that the limits of the backlog and of dead letters are within reach.
	Limited bool
	// MaxBacklog and MaxDeadLetters are the nodes' --max-account-backlog and --max-dead-letters, if Limited is set.
	MaxBacklog, MaxDeadLetters int
	// Editors is how many customers keep changing their configuration, and how many more watch
	// their notices. Their models know no limits, so there are none if Limited is set.
	Editors int
	// IDWindow is the nodes' idempotency window, if Audit is to wait for it and reuse event ids.
	IDWindow time.Duration
	// NoUnmatched says that the nodes keep no unmatched events. Only editors and watchers work then.
	NoUnmatched bool
	// Log gets a line for each answer and each request to a webhook. It may be nil.
	Log func(line string)
}

// Finding is a disagreement between belfry and the model.
type Finding struct {
	Rule    Rule
	Seed    uint64
	When    time.Time
	At      time.Duration // When, since New
	Subject string        // an event, or else an account
	What    string
}

// String names the seed, the event and what disagreed.
func (f Finding) String() string {
	return fmt.Sprintf("seed %d at %v: %s: %s: %s", f.Seed, f.At.Round(time.Millisecond), f.Rule, f.Subject, f.What)
}

// Rule is a promise of belfry.
type Rule string

// The rules that a Finding can break.
const (
	Kept       Rule = "kept"       // a delivery that got 202 arrives, or waits to be recovered
	Refused    Rule = "refused"    // limits refuse the account that exceeds its share, and say why
	Found      Rule = "found"      // an event and its deliveries are found, or the answer says that it is incomplete
	OneEnd     Rule = "one-end"    // a delivery is pending or has one end, which what happened explains
	Agree      Rule = "agree"      // nodes, look-ups, lists and dead letters say the same
	Counted    Rule = "counted"    // usage counts each event and each end once
	Archived   Rule = "archived"   // the archive has each end once
	Resent     Rule = "resent"     // a resend or catch-up sends what it selects, or says what it skipped
	Incomplete Rule = "incomplete" // no answer is incomplete without a fault
	Erased     Rule = "erased"     // an erased event is neither shown nor sent
	Whole      Rule = "whole"      // every other event has its payload
	Served     Rule = "served"     // valid requests are served, and jobs end
	Routed     Rule = "routed"     // an event goes to the endpoints whose subscriptions win it, and to no other
	Foretold   Rule = "foretold"   // a preview, count or dry run says what the operation then does
	Fresh      Rule = "fresh"      // an endpoint that is made again starts empty
	Told       Rule = "told"       // the customer, the platform and health agree on when an endpoint fails
)

// customers is how many accounts a Checker uses.
const customers = 4

// Checker is the customers, their webhooks and the model. Call SetUp, Run, Audit and
// CheckArchive in this order; Fault and Findings at any time.
type Checker struct {
	o         Options
	world     *world
	customers []*customer
	actors    map[string]actor // by name
	platform  *tenant          // nil without editors
	mux       *http.ServeMux
}

// actor works during the faults, and audits after them.
type actor interface {
	run(ctx context.Context, stop <-chan struct{}) error
	close(ctx context.Context) error
}

// New makes a Checker. It sends nothing yet.
func New(o Options) *Checker {
	c := &Checker{o: o, world: &world{seed: o.Seed, began: time.Now(), limited: o.Limited, transit: o.Transit, durable: o.Durable}, mux: http.NewServeMux()}
	c.actors = map[string]actor{}
	for i := 0; i < customers && !o.NoUnmatched; i++ {
		cu := newCustomer(&c.o, c.world, i)
		c.customers, c.actors[cu.name] = append(c.customers, cu), cu
		c.mux.Handle("POST /"+cu.name+"/{profile}", cu.webhooks)
	}
	if o.Editors > 0 || o.Limited {
		c.addTenants()
	}
	return c
}

// addTenants adds the actors whose webhooks are in the inbox.
func (c *Checker) addTenants() {
	webhooks, stream := newInbox(c.o.Log), uint64(3*customers) // the streams before it are the customers'
	c.mux.Handle("POST "+inboxPath+"{path...}", webhooks)
	next := func() *tenant {
		stream++
		return &tenant{client: client{o: &c.o, rng: rand.New(rand.NewPCG(c.o.Seed, stream))}, world: c.world, inbox: webhooks} //nolint:gosec // must be repeatable
	}
	if !c.o.Limited {
		c.platform = next()
		for i := range c.o.Editors {
			e, w := &editor{tenant: *next(), name: fmt.Sprintf("edits-%c", 'a'+i)}, &watcher{tenant: *next(), account: fmt.Sprintf("watches-%c", 'a'+i)}
			c.actors[e.name], c.actors[w.account] = e, w
		}
	}
	f := &forwarder{tenant: *next(), account: "forwards"}
	c.actors[f.account] = f
	if c.o.Limited {
		h := &hoarder{tenant: *next(), account: "hoards"}
		c.actors[h.account] = h
	}
}

// ServeHTTP is the webhooks.
func (c *Checker) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.mux.ServeHTTP(w, r) }

// SetUp makes the accounts and their subscriptions.
func (c *Checker) SetUp(ctx context.Context) error {
	for _, cu := range c.customers {
		if err := cu.setUp(ctx); err != nil {
			return err
		}
	}
	if c.platform == nil {
		return nil
	}
	return c.platform.open(ctx, platform)
}

// Run has the customers work until stop is closed. Each then finishes its operation, for which it
// may need a cluster without faults, unless ctx ends.
func (c *Checker) Run(ctx context.Context, stop <-chan struct{}) {
	c.each(func(a actor) error { return a.run(ctx, stop) })
}

// Fault says that a fault begins; cuts, that it may keep a running node from hearing of an erasure.
// Call over when it is undone and all nodes have caught up.
func (c *Checker) Fault(cuts bool) (over func()) {
	s := c.world.begin(cuts, time.Now())
	return func() { c.world.end(s, time.Now()) }
}

// ClockReached says that the clock of a node has shown a time. If that is ahead, belfry may date events and
// resent deliveries with it until the other clocks get there.
func (c *Checker) ClockReached(at time.Time) {
	defer c.world.lock()()
	c.world.reached = latest(c.world.reached, at)
}

// Audit lets all work end and compares everything that the API says with the model. Then it
// resends and catches up, and compares again. No fault may be in force.
func (c *Checker) Audit(ctx context.Context) {
	c.each(func(a actor) error { return a.close(ctx) })
}

// CheckArchive compares the files in the folders of the archive with the last audit. The nodes must
// have stopped, or had a minute to write them.
func (c *Checker) CheckArchive(dirs ...string) error {
	lines, err := readArchive(dirs)
	if err != nil {
		return err
	}
	for _, cu := range c.customers {
		cu.model.archived(lines[cu.name])
	}
	return nil
}

// Findings returns what is wrong so far, and how many answers and requests were judged.
func (c *Checker) Findings() (found []Finding, judged int) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	return append(found, c.world.findings...), c.world.judged
}

// each runs f for all actors at once. An error ends only its actor, and is a finding.
func (c *Checker) each(f func(actor) error) {
	var wg sync.WaitGroup
	for name, a := range c.actors {
		wg.Go(func() {
			if err := f(a); err != nil {
				defer c.world.lock()()
				c.world.find(Served, name, "%v", err)
			}
		})
	}
	wg.Wait()
}
