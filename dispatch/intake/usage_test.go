package intake

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// INV intake-overtaking: a campaign of any shape goes at the node's speed, and others do not wait.
func TestGate_campaign(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ campaigns, connections, batch int }{{1, 1, 1000}, {1, 4, 1000}, {1, 64, 10}, {3, 1, 1000}} {
		synctest.Test(t, func(t *testing.T) {
			const perSecond, seconds = 4000, 20
			n := start(t, perSecond)
			n.busy.Store(true)
			var campaign tally
			end := time.Now().Add(seconds * time.Second)
			for i := range c.campaigns * c.connections {
				n.clients.Go(func() {
					for time.Now().Before(end) {
						n.post(strconv.Itoa(i%c.campaigns), c.batch, &campaign)
					}
				})
			}
			time.Sleep(time.Second)
			small := n.flood("small", 50, 1, time.Until(end))
			n.clients.Wait()
			if small.refused.Load() > 0 || small.longest.Load() > 0 {
				t.Errorf("%+v: another account had %d events refused, and waited up to %s", c, small.refused.Load(), time.Duration(small.longest.Load()))
			}
			if campaign.longest.Load() == 0 || campaign.accepted.Load()+small.accepted.Load() < perSecond*seconds {
				t.Errorf("%+v: the campaign had %d events accepted, and waited up to %s", c, campaign.accepted.Load(), time.Duration(campaign.longest.Load()))
			}
		})
	}
}

// INV intake-overtaking: beside posts that overtake, a campaign has few in progress, unless a processor is idle.
func TestGate_fewBesideOvertaking(t *testing.T) {
	t.Parallel()
	const few, patient = overtakenRounds * roundCost, 2 * idleSamples * sampleEvery
	for name, c := range map[string]struct {
		inside int
		ago    time.Duration
		idle   bool
		starts bool
	}{
		"below the limit":   {inside: few - 1, starts: true},
		"at the limit":      {inside: few},
		"a moment too soon": {inside: few, ago: overtakenFor - 2*patient},
		"long enough ago":   {inside: few, ago: overtakenFor, starts: true},
		"a processor idles": {inside: few, idle: true, starts: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, 0)
			n.busy.Store(!c.idle)
			n.post("large", 2*littleUse, &tally{})
			n.post("small", 1, &tally{})
			time.Sleep(c.ago)
			ctx, cancel := context.WithTimeout(t.Context(), patient)
			defer cancel()
			if err := n.Enter(ctx, "large", (c.inside-1)<<10); err != nil {
				t.Fatal(err)
			}
			if err := n.Enter(ctx, "large", 0); (err == nil) != c.starts {
				t.Errorf("%s: the next post gets %v", name, err)
			}
		})
	}
}

// INV intake-overtaking: many small accounts do not get around the debt.
func TestGate_manySmallAccounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, 2000)
		n.busy.Store(true)
		n.flood("large", 2000, 1000, 10*time.Second)
		for i := range 100 {
			n.flood(strconv.Itoa(i), 50, 10, 10*time.Second)
		}
		time.Sleep(10 * time.Second)
		if pending := n.pending.Load(); pending > burstDeliveries {
			t.Errorf("%d deliveries are pending", pending)
		}
		n.clients.Wait()
	})
}

func TestUsage_limits(t *testing.T) {
	t.Parallel()
	const window = 16 * littleUse
	u := usage{of: map[string]int{}}
	u.add("large", 3*littleUse+1, window)
	u.add("a", littleUse-1, window)
	if !u.overtakes("a", 1) || u.overtakes("a", 2) || u.overtakes("large", 1) {
		t.Errorf("at the limit of an account: %+v", u)
	}
	u.add("a", 1, window)
	u.add("large", overtakingPart-1, window)
	if !u.overtakes("b", 1) || u.overtakes("b", 2) {
		t.Errorf("at the limit of all: %+v", u)
	}
	u.add("large", window, window)
	if !u.overtakes("a", littleUse/2) {
		t.Errorf("after a window: %+v", u)
	}
	for i := range 10 * window {
		u.add(strconv.Itoa(i), 1, window)
	}
	if len(u.of) > window {
		t.Errorf("%d accounts are remembered", len(u.of))
	}
}
