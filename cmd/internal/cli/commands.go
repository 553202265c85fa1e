package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/events"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/cmd/internal/cli/server"
)

// addCommands adds all commands to root, by task and in the order of the help.
func addCommands(root *cobra.Command, o *Options) {
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
		for _, cmd := range commands {
			cmd.GroupID = title
		}
		cmdutil.Add(root, commands...)
	}
	group("Get started",
		server.DemoCommand(o),
		server.ServeCommand(o),
		cmdutil.ContextCommand(o),
		objects.CreateCommand(o),
		events.SendCommand(o),
	)
	group("Manage the configuration",
		objects.GetCommand(o),
		objects.UpdateCommand(o),
		objects.DeleteCommand(o),
		objects.RenewCommand(o),
		objects.PortalCommand(o),
		objects.ExportCommand(o),
		objects.DiffCommand(o),
		objects.ApplyCommand(o),
		objects.ImportCommand(o),
	)
	group("Test webhooks and subscriptions",
		objects.ConnectionTestCommand(o),
		events.ListenCommand(o),
		events.MatchCommand(o),
		events.EvaluateCommand(o),
		events.VerifyCommand(o),
	)
	group("Find events and problems",
		events.HealthCommand(o),
		events.SearchCommand(o),
		events.EventCommand(o),
		events.TailCommand(o),
		events.DeadLettersCommand(o),
		events.StatsCommand(o),
		events.UsageCommand(o),
	)
	group("Send events again",
		events.RecoverEventsCommand(o),
		events.ResendCommand(o),
	)
	group("Operate a cluster",
		server.ClusterCommand(o),
		server.BackupCommand(o),
		server.ConfigCommand(o),
		events.EraseCommand(o),
		events.DiscardCommand(o),
		server.BenchCommand(o),
		server.DebugCommand(o),
	)
	group("Other commands",
		objects.APICommand(o),
		completionCommand(root),
		versionCommand(o),
		helpCommand(root),
	)
	group("Special cases of sending again (try recover-events or resend first)",
		events.ReplayCommand(o),
		events.CatchUpCommand(o),
	)
	root.AddCommand(server.OldNames(o)...)
}

func versionCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  belfry version",
		Args:    cmdutil.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(o.Stdout, cmdutil.VersionLine(o))
			return err
		},
	}
}

// completionCommand returns cobra's command "completion", with examples.
func completionCommand(root *cobra.Command) *cobra.Command {
	root.InitDefaultCompletionCmd()
	cmd := cmdutil.Group(detach(root, "completion"))
	cmd.Short = "Print the script for tab completion in a shell"
	examples := map[string]string{
		"bash":       "source <(belfry completion bash)",
		"zsh":        "source <(belfry completion zsh)",
		"fish":       "belfry completion fish | source",
		"powershell": "belfry completion powershell | Out-String | Invoke-Expression",
	}
	cmd.Example = cmdutil.Examples(examples["bash"])
	for _, shell := range cmd.Commands() {
		shell.Example = cmdutil.Examples(examples[shell.Name()])
	}
	return cmd
}

// helpCommand returns cobra's command "help", with an example.
func helpCommand(root *cobra.Command) *cobra.Command {
	root.InitDefaultHelpCmd()
	cmd := detach(root, "help")
	cmd.Short, cmd.Example = "Show the help of a command", "  belfry help create profile"
	return cmd
}

// detach takes a command that cobra has added out of root, so that it can be added like all others.
func detach(root *cobra.Command, name string) *cobra.Command {
	cmd, _, _ := root.Find([]string{name}) // it has just been added
	root.RemoveCommand(cmd)
	return cmd
}
