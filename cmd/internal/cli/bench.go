package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/bench"
)

func benchCommand(o *Options) *cobra.Command {
	var (
		r         remote
		b         bench.Options
		reference bool
		dir       string
	)
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Measure throughput and latency of a running cluster",
		Long: "Post events, receive their webhooks, and count lost and duplicate deliveries by ID. The command\n" +
			"creates temporary accounts and deletes them afterwards, so the API key requires the admin:accounts\n" +
			"scope. The nodes must be able and allowed to reach --listen.\n\n" +
			"Exits with 1 if a delivery was lost.",
		Example: "  belfry bench --connections 64 --spread --reference\n  belfry bench --rate 200 --hanging 1000 --listen 10.0.0.9:9000",
		Args:    noCommand,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if !cmd.Flags().Changed("fan-out") {
				b.FanOut = b.Destinations
			}
			if err := b.Validate(); err != nil {
				return usageError{err}
			}
			if b.Admin, err = r.client(o); err != nil {
				return err
			}
			b.URL, b.Key, b.RootCAs, b.Progress = r.node(o), r.used.Key, r.used.RootCAs, o.progress
			if reference {
				b.Reference = func(ctx context.Context, webhooks []string) ([]string, func(), error) {
					url, stop, err := startReference(ctx, o, dir, webhooks)
					return []string{url}, stop, err
				}
			}
			report, err := bench.Run(cmd.Context(), b)
			if o.progress(""); report == nil {
				return err
			}
			if report.Lost() > 0 {
				err = errors.Join(err, fmt.Errorf("%d deliveries did not arrive; raise --patience to wait for retries", report.Lost()))
			}
			return errors.Join(err, r.print(o, report, func(w *tabwriter.Writer) { report.Table(w) }))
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
	f.IntVar(&b.Bucket, "bucket", 1, "maxBucketSize of the profiles")
	f.IntVar(&b.Window, "window", 200, "windowSize of the profiles")
	f.IntVar(&b.Subscriptions, "subscriptions", 0, "additional subscriptions that match no event")
	f.IntVar(&b.Hanging, "hanging", 0, "additional endpoints that never respond")
	f.IntVar(&b.Pending, "pending", 0, "events to keep pending for a disabled profile during the run")
	f.DurationVar(&b.Duration, "duration", 5*time.Second, "how long to post events in each round")
	f.IntVar(&b.Rounds, "rounds", 3, "rounds after the warm-up")
	f.DurationVar(&b.Patience, "patience", 15*time.Second, "how long to wait for the next delivery before counting the rest as lost")
	f.StringVar(&b.Listen, "listen", "127.0.0.1:0", "`HOST:PORT` of the receiver")
	f.StringVar(&b.Advertise, "advertise", "", "`URL` at which the nodes reach the receiver (default: the address of --listen)")
	f.BoolVar(&b.Pull, "pull", false, "alternate with rounds that poll the same profiles, and print the ratios")
	f.BoolVar(&reference, "reference", false, "alternate with a local reference program that only syncs and forwards, and print the ratios")
	f.StringVar(&dir, "reference-dir", ".", "`DIR` for the reference program's file; use the same disk as the nodes")
	f.BoolVar(&b.Keep, "keep", false, "do not delete the accounts afterwards")
	r.register(f)
	cmd.AddCommand(referenceCommand(o))
	return cmd
}

// referenceCommand is a process of its own, as a node is. It prints its URL, and ends
// with its input, so that it never outlives the benchmark.
func referenceCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use: "reference DIR WEBHOOK...", Short: "Run the program that --reference compares with", Hidden: true, Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithCancel(cmd.Context())
			defer cancel()
			go func() {
				_, _ = io.Copy(io.Discard, o.Stdin)
				cancel()
			}()
			l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
			if err != nil {
				return err
			}
			fmt.Fprintf(o.Stdout, "http://%s\n", l.Addr())
			return bench.ServeReference(ctx, l, args[0], args[1:])
		},
	}
}

func startReference(ctx context.Context, o *Options, dir string, webhooks []string) (url string, stop func(), err error) {
	self, err := os.Executable()
	if err != nil {
		return "", nil, err
	}
	cmd := exec.CommandContext(ctx, self, append([]string{"bench", "reference", "--", dir}, webhooks...)...) //nolint:gosec // this program
	in, err := cmd.StdinPipe()
	if err != nil {
		return "", nil, err
	}
	cmd.Stderr, cmd.Cancel = o.Stderr, in.Close
	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	stop = func() { _, _ = in.Close(), cmd.Wait() }
	if url, err = bufio.NewReader(out).ReadString('\n'); err != nil {
		stop()
		return "", nil, err
	}
	return strings.TrimSpace(url), stop, nil
}
