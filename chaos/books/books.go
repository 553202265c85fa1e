// Package books checks belfry's bookkeeping: event history, usage, archive and erasure.
//
// [New] returns a [Checker]. Its simulated customers use the public API, and a model of the
// traffic that they and their webhooks saw judges every answer. The same code runs in the
// simulation and against real processes. See DESIGN.md.
package books

import (
	"context"
	"fmt"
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
	Found      Rule = "found"      // an event and its deliveries are found, or the answer says that it is incomplete
	OneEnd     Rule = "one-end"    // a delivery is pending or has one end, which what happened explains
	Agree      Rule = "agree"      // nodes, look-ups, lists and dead letters say the same
	Counted    Rule = "counted"    // usage counts each event and each end once
	Archived   Rule = "archived"   // the archive has each end once
	Resent     Rule = "resent"     // a resend or catch-up sends what it selects, or says what it skipped
	Incomplete Rule = "incomplete" // no answer is incomplete without a fault or a limit
	Erased     Rule = "erased"     // an erased event is neither shown nor sent
	Whole      Rule = "whole"      // every other event has its payload
	Served     Rule = "served"     // valid requests are served, and jobs end
)

// customers is how many accounts a Checker uses.
const customers = 4

// Checker is the customers, their webhooks and the model. Call SetUp, Run, Audit and
// CheckArchive in this order; Fault and Findings at any time.
type Checker struct {
	o         Options
	world     *world
	customers []*customer
	mux       *http.ServeMux
}

// New makes a Checker. It sends nothing yet.
func New(o Options) *Checker {
	c := &Checker{o: o, world: &world{seed: o.Seed, began: time.Now(), limited: o.Limited, transit: o.Transit, durable: o.Durable}, mux: http.NewServeMux()}
	for i := range customers {
		cu := newCustomer(&c.o, c.world, i)
		c.customers = append(c.customers, cu)
		c.mux.Handle("POST /"+cu.name+"/{profile}", cu.webhooks)
	}
	return c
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
	return nil
}

// Run has the customers work until stop is closed. Each then finishes its operation, for which it
// may need a cluster without faults, unless ctx ends.
func (c *Checker) Run(ctx context.Context, stop <-chan struct{}) {
	c.each(func(cu *customer) error { return cu.run(ctx, stop) })
}

// Fault says that a fault begins; cuts, that it may keep a running node from hearing of an erasure.
// Call over when it is undone and all nodes have caught up.
func (c *Checker) Fault(cuts bool) (over func()) {
	s := c.world.begin(cuts, time.Now())
	return func() { c.world.end(s, time.Now()) }
}

// Audit lets all work end and compares everything that the API says with the model. Then it
// resends and catches up, and compares again. No fault may be in force.
func (c *Checker) Audit(ctx context.Context) {
	c.each(func(cu *customer) error { return cu.close(ctx) })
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

// each runs f for all customers at once. An error ends only its customer, and is a finding.
func (c *Checker) each(f func(*customer) error) {
	var wg sync.WaitGroup
	for _, cu := range c.customers {
		wg.Go(func() {
			if err := f(cu); err != nil {
				defer c.world.lock()()
				c.world.find(Served, cu.name, "%v", err)
			}
		})
	}
	wg.Wait()
}
