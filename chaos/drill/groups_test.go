//go:build drill

package drill

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// orderedAccount posts numbered events, one request after the other, to a profile with
// STRICT. Every request also repeats an event that was accepted before.
type orderedAccount struct {
	t     *testing.T
	name  string
	nodes []*client.Client

	mu                 sync.Mutex
	accepted, repeated int
	longest            time.Duration // from the first try of a request to its receipts
	arrived            []string      // the webhook-id of each event, by its number
	resent             int           // events that came again under the same webhook-id
	twice, disorder    int
}

const (
	orderedBatch = 5
	orderedPause = 50 * time.Millisecond
)

func (s *Site) orderedAccount(t *testing.T, name string, delay *atomic.Int64, ns []*Node) *orderedAccount {
	t.Helper()
	a, admin, hook := &orderedAccount{t: t, name: name}, s.Client(ns[0]), s.Webhook()
	hook.AnswerBy(func(r dispatchtest.Arrival) dispatchtest.Answer {
		a.arrive(r)
		return dispatchtest.Answer{Delay: time.Duration(delay.Load())}
	})
	if _, err := admin.CreateAccount(t.Context(), name, ""); err != nil {
		t.Fatal(err)
	}
	key, err := admin.CreateKey(t.Context(), name, client.NewKey{Scopes: []model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsWrite}})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range ns {
		c, err := client.New(client.Options{BaseURLs: []string{n.URL()}, Key: key.Secret, HTTPClient: &http.Client{Timeout: 10 * time.Second, Transport: shared}, Retry: client.Retry{Attempts: 1}})
		if err != nil {
			t.Fatal(err)
		}
		a.nodes = append(a.nodes, c)
	}
	if _, err := a.nodes[0].CreateSubscription(t.Context(), "SMS", client.Subscription{
		SubscriptionID: "reports", Events: []client.EventName{{Event: "DELIVERY"}},
		Profile: client.Profile{ProfileID: "strict", Webhook: &client.Webhook{NotifyURL: hook.URL()}, Retry: quickRetries(), Ordering: "STRICT", MaxBucketSize: 20},
	}); err != nil {
		t.Fatal(err)
	}
	return a
}

func (a *orderedAccount) arrive(r dispatchtest.Arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()
	id := r.Header.Get("Webhook-Id")
	for _, m := range inPayload.FindAllSubmatch(r.Body, -1) {
		switch n, _ := strconv.Atoi(string(m[1])); {
		case n == len(a.arrived):
			a.arrived = append(a.arrived, id)
		case n < len(a.arrived) && a.arrived[n] != id:
			a.twice++
		case n < len(a.arrived) && a.arrived[len(a.arrived)-1] == id: // the last request once more
			a.resent++
		default:
			a.disorder++
		}
	}
}

// post sends the next request, to one node after the other until it has receipts.
func (a *orderedAccount) post() bool {
	var events []string
	add := func(n int) {
		events = append(events, fmt.Sprintf(`{"eventId":"e%d","channel":"SMS","event":"DELIVERY","payload":{"messageId":"%[1]d"}}`, n))
	}
	for i := range orderedBatch {
		add(a.accepted + i)
	}
	if a.accepted > 0 {
		add(rand.IntN(a.accepted))
	}
	begin, turn := time.Now(), rand.IntN(len(a.nodes))
	return within(a.t.Context(), patience, func() bool {
		turn++
		receipts, err := a.nodes[turn%len(a.nodes)].PublishRaw(a.t.Context(), "application/x-ndjson", []byte(strings.Join(events, "\n")), false)
		if err != nil {
			return false
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.accepted, a.longest = a.accepted+orderedBatch, max(a.longest, time.Since(begin))
		for _, r := range receipts[orderedBatch:] {
			a.repeated++
			if r.Status != "DUPLICATE" || r.Conflict {
				a.twice++
			}
		}
		return true
	})
}

func (a *orderedAccount) missing() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.accepted - len(a.arrived)
}

// groupsWhen waits until the event groups are as ok wants them, and returns them.
func (s *Site) groupsWhen(what string, ns []*Node, ok func(client.EventGroups) bool) (groups client.EventGroups) {
	s.tb.Helper()
	s.Wait(what, func() bool {
		var err error
		groups, err = s.Client(ns[slices.IndexFunc(ns, (*Node).Alive)]).EventGroups(s.tb.Context())
		return err == nil && ok(groups)
	})
	s.tb.Logf("%s: %+v", what, groups.Groups)
	return groups
}

// ledBy reports whether all groups are in use, and so many nodes lead them.
func ledBy(nodes int) func(client.EventGroups) bool {
	return func(groups client.EventGroups) bool {
		leaders := map[string]bool{}
		for _, g := range groups.Groups {
			leaders[g.Leader] = true
		}
		return !groups.Changing() && !leaders[""] && len(leaders) == nodes
	}
}

// TestDrill_eventGroups: a cluster goes from one event group to four while accounts post
// events in strict order and repeat ids, and their webhooks are behind. The leader of the
// old group is killed during the change, and later that of a new one.
func TestDrill_eventGroups(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	var delay atomic.Int64
	var accounts []*orderedAccount
	for i := range 12 {
		accounts = append(accounts, s.orderedAccount(t, fmt.Sprint("customer-", i), &delay, ns))
	}
	s.Equal(ns...) // every node matches with all subscriptions
	ctx, stop := context.WithCancel(t.Context())
	var posting sync.WaitGroup
	defer posting.Wait()
	defer stop()
	begin := time.Now()
	for _, a := range accounts {
		posting.Go(func() {
			for ; ctx.Err() == nil; s.For(orderedPause) {
				if !a.post() {
					t.Errorf("no node accepts the events of %s", a.name)
					return
				}
			}
		})
	}
	kill := func(g client.EventGroup) *Node {
		n := ns[slices.IndexFunc(ns, func(n *Node) bool { return n.Name == g.Leader })]
		n.Kill()
		t.Logf("killed %s, the leader of %s", n.Name, g.Group)
		return n
	}

	s.For(2 * time.Second)
	delay.Store(int64(time.Second))
	s.groupsWhen("the webhooks are behind", ns, func(g client.EventGroups) bool { return g.Groups[0].Pending > 3000 })
	mustCommand(t, ns[1], "cluster", "groups", "4", "--wait", "0")
	dead := kill(s.groupsWhen("the change is under way", ns, func(g client.EventGroups) bool {
		return g.Groups[0].Leader != "" && slices.ContainsFunc(g.Added(), func(x client.EventGroup) bool { return x.Leader != "" })
	}).Groups[0])
	s.groupsWhen("events wait in all groups", ns, func(g client.EventGroups) bool {
		return !g.Changing() && !slices.ContainsFunc(g.Groups, func(x client.EventGroup) bool { return x.Pending == 0 })
	})
	dead.Start()
	s.Voters(ns...)
	dead = kill(s.groupsWhen("every node leads a group", ns, ledBy(3)).Groups[3])
	delay.Store(0)
	s.For(3 * time.Second)
	dead.Start()
	s.Voters(ns...)
	s.For(3 * time.Second)
	stop()
	posting.Wait()
	took := time.Since(begin)
	s.groupsWhen("nothing is pending", ns, func(g client.EventGroups) bool {
		return !slices.ContainsFunc(g.Groups, func(x client.EventGroup) bool { return x.Pending > 0 })
	})
	s.Equal(ns...)

	var all orderedAccount
	lost := 0
	for _, a := range accounts {
		lost += a.missing()
		all.accepted, all.repeated, all.resent = all.accepted+a.accepted, all.repeated+a.repeated, all.resent+a.resent
		all.twice, all.disorder, all.longest = all.twice+a.twice, all.disorder+a.disorder, max(all.longest, a.longest)
	}
	t.Logf("%d events and %d repeated ids in %v: %d lost, %d taken twice, %d out of order; %d sent again under the same webhook-id; longest wait for a receipt %v",
		all.accepted, all.repeated, took.Round(time.Second), lost, all.twice, all.disorder, all.resent, all.longest.Round(time.Millisecond))
	if lost != 0 || all.twice > 0 || all.disorder > 0 {
		t.Fail()
	}
}

// TestDrill_eventGroupsAndNodes: groups are added while a node is down. Then a node loses
// its disk, one joins, one is removed, and the last one is recovered, all with a backlog.
func TestDrill_eventGroupsAndNodes(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	hook, other := s.Webhook(), s.Webhook()
	s.Subscribe("reports", hook.URL())
	s.Subscribe("others", other.URL())
	hook.Answer(503)
	load := s.Load("reports", ns...)
	s.For(2 * time.Second)
	ns[2].Kill()
	mustCommand(t, ns[0], "cluster", "groups", "8")
	ns[2].Start()
	s.Voters(ns...)

	ns[0].Kill() // it starts with --bootstrap
	ns[0].Wipe()
	ns[0].Start()
	s.Voters(ns...)
	ns = append(ns, s.Node("n4", "--join", ns[0].Peer))
	ns[3].Start()
	s.Voters(ns...)
	s.groupsWhen("every node leads a group", ns, ledBy(4))
	mustCommand(t, ns[0], "cluster", "remove", ns[1].Name)
	ns[1].ExitCode()
	ns = []*Node{ns[0], ns[2], ns[3]}
	s.Voters(ns...)
	load.Use(ns...)

	load.Pause()
	s.Equal(ns...)
	for _, n := range ns {
		n.Kill()
	}
	last := ns[2]
	recoverNode(t, last)
	hook.Answer(200)
	last.Start()
	for _, n := range ns[:2] {
		n.Wipe()
		n.Flags = []string{"--dev", "--join", last.Peer}
		n.Start()
	}
	s.Voters(ns...)
	load.Resume()
	s.groupsWhen("every node leads a group", ns, ledBy(3))
	load.Settled(hook, other)
	s.Equal(ns...)
}
