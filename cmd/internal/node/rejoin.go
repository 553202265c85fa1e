package node

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/fsm/datafile"
)

// rejoinUnless is the file of --rejoin-unless, or empty. It tells a process manager's
// restart of a node that was just removed, which must stay out, from a start in a new
// place, such as the pod of a set that was scaled up again.
type rejoinUnless string

// prepare makes a removed node a new one, unless the file exists.
func (file rejoinUnless) prepare(dataDir string, log hclog.Logger) error {
	if file == "" {
		return nil
	}
	switch there, err := exists(string(file)); {
	case err != nil:
		return fmt.Errorf("--rejoin-unless: %w", err)
	case there:
		return nil
	}
	forgot, err := datadir.ForgetRemoved(dataDir)
	if forgot {
		log.Info("this node was removed from the cluster; it has deleted its old data and joins as a new one")
	}
	return err
}

// run creates the file as soon as the node is a ready member. One that was removed
// while it was away never is.
func (file rejoinUnless) run(ctx context.Context, ready func(context.Context) error) error {
	tick := time.NewTicker(leaderPause)
	defer tick.Stop()
	for ready(ctx) != nil {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
	if err := datafile.Write(string(file), nil); err != nil {
		return fmt.Errorf("create the file: %w; name one in a folder that the node can write to", err)
	}
	<-ctx.Done()
	return nil
}
