package dispatch

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const theHost = "https://host.example.org"

// acceptAt accepts n events for a path of theHost, in which # stands for their number.
func (w *world) acceptAt(path string, n int, kind func(string) event.Event) {
	w.t.Helper()
	for i := range n {
		w.accept(theHost+strings.ReplaceAll(path, "#", fmt.Sprint(i)), kind(fmt.Sprint(i)))
	}
}

// hostAnswers has the paths that begin with /bad answered by bad, and the others with success after a delay.
func (w *world) hostAnswers(delay time.Duration, bad func(context.Context) webhook.Result) {
	w.sender.script(func(ctx context.Context, _ int, r *webhook.Request) webhook.Result {
		if strings.HasPrefix(r.Destination.URL, theHost+"/bad") {
			return bad(ctx)
		}
		hangs(ctx, delay)
		return answeredOK
	})
}

func (w *world) sentTo(path string) (requests, mostAtOnce int) {
	for _, r := range w.sender.requests() {
		if strings.HasPrefix(r.url, theHost+path) {
			requests, mostAtOnce = requests+1, max(mostAtOnce, r.concurrent)
		}
	}
	return requests, mostAtOnce
}

func answering(res webhook.Result) func(context.Context) webhook.Result {
	return func(context.Context) webhook.Result { return res }
}

func TestHost_batchesByURL(t *testing.T) {
	bubble(t, func(w *world) {
		for range 2 {
			w.acceptAt("/report?key=#", 3, batching)
		}
		w.start()
		pass(time.Second)
		got := w.sender.requests()
		for _, r := range got {
			if n := r.url[len(r.url)-1:]; len(got) != 3 || !strings.Contains(r.body, "["+n+","+n+"]") {
				w.t.Errorf("one of %d requests has %s for %s", len(got), r.body, r.url)
			}
		}
		w.wantPending(0)
	})
}

func TestHost_window(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		path         string
		took, within time.Duration
		least, most  int
	}{
		"fast":    {"/report?id=#", 300 * time.Millisecond, 2200 * time.Millisecond, 512, DefaultMaxInFlight},
		"slow":    {"/report?id=#", flow.SlowResponse, 13 * time.Second, flow.SlowHostWindow, flow.SlowHostWindow},
		"one URL": {"/report", 10 * time.Millisecond, 2 * time.Second, model.DefaultWindowSize, model.DefaultWindowSize},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.hostAnswers(tc.took, nil)
				w.acceptAt(tc.path, 2000, flatEvent)
				w.start()
				pass(tc.within)
				w.wantPending(0)
				if n, most := w.sentTo("/"); n != 2000 || most < tc.least || most > tc.most {
					w.t.Errorf("%d requests, up to %d at once", n, most)
				}
			})
		})
	}
}

// What a host says of a URL, or belfry of its address, concerns only the deliveries to that URL.
func TestHost_refusedURLs(t *testing.T) {
	t.Parallel()
	for name, res := range map[string]webhook.Result{
		"404":      {Class: webhook.ClassTemporary, StatusCode: 404},
		"410":      {Class: webhook.ClassGone, StatusCode: 410},
		"redirect": {Class: webhook.ClassTemporary, StatusCode: 302},
		"blocked":  {Class: webhook.ClassBlocked, ErrorClass: webhook.ErrorBlocked},
		"invalid":  {Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorConfig},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.hostAnswers(100*time.Millisecond, answering(res))
				w.acceptAt("/bad?id=#", 100, batching)
				w.acceptAt("/good?id=#", flow.InitialHostWindow, batching)
				w.start()
				pass(50 * time.Millisecond)
				if n, _ := w.sentTo("/"); n != 100+flow.InitialHostWindow {
					w.t.Errorf("%d requests", n)
				}
			})
		})
	}
}

// INV dispatch-url-holds-only-itself, behind more deliveries than a page, and after a long quiet time.
func TestHost_oneURLFails(t *testing.T) {
	t.Parallel()
	for name, bad := range map[string]func(context.Context) webhook.Result{
		"500":         answering(webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}),
		"Retry-After": answering(webhook.Result{Class: webhook.ClassThrottled, StatusCode: 503, RetryAfter: aDay}),
		"timeout":     func(ctx context.Context) webhook.Result { return hangs(ctx, 10*time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.hostAnswers(10*time.Millisecond, bad)
				w.acceptAt("/bad", 2*lookPage+100, flatEvent)
				w.start()
				pass(20 * time.Minute)
				if n, _ := w.sentTo("/bad"); n > 2*flow.MinSample {
					w.t.Errorf("the URL that fails has got %d requests", n)
				}
				for round := 1; round <= 3; round++ {
					w.acceptAt("/good?id=#", 50, flatEvent)
					pass(time.Second)
					if n, _ := w.sentTo("/good"); n != 50*round {
						w.t.Errorf("round %d: %d requests to the others", round, n)
					}
					pass(7 * time.Minute)
				}
				w.sender.script(nil)
				pass(2 * aDay)
				w.wantPending(0)
				if n, _ := w.sentTo("/good"); n != 150 {
					w.t.Errorf("%d requests to the others in the end", n)
				}
			})
		})
	}
}

// Failures among successes open no breaker, and leave the window as it is.
func TestHost_someURLsFail(t *testing.T) {
	bubble(t, func(w *world) {
		w.hostAnswers(300*time.Millisecond, answering(webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}))
		w.start()
		w.acceptAt("/first", 1, flatEvent)
		pass(time.Second)
		for i := range 1000 {
			w.acceptAt(fmt.Sprint([]string{"/bad", "/good"}[i%2], i), 1, flatEvent)
		}
		pass(2 * time.Second)
		if n, _ := w.sentTo("/"); n != 1001 {
			w.t.Errorf("%d requests", n)
		}
	})
}

// A host that is down gets probes, and not an attempt for each URL. They find the URLs that work behind those that fail.
func TestHost_down(t *testing.T) {
	t.Parallel()
	for name, res := range map[string]webhook.Result{
		"refused":     {Class: webhook.ClassTemporary, ErrorClass: webhook.ErrorConnect},
		"503":         {Class: webhook.ClassTemporary, StatusCode: 503},
		"Retry-After": {Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: 2 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.hostAnswers(0, answering(res))
				w.acceptAt("/bad?id=#", 300, batching)
				w.start()
				pass(10 * time.Second)
				if n, _ := w.sentTo("/"); n > 2*flow.InitialHostWindow {
					w.t.Errorf("%d requests", n)
				}
				if name == "503" {
					w.acceptAt("/good?id=#", 50, batching)
					pass(time.Minute)
					if n, _ := w.sentTo("/good"); n != 50 {
						w.t.Errorf("%d requests to the URLs that work", n)
					}
				}
				w.sender.script(nil)
				pass(10 * time.Minute)
				w.wantPending(0)
			})
		})
	}
}

// The state of a host shows nothing that another URL has answered, and no pause that is another URL's.
func TestHost_state(t *testing.T) {
	bubble(t, func(w *world) {
		w.hostAnswers(0, answering(webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: time.Hour, Body: []byte("key=secret")}))
		w.acceptAt("/bad?key=secret", 1, flatEvent)
		w.start()
		pass(time.Second)
		st, err := w.d.Destinations(w.t.Context(), "acme", []string{theHost + "/bad?key=secret", theHost + "/other"})
		if err != nil || len(st) != 2 || st[0].Blocked == nil || st[1].Blocked != nil || st[1].Pending != 1 || st[1].Incident == nil || st[1].Incident.Response != "" {
			w.t.Errorf("%+v, %v", st, err)
		}
	})
}
