// Package cli implements belfry's command line. [Run] executes one command. Its dependencies,
// including the node, come in [Options], so tests can run whole commands. cmd/belfry handles
// signals and exits. See DESIGN.md.
package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/flagrules"
)

// The exit codes of belfry.
const (
	ExitOK     = 0
	ExitFailed = 1 // something went wrong while running
	ExitUsage  = 2 // the command line or the configuration is wrong
	// ExitIncomplete: the output is valid, but the history may lack some of what was asked for.
	ExitIncomplete = 3
)

// Run executes the command line args (without the program's name) and returns
// the exit code. The end of ctx is the first request to stop.
func Run(ctx context.Context, o Options, args []string) int {
	o.SetDefaults()
	root := command(&o)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	defer o.FlushOutput(ctx)
	err = o.Explain(cmd, WithFields(WithCAAdvice(WithURLAdvice(cmd, err))))
	if err == nil {
		return ExitOK
	}
	if errors.Is(err, ErrDifferent) {
		return ExitFailed // the output says it
	}
	o.PrintError(cmd, err)
	if _, ok := errors.AsType[UsageError](err); ok {
		return ExitUsage
	}
	if errors.Is(err, ErrIncomplete) {
		return ExitIncomplete
	}
	return ExitFailed
}

// Root returns the whole command line, for those who describe it: man pages
// and completions.
func Root() *cobra.Command {
	var o Options
	o.SetDefaults()
	return command(&o)
}

func command(o *Options) *cobra.Command {
	root := Group(&cobra.Command{
		Use:   "belfry",
		Short: "Event subscriptions and webhook delivery that survive the loss of a machine",
		Long: "belfry stores your customers' event subscriptions, accepts events from your services and delivers\n" +
			"them to webhooks at least once. It is a single binary that runs on one to five nodes and needs no\n" +
			"external database.",
		SilenceUsage:  true,
		SilenceErrors: true,
	})
	root.Version = o.Version // makes --version
	root.SetVersionTemplate(VersionLine(o) + "\n")
	root.Flags().BoolP("version", "v", false, "print the version")
	root.SetIn(o.Stdin)
	root.SetOut(o.Stdout)
	root.SetErr(o.Stderr)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		// The flags of a mistyped command are unknown too, but they are not the mistake.
		if wrong := cmd.ValidateArgs(cmd.Flags().Args()); wrong != nil && cmd.HasSubCommands() {
			return wrong
		}
		return Usagef("%w; see \"%s --help\"", err, cmd.CommandPath())
	})
	root.AddCommand(
		ServeCommand(o), ConfigCommand(o), KeysCommand(o), SendCommand(o), TailCommand(o), ListenCommand(o), ClusterCommand(o), BackupCommand(o), RecoverCommand(o), VerifyCommand(o), DemoCommand(o), DebugCommand(o), versionCommand(o),
		ContextCommand(o), GetCommand(o), CreateCommand(o), UpdateCommand(o), RenewCommand(o), DeleteCommand(o), ExportCommand(o), DiffCommand(o), ApplyCommand(o), PortalCommand(o),
		SearchCommand(o), EventCommand(o), MatchCommand(o), EvaluateCommand(o), RecoverEventsCommand(o), ResendCommand(o), CatchUpCommand(o), ReplayCommand(o), DeadLettersCommand(o), EraseCommand(o), APICommand(o),
		ImportCommand(o), BenchCommand(o), HealthCommand(o), StatsCommand(o), UsageCommand(o), ConnectionTestCommand(o),
	)
	CompleteRemoteFlags(o, root)
	flagrules.Prepare(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return o.CheckFlags(cmd) }
	return root
}

func versionCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(o.Stdout, VersionLine(o))
			return err
		},
	}
}
