// Package cli implements belfry's command line. [Run] executes one command. Its dependencies,
// including the node, come in [Options], so tests can run whole commands. cmd/belfry handles
// signals and exits. The commands themselves are in the packages below it. See DESIGN.md.
package cli

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// The exit codes of belfry.
const (
	ExitOK     = 0
	ExitFailed = 1 // something went wrong while running
	ExitUsage  = 2 // the command line or the configuration is wrong
	// ExitIncomplete: the output is valid, but the history may lack some of what was asked for.
	ExitIncomplete = 3
)

// Options holds what the commands depend on: the standard streams, the environment and the node. It is
// declared where all commands can import it.
type Options = cmdutil.Options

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
		Example: cmdutil.Examples(
			"belfry serve --node-id n1 --data-dir data/n1 --bootstrap --dev    # prints an admin key",
			"belfry context add local --url http://127.0.0.1:8600              # in another terminal; asks for it",
			"belfry create profile shop --webhook http://127.0.0.1:9000/in",
			"belfry create subscription reports --channel SMS --event DELIVERY --profile shop",
			`echo '{"messageId":"m-1"}' | belfry send --channel SMS --event DELIVERY --payload -`,
		),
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
	root.SetUsageFunc(cmdutil.Usage)
	addCommands(root, o)
	cmdutil.CompleteRemoteFlags(o, root)
	cmdutil.PrepareFlags(root)
	root.PersistentPreRunE = o.CheckFlags
	return root
}
