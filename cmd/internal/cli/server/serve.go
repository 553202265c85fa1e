// Package server implements the commands for operators: serve, and those for the settings, cluster, keys,
// backups, recovery and diagnosis of nodes. See DESIGN.md.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
	"example.com/belfry/fsm/datafile"
)

// fastStop is how long a stop may still take once it was told to hurry.
const fastStop = 2 * time.Second

var errFast = errors.New("stopped immediately after a second signal: deliveries in flight will be sent again")

// ServeCommand returns the command "belfry serve".
func ServeCommand(o *cmdutil.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   cmdutil.ServeName,
		Short: "Run a node",
		Long: "Run a node until SIGINT or SIGTERM. The first signal stops it gracefully, and a second one\n" +
			"immediately. SIGHUP reloads settings, keys and certificates from their files.\n\n" +
			"Every flag can also be set with a BELFRY_ variable or in the --config file. Flags take precedence\n" +
			"over variables, and variables over the file.",
		Example: "  belfry serve --node-id n1 --data-dir data/n1 --bootstrap --dev    # to try it out on this machine\n" +
			"  belfry serve --node-id n1 --data-dir data/n1 --bootstrap --auto-tls\n" +
			"  belfry serve --node-id n2 --data-dir data/n2 --api-addr 127.0.0.1:8601 --peer-addr 127.0.0.1:8701 --join-token TOKEN    # from \"belfry cluster token\"",
		Args: cmdutil.NoArgs,
	}
	cmd.Flags().SortFlags = false
	l := config.Bind(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := loadValid(o, l)
		if err != nil {
			return err
		}
		return serve(cmd.Context(), o, l, loaded)
	}
	return cmd
}

// loadValid joins the sources and checks the outcome.
func loadValid(o *cmdutil.Options, l *config.Loader) (config.Loaded, error) {
	loaded, err := l.Load(o.Environ)
	if err == nil {
		err = loaded.Config.Validate()
	}
	if err != nil {
		return config.Loaded{}, cmdutil.UsageError{Err: err}
	}
	return loaded, nil
}

func serve(ctx context.Context, o *cmdutil.Options, l *config.Loader, loaded config.Loaded) error {
	cfg := loaded.Config
	if err := checkFirstStart(cfg); err != nil {
		return err
	}
	output := o.OpenOutput(cfg.LogLevel, cfg.LogFormat)
	log := output.Log
	if o.TakeStandardLog {
		defer takeStandardLog(log)()
	}
	for _, w := range append(o.FlagWarnings(), loaded.Warnings...) {
		log.Warn(w)
	}
	manager := newSupervisor(o, log)
	defer manager.close()
	manager.tell("STATUS=starting")
	n, err := o.NewNode(cmdutil.NodeOptions{Config: cfg, Logger: log, Version: o.Version, DroppedLogLines: output.DroppedLines})
	if err != nil {
		return err
	}
	var requests <-chan struct{}
	if o.Reloads != nil {
		settings := &settings{o: o, loader: l, log: log, inForce: cfg}
		n.OnReload("settings", settings.reload, l.File(o.Environ))
		requests = o.Reloads()
	}
	startCtx, cancel := hurry(ctx, o.Fast)
	err = n.Start(startCtx)
	cancel()
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		log.Info("stopped while starting", "reason", err)
		return nil
	}
	if err != nil {
		return explain(cfg, err)
	}
	announce(o, output, cfg, n)
	serving := "serving on " + n.APIAddr()
	manager.ready(serving)
	watched, end := context.WithCancel(context.WithoutCancel(ctx)) // through the stop too
	defer end()
	go manager.watch(watched, n)
	for {
		select {
		case <-requests:
			manager.reloading()
			reload(ctx, n, log)
			manager.ready(serving)
		case <-ctx.Done():
			manager.stopping(cfg.DrainTimeout)
			log.Info("stopping; a second signal stops immediately", "at_most", cfg.DrainTimeout.String())
			return stop(ctx, o, n, cfg.DrainTimeout)
		case err := <-n.Done():
			manager.stopping(cfg.DrainTimeout)
			return errors.Join(err, stop(ctx, o, n, cfg.DrainTimeout))
		}
	}
}

// checkFirstStart refuses a first start without --bootstrap, --join-token or --join. A node with an
// empty data directory would otherwise wait forever for a cluster that does not know it.
func checkFirstStart(cfg config.Config) error {
	if cfg.Bootstrap || len(cfg.Join) > 0 || !cfg.JoinToken.IsZero() {
		return nil
	}
	entries, err := os.ReadDir(cfg.DataDir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return cmdutil.Usagef("--data-dir: %w", err)
	}
	if len(entries) == 0 {
		return cmdutil.Usagef("--data-dir %s is empty, so this is a first start: to join a cluster, %s. %s", cfg.DataDir, datafile.AdviceJoin, datafile.AdviceNoCluster)
	}
	return nil
}

// hurry derives a context that also ends when fast is closed.
func hurry(ctx context.Context, fast <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-fast:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// stop drains the node. INV cli-second-signal: once Fast is closed, it returns within
// fastStop, whatever the node does.
func stop(ctx context.Context, o *cmdutil.Options, n cmdutil.Node, drain time.Duration) error {
	bounded, cancelTimeout := context.WithTimeout(context.WithoutCancel(ctx), drain)
	defer cancelTimeout()
	stopCtx, cancel := hurry(bounded, o.Fast)
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- n.Stop(stopCtx) }()
	var err error
	select {
	case err = <-stopped:
	case <-o.Fast:
		select {
		case err = <-stopped:
		case <-time.After(fastStop):
		}
	}
	// Not by which case was taken: the node may have heard of it first.
	if closed(o.Fast) {
		return errors.Join(errFast, err)
	}
	if err != nil {
		return fmt.Errorf("stop: %w", err)
	}
	return nil
}

// announce says where the node can be reached, on standard output.
func announce(o *cmdutil.Options, output *cmdutil.NodeOutput, cfg config.Config, n cmdutil.Node) {
	scheme := "http"
	if cfg.APITLSCert != "" || cfg.APITLS == "auto" {
		scheme = "https"
	}
	var text strings.Builder
	fmt.Fprintf(&text, "belfry %s: node %s is serving\n", o.Version, cfg.NodeID)
	fmt.Fprintf(&text, "  API    %s://%s\n", scheme, n.APIAddr())
	fmt.Fprintf(&text, "  peers  %s\n", n.PeerAddr())
	if a := n.AdminAddr(); a != "" {
		fmt.Fprintf(&text, "  admin  http://%s\n", a)
	}
	key, made := n.BootstrapKey()
	// Also at later starts, because the first may have crashed before it got here.
	if _, err := os.Stat(cfg.FirstKeyFile()); made || err == nil && cfg.AdminKey.IsZero() {
		output.Log.Info("the first admin key is in a file: store it safely, then delete the file", "file", cfg.FirstKeyFile())
		fmt.Fprintf(&text, "\nThe first admin key of account \"default\" is in %s. Store it safely, then delete the file.\n", cfg.FirstKeyFile())
	}
	if made && cmdutil.IsTerminal(o.Stdout) { // anything else may be a log
		fmt.Fprintf(&text, "  %s\n", key)
	}
	if made && cfg.AutoTLS {
		file := cmp.Or(cfg.MasterKeyFile, filepath.Join(cfg.DataDir, "master.keys"))
		fmt.Fprintf(&text, "\nThe master key is in %s. Keep a copy separate from the backups: without it no stored secret can be read.\n", file)
	}
	output.Announce(o.Stdout, text.String())
}

// explain marks the errors that only other settings mend, and turns a taken port into the flag that has to change.
func explain(cfg config.Config, err error) error {
	if _, ok := errors.AsType[config.ValidationErrors](err); ok {
		return cmdutil.UsageError{Err: err}
	}
	if !errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	op, ok := errors.AsType[*net.OpError](err)
	if !ok || op.Addr == nil {
		return err
	}
	for flag, addr := range map[string]string{"--api-addr": cfg.APIAddr, "--peer-addr": cfg.PeerAddr, "--admin-addr": cfg.AdminAddr} {
		if samePort(addr, op.Addr.String()) {
			return cmdutil.Usagef("%s is already in use: stop the other program, or choose another address with %s", op.Addr, flag)
		}
	}
	return err
}

// samePort compares the ports: the system may write the host in another way.
func samePort(a, b string) bool {
	_, pa, errA := net.SplitHostPort(a)
	_, pb, errB := net.SplitHostPort(b)
	return errA == nil && errB == nil && pa == pb
}

// closed reports whether c is; nil is not.
func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
