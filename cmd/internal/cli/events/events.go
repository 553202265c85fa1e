// Package events implements the commands that send, watch, find, count, replay and erase events. See
// DESIGN.md.
package events

import (
	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// runner holds the options, the connection flags and the client of one command of this package.
type runner struct {
	o      *cmdutil.Options
	r      *cmdutil.Remote
	client *client.Client // set by open
}

func newRunner(o *cmdutil.Options) *runner { return &runner{o: o, r: &cmdutil.Remote{}} }

// open connects to the node, for the events of the selected account.
func (x *runner) open() (err error) {
	x.client, err = x.r.ClientFor(x.o, "/events/")
	return err
}

// opened makes the RunE of a command that begins with open.
func (x *runner) opened(run func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := x.open(); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// report prints an object, or for people a sentence.
func (x *runner) report(object any, format string, args ...any) error {
	if x.r.Output != cmdutil.OutputTable {
		return x.r.Print(x.o, object, nil)
	}
	return x.r.PrintMessage(x.o, format, args...)
}
