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
	"strconv"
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

	// Reference starts the reference, which only the tests have. nil: no comparison.
	Reference func(context.Context, Webhooks) (*Processes, error)
	// Rival is a cluster on this machine that takes the place of the reference. Only its Admin,
	// Key, URL and Pids are read.
	Rival    *Options
	Progress func(format string, args ...any)
}

// Webhooks tells a reference where events go.
type Webhooks struct {
	All []string // get every post as it is
	// ByAccount get the payloads of their account. Their certificates come from Roots, in PEM form.
	ByAccount map[string]string
	Roots     []byte
}

// Processes are those of a running reference. The first takes the posts.
type Processes struct {
	URLs []string
	Pids []int
	Stop func()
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
	case o.Fleet.Outage > 0 && (o.Highest || o.Reference != nil):
		return errors.New("--outage cannot be combined with --highest, or with a reference, which does not retry")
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

// bench is the part of a run that belongs to one cluster or reference. Each has its own
// receiver, so that its retries do not count for another.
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
	if o.Highest {
		if err := search(ctx, r.subjects); err != nil {
			return nil, err
		}
		return newSearchReport(o.Load, r.subjects), nil
	}
	for n := range o.Rounds {
		for _, s := range r.subjects {
			o.Progress("round %d of %d: %s", n+1, o.Rounds, s.name)
			if err := s.measure(ctx, o.plan()); err != nil {
				return nil, err
			}
		}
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

// open sets the subjects up and warms them up. The run must be closed after an error too.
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
	local := o
	local.Listen, local.Advertise = loopback+":0", ""
	if v := o.Rival; v != nil {
		local.Admin, local.Key, local.URL, local.Pids = v.Admin, v.Key, v.URL, v.Pids
		err = r.addCluster(ctx, "rival", local, roots)
	} else if o.Reference != nil {
		err = r.addReference(ctx, local)
	}
	for _, s := range r.subjects {
		if err == nil {
			o.Progress("warm-up: %s", s.name)
			err = s.measure(ctx, o.warmUp())
		}
	}
	return err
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

func (r *run) addReference(ctx context.Context, o Options) error {
	o.Key = model.Secret{}
	b, err := r.newBench(ctx, o)
	if err != nil {
		return fmt.Errorf("the reference: %w", err)
	}
	var w Webhooks
	if o.Fleet.Hosts > 0 {
		w.ByAccount, w.Roots = map[string]string{}, o.Authority.roots
		for i, url := range b.receiver.hosts {
			b.accounts[i].id = "reference-" + strconv.Itoa(i)
			w.ByAccount[b.accounts[i].id] = url
		}
		b.Patience = min(b.Patience, stepPatience) // it does not retry
	} else {
		for i := range o.FanOut {
			w.All = append(w.All, b.receiver.webhook(i))
		}
	}
	p, err := o.Reference(ctx, w)
	if err != nil {
		return fmt.Errorf("the reference: %w", err)
	}
	r.undo = append(r.undo, func() error { p.Stop(); return nil })
	b.Pids = p.Pids
	r.subjects = append(r.subjects, &subject{bench: b, name: "reference", urls: p.URLs[:1], metrics: b.watch(ctx, p.URLs, o.Key)})
	return nil
}
