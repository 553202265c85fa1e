//go:build drill

package drill

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// billed is the columns of the usage that platforms bill by.
type billed struct{ Accepted, Delivered, Dead, Dropped int }

// billedAt sums them up at a node; false: it cannot say, or not completely.
func billedAt(t *testing.T, c *client.Client) (sum billed, ok bool) {
	t.Helper()
	var file bytes.Buffer
	if c.ExportUsage(t.Context(), client.UsageFilter{}, client.NDJSON, &file) != nil || bytes.Contains(file.Bytes(), []byte(`"incomplete"`)) {
		return sum, false
	}
	for line := range bytes.Lines(file.Bytes()) {
		var day billed
		if err := json.Unmarshal(line, &day); err != nil {
			t.Fatal(err)
		}
		sum = billed{sum.Accepted + day.Accepted, sum.Delivered + day.Delivered, sum.Dead + day.Dead, sum.Dropped + day.Dropped}
	}
	return sum, true
}

// TestDrill_upgradeDuringErasure: history, usage and a running erasure come through an upgrade whole, with
// nothing counted twice: node by node from the previous release, and all at once from release 0.3.
func TestDrill_upgradeDuringErasure(t *testing.T) {
	t.Run("rolling", func(t *testing.T) { upgradeDuringErasure(t, Previous(t), rollAll) })
	t.Run("at once", func(t *testing.T) { upgradeDuringErasure(t, Release(t, "59fca5ec"), stopAll) })
}

// rollAll upgrades nodes one by one. The load rests while one restarts, because there is no quorum then.
func rollAll(s *Site, load *Load, hook *Webhook, ns []*Node) {
	for _, n := range ns {
		load.Resume()
		s.For(time.Second)
		load.Settled(hook)
		stopWell(s.tb, n)
		n.Binary = ""
		n.Start()
		n.Ready()
	}
}

// stopAll upgrades nodes at once.
func stopAll(s *Site, _ *Load, _ *Webhook, ns []*Node) {
	for _, n := range ns {
		stopWell(s.tb, n)
	}
	s.upgradeAtOnce(ns...)
}

func upgradeDuringErasure(t *testing.T, old string, upgrade func(*Site, *Load, *Webhook, []*Node)) {
	t.Helper()
	s := New(t)
	ns, m := s.clusterOf(old, 3), newMessages(t, s)
	hook, c := s.Webhook(), s.Client(ns...)
	for _, name := range []string{"reports", "released", "pending"} {
		s.Subscribe(name, hook.URL())
	}
	setPaused := func(on bool) {
		s.Wait("the profile is changed", func() bool {
			_, err := c.UpdateProfile(t.Context(), "pending", client.ProfileUpdate{Paused: model.Some(on)})
			return err == nil
		})
	}
	setPaused(true)
	arrived(s, hook, m.post(c, "released", 200))
	const pending = 100
	waiting := m.post(c, "pending", pending)
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)

	// The erasure waits for the node that is away.
	load.Settled(hook)
	stopWell(t, ns[2])
	state := m.erase(c)
	upgrade(s, load, hook, ns[:2])
	s.Wait("the erasure still runs", func() bool { return state().State == client.ErasureRunning })
	load.Resume()
	ns[2].Binary = ""
	ns[2].Start()
	s.Voters(ns...)
	s.Wait("the erasure is done", func() bool { return state().State == client.ErasureDone })
	s.Wait("the feature level is raised", func() bool { return isRaised(ns) })
	setPaused(false)
	arrived(s, hook, waiting)
	s.For(2 * time.Second)
	load.Settled(hook)

	accepted, dropped := load.Accepted()+len(m.about)+len(m.other), pending-len(waiting)
	want := billed{Accepted: accepted, Delivered: accepted - dropped, Dropped: dropped}
	for _, n := range ns {
		findAll(t, load, n)
		m.check(s.Client(n), "", true)
		if found := holders(t, n); found != nil {
			t.Errorf("%s still has the number in %q", n.Name, found)
		}
		var got billed
		if !within(t.Context(), patience/4, func() (ok bool) {
			got, ok = billedAt(t, s.Client(n))
			return ok && got == want
		}) {
			t.Errorf("the usage at %s is %+v, want %+v", n.Name, got, want)
		}
	}
}
