package server

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/cmd/internal/bench"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// BenchCommand returns the command "belfry bench".
func BenchCommand(o *cmdutil.Options) *cobra.Command {
	var (
		r      cmdutil.Remote
		b      bench.Options
		issuer string
	)
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure throughput and latency of a running cluster",
		Long: "Post events, receive their webhooks, and count lost and duplicate deliveries by ID. The command\n" +
			"creates temporary accounts and deletes them afterwards, so the API key requires the admin:accounts\n" +
			"scope. The nodes must be able and allowed to reach --listen.\n\n" +
			"--hosts makes a load as in production: each account has its own HTTPS host, responses take time,\n" +
			"and some hosts fail or hang. Only healthy hosts count. The key also requires admin:events, and the\n" +
			"defaults become --rate 1000 --batch 10 --event-ids --connections 256 --bucket 0 --window 0.\n\n" +
			"Exits with 1 if a delivery was lost.",
		Example: "  belfry bench --hosts 2000 --highest\n  belfry bench --hosts 2000 --outage 1m\n" +
			"  belfry bench --hosts 2000 --tls ecdsa,rsa --http 1.1,2 --keep-alive 5s,75s --skew 1\n" +
			"  belfry bench --connections 64 --spread\n  belfry bench --rate 200 --hanging 1000 --listen 10.0.0.9:9000",
		Args: cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if !cmd.Flags().Changed("fan-out") {
				b.FanOut = b.Destinations
			}
			if b.Fleet.Outage > 0 && !cmd.Flags().Changed("rounds") {
				b.Rounds = 1
			}
			if err := cmp.Or(fleetDefaults(cmd.Flags(), &b.Load), b.Validate()); err != nil {
				return cmdutil.UsageError{Err: err}
			}
			if issuer != "" {
				root, err := tls.LoadX509KeyPair(issuer, issuer)
				if err == nil {
					b.Authority, err = bench.NewAuthority(b.Fleet.TLS, &root)
				}
				if err != nil {
					return cmdutil.UsageError{Err: fmt.Errorf("--issuer: %w", err)}
				}
			}
			if b.Admin, err = r.Client(o); err != nil {
				return err
			}
			b.URL, b.Key, b.RootCAs, b.Progress = r.NodeURL(o), r.ClientOptions.Key, r.ClientOptions.RootCAs, o.Progress
			report, err := bench.Run(cmd.Context(), b)
			o.Progress("")
			if report == nil {
				return err
			}
			if report.Lost() > 0 {
				err = errors.Join(err, fmt.Errorf("%d deliveries did not arrive; raise --patience to wait for retries", report.Lost()))
			}
			return errors.Join(err, r.Print(o, report, func(w *tabwriter.Writer) { report.Table(w) }))
		},
	}
	f := cmd.Flags()
	f.IntVar(&b.Connections, "connections", 16, "number of concurrent requests")
	f.IntVar(&b.Rate, "rate", 0, "events per second (default: as many as are accepted)")
	f.IntVar(&b.Batch, "batch", 1, "events per request")
	f.IntVar(&b.Payload, "payload", 1024, "payload size in `BYTES`")
	f.BoolVar(&b.EventIDs, "event-ids", false, "give every event an eventId")
	f.BoolVar(&b.Spread, "spread", false, "post to all nodes, not only to --url")
	f.IntVar(&b.Accounts, "accounts", 1, "number of accounts, which post in turn")
	f.IntVar(&b.Destinations, "destinations", 1, "endpoints per account")
	f.IntVar(&b.FanOut, "fan-out", 0, "endpoints that receive each event (default: all of the account)")
	f.IntVar(&b.Bucket, "bucket", 1, "maxBucketSize of the profiles; 0 leaves it unset")
	f.IntVar(&b.Window, "window", 200, "windowSize of the profiles; 0 leaves it unset")
	f.StringVar(&b.Ordering, "ordering", "", "ordering `MODE` of the profiles: NONE or STRICT")
	f.IntVar(&b.Subscriptions, "subscriptions", 0, "additional subscriptions that match no event")
	f.IntVar(&b.Hanging, "hanging", 0, "additional endpoints that never respond")
	f.IntVar(&b.Pending, "pending", 0, "events to keep pending for a disabled profile during the run")
	usual := bench.UsualFleet(0)
	f.IntVar(&b.Fleet.Hosts, "hosts", 0, "number of accounts that each have their own host")
	f.StringSliceVar(&b.Fleet.TLS, "tls", usual.TLS, "certificate `TYPES` of the hosts: ecdsa, rsa, none")
	f.StringSliceVar(&b.Fleet.HTTP, "http", usual.HTTP, "HTTP `VERSIONS` of the hosts: 1.1, 2")
	f.DurationSliceVar(&b.Fleet.KeepAlive, "keep-alive", usual.KeepAlive, "`DURATIONS` after which the hosts close idle connections")
	f.DurationVar(&b.Fleet.Answer, "answer", usual.Answer, "median response time of the hosts; the p99 is four times as long")
	f.IntVar(&b.Fleet.FailingShare, "failing-share", usual.FailingShare, "`PERCENT` of the hosts that return 503")
	f.IntVar(&b.Fleet.HangingShare, "hanging-share", usual.HangingShare, "`PERCENT` of the hosts that never respond")
	f.DurationVar(&b.Fleet.Outage, "outage", 0, "how long a part of the hosts hangs, all at once; one round then lasts until their backlog has drained")
	f.IntVar(&b.Fleet.OutageShare, "outage-share", usual.OutageShare, "`PERCENT` of the hosts that --outage affects")
	f.Float64Var(&b.Fleet.Skew, "skew", 0, "Zipf `EXPONENT` of the traffic: with 1, the nth host gets 1/n of the events of the first (default: even)")
	f.StringVar(&issuer, "issuer", "", "PEM `FILE` with the certificate and key of a CA in the nodes' --webhook-ca, to sign the hosts' certificates (default: a temporary CA in the profiles)")
	f.BoolVar(&b.Highest, "highest", false, "find the highest rate with no refusals and a p99 under 1s, starting at --rate")
	f.DurationVar(&b.Confirm, "confirm", bench.UsualConfirmation, "how long the rate that --highest finds must hold; it is lowered until it does (0: no confirmation)")
	f.IntSliceVar(&b.Pids, "node-pid", nil, "process `IDS` of nodes on this Linux machine, to report their disk writes and own memory")
	f.DurationVar(&b.Duration, "duration", 5*time.Second, "how long to post events in each round")
	f.IntVar(&b.Rounds, "rounds", 3, "rounds after the warm-up")
	f.DurationVar(&b.Patience, "patience", 15*time.Second, "how long to wait for the next delivery before counting the rest as lost")
	f.StringVar(&b.Listen, "listen", "127.0.0.1:0", "`HOST:PORT` of the receiver")
	f.StringVar(&b.Advertise, "advertise", "", "`URL` at which the nodes reach the receiver (default: the address of --listen)")
	f.BoolVar(&b.Pull, "pull", false, "alternate with rounds that poll the same profiles, and print the ratios")
	f.BoolVar(&b.Keep, "keep", false, "do not delete the accounts afterwards")
	r.Register(f)
	return cmd
}

// fleetDefaults gives the flags that were not set the values of a load with --hosts.
func fleetDefaults(f *pflag.FlagSet, l *bench.Load) error {
	if l.Fleet.Hosts == 0 {
		for _, name := range []string{"tls", "http", "keep-alive", "answer", "failing-share", "hanging-share", "outage", "outage-share", "skew", "issuer"} {
			if f.Changed(name) {
				return fmt.Errorf("--%s requires --hosts", name)
			}
		}
		l.Fleet = bench.Fleet{}
		return nil
	}
	if f.Changed("outage-share") && l.Fleet.Outage == 0 {
		return errors.New("--outage-share requires --outage")
	}
	usual := l.Fleet.Load()
	for name, v := range map[string][2]*int{
		"connections": {&l.Connections, &usual.Connections}, "rate": {&l.Rate, &usual.Rate}, "batch": {&l.Batch, &usual.Batch},
		"accounts": {&l.Accounts, &usual.Accounts}, "bucket": {&l.Bucket, &usual.Bucket}, "window": {&l.Window, &usual.Window},
	} {
		if !f.Changed(name) {
			*v[0] = *v[1]
		}
	}
	if !f.Changed("event-ids") {
		l.EventIDs = usual.EventIDs
	}
	return nil
}
