//go:build interop

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// faultScenario is something that happens while all three clients post.
type faultScenario struct {
	name        string
	retryFor    float64
	requestRate int  // of each client's key
	wrongKey    bool // nothing may be delivered
	// proxy, if set, puts a proxy before each node. It reports whether a response is the fault, and may
	// return an error to lose it.
	proxy func(*http.Response, int) (bool, error)
	// oneProxy leaves each client the first proxy, and an address at which nothing listens.
	oneProxy bool
	// fault returns when the clients have been through it.
	fault func(*faultRun)
	// codes lists how a call may fail.
	codes []string
}

var faultScenarios = []faultScenario{
	{name: "killed leader", retryFor: 60, fault: func(r *faultRun) {
		r.await("succeeded", 20)
		leader := r.leader()
		leader.Kill()
		r.await("succeeded", 20)
		r.restart(leader)
	}},
	{name: "quorum lost for a moment", retryFor: 60, fault: func(r *faultRun) {
		r.await("succeeded", 20)
		followers := r.killFollowers()
		// No call can succeed now, and the node says so when it has noticed.
		if _, err := r.once.Publish(r.t.Context(), report("probe")); err == nil {
			r.t.Error("one node of three accepted an event")
		}
		r.restart(followers...)
		r.await("succeeded", 20)
	}},
	{name: "quorum lost for longer than the retries", retryFor: 0.5, codes: []string{"unavailable", "unknown_outcome"}, fault: func(r *faultRun) {
		r.await("succeeded", 20)
		followers := r.killFollowers()
		r.await("failed", 2*callersPerClient)
		r.restart(followers...)
		r.await("succeeded", 20)
	}},
	{name: "lost responses", retryFor: 60, proxy: loseEveryThird, fault: func(r *faultRun) {
		r.await("hit", 5)
		r.await("succeeded", 20)
	}},
	{name: "a lost response, then refusals", retryFor: 0.001, proxy: loseEveryThird, codes: []string{"unavailable", "unknown_outcome"}, oneProxy: true, fault: func(r *faultRun) {
		r.await("failed", 10)
	}},
	{name: "429", retryFor: 60, requestRate: 5, proxy: isTooMany, fault: func(r *faultRun) {
		r.await("hit", 2)
		r.await("succeeded", 5)
	}},
	{name: "429 for longer than the retries", retryFor: 0.001, requestRate: 1, proxy: isTooMany, codes: []string{"limit", "unavailable", "unknown_outcome"}, fault: func(r *faultRun) {
		r.await("limit", 2)
		r.await("succeeded", 1)
	}},
	{name: "wrong key", retryFor: 60, wrongKey: true, codes: []string{"unauthorized", "limit"}, fault: func(r *faultRun) {
		r.await("unauthorized", 2)
	}},
}

func loseEveryThird(resp *http.Response, n int) (bool, error) {
	if resp.StatusCode == http.StatusAccepted && n%3 == 0 {
		return true, errors.New("lost")
	}
	return false, nil
}

func isTooMany(resp *http.Response, _ int) (bool, error) {
	return resp.StatusCode == http.StatusTooManyRequests, nil
}

const (
	callersPerClient = 3
	// callInterval keeps calls that fail at once from taking the processors.
	callInterval = 20 * time.Millisecond
)

var allClients = []string{"go", "typescript", "python"}

// postThroughFaults takes the three clients through each scenario on three nodes. The event of every call
// that succeeded is delivered, a refused one is not, and none is accepted twice, although none comes with an id.
func postThroughFaults(t *testing.T, b backend) {
	t.Helper()
	cluster, err := process.Open(t.Context(), process.Options{Binary: binary, Dir: t.TempDir(), Nodes: 3, AdminKey: "faults-test-key-0123", Direct: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	for i, s := range faultScenarios {
		if !t.Run(s.name, func(t *testing.T) { newFaultRun(t, cluster, s).play(b, fmt.Sprint("customer-", i)) }) {
			return // nodes may be down
		}
	}
}

// faultRun is one scenario, in an account of its own.
type faultRun struct {
	faultScenario

	t           *testing.T
	cluster     *process.Cluster
	urls        []string
	admin, once *client.Client // with and without retries
	counted     chan struct{}

	mu        sync.Mutex
	counts    map[[2]string]int // by client and what happened
	succeeded []string          // message ids that must be delivered
	refused   []string          // and those that must not
	again     map[string][]client.Event
}

func newFaultRun(t *testing.T, cluster *process.Cluster, s faultScenario) *faultRun {
	t.Helper()
	r := &faultRun{faultScenario: s, t: t, cluster: cluster, counted: make(chan struct{}, 1), counts: map[[2]string]int{}, again: map[string][]client.Event{}}
	for _, n := range cluster.Nodes() {
		r.urls = append(r.urls, n.DirectURL())
	}
	o := client.Options{BaseURLs: r.urls, Key: client.Secret(cluster.AdminKey())}
	var err, err2 error
	r.once, err = client.New(o)
	o.Retry.Attempts = 30
	r.admin, err2 = client.New(o)
	r.must(errors.Join(err, err2))
	return r
}

func (r *faultRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// create repeats a creation whose outcome a change of the leader has left unknown.
func (r *faultRun) create(f func() error) {
	r.t.Helper()
	const attempts = 5
	err := f()
	for i := 1; i < attempts && model.CodeOf(err) == model.CodeUnknownOutcome; i++ {
		if err = f(); model.CodeOf(err) == model.CodeExists {
			return
		}
	}
	r.must(err)
}

func (r *faultRun) play(b backend, account string) {
	hook, keys := r.setUp(account)
	ctx, stop := context.WithCancel(r.t.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	for _, language := range allClients {
		s := settings{URLs: r.route(language), Key: keys[language], RetryFor: r.retryFor}
		if r.wrongKey {
			s.Key += "x"
		}
		d := b.drive(r.t, language, s)
		for caller := range callersPerClient {
			callers.Go(func() { r.keepPosting(ctx, d, language, caller) })
		}
	}
	r.fault(r)
	stop()
	callers.Wait()
	if r.wrongKey && len(r.succeeded) > 0 {
		r.t.Errorf("%d events were accepted with a wrong key", len(r.succeeded))
	}
	accepted := len(r.succeeded)
	for language, events := range r.again {
		reply := b.drive(r.t, language, settings{URLs: r.urls, Key: keys[language], RetryFor: 60}).post(events...)
		if reply.Error.Text != "" {
			r.t.Errorf("%s, posting again: %s", language, reply.Error.Text)
		}
		r.note(&r.succeeded, events)
	}
	r.checkDeliveries(hook)
	r.t.Logf("%d events succeeded and %d were posted again; calls: %v", accepted, len(r.succeeded)-accepted, r.counts)
}

// setUp creates the account, with a webhook and a key for each client.
func (r *faultRun) setUp(account string) (*dispatchtest.Receiver, map[string]string) {
	ctx, hook, keys := r.t.Context(), dispatchtest.New(r.t, dispatchtest.Options{}), map[string]string{}
	r.create(func() error {
		_, err := r.admin.CreateAccount(ctx, account, "")
		return err
	})
	for _, name := range append([]string{"owner"}, allClients...) {
		n := client.NewKey{Name: name, Scopes: []model.Scope{model.ScopeEventsWrite}, RequestRate: r.requestRate}
		if name == "owner" {
			n = client.NewKey{Name: name, Scopes: []model.Scope{model.ScopeSubscriptionsManage}}
		}
		r.create(func() error {
			key, err := r.admin.CreateKey(ctx, account, n)
			keys[name] = key.Secret.Reveal()
			return err
		})
	}
	owner, err := client.New(client.Options{BaseURLs: r.urls, Key: client.Secret(keys["owner"]), Retry: client.Retry{Attempts: 30}})
	r.must(err)
	r.create(func() error {
		_, err := owner.CreateSubscription(ctx, "SMS", client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{
			ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}, MaxBucketSize: 1, WindowSize: 100,
		}})
		return err
	})
	r.restart()
	return hook, keys
}

// route returns the addresses for a client. The leader is first, so that a fault hits the node in use.
func (r *faultRun) route(language string) []string {
	first := slices.Index(r.urls, r.leader().DirectURL())
	urls := slices.Concat(r.urls[first:], r.urls[:first])
	if r.proxy == nil {
		return urls
	}
	for i, node := range urls {
		target, err := url.Parse(node)
		r.must(err)
		p := httputil.NewSingleHostReverseProxy(target)
		p.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
		p.ModifyResponse = func(resp *http.Response) error {
			hit, err := r.proxy(resp, r.count(language, "responses"))
			if hit {
				r.count(language, "hit")
			}
			return err
		}
		server := httptest.NewServer(p)
		r.t.Cleanup(server.Close)
		urls[i] = server.URL
	}
	if r.oneProxy {
		return []string{urls[0], "http://" + dispatchtest.ReserveAddress(r.t)}
	}
	return urls
}

// keepPosting makes one call after the other. The first caller posts single events, the others several.
func (r *faultRun) keepPosting(ctx context.Context, d *driver, language string, caller int) {
	pace := time.NewTicker(callInterval)
	defer pace.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		var events []client.Event
		for i := range caller + 1 {
			events = append(events, report(fmt.Sprintf("%s-%d-%d-%d", language, caller, n, i)))
		}
		reply := d.post(events...)
		if e := reply.Error; e.Text == "" {
			r.note(&r.succeeded, events)
			r.count(language, "succeeded")
		} else {
			if !slices.Contains(r.codes, e.Code) || language != "go" && len(e.Failures) != len(events) {
				r.t.Errorf("%s: %+v", language, e)
			}
			r.noteFailure(language, events, e)
			r.count(language, "failed")
			r.count(language, e.Code)
		}
		<-pace.C
	}
}

var reportID = regexp.MustCompile(`[a-z]+(-\d+){3}`)

// noteFailure notes events as refused or, if their outcome is unknown, to be posted again with their ids.
func (r *faultRun) noteFailure(language string, events []client.Event, e clientError) {
	if e.Code != string(model.CodeUnknownOutcome) {
		if language != "go" || len(events) == 1 { // a Publisher fails events one by one
			r.note(&r.refused, events)
		}
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range e.Failures {
		r.again[language] = append(r.again[language], f.Event)
	}
}

// note adds the message ids of events to a list.
func (r *faultRun) note(list *[]string, events []client.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range events {
		*list = append(*list, reportID.FindString(fmt.Sprint(e.Payload)))
	}
}

func (r *faultRun) count(language, what string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[[2]string{language, what}]++
	select {
	case r.counted <- struct{}{}:
	default:
	}
	return r.counts[[2]string{language, what}]
}

// await returns when something has happened n more times to each client.
func (r *faultRun) await(what string, n int) {
	r.t.Helper()
	now := func(language string) int {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.counts[[2]string{language, what}]
	}
	goals, late := map[string]int{}, time.After(time.Minute)
	for _, language := range allClients {
		goals[language] = now(language) + n
	}
	for language, goal := range goals {
		for now(language) < goal {
			select {
			case <-r.counted:
			case <-late:
				r.t.Fatalf("%s counts %q %d times, want %d", language, what, now(language), goal)
			}
		}
	}
}

// leader returns the node that leads the group which accepts events.
func (r *faultRun) leader() *process.Node {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	for {
		groups, err := r.admin.EventGroups(ctx)
		r.must(err)
		if n := r.cluster.Node(groups.Groups[0].Leader); n != nil {
			return n
		}
	}
}

// killFollowers leaves the leader alone, with events that it has taken and cannot commit.
func (r *faultRun) killFollowers() []*process.Node {
	leader := r.leader()
	followers := slices.DeleteFunc(r.cluster.Nodes(), func(n *process.Node) bool { return n == leader })
	for _, n := range followers {
		n.Kill()
	}
	return followers
}

// restart starts the nodes, and waits until all agree.
func (r *faultRun) restart(nodes ...*process.Node) {
	r.t.Helper()
	for _, n := range nodes {
		r.must(n.Start())
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	_, err := r.cluster.Converge(ctx)
	r.must(err)
}

// checkDeliveries waits for the expected events. A delivery may be repeated after a fault, but then
// it keeps its webhook-id: a second id means that the event was accepted twice.
func (r *faultRun) checkDeliveries(hook *dispatchtest.Receiver) {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Minute)
	defer cancel()
	ids, seen, missing := map[string][]string{}, 0, slices.Clone(r.succeeded)
	if !hook.Until(ctx, func() bool {
		all := hook.Arrivals()
		for _, a := range all[seen:] {
			if message, id := reportID.FindString(string(a.Body)), a.Header.Get("Webhook-Id"); !slices.Contains(ids[message], id) {
				ids[message] = append(ids[message], id)
			}
		}
		seen, missing = len(all), slices.DeleteFunc(missing, func(message string) bool { return ids[message] != nil })
		return len(missing) == 0
	}) {
		r.t.Errorf("%d of %d events were not delivered: %s", len(missing), len(r.succeeded), strings.Join(missing, " "))
	}
	for message, as := range ids {
		if len(as) != 1 {
			r.t.Errorf("%s was accepted %d times", message, len(as))
		}
		if slices.Contains(r.refused, message) {
			r.t.Errorf("%s was delivered, although its error said that it was not accepted", message)
		}
	}
}
