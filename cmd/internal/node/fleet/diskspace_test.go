package fleet

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
)

func TestFleet_CheckRoom(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("the disk is nearly full")
		node := func(disk, ready error) *Fleet {
			return New(Options{Disk: func() error { return disk }, Ready: []api.Check{{Run: func(context.Context) error { return ready }}}})
		}
		if err := node(nil, nil).CheckDiskSpace(t.Context()); err != nil {
			t.Errorf("with room: %v", err)
		}
		hanging := node(nil, nil)
		hanging.o.Ready[0].Run = func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		}
		f, peers := node(full, nil), fleetOf{"full": node(full, nil), "drained": node(nil, errors.New("drained")), "hanging": hanging}
		f.o.Caller, f.o.Peers = peers, func() []string { return []string{"full", "drained", "hanging", "down"} }
		begin := time.Now()
		if err := f.CheckDiskSpace(t.Context()); err != nil || time.Since(begin) != diskSpaceTimeout {
			t.Errorf("with no node to go to: %v after %v", err, time.Since(begin))
		}

		peers["down"] = node(nil, nil)
		time.Sleep(diskSpaceTTL - 1) // in virtual time
		if err := f.CheckDiskSpace(t.Context()); err != nil {
			t.Errorf("the peers were asked again too early: %v", err)
		}
		time.Sleep(time.Nanosecond)
		if err := f.CheckDiskSpace(t.Context()); !errors.Is(err, full) {
			t.Errorf("with room elsewhere: %v", err)
		}
	})
}
