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

// TestDrill_rollingUpgrade: three nodes go from the previous release to this build, one after the other,
// under load. In between they work as one cluster with equal states, one goes back, and only the last
// upgrade raises the feature level.
func TestDrill_rollingUpgrade(t *testing.T) {
	s, old := New(t), Previous(t)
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
	if isRaised(ns) {
		t.Error("the level was raised while n3 ran the previous release")
	}
	restart(ns[2], "")
	s.Wait("the cluster is raised to the feature level of this build", func() bool { return isRaised(ns) })
	ownEvents(t, s, ns)
	s.For(2 * time.Second)
	load.Pause()
	s.Equal(ns...)
	load.Settled(hook, other)

	refusesToJoin(t, s, old, ns[0])
}

// refusesToJoin: an older release could not apply what there is, and says so.
func refusesToJoin(t *testing.T, s *Site, old string, member *Node) {
	t.Helper()
	stranger := s.Node("n4", "--join", member.Peer)
	stranger.Binary = old
	stranger.Start()
	if code := stranger.ExitCode(); code == 0 || !strings.Contains(stranger.Log(), "start that node with the version that the others run") {
		t.Errorf("the older release joined: exit code %d", code)
	}
}

// isRaised reports whether a node has raised the cluster to the feature level of this build.
func isRaised(ns []*Node) bool {
	line := regexp.MustCompile(fmt.Sprintf(`has a new feature level.*level\W+%d\b`, model.FeatureLevel))
	return slices.ContainsFunc(ns, func(n *Node) bool { return line.MatchString(n.Log()) })
}

// ownEvents declares a channel and defaults on an upgraded cluster. Every node takes its
// events and they are signed by the default scheme, which no older profile gets.
func ownEvents(t *testing.T, s *Site, ns []*Node) {
	t.Helper()
	channel := client.Channel{Name: "BILLING", Events: []client.EventType{{EventType: model.EventType{Name: "invoice.paid"}}}}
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
