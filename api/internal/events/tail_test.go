package events_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The filter reaches the watcher; each batch becomes its entries, with drops
// and changes of the unreachable nodes before them.
func TestTail_form(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	e2 := event.TailEntry{
		Kind: event.TailAttempt, At: time.Unix(1, 0).UTC(), NodeID: "n2", EventID: "e\n2", Channel: "SMS", Name: "CLICK", DeliveryID: "d", ProfileID: "p", SubscriptionIDs: []string{"s"},
		Status: event.StatusDelivered, Attempt: &event.Attempt{Attempt: 1, At: time.Unix(1, 0).UTC(), Outcome: "ok", NodeID: "n2", StatusCode: 200},
	}
	watcher.OnTail = func(_ context.Context, send func(event.TailBatch) error) error {
		return errors.Join(
			send(event.TailBatch{}),
			send(event.TailBatch{Entries: []event.TailEntry{apitest.TailEntry("e1"), e2}, Unreachable: []string{"n3", "n2"}}),
			send(event.TailBatch{Dropped: 7, Unreachable: []string{"n2", "n3"}}),
			send(event.TailBatch{Unreachable: []string{"n2", "n3"}}),
			send(event.TailBatch{}),
		)
	}
	const query = "?kind=attempt&channel=SMS&event=CLICK&resource=r&applicationId=a&entityId=e&user=u&orderingKey=k&profileId=p&subscriptionId=s&status=DELIVERED"
	const want = ": keep-alive\n\n" + ": keep-alive\n\n" +
		"event: nodes\ndata: {\"unreachableNodes\":[\"n2\",\"n3\"]}\n\n" +
		"event: accepted\ndata: {\"kind\":\"accepted\",\"at\":\"1970-01-01T00:00:00Z\",\"nodeId\":\"n1\",\"eventId\":\"e1\",\"channel\":\"SMS\",\"event\":\"DELIVERY\",\"deliveries\":2}\n\n" +
		"event: attempt\ndata: {\"kind\":\"attempt\",\"at\":\"1970-01-01T00:00:01Z\",\"nodeId\":\"n2\",\"eventId\":\"e\\n2\",\"channel\":\"SMS\",\"event\":\"CLICK\",\"deliveryId\":\"d\",\"profileId\":\"p\",\"subscriptionIds\":[\"s\"]," +
		"\"status\":\"DELIVERED\",\"attempt\":{\"attempt\":1,\"at\":\"1970-01-01T00:00:01Z\",\"durationMs\":0,\"statusCode\":200,\"outcome\":\"ok\",\"nodeId\":\"n2\"}}\n\n" +
		"event: dropped\ndata: {\"dropped\":7}\n\n" +
		": keep-alive\n\n" +
		"event: nodes\ndata: {\"unreachableNodes\":[]}\n\n"
	body := apitest.Scenario{Method: "GET", URL: apitest.TailPath + query, Key: apitest.KeyFull, Status: 200, Headers: map[string]string{
		"Content-Type": apitest.TypeEventStream, "Cache-Control": "no-store", "X-Accel-Buffering": "no", "Content-Length": "",
	}}.On(t, h)
	if d := cmp.Diff(want, body); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	filter := event.TailFilter{Kind: event.TailAttempt, Channel: "SMS", Name: "CLICK", Resource: "r", ApplicationID: "a", EntityID: "e", User: "u", OrderingKey: "k", ProfileID: "p", SubscriptionID: "s", Status: event.StatusDelivered}
	if d := cmp.Diff(filter, watcher.Filter); d != "" || watcher.Account != apitest.Acme {
		t.Errorf("%s asks for (-want +got):\n%s", watcher.Account, d)
	}
	for query, want := range map[string]string{
		"kind=": "kind", "kind=dead": "kind", "status=x": "status", "channel=NOPE": "channel", "channel=SMS&event=SEEN": "event", "event=NOPE": "event", "profileId=": "profileId", "limit=1": "limit", "from=2026-11-23T10:00:00Z": "from",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "GET", apitest.TailPath+"?"+query, apitest.KeyFull, "", 400)); len(at) != 1 || at["/"+want] == "" {
			t.Errorf("%s names %v", query, at)
		}
	}
}

// What fails in the watcher after the stream began is logged, and nothing of
// it is sent.
func TestTail_watcherFails(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t)
	watcher.Fail = errors.New("of the watcher " + apitest.Canary)
	if body := h.Must(t, "GET", apitest.TailPath, apitest.KeyFull, "", 200); body != ": keep-alive\n\n" {
		t.Errorf("the stream is %q", body)
	}
	if !strings.Contains(h.Log.String(), "of the watcher") {
		t.Error("the error is not in the log")
	}
}

// pipeTail opens a tail over a connection of its own, through the server as it
// listens, inside a bubble of virtual time.
type pipeTail struct {
	client net.Conn
	lines  *bufio.Reader
	srv    *http.Server
	done   chan error
}

func openTail(t *testing.T, h *apitest.Harness) *pipeTail {
	t.Helper()
	server, client := net.Pipe()
	p := &pipeTail{client: client, lines: bufio.NewReader(client), srv: h.HTTPServer(), done: make(chan error, 1)}
	go func() { p.done <- p.srv.Serve(&apitest.OneConn{C: server, Closed: make(chan struct{})}) }()
	if _, err := io.WriteString(client, "GET "+apitest.TailPath+" HTTP/1.1\r\nHost: x\r\nAuthorization: App "+apitest.KeyFull+"\r\nConnection: close\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	return p
}

// close ends the server and the client's side.
func (p *pipeTail) close(t *testing.T) {
	t.Helper()
	_ = p.client.Close()
	if err := p.srv.Close(); err != nil {
		t.Error(err)
	}
	if err := <-p.done; !errors.Is(err, http.ErrServerClosed) {
		t.Error(err)
	}
}

// until reads lines up to one that holds text.
func (p *pipeTail) until(t *testing.T, text string) {
	t.Helper()
	for {
		line, err := p.lines.ReadString('\n')
		if err != nil {
			t.Fatalf("waiting for %q: %v", text, err)
		}
		if strings.Contains(line, text) {
			return
		}
	}
}

// tailHeartbeat is the longest that a watcher lets a tail be silent.
const tailHeartbeat = 15 * time.Second

// heartbeats is a watcher that sends an empty batch each tailHeartbeat; ended
// takes what came of it.
func heartbeats(ended chan<- error) func(context.Context, func(event.TailBatch) error) error {
	return func(ctx context.Context, send func(event.TailBatch) error) (err error) {
		defer func() { ended <- err }()
		tick := time.NewTicker(tailHeartbeat)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-tick.C:
				if err := send(event.TailBatch{}); err != nil {
					return err
				}
			}
		}
	}
}

// tailBubble runs test over a harness in virtual time with one open tail whose
// headers have come.
func tailBubble(t *testing.T, test func(t *testing.T, h *apitest.Harness, p *pipeTail, ended <-chan error)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan error, 1)
		h, _, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Now = nil })
		watcher.OnTail = heartbeats(ended)
		p := openTail(t, h)
		p.until(t, "keep-alive")
		test(t, h, p, ended)
		p.close(t)
	})
}

// A tail outlives the timeouts of the server that end other requests, and ends
// when its client goes.
func TestTail_lastsAndEndsWithItsClient(t *testing.T) {
	t.Parallel()
	tailBubble(t, func(t *testing.T, h *apitest.Harness, p *pipeTail, ended <-chan error) {
		t.Helper()
		start := time.Now()
		for time.Since(start) < 3*h.HTTPServer().WriteTimeout {
			p.until(t, "keep-alive")
		}
		synctest.Wait() // the batch is through
		if err := p.client.Close(); err != nil {
			t.Fatal(err)
		}
		start = time.Now()
		if err := <-ended; err != nil || time.Since(start) > 0 {
			t.Errorf("the tail ended with %v after %v", err, time.Since(start))
		}
		synctest.Wait()
		if got := h.Log.String(); !strings.Contains(got, "path="+apitest.TailPath+" status=200") {
			t.Errorf("the access log has\n%s", got)
		}
	})
}

// A reader that does not read is cut off after StreamPatience.
func TestTail_slowReader(t *testing.T) {
	t.Parallel()
	tailBubble(t, func(t *testing.T, _ *apitest.Harness, _ *pipeTail, ended <-chan error) {
		t.Helper()
		start := time.Now()
		err := <-ended
		if took := time.Since(start); err == nil || took != tailHeartbeat+rest.StreamPatience {
			t.Errorf("cut off with %v after %v, want %v", err, took, tailHeartbeat+rest.StreamPatience)
		}
	})
}

// Draining ends open tails at once, so that a shutdown need not wait, and
// refuses new ones until it is taken back.
func TestTail_draining(t *testing.T) {
	t.Parallel()
	tailBubble(t, func(t *testing.T, h *apitest.Harness, p *pipeTail, ended <-chan error) {
		t.Helper()
		start := time.Now()
		h.SetDraining(true)
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if rest, err := io.ReadAll(p.lines); err != nil || !strings.HasSuffix(string(rest), "0\r\n\r\n") {
			t.Errorf("the stream ends with %q, %v", rest, err)
		}
		if err := p.srv.Shutdown(t.Context()); err != nil || time.Since(start) > time.Second {
			t.Errorf("the shutdown took %v: %v", time.Since(start), err)
		}
		apitest.Scenario{Method: "GET", URL: apitest.TailPath, Key: apitest.KeyFull, Status: 503, Has: []string{"shutting down"}}.On(t, h)
		h.SetDraining(false)
		h.Must(t, "HEAD", apitest.TailPath, apitest.KeyFull, "", 200)
	})
}

// INV api-tail-ends: a tail ends within RecheckInterval of the end of its caller's rights,
// for each way in which they can end.
func TestTail_callerLosesRights(t *testing.T) {
	t.Parallel()
	id, _ := api.HashKey(apitest.KeyFull)
	by := model.Actor{Name: "system"}
	for name, change := range map[string]func(ctx context.Context, h *apitest.Harness) error{
		"disabled": func(ctx context.Context, h *apitest.Harness) error {
			_, err := h.Config.UpdateKey(ctx, by, apitest.Acme, id, model.KeyPatch{Disabled: model.Some(true)})
			return err
		},
		"expired": func(ctx context.Context, h *apitest.Harness) error {
			_, err := h.Config.UpdateKey(ctx, by, apitest.Acme, id, model.KeyPatch{ExpiresMs: model.Some(time.Now().UnixMilli())})
			return err
		},
		"deleted": func(ctx context.Context, h *apitest.Harness) error {
			return h.Config.DeleteKey(ctx, by, apitest.Acme, id)
		},
		"lost its scope": func(ctx context.Context, h *apitest.Harness) error {
			_, err := h.Config.UpdateKey(ctx, by, apitest.Acme, id, model.KeyPatch{Scopes: model.Some([]model.Scope{model.ScopeEventsWrite})})
			return err
		},
		"account disabled": func(ctx context.Context, h *apitest.Harness) error {
			_, err := h.Config.UpdateAccount(ctx, by, apitest.Acme, model.AccountPatch{Disabled: model.Some(true)})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tailBubble(t, func(t *testing.T, h *apitest.Harness, p *pipeTail, ended <-chan error) {
				t.Helper()
				for range 5 {
					p.until(t, "keep-alive")
				}
				if err := change(t.Context(), h); err != nil {
					t.Fatal(err)
				}
				start := time.Now()
				if _, err := io.ReadAll(p.lines); err != nil {
					t.Error(err)
				}
				if err := <-ended; err != nil || time.Since(start) > rest.RecheckInterval {
					t.Errorf("the tail ended with %v after %v, want at most %v", err, time.Since(start), rest.RecheckInterval)
				}
			})
		})
	}
}

// An account and a node have so many tails at a time; a tail that ends makes
// room.
func TestTail_limits(t *testing.T) {
	t.Parallel()
	h, _, watcher := apitest.WatchHarness(t, func(o *api.Options) { o.Limits.AccountTails, o.Limits.Tails = 2, 3 })
	h.AddKey(t, "key-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead}})
	begun := make(chan struct{})
	watcher.OnTail = func(ctx context.Context, _ func(event.TailBatch) error) error {
		begun <- struct{}{}
		<-ctx.Done()
		return nil
	}
	var open sync.WaitGroup
	start := func(key string) {
		open.Go(func() { h.Do(t, apitest.Scenario{Method: "GET", URL: apitest.TailPath, Key: key}) })
		<-begun
	}
	start(apitest.KeyFull)
	start(apitest.KeyFull)
	apitest.Scenario{Method: "GET", URL: apitest.TailPath, Key: apitest.KeyFull, Status: 429, Has: []string{"the account already has 2 live tails"}, Headers: map[string]string{"Retry-After": "1"}}.On(t, h)
	start("key-of-the-other-account")
	apitest.Scenario{Method: "GET", URL: apitest.TailPath, Key: "key-of-the-other-account", Status: 429, Has: []string{"the account has 1 live tail on this server, which is its current share"}}.On(t, h)
	h.SetDraining(true)
	open.Wait()
	h.SetDraining(false)
	// All three places are free again.
	start(apitest.KeyFull)
	start(apitest.KeyFull)
	start("key-of-the-other-account")
	h.SetDraining(true)
	open.Wait()
}

// HEAD answers as GET does, without a body, on every route that GET has.
func TestHead(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	for k, s := range apitest.Samples() {
		method, _, _ := strings.Cut(k, " ")
		if method != http.MethodGet {
			continue
		}
		head := h.Do(t, apitest.Scenario{Method: "HEAD", URL: s.URL, Key: apitest.KeyEverything})
		get := h.Do(t, apitest.Scenario{Method: "GET", URL: s.URL, Key: apitest.KeyEverything})
		if head.Code != s.Status || head.Header().Get("Content-Type") != get.Header().Get("Content-Type") {
			t.Errorf("HEAD %s: %d %s, GET has %d %s", s.URL, head.Code, head.Header().Get("Content-Type"), get.Code, get.Header().Get("Content-Type"))
		}
		if n := head.Header().Get("Content-Length"); s.URL != "/metrics" && n != get.Header().Get("Content-Length") {
			t.Errorf("HEAD %s: Content-Length %s, GET has %s", s.URL, n, get.Header().Get("Content-Length"))
		}
	}
	h.Must(t, "HEAD", apitest.Profiles, "", "", 401)
	h.Must(t, "HEAD", apitest.Profiles+"/none", apitest.KeyManage, "", 404)
	h.Must(t, "HEAD", apitest.MatchPath, apitest.KeyFull, "", 405)
}
