// Package cli implements belfry's command line. [Run] executes one command. Its dependencies,
// including the node, come in [Options], so tests can run whole commands. cmd/belfry handles
// signals and exits. The commands themselves are in the packages under internal. See DESIGN.md.
package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/cmdutil"
	"example.com/belfry/cmd/internal/cli/internal/events"
	"example.com/belfry/cmd/internal/cli/internal/flagrules"
	"example.com/belfry/cmd/internal/cli/internal/objects"
	"example.com/belfry/cmd/internal/cli/internal/server"
)

// The exit codes of belfry.
const (
	ExitOK     = 0
	ExitFailed = 1 // something went wrong while running
	ExitUsage  = 2 // the command line or the configuration is wrong
	// ExitIncomplete: the output is valid, but the history may lack some of what was asked for.
	ExitIncomplete = 3
)

// The types that callers of [Run] need. They are declared where all commands can import them.
type (
	// Options holds what the commands depend on: the standard streams, the environment and the node.
	Options = cmdutil.Options
	// Node is what "belfry serve" needs of a node.
	Node = cmdutil.Node
	// Reloader is a Node that can apply changed files while it runs.
	Reloader = cmdutil.Reloader
	// NodeOptions holds the settings and the logger of a new node.
	NodeOptions = cmdutil.NodeOptions
	// Contents describes a backup, or the data of a stopped node.
	Contents = cmdutil.Contents
	// RestoreOptions says which backup becomes the first node of a new cluster.
	RestoreOptions = cmdutil.RestoreOptions
	// RecoverOptions says which stopped node becomes the only member of a new cluster.
	RecoverOptions = cmdutil.RecoverOptions
)

// Run executes the command line args (without the program's name) and returns
// the exit code. The end of ctx is the first request to stop.
func Run(ctx context.Context, o Options, args []string) int {
	o.SetDefaults()
	root := command(&o)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	defer o.FlushOutput(ctx)
	err = o.Explain(cmd, cmdutil.WithFields(cmdutil.WithCAAdvice(cmdutil.WithURLAdvice(cmd, err))))
	if err == nil {
		return ExitOK
	}
	if errors.Is(err, cmdutil.ErrDifferent) {
		return ExitFailed // the output says it
	}
	o.PrintError(cmd, err)
	if _, ok := errors.AsType[cmdutil.UsageError](err); ok {
		return ExitUsage
	}
	if errors.Is(err, cmdutil.ErrIncomplete) {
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
	root := cmdutil.Group(&cobra.Command{
		Use:   "belfry",
		Short: "Event subscriptions and webhook delivery that survive the loss of a machine",
		Long: "belfry stores your customers' event subscriptions, accepts events from your services and delivers\n" +
			"them to webhooks at least once. It is a single binary that runs on one to five nodes and needs no\n" +
			"external database.",
		SilenceUsage:  true,
		SilenceErrors: true,
	})
	root.Version = o.Version // makes --version
	root.SetVersionTemplate(cmdutil.VersionLine(o) + "\n")
	root.Flags().BoolP("version", "v", false, "print the version")
	root.SetIn(o.Stdin)
	root.SetOut(o.Stdout)
	root.SetErr(o.Stderr)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		// The flags of a mistyped command are unknown too, but they are not the mistake.
		if wrong := cmd.ValidateArgs(cmd.Flags().Args()); wrong != nil && cmd.HasSubCommands() {
			return wrong
		}
		return cmdutil.Usagef("%w; see \"%s --help\"", err, cmd.CommandPath())
	})
	root.AddCommand(
		server.BackupCommand(o),
		server.BenchCommand(o),
		server.ClusterCommand(o),
		server.ConfigCommand(o),
		server.DebugCommand(o),
		server.DemoCommand(o),
		server.ServeCommand(o),

		objects.APICommand(o),
		objects.ApplyCommand(o),
		objects.ConnectionTestCommand(o),
		objects.CreateCommand(o),
		objects.DeleteCommand(o),
		objects.DiffCommand(o),
		objects.ExportCommand(o),
		objects.GetCommand(o),
		objects.ImportCommand(o),
		objects.PortalCommand(o),
		objects.RenewCommand(o),
		objects.UpdateCommand(o),

		events.CatchUpCommand(o),
		events.DeadLettersCommand(o),
		events.EraseCommand(o),
		events.EvaluateCommand(o),
		events.EventCommand(o),
		events.HealthCommand(o),
		events.ListenCommand(o),
		events.MatchCommand(o),
		events.RecoverEventsCommand(o),
		events.ReplayCommand(o),
		events.ResendCommand(o),
		events.SearchCommand(o),
		events.SendCommand(o),
		events.StatsCommand(o),
		events.TailCommand(o),
		events.UsageCommand(o),
		events.VerifyCommand(o),

		cmdutil.ContextCommand(o),
		versionCommand(o),
	)
	root.AddCommand(server.OldNames(o)...)
	cmdutil.CompleteRemoteFlags(o, root)
	flagrules.Prepare(root)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return o.CheckFlags(cmd) }
	return root
}

func versionCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cmdutil.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(o.Stdout, cmdutil.VersionLine(o))
			return err
		},
	}
}
