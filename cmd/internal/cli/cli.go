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
	o.fill()
	root := command(&o)
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	defer o.flushOutput(ctx)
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
