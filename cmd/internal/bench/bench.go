// Package bench implements "belfry bench", which measures a running cluster through its public
// API. [Run] posts events, receives their deliveries and counts both by id, in accounts of its
// own. The tests that measure BENCH.md have the reference that a cluster is compared with.
// See DESIGN.md.
package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// MinPayload has room for the number of an event.
	MinPayload = 32
	// MaxConnections bounds what a mistyped flag can cause.
	MaxConnections = 10_000
	// MaxObjects is the most accounts, destinations or subscriptions of a run.
	MaxObjects = 1_000_000
	// MaxPending is the largest backlog.
	MaxPending = 100_000_000

	// warmUp is the longest round that opens connections and windows before any counts.
	warmUp = time.Second
	// fleetWarmUp is the same for a fleet, and maxLeadIn the longest start of each of its rounds
	// that does not count: hosts close connections while another subject has its turn.
	fleetWarmUp = 10 * time.Second
	maxLeadIn   = 5 * time.Second
	// usualRate is that of a fleet and the first of a search, and the highest of their warm-up.
	usualRate = 1000

	loopback       = "127.0.0.1"
	requestTimeout = 30 * time.Second
)

// Load is what is posted, and what it is matched with. The names are those of the flags.
type Load struct {
	Connections int  `json:"connections"`
	Rate        int  `json:"rate"` // events a second; 0: as many as are accepted
	Batch       int  `json:"batch"`
	Payload     int  `json:"payload"` // bytes
	EventIDs    bool `json:"eventIds"`
	Accounts    int  `json:"accounts"`
	// Each account has Destinations webhooks, and an event goes to FanOut of them.
	Destinations int `json:"destinations"`
	FanOut       int `json:"fanOut"`
	// Bucket, Window and Ordering are settings of the profiles; zero: the default.
	Bucket   int    `json:"bucket"`
	Window   int    `json:"window"`
	Ordering string `json:"ordering,omitempty"`
	// The first account also has Subscriptions that match nothing, Hanging webhooks that
	// never answer, and Pending events for a disabled profile.
	Subscriptions int `json:"subscriptions"`
	Hanging       int `json:"hanging"`
	Pending       int `json:"pending"`
	// With a Fleet there is an account for each host, and a post has events of many.
	Fleet Fleet `json:"fleet,omitzero"`
}

// Options of Run.
type Options struct {
	Load
	Admin   *client.Client // with the scope admin:accounts
	Key     model.Secret   // of Admin, for the metrics of the nodes and the posts of a fleet
	URL     string
	RootCAs *x509.CertPool
	Spread  bool  // post to all nodes, and not only to URL
	Pids    []int // of the nodes, if they run on this machine

	// Listen is the address of the receiver, and Advertise its URL for the nodes;
	// empty: that of Listen.
	Listen, Advertise string
	// Authority is one that the nodes trust. nil: a new one, which the profiles name.
	Authority *Authority

	Duration time.Duration // of the posts of a round
	Rounds   int
	// Patience is how long nothing must arrive before the rest counts as lost.
	Patience time.Duration
	Keep     bool // leave the accounts in place
	Pull     bool // compare the webhooks with polls of the same profiles
	// Highest searches for the highest rate that holds, from Rate on and in place of Rounds.
	Highest bool
	// Confirm is how long the highest rate must hold in a final, longer step. With 0 there is no such
	// step, so the rate has held for Duration.
	Confirm time.Duration

	Progress func(format string, args ...any)
}

// Validate names the flag that is wrong.
func (o *Options) Validate() error {
	for _, f := range []struct {
		flag      string
		n, lo, hi int
	}{
		{"hosts", o.Fleet.Hosts, 0, MaxHosts},
		{"connections", o.Connections, 1, MaxConnections},
		{"rate", o.Rate, 0, MaxObjects},
		{"batch", o.Batch, 1, event.MaxBatchEvents},
		{"payload", o.Payload, MinPayload, event.MaxEventBytes},
		{"accounts", o.Accounts, 1, MaxObjects},
		{"destinations", o.Destinations, 1, MaxObjects},
		{"fan-out", o.FanOut, 1, o.Destinations},
		{"bucket", o.Bucket, 0, model.MaxMaxBucketSize},
		{"window", o.Window, 0, model.MaxWindowSize},
		{"subscriptions", o.Subscriptions, 0, MaxObjects},
		{"hanging", o.Hanging, 0, MaxConnections},
		{"pending", o.Pending, 0, MaxPending},
		{"rounds", o.Rounds, 1, MaxObjects},
	} {
		if f.n < f.lo || f.n > f.hi {
			return fmt.Errorf("--%s must be between %d and %d, got %d", f.flag, f.lo, f.hi, f.n)
		}
	}
	switch {
	case o.Destinations%o.FanOut != 0:
		return errors.New("--destinations must be a multiple of --fan-out")
	case o.Pull && o.Accounts*o.Destinations > MaxPollers:
		return fmt.Errorf("--pull polls at most %d profiles: lower --accounts or --destinations", MaxPollers)
	case o.Duration <= 0 || o.Patience <= 0:
		return errors.New("--duration and --patience must be above 0")
	case o.Confirm < 0:
		return errors.New("--confirm must not be negative")
	case !slices.Contains([]model.Ordering{"", model.OrderingNone, model.OrderingStrict}, model.Ordering(o.Ordering)):
		return errors.New("--ordering must be NONE or STRICT") // the events have no orderingKey
	case o.Pull && (o.Highest || o.Fleet.Hosts > 0):
		return errors.New("--pull cannot be combined with --hosts or --highest")
	case o.Fleet.Hosts == 0:
		return nil
	case o.Fleet.Outage > 0 && o.Highest:
		return errors.New("--outage cannot be combined with --highest")
	case o.Accounts != o.Fleet.Hosts || o.Destinations != 1:
		return errors.New("--hosts creates an account with one endpoint for each host: omit --accounts and --destinations")
	}
	return o.Fleet.validate()
}

// plan is that of a round after the warm-up.
func (o *Options) plan() plan {
	p := plan{rate: o.Rate, length: o.Duration}
	if o.Highest {
		p.rate = cmp.Or(p.rate, usualRate)
	}
	if o.Highest || o.Fleet.Hosts > 0 {
		p.leadIn = min(o.Duration/2, maxLeadIn)
	}
	if p.outage = o.Fleet.Outage; p.outage > 0 {
		p.length = p.outage + maxRecovery
	}
	return p
}

// warmUp is the plan of the first round. That of a fleet reaches every host, at a rate that
// a cold node can take.
func (o *Options) warmUp() plan {
	p := o.plan()
	if p.leadIn == 0 {
		return plan{rate: p.rate, length: min(o.Duration, warmUp)}
	}
	rate := min(cmp.Or(p.rate, usualRate), usualRate)
	return plan{rate: rate, length: max(min(2*o.Duration, fleetWarmUp), time.Duration(o.Fleet.Hosts)*time.Second/time.Duration(rate))}
}

// bench is the part of a run that belongs to one cluster, with the receiver of its webhooks.
type bench struct {
	Options
	http     *http.Client
	receiver *receiver
	traffic  traffic
	roots    string // that the profiles name
	accounts []account
	next     int // number of the first event of the next round
}

// subject is what a round measures.
type subject struct {
	*bench
	name    string
	urls    []string
	metrics []*client.Client
	rounds  []Round
	pulls   bool
}

// Run sets up, measures and cleans up. A report may come with an error of the cleanup.
func Run(ctx context.Context, o Options) (_ *Report, err error) {
	var r run
	defer func() { err = errors.Join(err, r.close()) }()
	if err := r.open(ctx, o); err != nil {
		return nil, err
	}
	if err := r.warmUp(ctx); err != nil {
		return nil, err
	}
	if o.Highest {
		if err := search(ctx, r.subjects[0]); err != nil {
			return nil, err
		}
		return newSearchReport(o.Load, r.subjects[0]), nil
	}
	if err := r.measure(ctx, o.Rounds); err != nil {
		return nil, err
	}
	return newReport(o.Load, r.subjects), nil
}

// run is the subjects that take turns, the cluster first.
type run struct {
	subjects []*subject
	undo     []func() error
}

func (r *run) close() (err error) {
	for _, undo := range slices.Backward(r.undo) {
		err = errors.Join(err, undo())
	}
	return err
}

// open sets the subjects up. The run must be closed after an error too.
func (r *run) open(ctx context.Context, o Options) (err error) {
	if err := o.Validate(); err != nil {
		return err
	}
	var roots string
	if o.Fleet.Hosts > 0 && o.Authority == nil {
		if o.Authority, err = NewAuthority(o.Fleet.TLS, nil); err != nil {
			return err
		}
		roots = string(o.Authority.roots)
	}
	if err := r.addCluster(ctx, "belfry", o, roots); err != nil {
		return err
	}
	if o.Pull {
		pull := *r.subjects[0]
		pull.name, pull.pulls = "pull", true
		r.subjects = append(r.subjects, &pull)
	}
	return nil
}

func (r *run) warmUp(ctx context.Context) error {
	for _, s := range r.subjects {
		s.Progress("warm-up: %s", s.name)
		if err := s.measure(ctx, s.warmUp()); err != nil {
			return err
		}
	}
	return nil
}

// measure has the subjects take turns by round.
func (r *run) measure(ctx context.Context, rounds int) error {
	for n := range rounds {
		for _, s := range r.subjects {
			s.Progress("round %d of %d: %s", n+1, rounds, s.name)
			if err := s.measure(ctx, s.plan()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *run) newBench(ctx context.Context, o Options) (b *bench, err error) {
	b = &bench{Options: o, traffic: o.Fleet.traffic(), accounts: make([]account, o.Accounts), http: &http.Client{Transport: &http.Transport{
		MaxIdleConnsPerHost: max(o.Connections, setUpWorkers), DisableCompression: true, ResponseHeaderTimeout: requestTimeout,
		TLSClientConfig: &tls.Config{RootCAs: o.RootCAs, MinVersion: tls.VersionTLS12},
	}}}
	if o.Fleet.Hosts > 0 {
		o.Progress("starting %d hosts", o.Fleet.Hosts)
		b.receiver, err = listenAsFleet(ctx, o.Listen, o.Advertise, o.Fleet, o.Authority)
	} else {
		b.receiver, err = listen(ctx, o.Listen, o.Advertise)
	}
	if err != nil {
		return nil, err
	}
	r.undo = append(r.undo, func() error {
		b.receiver.close()
		b.http.CloseIdleConnections()
		return nil
	})
	return b, nil
}

func (r *run) addCluster(ctx context.Context, name string, o Options, roots string) error {
	b, err := r.newBench(ctx, o)
	if err != nil {
		return err
	}
	b.roots = roots
	if !o.Keep {
		r.undo = append(r.undo, func() error { return b.cleanUp(context.WithoutCancel(ctx)) })
	}
	if err := b.setUp(ctx); err != nil {
		return err
	}
	s, err := b.cluster(ctx, name)
	r.subjects = append(r.subjects, s)
	return err
}
