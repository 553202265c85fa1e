// Package cli implements belfry's command line. [Run] executes one command. Its dependencies,
// including the node, come in [Options], so tests can run whole commands. cmd/belfry handles
// signals and exits. See DESIGN.md.
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/flagrules"
	"example.com/belfry/cmd/internal/cli/internal/hint"
	"example.com/belfry/cmd/internal/demo"
	"example.com/belfry/config"
)

// The exit codes of belfry.
const (
	ExitOK     = 0
	ExitFailed = 1 // something went wrong while running
	ExitUsage  = 2 // the command line or the configuration is wrong
	// ExitIncomplete: the output is valid, but the history may lack some of what was asked for.
	ExitIncomplete = 3
)

// Node is what serve needs of a node.
type Node interface {
	// Start returns when the node serves. ctx bounds the start only.
	Start(ctx context.Context) error
	// Stop drains and closes; ctx bounds it.
	Stop(ctx context.Context) error
	APIAddr() string
	PeerAddr() string
	AdminAddr() string
	// BootstrapKey is the admin key that this start made, to be shown once.
	BootstrapKey() (key string, made bool)
	// Done delivers the error of a part that ended by itself.
	Done() <-chan error
}

// Reloader is a Node that can take over changed files while it runs.
type Reloader interface {
	// OnReload has run called at every Reload, and when one of the files has
	// changed. It is called before Start.
	OnReload(name string, run func(ctx context.Context) error, files ...string)
	// Reload reads everything again. What cannot be used changes nothing, and the
	// error says why.
	Reload(ctx context.Context) error
}

// NodeOptions is what a node is made of.
type NodeOptions struct {
	Config  config.Config
	Logger  hclog.Logger
	Version string
	// DroppedLogLines returns how many lines of Logger have not reached the reader.
	DroppedLogLines func() int
}

// Options says what the commands work with. NewNode, CheckBackup, Restore,
// Recover and RequestAdminKey must be set.
type Options struct {
	// NewNode checks the options and makes a node that is not started.
	NewNode func(NodeOptions) (Node, error)
	// ConfigurationSchema is the JSON schema of configuration files. nil: there is none.
	ConfigurationSchema func() ([]byte, error)
	// CheckBackup reads a backup to its end and says what it has.
	CheckBackup func(path string) (Contents, error)
	// CheckCertificates reads the certificates that a configuration names. Its
	// warnings are no reason not to use it. nil: they are not looked at.
	CheckCertificates func(config.Config) (warnings []string, err error)
	// CheckMachine looks at the data directory and the addresses of a configuration,
	// and changes nothing. nil: they are not looked at.
	CheckMachine func(context.Context, config.Config) (warnings []string, err error)
	// Restore makes a data directory of a backup.
	Restore func(RestoreOptions) (Contents, error)
	// RequestAdminKey asks the node of a data directory for an admin key, and
	// returns the key with a function that tells whether the node has made it.
	RequestAdminKey func(dataDir string) (key string, answered func() bool, err error)
	// Recover makes a stopped node the only one of a new cluster and returns where
	// the old files are.
	Recover func(context.Context, RecoverOptions) (kept string, err error)
	// Version of the binary. Default "dev".
	Version string
	Stdin   io.Reader // nil: empty
	// Terminal says that somebody can answer questions on Stdin.
	Terminal bool
	Stdout   io.Writer // nil: dropped
	Stderr   io.Writer // nil: dropped
	// Environ has the form of os.Environ.
	Environ []string
	// ConfigDir is the folder with the user's contexts. Empty: there are none.
	ConfigDir string
	// Fast is closed when a stop must not wait any longer. nil: never.
	Fast <-chan struct{}
	// Reloads, when set, is called once by a command that can reload, and gives a
	// value for every request to do so.
	Reloads func() <-chan struct{}
	// OwnLog, when set, is called once when the log is to be JSON. It gives a writer
	// for the log, and sees to it that all else that the process writes to its
	// standard error becomes JSON too.
	OwnLog func() (io.Writer, error)
	// SurviveClosedPipes, when set, is called once by a command that must go on when the reader
	// of its output is gone.
	SurviveClosedPipes func()
	// TakeStandardLog redirects the standard library's log to the node's logger. A process has
	// only one such log, so commands that share a process must not take it.
	TakeStandardLog bool
	// Launch starts the nodes of a demo. nil: processes of this binary.
	Launch demo.Launcher

	shown  bool        // progress is on the terminal
	output *nodeOutput // nil: no node has a log
	forLog []string    // warnings that wait for the log
	query  hint.Query  // what the command has asked a node
}

func (o *Options) fill() {
	o.Version = cmp.Or(o.Version, "dev")
	o.Stdin = cmp.Or[io.Reader](o.Stdin, strings.NewReader(""))
	o.Stdout = cmp.Or(o.Stdout, io.Discard)
	o.Stderr = cmp.Or(o.Stderr, io.Discard)
}

// getenv returns a variable of Environ; the last one counts.
func (o *Options) getenv(name string) string {
	v := ""
	for _, e := range o.Environ {
		if k, val, ok := strings.Cut(e, "="); ok && k == name {
			v = val
		}
	}
	return v
}

// usageError is an error of the command line or the configuration.
type usageError struct{ err error }

func (e usageError) Error() string { return e.err.Error() }
func (e usageError) Unwrap() error { return e.err }

func usage(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// Run executes the command line args (without the program's name) and returns
// the exit code. The end of ctx is the first request to stop.
func Run(ctx context.Context, o Options, args []string) int {
	o.fill()
	root := command(&o)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if o.output != nil {
		defer o.output.flush(ctx, o.Fast)
	}
	err = o.explain(cmd, withFields(trustRemedy(urlRemedy(cmd, err))))
	if err == nil {
		return ExitOK
	}
	if errors.Is(err, errDifferent) {
		return ExitFailed // the output says it
	}
	o.lastLine(cmd, err)
	if _, ok := errors.AsType[usageError](err); ok {
		return ExitUsage
	}
	if errors.Is(err, errIncomplete) {
		return ExitIncomplete
	}
	return ExitFailed
}

// oneLine joins the lines of an error, as errors.Join makes them.
func oneLine(s string) string { return strings.ReplaceAll(strings.TrimSpace(s), "\n", "; ") }

// Root returns the whole command line, for those who describe it: man pages
// and completions.
func Root() *cobra.Command {
	var o Options
	o.fill()
	return command(&o)
}

func command(o *Options) *cobra.Command {
	root := group(&cobra.Command{
		Use:   "belfry",
		Short: "Event subscriptions and webhook delivery that survive the loss of a machine",
		Long: "belfry stores your customers' event subscriptions, accepts events from your services and delivers\n" +
			"them to webhooks at least once. It is a single binary that runs on one to five nodes and needs no\n" +
			"external database.",
		SilenceUsage:  true,
		SilenceErrors: true,
	})
	root.Version = o.Version // makes --version
	root.SetVersionTemplate(versionLine(o) + "\n")
	root.Flags().BoolP("version", "v", false, "print the version")
	root.SetIn(o.Stdin)
	root.SetOut(o.Stdout)
	root.SetErr(o.Stderr)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		// The flags of a mistyped command are unknown too, but they are not the mistake.
		if wrong := cmd.ValidateArgs(cmd.Flags().Args()); wrong != nil && cmd.HasSubCommands() {
			return wrong
		}
		return usage("%w; see \"%s --help\"", err, cmd.CommandPath())
	})
	root.AddCommand(
		serveCommand(o), configCommand(o), keysCommand(o), sendCommand(o), tailCommand(o), listenCommand(o), clusterCommand(o), backupCommand(o), recoverCommand(o), verifyCommand(o), demoCommand(o), debugCommand(o), versionCommand(o),
		contextCommand(o), getCommand(o), createCommand(o), updateCommand(o), renewCommand(o), deleteCommand(o), exportCommand(o), diffCommand(o), applyCommand(o), portalCommand(o),
		searchCommand(o), eventCommand(o), matchCommand(o), evaluateCommand(o), recoverEventsCommand(o), resendCommand(o), catchUpCommand(o), replayCommand(o), deadLettersCommand(o), eraseCommand(o), apiCommand(o),
		importCommand(o), benchCommand(o), healthCommand(o), statsCommand(o), usageCommand(o), testCommand(o),
	)
	completeShared(o, root)
	flagrules.Prepare(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return o.checkFlags(cmd) }
	return root
}

// checkFlags applies the rules for all flags before a command runs.
func (o *Options) checkFlags(cmd *cobra.Command) error {
	warnings, err := flagrules.Check(cmd)
	if err != nil {
		return usageError{err}
	}
	if cmd.Name() == serveName {
		o.forLog = warnings
		return nil
	}
	for _, text := range warnings {
		o.warn(text)
	}
	return nil
}

// group makes cmd a command that only holds others, and prints its help when it is run.
func group(cmd *cobra.Command, subs ...*cobra.Command) *cobra.Command {
	cmd.Args = noCommand
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(subs...)
	return cmd
}

// noCommand refuses arguments: on a command that only holds others, an
// argument is a mistyped command.
func noCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	msg := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	if !cmd.HasSubCommands() {
		msg = fmt.Sprintf("%q takes no arguments, got %q", cmd.CommandPath(), args[0])
	}
	var names, aliases []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names, aliases = append(names, sub.Name()), append(aliases, sub.Aliases...)
		}
	}
	msg += cmp.Or(hint.Suggest(args[0], names), hint.Suggest(args[0], aliases))
	return usage("%s; see \"%s --help\"", msg, cmd.CommandPath())
}

// takes requires exactly n arguments, which what describes.
func takes(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return usage("%q takes %s, got %s; see \"%[1]s --help\"", cmd.CommandPath(), what, count(len(args), "argument"))
		}
		return nil
	}
}

func versionCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  noCommand,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(o.Stdout, versionLine(o))
			return err
		},
	}
}

func versionLine(o *Options) string {
	revision := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				revision = " revision " + s.Value
			}
		}
	}
	return fmt.Sprintf("belfry %s%s %s %s/%s", o.Version, revision, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// sleep waits for d, or returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// readLimited reads a file, or the standard input for "-".
func readLimited(o *Options, path string, limit int64) ([]byte, error) {
	in := o.Stdin
	if path != "-" {
		f, err := os.Open(path) //nolint:gosec // the path is the caller's own argument
		if err != nil {
			return nil, err
		}
		defer func() { _ = f.Close() }()
		if st, err := f.Stat(); err == nil && st.Mode().IsRegular() && st.Size() > limit {
			return nil, fmt.Errorf("%s is larger than %d bytes", path, limit)
		}
		in = f
	}
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, limit)
	}
	return b, nil
}
