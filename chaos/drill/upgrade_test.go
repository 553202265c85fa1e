//go:build drill

package drill

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// TestDrill_upgrade: three nodes go from each released build to this one, one
// after the other, under load. In between they work as one cluster with equal
// states, one goes back, and only the last upgrade raises the feature level.
func TestDrill_upgrade(t *testing.T) {
	for _, r := range []struct {
		commit string
		level  uint64
	}{{ReleasedCommit, 0}, {"033c351", model.LevelTwo}, {"59fca5ec", model.LevelThree}, {"e97434b5", model.LevelFour}, {"2dd4715c", model.LevelFive}} {
		t.Run(r.commit, func(t *testing.T) { upgrade(t, Release(t, r.commit), r.level) })
	}
}

func upgrade(t *testing.T, old string, level uint64) {
	t.Helper()
	s := New(t)
	ns := s.clusterOf(old, 3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	load := s.Load("reports", ns...)

	restart := func(n *Node, binary string) {
		if code := n.Stop(); code != 0 {
			t.Errorf("%s ended with exit code %d", n.Name, code)
		}
		n.Binary = binary
		n.Start()
		s.Voters(ns...)
		s.For(time.Second)
		s.Subscribe("with-"+n.Name+"-"+time.Now().Format("150405.000"), other.URL()) // a change by and for both builds
	}
	pause := func() {
		load.Pause()
		s.Equal(ns...)
		load.Resume()
	}
	restart(ns[0], "")
	pause()
	restart(ns[0], old) // a rollback is possible until the last one is upgraded
	restart(ns[0], "")
	restart(ns[1], "")
	pause()
	raised := func() bool { return isRaised(ns) }
	if level < model.FeatureLevel && raised() {
		t.Error("the level was raised while n3 ran the released build")
	}
	billing := client.Channel{Name: "BILLING", Events: []client.EventType{{EventType: model.EventType{Name: "invoice.paid"}}}}
	if level == model.LevelThree {
		billing.Name = "INSTAGRAM" // a free name to n3, and built in from level 4
	}
	s.Wait("a channel is accepted only if n3 can apply it", func() bool {
		_, err := s.Client(ns[0]).Catalogue().PutChannel(t.Context(), billing)
		if level >= model.LevelThree {
			return err == nil
		}
		if err == nil {
			t.Fatal("a channel was declared while n3 ran the released build")
		}
		return model.CodeOf(err) == model.CodeConflict
	})
	pause()
	restart(ns[2], "")
	s.Wait("the cluster is raised to the feature level of this build", raised)
	ownEvents(t, s, billing, ns)
	s.For(2 * time.Second)
	load.Pause()
	s.Equal(ns...)
	load.Settled(hook, other)

	if level == model.FeatureLevel {
		return // the released build knows every command of this one
	}
	// Now the released build could not apply what there is: it says so.
	stranger := s.Node("n4", "--join", ns[0].Peer)
	stranger.Binary = old
	stranger.Start()
	if code := stranger.ExitCode(); code == 0 || !strings.Contains(stranger.Log(), "start that node with the version that the others run") {
		t.Errorf("the released build joined: exit code %d", code)
	}
}

// isRaised reports whether a node has raised the cluster to the feature level of this build.
func isRaised(ns []*Node) bool {
	line := regexp.MustCompile(fmt.Sprintf(`supports the new feature level.*level\W+%d\b`, model.FeatureLevel))
	return slices.ContainsFunc(ns, func(n *Node) bool { return line.MatchString(n.Log()) })
}

// ownEvents declares a channel and defaults on an upgraded cluster. Every node takes its
// events and they are signed by the default scheme, which no older profile gets.
func ownEvents(t *testing.T, s *Site, channel client.Channel, ns []*Node) {
	t.Helper()
	hook, c := s.Webhook(), s.Client(ns...)
	hook.AnswerBy(func(a dispatchtest.Arrival) dispatchtest.Answer {
		if a.Header.Get("Stripe-Signature") == "" {
			t.Errorf("a new profile's request lacks the default signature: %v", a.Header)
		}
		return dispatchtest.Answer{}
	})
	s.Wait("the channel is declared and subscribed to", func() bool {
		_, err := c.Catalogue().PutChannel(t.Context(), channel)
		if err == nil {
			_, err = c.Catalogue().SetDefaults(t.Context(), client.ProfileDefaults{Signing: &client.ProfileSigning{Scheme: "stripe"}})
		}
		if err == nil {
			_, err = c.CreateSubscription(t.Context(), channel.Name, client.Subscription{
				SubscriptionID: "invoices", Events: []client.EventName{{Event: "invoice.*"}},
				Profile: client.Profile{ProfileID: "invoices", Webhook: &client.Webhook{NotifyURL: hook.URL()}},
			})
		}
		return err == nil || model.CodeOf(err) == model.CodeExists
	})
	for _, n := range ns {
		s.Wait("an invoice.paid that was posted to "+n.Name+" arrives", func() bool {
			_, err := s.Client(n).Publish(t.Context(), client.Event{EventID: n.Name, Event: "invoice.paid", Payload: map[string]any{"messageId": n.Name}})
			if model.CodeOf(err) == model.CodeInvalid {
				t.Fatal(err)
			}
			return hook.Taken()[n.Name] > 0
		})
	}
	s.Wait("the profile from before the upgrade is read", func() bool {
		p, err := c.Profile(t.Context(), "reports", client.Read{})
		if err == nil && p.Signing != nil {
			t.Errorf("a later default has changed an older profile: %+v", p.Signing)
		}
		return err == nil
	})
}
