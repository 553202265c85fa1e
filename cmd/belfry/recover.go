package main

import (
	"context"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/node/datadir"
)

func recoverNode(ctx context.Context, o cli.RecoverOptions) (kept string, err error) {
	r, err := datadir.Recover(ctx, datadir.RecoverOptions{
		NodeID: o.NodeID, DataDir: o.DataDir, PeerAddress: o.PeerAddress,
		Agree: func(c datadir.Contents) error { return o.Agree(contents(c)) },
	})
	return r.Kept, err
}

func contents(c datadir.Contents) cli.Contents {
	return cli.Contents{
		ConfigIndex: c.ConfigIndex, EventsIndex: c.EventsIndex, Events: c.EventsIndex > 0,
		Owed: c.Owed, DeadLetters: c.DeadLetters, RefersTo: c.RefersTo, MissingGroups: c.MissingGroups, Level: c.Level, Founded: c.Founded,
		Taken: c.Taken, Drill: c.Drill, AutoTLS: c.AutoTLS,
	}
}
