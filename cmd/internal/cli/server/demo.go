package server

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/demo"
)

// DemoCommand returns the command "belfry demo".
func DemoCommand(o *cmdutil.Options) *cobra.Command {
	do := demo.Options{}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a local demo that delivers sample events to a webhook",
		Long: "Start development nodes and a webhook receiver on loopback, create subscriptions, and post sample\n" +
			"events on many channels. The demo verifies and prints each delivery, then keeps running until you\n" +
			"press Ctrl-C. It starts with empty data unless you pass --keep.",
		Example: cmdutil.Examples("belfry demo", "belfry demo --nodes 3"),
		Args:    cmdutil.NoArgs,
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.IntVar(&do.Nodes, "nodes", 1, "number of nodes, 1 to 5")
	f.IntVar(&do.Port, "port", demo.DefaultPort, "API port of the first node; other nodes use the next ports, and peer ports are 100 higher")
	f.StringVar(&do.DataDir, "data-dir", "", "`DIR` for the nodes' data and logs (default data/run, data/cluster for several nodes)")
	f.BoolVar(&do.Keep, "keep", false, "keep the data from the previous run")
	f.BoolVar(&do.Exit, "exit-after-demo", false, "stop when all events have arrived")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		exe, err := os.Executable()
		if err != nil {
			return err
		}
		do.Launch = demo.Processes(exe)
		do.Out, do.Fast, do.Command = o.Stdout, o.Fast, os.Args[0]
		err = demo.Run(cmd.Context(), do)
		if _, ok := errors.AsType[*demo.UsageError](err); ok {
			return cmdutil.UsageError{Err: err}
		}
		return err
	}
	return cmd
}
