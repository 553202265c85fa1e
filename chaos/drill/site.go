package drill

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

const (
	// AdminKey is the first admin key of every cluster of a drill.
	AdminKey = "drill-admin-key-0123456789"
	// patience bounds every wait for something that must come.
	patience  = 60 * time.Second
	lookAgain = 50 * time.Millisecond
)

// belfry is built once for all drills of a run, unless BELFRY_BINARY names one.
var belfry process.Builder

// Binary is the path of the belfry binary under test.
func Binary(tb testing.TB) string {
	tb.Helper()
	if path := os.Getenv("BELFRY_BINARY"); path != "" {
		return path
	}
	path, err := belfry.Path(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// Site is where a drill takes place: a folder, nodes, webhooks and clients. All
// of it ends with the test.
type Site struct {
	tb    testing.TB
	dir   string
	nodes []*Node
}

// New makes an empty site.
func New(tb testing.TB) *Site {
	tb.Helper()
	s := &Site{tb: tb, dir: tb.TempDir()}
	tb.Cleanup(func() {
		for _, n := range s.nodes {
			n.Kill()
			if tb.Failed() {
				tb.Logf("the end of the log of %s:\n%s", n.Name, tail(n.Log(), logShown))
			}
		}
	})
	return s
}

// Dir is a folder for what the drill keeps beside its nodes.
func (s *Site) Dir() string { return s.dir }

// Address gives a free address on loopback that no other node of the site has.
func (s *Site) Address() string {
	s.tb.Helper()
	return dispatchtest.ReserveAddress(s.tb)
}

// Node makes a node that is not started: with its own data directory and
// addresses, in --dev, and with the flags given, such as --bootstrap.
func (s *Site) Node(name string, flags ...string) *Node {
	n := &Node{
		Name: name, Dir: filepath.Join(s.dir, name), API: s.Address(), Peer: s.Address(), Flags: append([]string{"--dev"}, flags...), s: s,
	}
	s.nodes = append(s.nodes, n)
	return n
}

// Cluster starts a cluster of nodes n1, n2 … and returns when all have a vote.
func (s *Site) Cluster(size int, flags ...string) []*Node {
	s.tb.Helper()
	return s.clusterOf("", size, flags...)
}

// clusterOf is Cluster with the binary of another build.
func (s *Site) clusterOf(binary string, size int, flags ...string) []*Node {
	s.tb.Helper()
	var ns []*Node
	for i := range size {
		how := []string{"--bootstrap"}
		if i > 0 {
			how = []string{"--join", ns[0].Peer}
		}
		n := s.Node(fmt.Sprintf("n%d", i+1), append(how, flags...)...)
		n.Binary = binary
		n.Start()
		ns = append(ns, n)
	}
	s.Voters(ns...)
	return ns
}

// Equal waits until all nodes say that their states are equal: one digest at one
// index, of every raft group.
func (s *Site) Equal(ns ...*Node) {
	s.tb.Helper()
	groups := []string{client.GroupConfig, client.GroupEvents}
	s.Wait("the event groups are listed", func() bool {
		events, err := s.Client(ns...).EventGroups(s.tb.Context())
		for _, g := range events.Added() {
			groups = append(groups, g.Group)
		}
		return err == nil
	})
	for _, group := range groups {
		s.Wait("the nodes have one state of "+group, func() bool {
			d, err := s.Client(ns...).Digests(s.tb.Context(), group, "")
			if err != nil || len(d.Digests) != len(ns) {
				return false
			}
			sums := map[uint64]string{} // of an index
			for _, x := range d.Digests {
				if have, ok := sums[x.Index]; ok && have != x.SHA256 {
					s.tb.Fatalf("%s: at index %d node %s has another state: %+v", group, x.Index, x.NodeID, d.Digests)
				}
				sums[x.Index] = x.SHA256
			}
			return len(sums) == 1
		})
	}
}

// Voters waits until the cluster has exactly these nodes, live and with a vote
// each, and all are ready.
func (s *Site) Voters(ns ...*Node) {
	s.tb.Helper()
	var names []string
	for _, n := range ns {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	s.Wait(fmt.Sprintf("the cluster is %v", names), func() bool {
		for _, n := range ns {
			ctx, cancel := context.WithTimeout(s.tb.Context(), time.Second)
			members, err := s.Client(n).Nodes(ctx)
			cancel()
			var live []string
			for _, m := range members {
				if m.Voter && m.Live {
					live = append(live, m.NodeID)
				}
			}
			slices.Sort(live)
			if err != nil || len(members) != len(ns) || !slices.Equal(live, names) || !n.IsReady() {
				return false
			}
		}
		return true
	})
}

// Client talks to the nodes as the administrator, each try to the next one.
func (s *Site) Client(ns ...*Node) *client.Client {
	s.tb.Helper()
	var urls []string
	for _, n := range ns {
		urls = append(urls, n.URL())
	}
	c, err := client.New(client.Options{
		BaseURLs: urls, Key: model.NewSecret(AdminKey), HTTPClient: &http.Client{Timeout: 10 * time.Second, Transport: shared},
		Retry: client.Retry{Attempts: 1},
	})
	if err != nil {
		s.tb.Fatal(err)
	}
	return c
}

// shared keeps the connections of all clients.
var shared = &http.Transport{
	DialContext: (&net.Dialer{Timeout: 2 * time.Second}).DialContext, MaxIdleConnsPerHost: 16, IdleConnTimeout: 10 * time.Second,
}

// Wait asks until ok, and fails the drill when it takes longer than a minute:
// the cluster is real, and gives no signal that a test could wait for.
func (s *Site) Wait(what string, ok func() bool) {
	s.tb.Helper()
	if !within(s.tb.Context(), patience, ok) {
		s.tb.Fatalf("not within %s: %s", patience, what)
	}
}

// within asks until ok, for limit at most.
func within(ctx context.Context, limit time.Duration, ok func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := time.NewTicker(lookAgain)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ok()
		}
	}
	return true
}

// For lets the site go on for a while, as an operator who does something else.
func (s *Site) For(d time.Duration) {
	within(s.tb.Context(), d, func() bool { return false })
}

// Subscribe has the SMS delivery reports of application name go to url, by a
// profile and a subscription of that name, on the cluster of the node given or
// of the first one that lives.
func (s *Site) Subscribe(name, url string, at ...*Node) {
	s.tb.Helper()
	if len(at) == 0 {
		at = slices.DeleteFunc(slices.Clone(s.nodes), func(n *Node) bool { return !n.Alive() })
	}
	c := s.Client(at...)
	s.Wait("subscription "+name+" is made", func() bool {
		_, err := c.CreateSubscription(s.tb.Context(), "SMS", client.Subscription{
			SubscriptionID: name, Events: []client.EventName{{Event: "DELIVERY"}}, Criteria: []client.Criterion{{ApplicationID: name}},
			Profile: client.Profile{ProfileID: name, Webhook: &client.Webhook{NotifyURL: url}, Retry: quickRetries()},
		})
		switch model.CodeOf(err) { //nolint:exhaustive // the rest fails the drill
		case "":
			return true
		case model.CodeUnavailable, model.CodeUnknownOutcome:
			return false
		default:
			s.tb.Fatalf("subscription %s: %v", name, err)
			return false
		}
	})
}
