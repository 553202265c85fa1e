// Package bench measures a running cluster as its users see it: it posts events over
// HTTP, receives their webhooks, and counts both by id. It works in accounts of its
// own, so that no real subscription gets its events.
package bench

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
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
	warmUp         = time.Second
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
	Bucket       int `json:"bucket"`
	Window       int `json:"window"`
	// The first account also has Subscriptions that match nothing, Hanging webhooks that
	// never answer, and Pending events for a disabled profile.
	Subscriptions int `json:"subscriptions"`
	Hanging       int `json:"hanging"`
	Pending       int `json:"pending"`
}

// Options of Run.
type Options struct {
	Load
	Admin   *client.Client // with the scope admin:accounts
	Key     model.Secret   // of Admin, for the metrics of the nodes
	URL     string
	RootCAs *x509.CertPool
	Spread  bool // post to all nodes, and not only to URL

	// Listen is the address of the receiver, and Advertise its URL for the nodes;
	// empty: that of Listen.
	Listen, Advertise string

	Duration time.Duration // of the posts of a round
	Rounds   int
	// Patience is how long nothing must arrive before the rest counts as lost.
	Patience time.Duration
	Keep     bool // leave the accounts in place
	Pull     bool // compare the webhooks with polls of the same profiles

	// Reference starts ServeReference for these webhooks, and returns the URLs of its
	// processes; the first takes the posts. nil: no comparison.
	Reference func(ctx context.Context, webhooks []string) (urls []string, stop func(), err error)
	Progress  func(format string, args ...any)
}

// Validate names the flag that is wrong.
func (o *Options) Validate() error {
	for _, f := range []struct {
		flag      string
		n, lo, hi int
	}{
		{"connections", o.Connections, 1, MaxConnections},
		{"rate", o.Rate, 0, MaxObjects},
		{"batch", o.Batch, 1, event.MaxBatchEvents},
		{"payload", o.Payload, MinPayload, event.MaxEventBytes},
		{"accounts", o.Accounts, 1, MaxObjects},
		{"destinations", o.Destinations, 1, MaxObjects},
		{"fan-out", o.FanOut, 1, o.Destinations},
		{"bucket", o.Bucket, 1, model.MaxMaxBucketSize},
		{"window", o.Window, 1, model.MaxWindowSize},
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
	}
	return nil
}

// bench is one Run.
type bench struct {
	Options
	http     *http.Client
	receiver *receiver
	accounts []account
	next     int // number of the first event of the next round
}

// subject is what a round measures.
type subject struct {
	name    string
	urls    []string
	metrics []*client.Client
	rounds  []Round
	pulls   bool
}

// Run sets up, measures and cleans up. A report may come with an error of the cleanup.
func Run(ctx context.Context, o Options) (_ *Report, err error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	b := &bench{Options: o, http: &http.Client{Transport: &http.Transport{
		MaxIdleConnsPerHost: max(o.Connections, setUpWorkers), DisableCompression: true, ResponseHeaderTimeout: requestTimeout,
		TLSClientConfig: &tls.Config{RootCAs: o.RootCAs, MinVersion: tls.VersionTLS12},
	}}}
	defer b.http.CloseIdleConnections()
	if b.receiver, err = listen(ctx, o.Listen, o.Advertise); err != nil {
		return nil, err
	}
	defer b.receiver.close()
	if !o.Keep {
		defer func() { err = errors.Join(err, b.cleanUp(context.WithoutCancel(ctx))) }()
	}
	if err := b.setUp(ctx); err != nil {
		return nil, err
	}
	cluster, err := b.cluster(ctx)
	if err != nil {
		return nil, err
	}
	subjects := []*subject{cluster}
	if o.Pull {
		subjects = append(subjects, &subject{name: "pull", urls: cluster.urls, metrics: cluster.metrics, pulls: true})
	}
	if o.Reference != nil {
		webhooks := make([]string, o.FanOut)
		for i := range webhooks {
			webhooks[i] = b.receiver.webhook(i)
		}
		urls, stop, err := o.Reference(ctx, webhooks)
		if err != nil {
			return nil, fmt.Errorf("--reference: %w", err)
		}
		defer stop()
		subjects = append(subjects, &subject{name: "reference", urls: urls[:1], metrics: b.watch(ctx, urls, model.Secret{})})
	}
	for n := range o.Rounds + 1 {
		for _, s := range subjects {
			d := o.Duration
			if n == 0 {
				d = min(d, warmUp)
			}
			o.Progress("round %d of %d: %s", n, o.Rounds, s.name)
			round := b.round
			if s.pulls {
				round = b.pulledRound
			}
			r, err := round(ctx, s, d)
			if err != nil {
				return nil, err
			}
			s.rounds = append(s.rounds, r)
		}
	}
	return newReport(o.Load, subjects), nil
}
