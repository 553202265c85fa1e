//go:build drill

package drill

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// customer is an account of a platform: its service, with a key, and a person who
// signs in with a password, both behind one address.
type customer struct {
	s        *Site
	name     string
	front    *Node
	from     http.RoundTripper
	c        *client.Client
	password string
}

// customer makes an account whose requests come from an address of the loopback.
func (s *Site) customer(front *Node, name, from string) *customer {
	s.tb.Helper()
	tr := &http.Transport{DialContext: (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}, Timeout: 5 * time.Second}).DialContext, MaxIdleConnsPerHost: 16}
	s.tb.Cleanup(tr.CloseIdleConnections)
	x := &customer{s: s, name: name, front: front, from: tr, password: rand.Text()}
	admin, ctx := s.Client(front), s.tb.Context()
	if _, err := admin.CreateAccount(ctx, name, ""); err != nil {
		s.tb.Fatal(err)
	}
	scopes := []model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsWrite, model.ScopeEventsRead}
	key, err := admin.CreateKey(ctx, name, client.NewKey{Scopes: scopes})
	if err != nil {
		s.tb.Fatal(err)
	}
	if _, err := admin.CreateUser(ctx, name, client.NewUser{Username: "ana@" + name, Password: x.password, Scopes: scopes}); err != nil {
		s.tb.Fatal(err)
	}
	x.c = x.client(key.Secret)
	return x
}

func (x *customer) client(key model.Secret) *client.Client {
	x.s.tb.Helper()
	c, err := client.New(client.Options{BaseURLs: []string{x.front.URL()}, Key: key, HTTPClient: &http.Client{Transport: x.from, Timeout: 20 * time.Second}})
	if err != nil {
		x.s.tb.Fatal(err)
	}
	return c
}

// told counts the answers of a kind of request by their codes; "" is what was taken.
type told struct {
	mu sync.Mutex
	of map[string]map[model.Code]int
}

func (a *told) note(what string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.of[what] == nil {
		a.of[what] = map[model.Code]int{}
	}
	a.of[what][model.CodeOf(err)]++
}

// limits are the kinds of requests that were refused because of a limit.
func (a *told) limits() (n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, codes := range a.of {
		if codes[model.CodeLimit] > 0 {
			n++
		}
	}
	return n
}

// greed does until ctx ends all that a customer may: events for a webhook that is down
// and for one that refuses them, exports, live tails, and wrong passwords for the user
// of another customer.
func (x *customer) greed(ctx context.Context, other string) (answers *told, wait func()) {
	var wg sync.WaitGroup
	answers = &told{of: map[string]map[model.Code]int{}}
	again := func(what string, workers int, pause time.Duration, do func(n int) error) {
		for w := range workers {
			wg.Go(func() {
				for n := w; ctx.Err() == nil; n += workers {
					err := do(n)
					if ctx.Err() == nil {
						answers.note(what, err)
					}
					select {
					case <-time.After(pause):
					case <-ctx.Done():
					}
				}
			})
		}
	}
	filler := strings.Repeat("x", 1000)
	for _, application := range []string{"down", "refusing"} {
		again("events", 1, 100*time.Millisecond, func(n int) error {
			es := make([]client.Event, 200)
			for i := range es {
				es[i] = client.Event{Channel: "SMS", Event: "DELIVERY", ApplicationID: application, Payload: json.RawMessage(fmt.Sprintf(`{"messageId":"greedy-%s-%d-%d","text":%q}`, application, n, i, filler))}
			}
			_, err := x.c.Publish(ctx, es...)
			return err
		})
	}
	again("exports", 16, 2*time.Second, func(n int) error {
		if n%2 == 0 {
			return x.c.ExportEvents(ctx, event.Filter{}, client.CSV, "", io.Discard)
		}
		return x.c.ExportDeadLetters(ctx, event.DeadFilter{}, client.NDJSON, "", io.Discard)
	})
	again("tails", 60, time.Second, func(int) error {
		return x.c.Tail(ctx, event.TailFilter{ApplicationID: "down"}, func(event.TailBatch) error { return nil })
	})
	guest := x.client(model.Secret{})
	again("passwords", 4, 100*time.Millisecond, func(int) error {
		_, err := guest.OpenSession(ctx, "ana@"+other, "wrong")
		return err
	})
	return answers, wg.Wait
}

// TestDrill_greedyCustomer: two customers share three nodes behind nginx. One does
// whatever its quotas let it do, until it is refused everywhere. The other posts events
// and keeps them all, reads its dead letters and its history, exports them and signs
// in, and is refused nothing.
func TestDrill_greedyCustomer(t *testing.T) {
	const own, greeds, rounds = 20, 4, 10 // dead letters of the quiet customer; kinds of greed
	s := New(t)
	ns := s.Cluster(3, "--trusted-proxy=127.0.0.1/32", "--max-backlog=3000", "--max-account-backlog=3000",
		"--max-dead-letters=200", "--dead-letter-bytes=1MiB", "--attempt-log-bytes=4MiB")
	front := newBalancer(s, ns...).front()
	s.Wait("all nodes know the shares", func() bool { // from feature level two on, as that scope
		_, err := s.Client(front).CreateKey(t.Context(), model.DefaultAccount, client.NewKey{Scopes: []model.Scope{model.ScopeEventsTest}})
		return err == nil
	})
	greedy, quiet := s.customer(front, "greedy", "127.0.0.2"), s.customer(front, "quiet", "127.0.0.3")
	hook, down, refusing := s.Webhook(), s.Webhook(), s.Webhook()
	down.Answer(http.StatusServiceUnavailable)
	refusing.Answer(http.StatusBadRequest)
	once := &client.RetryPolicy{Policy: "custom", Schedule: []int64{1}, MaxAttempts: 1}
	s.subscribe(greedy.c, "down", down.URL(), quickRetries())
	s.subscribe(greedy.c, "refusing", refusing.URL(), once)
	s.subscribe(quiet.c, "refusing", refusing.URL(), once)
	s.subscribe(quiet.c, "reports", hook.URL(), quickRetries())
	for i := range own {
		s.post(quiet.c, "refusing", fmt.Sprintf("given-up-%d", i))
	}
	s.post(quiet.c, "reports", "history")

	ctx, stop := context.WithTimeout(t.Context(), 90*time.Second)
	defer stop()
	s.Wait("the quiet customer has all that is its own", func() bool { return quiet.owns(own) })
	load := s.LoadBy("reports", quiet.c)
	answers, ended := greedy.greed(ctx, quiet.name)
	for i := 0; ctx.Err() == nil && (i < rounds || answers.limits() < greeds); i++ {
		s.Wait("the quiet customer has all that is its own", func() bool { return quiet.owns(own) })
		s.For(time.Second)
	}
	stop()
	ended()
	load.Settled(hook, down, refusing)
	if load.limited > 0 {
		t.Errorf("events of the quiet customer were answered 429 %d times", load.limited)
	}
	for what, codes := range answers.of {
		t.Logf("the greedy customer's %s were answered %v", what, codes)
	}
	if n := answers.limits(); n != greeds {
		t.Errorf("the greedy customer came to %d of %d limits, so the drill proves nothing of the others", n, greeds)
	}
}

// owns signs in, reads and exports what the customer has: so many dead letters, and an
// event that was delivered. A node that does not answer in time is a reason to ask
// again; a limit is none, and fails the drill.
func (x *customer) owns(dead int) bool {
	x.s.tb.Helper()
	ctx := x.s.tb.Context()
	ok := func(what string, n, want int, err error) bool {
		x.s.tb.Helper()
		if model.CodeOf(err) == model.CodeLimit {
			x.s.tb.Errorf("%s: %s: %v", x.name, what, err)
		}
		return err == nil && n == want
	}
	lines := func(export func(io.Writer) error) (int, error) {
		var file bytes.Buffer
		err := export(&file)
		return bytes.Count(file.Bytes(), []byte("\n")), err
	}
	_, err := x.client(model.Secret{}).OpenSession(ctx, "ana@"+x.name, x.password)
	all := ok("sign-in", 0, 0, err)
	list, err := x.c.DeadLetters(ctx, event.DeadFilter{}, client.Part{Limit: 100})
	all = ok("dead letters", len(list.DeadLetters), dead, err) && all
	n, err := lines(func(w io.Writer) error { return x.c.ExportDeadLetters(ctx, event.DeadFilter{}, client.NDJSON, "", w) })
	all = ok("export of dead letters", n, dead, err) && all
	n, err = lines(func(w io.Writer) error {
		return x.c.ExportEvents(ctx, event.Filter{ApplicationID: "refusing"}, client.NDJSON, "", w)
	})
	all = ok("export of events", n, dead, err) && all
	rec, err := x.c.Event(ctx, "history")
	return ok("history", len(rec.Deliveries), 1, err) && len(rec.Deliveries[0].Attempts) > 0 && all
}
