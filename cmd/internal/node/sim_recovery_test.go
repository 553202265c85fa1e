package node

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// recoverySim is one node with the profile p, whose webhook is down until it is repaired.
type recoverySim struct {
	*sim
	api   *client.Client
	began time.Time

	mu       sync.Mutex
	repaired bool
	took     []string // ids of events
}

// withRecoverySim runs a test in virtual time. The subscription and the profile get more members.
func withRecoverySim(t *testing.T, channel, subscription, profile string, test func(*recoverySim)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &recoverySim{sim: newWholeSim(t, 1, 1, func(*config.Config) {})}
		defer s.whole.stop()
		s.whole.serve(s)
		s.Wait("the node serves", s.whole.serving)
		var err error
		if s.api, err = client.New(client.Options{BaseURLs: []string{"http://" + simAddr("n1", "8600")}, Key: model.NewSecret(testKey), HTTPClient: s.whole.client()}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second) // until the event group is at the feature level
		s.began = time.Now()
		s.subscribe(channel, "p", subscription, profile)
		test(s)
	})
}

// ServeHTTP is the webhooks. Only that of p can be repaired.
func (s *recoverySim) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.repaired || r.URL.Path != "/p" {
		panic(http.ErrAbortHandler)
	}
	s.took = append(s.took, r.Header.Get("Belfry-Event-Id"))
	w.WriteHeader(http.StatusOK)
}

func (s *recoverySim) subscribe(channel, id, subscription, profile string) {
	s.whole.call("n1", "POST", "/subscriptions/1/subscription/"+channel, fmt.Sprintf(`{"subscriptionId":%q,"events":[],%s
		"profile":{"profileId":%[1]q,%[3]s "maxBucketSize":1,"webhook":{"notifyUrl":"http://%[4]s/%[1]s"}}}`, id, subscription, profile, simWebhookAddr))
}

func (s *recoverySim) change(members string) {
	s.whole.call("n1", "PUT", "/subscriptions/1/profiles/p", "{"+members+"}")
}

// post posts events, and lets some time pass.
func (s *recoverySim) post(wait time.Duration, ids ...string) {
	var events []string
	for _, id := range ids {
		events = append(events, `{"eventId":"`+id+`","channel":"SMS","event":"DELIVERY","orderingKey":"k","payload":{}}`)
	}
	s.whole.call("n1", "POST", "/events/1/events", "["+strings.Join(events, ",")+"]")
	time.Sleep(wait)
}

// skip posts events while p is disabled.
func (s *recoverySim) skip(ids ...string) {
	s.change(`"enabled":false`)
	s.post(time.Second, ids...)
	s.change(`"enabled":true`)
}

func (s *recoverySim) deadLetters() int {
	return strings.Count(s.whole.call("n1", "GET", "/events/1/dead-letters", ""), `"deliveryId"`)
}

// recovers repairs the webhook, counts and recovers a profile, and returns what p has taken within two seconds.
func (s *recoverySim) recovers(profileID string, want event.Recovery) []string {
	s.t.Helper()
	s.mu.Lock()
	s.repaired, s.took = true, nil
	s.mu.Unlock()
	ctx, since := s.t.Context(), client.RecoveryRequest{From: s.began}
	if n, err := s.api.CountRecovery(ctx, profileID, since); err != nil || n.Recovery != want || n.Unrecoverable != 0 {
		s.t.Errorf("counted %+v, %v, want %+v", n, err, want)
	}
	job, err := s.api.Recover(ctx, profileID, since)
	time.Sleep(2 * time.Second)
	if err == nil {
		job, err = s.api.Replay(ctx, job.ID)
	}
	if err != nil || job.State != event.ReplayDone || job.Recovered != want {
		s.t.Errorf("job %+v, %v, want %+v", job, err, want)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.took
}

const oneAttempt = `"retry":{"policy":"standard","maxAttempts":1},`

// Nothing waits for the endpoint, and its breaker would not probe for long.
func TestSim_recoveryWithOpenBreaker(t *testing.T) {
	t.Parallel()
	withRecoverySim(t, "SMS", "", oneAttempt, func(s *recoverySim) {
		want := strings.Fields("1 2 3 4 5 6 7 8")
		s.post(0, want...)
		for end := time.Now().Add(5 * time.Minute); s.deadLetters() < len(want) && time.Now().Before(end); {
			time.Sleep(2 * time.Second) // until the probes have used up all events
		}
		s.skip("skipped")
		if state := s.whole.call("n1", "GET", "/events/1/destinations?profileId=p", ""); !strings.Contains(state, `"breaker":"open"`) {
			s.t.Fatalf("before: %s", state)
		}
		if took := s.recovers("p", event.Recovery{Failed: 8, NeverSent: 1}); !slices.Equal(slices.Sorted(slices.Values(took)), append(want, "skipped")) {
			s.t.Errorf("the endpoint took %q", took)
		}
	})
}

// INV query-resend-in-order. What waits is ahead in the queue.
func TestSim_recoveryInOrder(t *testing.T) {
	t.Parallel()
	for _, ordering := range []string{"KEY", "STRICT"} {
		withRecoverySim(t, "SMS", "", oneAttempt+`"ordering":"`+ordering+`",`, func(s *recoverySim) {
			s.post(time.Second, "1", "2")
			s.skip("3", "4")
			s.post(time.Second, "5")
			s.change(`"retry":{"policy":"custom","schedule":[3600]}`)
			s.post(time.Second, "6", "7")
			if took := strings.Join(s.recovers("p", event.Recovery{Failed: 3, Waiting: 2, NeverSent: 2}), ""); took != "6712345" {
				s.t.Errorf("%s: the endpoint took %s", ordering, took)
			}
		})
	}
}

// The subscription is recreated, and gets the dead letter of the old one.
func TestSim_recoveryOfPullProfile(t *testing.T) {
	t.Parallel()
	withRecoverySim(t, "SMS", "", `"delivery":"PULL","retry":{"policy":"standard","maxAge":10},`, func(s *recoverySim) {
		s.post(20*time.Second, "inherited")
		s.whole.call("n1", "DELETE", "/subscriptions/1/subscription/SMS/p", "")
		s.whole.call("n1", "POST", "/subscriptions/1/subscription/SMS", `{"subscriptionId":"p","events":[],"profile":{"profileId":"p"}}`)
		s.post(20*time.Second, "expired")
		s.skip("skipped")
		s.post(0, "waiting")
		s.recovers("p", event.Recovery{Failed: 2, Waiting: 1, NeverSent: 1})
		page, err := s.api.Poll(s.t.Context(), "p", event.Poll{})
		var polled []string
		for i := range page.Events {
			polled = append(polled, page.Events[i].ID)
		}
		if err != nil || !slices.Equal(polled, []string{"waiting", "inherited", "expired", "skipped"}) {
			s.t.Fatalf("polled %q, %v", polled, err)
		}
		s.whole.call("n1", "POST", "/events/1/profiles/p/confirm", `{"cursor":"`+page.Cursor+`"}`)
		s.recovers("p", event.Recovery{})
		if n := s.deadLetters(); n > 0 {
			s.t.Errorf("%d dead letters are left", n)
		}
	})
}

// INV index-platform-apart: the platform recovers its notices, and no other subscription gets them.
func TestSim_recoveryOfNotices(t *testing.T) {
	t.Parallel()
	withRecoverySim(t, "BELFRY", `"allAccounts":true,`, oneAttempt, func(s *recoverySim) {
		s.subscribe("SMS", "customer", "", oneAttempt)
		s.post(10*time.Second, "e")
		if took := s.recovers("p", event.Recovery{Failed: 1}); len(took) != 1 || !strings.HasPrefix(took[0], "platform-") {
			s.t.Errorf("the platform took %q", took)
		}
		s.whole.call("n1", "POST", "/subscriptions/1/subscription/BELFRY", `{"subscriptionId":"own","events":["destination.failing"],"profile":{"profileId":"own","delivery":"PULL"}}`)
		s.recovers("own", event.Recovery{})
		catchUp := client.ReplayRequest{Filter: event.DeadFilter{Channel: "BELFRY", SubscriptionID: "own", From: s.began}}
		if n, err := s.api.CountReplay(s.t.Context(), catchUp); err != nil || n.Count != 0 {
			s.t.Errorf("a catch-up: %+v, %v", n, err)
		}
	})
}
