//go:build drill

package drill

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
)

// TestDrill_importedRouting: three nodes import an account
// whose subscriptions overlap. Each webhook gets exactly its events, whichever node accepts them,
// also those that are pending when the leader is killed.
func TestDrill_importedRouting(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	source, hooks := otherServer(t, s)
	t.Setenv("BELFRY_FROM_API_KEY", "the-key-of-the-other-server")
	imp := []string{"import", "--from", source, "--rate", "1000"}
	mustCommand(t, ns[0], imp...)

	want := map[string][]string{}
	post := func(phase string, to []*Node) {
		for _, n := range to {
			for i, e := range []struct{ event, resource, text, winner string }{
				{"DELIVERY", "Other", "", "all"},
				{"DELIVERY", "Shop", "", "shop"},
				{"INBOUND_MESSAGE", "Shop", "order 2", "order"},
				{"INBOUND_MESSAGE", "Other", "HELP! me", "help"},
				{"INBOUND_MESSAGE", "Shop", "please ORDER", "shop"},
				{"INBOUND_MESSAGE", "Other", "hello", "all"},
			} {
				id := fmt.Sprint(phase, "-", n.Name, "-", i)
				want[e.winner], want["audit"] = append(want[e.winner], id), append(want["audit"], id)
				s.Wait(id+" is accepted", func() bool {
					_, err := s.Client(n).Publish(t.Context(), client.Event{
						EventID: id, Channel: "SMS", Event: e.event, Resource: e.resource, Payload: map[string]any{"messageId": id, "text": e.text},
					})
					return err == nil
				})
			}
		}
	}
	pause := func(at *Node, paused bool) {
		for id := range hooks {
			s.Wait("profile "+id+" is changed", func() bool {
				return s.Client(at).Do(t.Context(), http.MethodPut, "/subscriptions/1/profiles/"+id, map[string]any{"paused": paused}, nil) == nil
			})
		}
	}
	settled := func() {
		s.Wait("all events have arrived", func() bool {
			for name, ids := range want {
				if taken := hooks[name].Taken(); slices.ContainsFunc(ids, func(id string) bool { return taken[id] == 0 }) {
					return false
				}
			}
			return true
		})
	}
	post("before", ns)
	settled()
	pause(ns[0], true)
	post("pending", ns)
	leader := -1
	s.Wait("the leader is known", func() bool {
		if g, err := s.Client(ns...).EventGroups(t.Context()); err == nil {
			leader = slices.IndexFunc(ns, func(n *Node) bool { return n.Name == g.Groups[0].Leader })
		}
		return leader >= 0
	})
	ns[leader].Kill()
	rest := slices.Delete(slices.Clone(ns), leader, leader+1)
	post("without", rest)
	pause(rest[0], false)
	settled()
	ns[leader].Start()
	s.Voters(ns...)
	post("after", ns)
	settled()
	s.Equal(ns...)
	mustCommand(t, ns[leader], imp...)
	for name, hook := range hooks {
		slices.Sort(want[name])
		if got := slices.Sorted(maps.Keys(hook.Taken())); !slices.Equal(got, want[name]) {
			t.Errorf("%s got %v, want %v", name, got, want[name])
		}
	}
}

// otherServer is a server of the common API, and the webhooks of its subscriptions.
func otherServer(t *testing.T, s *Site) (url string, hooks map[string]*Webhook) {
	t.Helper()
	hooks, lists := map[string]*Webhook{}, map[string][]string{}
	for id, fields := range map[string]string{
		"all":   `"events":[]`,
		"shop":  `"events":[],"resources":["Shop"]`,
		"order": `"events":["INBOUND_MESSAGE"],"keywords":["ORDER"]`,
		"help":  `"events":["INBOUND_MESSAGE"],"keywords":["HELP","INFO"]`,
		"audit": `"events":[],"subscriptionGroupId":"audit"`,
	} {
		hooks[id] = s.Webhook()
		lists["profiles"] = append(lists["profiles"], fmt.Sprintf(`{"profileId":%q,"webhook":{"notifyUrl":%q}}`, id, hooks[id].URL()))
		lists["SMS"] = append(lists["SMS"], fmt.Sprintf(`{"subscriptionId":%q,"profile":{"profileId":%[1]q},%s}`, id, fields))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"results":[%s]}`, strings.Join(lists[path.Base(r.URL.Path)], ","))
	}))
	t.Cleanup(server.Close)
	return server.URL, hooks
}
