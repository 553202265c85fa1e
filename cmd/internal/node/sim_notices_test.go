package node

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// heardNotice is a request to a platform's webhook.
type heardNotice struct {
	Event, AccountID, ProfileID string
	FailingSince                time.Time
	DeliveryID                  string
	Count                       int
	body                        string
}

// noticeSim is some nodes with webhooks for customers, at /customer, and for notices, at any other path.
type noticeSim struct {
	*sim
	api            *client.Client
	customerStatus atomic.Int32
	requests       atomic.Int32 // to customers

	mu      sync.Mutex
	refuses map[string]int                    // the status of a path; absent: 200
	heard   map[string]map[string]heardNotice // by path and webhook-id, refused ones too
}

func newNoticeSim(t *testing.T, change func(*config.Config)) *noticeSim {
	t.Helper()
	return newNoticeSimOf(t, 3, change)
}

func newNoticeSimOf(t *testing.T, nodes int, change func(*config.Config)) *noticeSim {
	t.Helper()
	s := &noticeSim{sim: newWholeSim(t, nodes, 1, change), refuses: map[string]int{}, heard: map[string]map[string]heardNotice{}}
	s.customerStatus.Store(http.StatusInternalServerError)
	s.whole.serve(s)
	s.Wait("all nodes serve", func() bool { return s.Voters(nodes) && s.whole.serving() })
	var urls []string
	for _, id := range s.ids {
		urls = append(urls, "http://"+simAddr(id, "8600"))
	}
	var err error
	if s.api, err = client.New(client.Options{BaseURLs: urls, Key: model.NewSecret(testKey), HTTPClient: s.whole.client()}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * time.Second) // until the event groups are at the feature level
	return s
}

// ServeHTTP is the webhooks.
func (s *noticeSim) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if strings.HasPrefix(r.URL.Path, "/customer") {
		s.requests.Add(1)
		w.WriteHeader(int(s.customerStatus.Load()))
		io.WriteString(w, "canary of the response")
		return
	}
	n := heardNotice{body: string(body)}
	if err := json.Unmarshal(body, &n); err != nil {
		s.t.Errorf("%s: %v", body, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.heard[r.URL.Path] == nil {
		s.heard[r.URL.Path] = map[string]heardNotice{}
	}
	s.heard[r.URL.Path][r.Header.Get("Webhook-Id")] = n
	if s.refuses[r.URL.Path] != 0 {
		w.WriteHeader(s.refuses[r.URL.Path])
	}
}

func (s *noticeSim) refuse(path string, status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refuses[path] = status
}

// notices returns those of one name that were sent to a path; for "", all.
func (s *noticeSim) notices(path, name string) (all []heardNotice) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.heard[path] {
		if name == "" || n.Event == name {
			all = append(all, n)
		}
	}
	return all
}

func (s *noticeSim) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// listen gives the account default a subscription to notices, whose profile and path have its id.
func (s *noticeSim) listen(id string, allAccounts bool) {
	s.whole.call("n1", "POST", "/subscriptions/1/subscription/BELFRY", fmt.Sprintf(`{"subscriptionId":%q,"events":[],"allAccounts":%v,
		"profile":{"profileId":%[1]q,"webhook":{"notifyUrl":"http://%[3]s/%[1]s"},"retry":{"policy":"custom","schedule":[1,5,10,10,10,10,10,10]}}}`, id, allAccounts, simWebhookAddr))
}

// customer creates an account with endpoints that retry once, after a second.
func (s *noticeSim) customer(account string, endpoints int) {
	var profiles, subscriptions []string
	for i := range endpoints {
		profiles = append(profiles, fmt.Sprintf(`{"profileId":"p%d","webhook":{"notifyUrl":"http://%s/customer?token=canary"},"retry":{"policy":"custom","schedule":[1]}}`, i, simWebhookAddr))
		subscriptions = append(subscriptions, fmt.Sprintf(`{"channel":"EMAIL","subscriptionId":"s%d","events":["OPEN"],"profile":{"profileId":"p%[1]d"}}`, i))
	}
	if account != model.DefaultAccount {
		s.must(s.api.CreateAccount(s.t.Context(), account, ""))
	}
	s.must(s.api.AsAccount(account).ApplyConfiguration(s.t.Context(), json.RawMessage(`{"profiles":[`+strings.Join(profiles, ",")+`],"subscriptions":[`+strings.Join(subscriptions, ",")+`]}`)))
}

func (s *noticeSim) post(account string) {
	s.whole.call(s.Running()[0], "POST", "/events/1/events", `{"accountId":"`+account+`","channel":"EMAIL","event":"OPEN","payload":{"text":"canary"}}`)
}

// restart kills nodes, and starts them again after a while.
func (s *noticeSim) restart(after time.Duration, ids ...string) {
	for _, id := range ids {
		s.crash(id)
	}
	time.Sleep(after)
	for _, id := range ids {
		s.Start(id)
	}
	s.Wait("all nodes serve", func() bool { return s.Voters(len(s.ids)) && s.whole.serving() })
}

// INV node-platform-loses-nothing: 2,000 endpoints fail and recover, each with one event. The quorum is lost
// between the failures and the notices, and the leader is killed while it publishes.
//
//test:long
func TestSim_noticesOfMassOutage(t *testing.T) {
	t.Parallel()
	accounts, each := 20, 100
	if testing.Short() {
		accounts = 3
	}
	synctest.Test(t, func(t *testing.T) {
		s, all := newNoticeSim(t, func(*config.Config) {}), accounts*each
		defer s.whole.stop()
		s.listen("platform", true)
		post := func() {
			for i := range accounts {
				s.post(fmt.Sprint("c", i))
			}
		}
		for i := range accounts {
			s.customer(fmt.Sprint("c", i), each)
		}
		post()
		s.Wait("every endpoint has failed", func() bool { return int(s.requests.Load()) >= 2*all })
		if early := len(s.notices("/platform", "")); early == all {
			t.Fatal("all notices came before the faults")
		}
		s.restart(70*time.Second, "n1", "n2")
		s.Wait("all are reported as failing", func() bool { return len(s.notices("/platform", event.NoticeFailing)) >= all })

		s.restart(0, "n3")
		s.customerStatus.Store(http.StatusOK)
		post()
		s.Wait("some have recovered", func() bool { return len(s.notices("/platform", event.NoticeRecovered)) > 0 })
		s.restart(5*time.Second, s.WaitLeader(groupConfig))
		s.Wait("all have recovered", func() bool { return len(s.notices("/platform", event.NoticeRecovered)) >= all })
		time.Sleep(10 * time.Second)

		runs := map[string]int{}
		for _, n := range s.notices("/platform", "") {
			runs[fmt.Sprint(n.AccountID, n.ProfileID, n.FailingSince)] += map[string]int{event.NoticeFailing: 1, event.NoticeRecovered: 100}[n.Event]
		}
		for run, n := range runs {
			if n != 101 {
				t.Fatalf("%s: %d failing and %d recovered", run, n%100, n/100)
			}
		}
		if len(runs) != all {
			t.Errorf("%d runs of failures, want %d", len(runs), all)
		}
	})
}

// INV node-platform-loses-nothing, for an account's own notices: the quorum is lost right after deliveries have
// died, and the leader is killed when the first notice arrives. The notices die too, in the same endpoint.
//
//test:long
func TestSim_noticesOfDeadLetters(t *testing.T) {
	t.Parallel()
	const events = 1000
	synctest.Test(t, func(t *testing.T) {
		s := newNoticeSim(t, func(*config.Config) {})
		defer s.whole.stop()
		s.listen("own", false)
		s.whole.call("n1", "POST", "/subscriptions/1/subscription/EMAIL", fmt.Sprintf(`{"subscriptionId":"s","events":["OPEN"],
			"profile":{"profileId":"p","paused":true,"webhook":{"notifyUrl":"http://%s/customer"},"retry":{"policy":"infobip","maxAge":1}}}`, simWebhookAddr))
		s.whole.call("n1", "POST", "/subscriptions/1/subscription/BELFRY", `{"subscriptionId":"too","events":["delivery.dead"],"profile":{"profileId":"p"}}`)
		const one = `{"channel":"EMAIL","event":"OPEN","payload":{}}`
		dead := func() int {
			groups, err := s.api.EventGroups(t.Context())
			s.must(nil, err)
			return groups.Groups[0].DeadLetters
		}
		heard := func() (n int) {
			for _, notice := range s.notices("/own", "") {
				if notice.DeliveryID != "" {
					n += max(1, notice.Count)
				}
			}
			return n
		}
		die := func() {
			before := dead()
			s.whole.call("n1", "PUT", "/subscriptions/1/profiles/p", `{"paused":true}`)
			s.whole.call("n1", "POST", "/events/1/events", "["+strings.Repeat(one+",", events-1)+one+"]")
			time.Sleep(2 * time.Second)
			s.whole.call("n1", "PUT", "/subscriptions/1/profiles/p", `{"paused":false}`)
			s.Wait("the deliveries have died", func() bool { return dead() >= before+events })
		}
		die()
		if heard() == events {
			t.Fatal("all notices came before the fault")
		}
		s.restart(70*time.Second, "n1", "n2")
		s.Wait("all are reported", func() bool { return heard() >= events })
		die()
		s.Wait("the first of them is reported", func() bool { return heard() > events })
		s.restart(5*time.Second, s.WaitLeader(groupConfig))
		time.Sleep(2 * time.Minute)
		if heard() != 2*events || dead() <= 2*events {
			t.Errorf("%d dead letters were reported, want %d; with those of notices there are %d", heard(), 2*events, dead())
		}
	})
}

// INV dispatch-notices-end, index-platform-apart and node-platform-no-event-data, with whole nodes.
//
//test:long
func TestSim_noticesEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newNoticeSim(t, func(*config.Config) {})
		defer s.whole.stop()
		s.customer("acme", 1)
		s.customer(model.DefaultAccount, 1)
		s.listen("own", false)
		for _, id := range []string{"good", "down", "gone"} {
			s.listen(id, true)
		}
		s.refuse("/down", http.StatusInternalServerError)
		s.refuse("/gone", http.StatusGone)
		s.post("acme")
		s.post(model.DefaultAccount)
		s.Wait("the first failures", func() bool { return s.requests.Load() >= 2 })
		first := time.Now()
		time.Sleep(100 * time.Millisecond)
		s.restart(0, s.ids...) // before any statistics are written
		time.Sleep(90 * time.Second)

		// The endpoints of both accounts fail, and one of the platform's own is disabled.
		for path, want := range map[string]int{"/good": 3, "/down": 3} {
			got := s.notices(path, "")
			if len(got) != want || len(s.notices(path, event.NoticeFailing)) != 2 || strings.Contains(fmt.Sprint(got), "canary") {
				t.Errorf("%s has got %v", path, got)
			}
		}
		if got := s.notices("/own", ""); len(got) != 3 || strings.Contains(fmt.Sprint(got), "accountId") { // its dead letter, its failing and its disabled profile
			t.Errorf("the ordinary subscription has got %v", got)
		}
		if page := s.whole.call("n1", "GET", "/events/1/events?accountId=acme&channel=BELFRY", ""); strings.Contains(page, "BELFRY") {
			t.Errorf("the customer's history has notices: %s", page)
		}
		s.post("acme")
		time.Sleep(time.Second)
		states, err := s.api.ForAccount("acme").Destinations(t.Context(), "p0")
		if err != nil || len(states.Destinations) != 1 || states.Destinations[0].Incident == nil || len(states.Activity) != 1 {
			t.Fatalf("%+v, %v", states, err)
		}
		times := []time.Time{states.Destinations[0].Incident.Since, states.Activity[0].FailingSince}
		for _, n := range s.notices("/good", event.NoticeFailing) {
			times = append(times, n.FailingSince)
		}
		for _, since := range times {
			if since.After(first) || first.Sub(since) > time.Second {
				t.Errorf("failing since %v, want just before %v", times, first)
			}
		}
		for profile, want := range map[string]bool{"good": true, "own": false} {
			report := s.whole.call("n1", "POST", "/events/1/profiles/"+profile+"/test", `{"channel":"BELFRY","event":"destination.failing"}`)
			if strings.Contains(report, `"failingSince"`) != want {
				t.Errorf("the test event of %s: %s", profile, report)
			}
		}
	})
}

// Notices that come while the platform's own profile is disabled can be recovered, and by that profile alone.
//
//test:long
func TestSim_noticesWhileDisabled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newNoticeSim(t, func(*config.Config) {})
		defer s.whole.stop()
		from := time.Now().UTC().Format(time.RFC3339)
		s.customer("acme", 1)
		s.listen("platform", true)
		s.listen("own", false)
		s.whole.call("n1", "PUT", "/subscriptions/1/profiles/platform", `{"enabled":false}`)
		s.post("acme")
		time.Sleep(10 * time.Second)
		s.whole.call("n1", "PUT", "/subscriptions/1/profiles/platform", `{"enabled":true}`)
		for _, id := range []string{"platform", "own"} {
			s.whole.call("n1", "POST", "/events/1/profiles/"+id+"/recover", `{"from":"`+from+`"}`)
		}
		time.Sleep(10 * time.Second)
		if got := s.notices("/platform", ""); len(got) != 1 || got[0].Event != event.NoticeFailing || got[0].AccountID != "acme" {
			t.Errorf("the platform has got %v", got)
		}
		if got := s.notices("/own", ""); len(got) != 0 {
			t.Errorf("the ordinary subscription has got %v", got)
		}
	})
}

// An endpoint fails for a day, during which belfry is down for a week. It is disabled, enabled and recovered.
func TestSim_abandonedEndpoint(t *testing.T) {
	t.Parallel()
	if os.Getenv("BELFRY_SIM_DAYS") == "" {
		t.Skip("a virtual day takes minutes: make sim-days sets BELFRY_SIM_DAYS")
	}
	synctest.Test(t, func(t *testing.T) {
		s := newNoticeSimOf(t, 1, func(c *config.Config) {
			c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTTL = 5*time.Second, 5*time.Second, 30*time.Second
		})
		defer s.whole.stop()
		const profile, reason = "/subscriptions/1/profiles/p0", "the endpoint had been failing for 1 day"
		s.customer(model.DefaultAccount, 1)
		s.listen("platform", true)
		s.listen("own", false)
		s.must(s.api.Catalogue().SetDefaults(t.Context(), client.ProfileDefaults{DisableAfterDays: 1}))
		postAfter := func(d time.Duration, trouble string) {
			t.Helper()
			time.Sleep(d)
			s.post(model.DefaultAccount)
			time.Sleep(10 * time.Second)
			if got := s.whole.call("n1", "GET", "/events/1/health", ""); !strings.Contains(got, trouble) {
				t.Fatalf("after %v, health lacks %q: %s", d, trouble, got)
			}
		}
		postAfter(0, "FAILING")
		postAfter(time.Hour, "FAILING")
		s.restart(7*24*time.Hour, "n1")
		postAfter(22*time.Hour+55*time.Minute, "FAILING")
		from := time.Now().UTC().Format(time.RFC3339)
		postAfter(10*time.Minute, reason)
		postAfter(0, "DISABLED")
		if got := s.whole.call("n1", "PUT", profile, `{"enabled":true}`); !strings.Contains(got, `"deadLetters":1`) {
			t.Errorf("the event was not kept: %s", got)
		}
		postAfter(time.Minute, "FAILING")

		s.customerStatus.Store(http.StatusOK)
		s.requests.Store(0)
		s.whole.call("n1", "POST", "/events/1/profiles/p0/recover", `{"from":"`+from+`"}`)
		time.Sleep(time.Minute)
		if n := s.requests.Load(); n != 3 {
			t.Errorf("%d events were recovered, want 3", n)
		}
		for _, path := range []string{"/platform", "/own"} {
			got := fmt.Sprint(s.notices(path, ""))
			if strings.Count(got, reason) != 1 || len(s.notices(path, ""))-strings.Count(got, `"deliveryId"`) != 3 {
				t.Errorf("%s has got %s, want failing, disabled and recovered", path, got)
			}
		}
	})
}
