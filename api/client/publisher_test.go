package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// taker is a cluster that takes events. fault sees each request first; a reply with
// status 0 and no error lets it pass, errCut loses the answer after the events were
// taken.
type taker struct {
	mu       sync.Mutex
	fault    func(request int, host string, ids []string) reply
	requests int
	taken    []string // ids in the order in which they were accepted
	seen     map[string]bool
	rejected map[string]Receipt // what a lenient post answers for these ids
}

func (n *taker) RoundTrip(req *http.Request) (*http.Response, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var es []Event
	if err := json.NewDecoder(req.Body).Decode(&es); err != nil {
		return nil, err
	}
	ids := make([]string, len(es))
	for i, e := range es {
		ids[i] = e.EventID
	}
	n.requests++
	var r reply
	if n.fault != nil {
		r = n.fault(n.requests, req.URL.Host, ids)
	}
	if r.err != nil && !errors.Is(r.err, errCut) {
		return nil, r.err
	}
	if r.status == 0 {
		var out Receipts
		for _, id := range ids {
			receipt := Receipt{EventID: id, Status: event.Accepted}
			if r, ok := n.rejected[id]; ok && req.URL.Query().Get("handling") == "lenient" {
				r.EventID, r.Status = id, event.Rejected
				receipt = r
			} else if n.seen[id] {
				receipt.Status = event.Duplicate
			} else {
				n.taken = append(n.taken, id)
			}
			n.seen[id] = true
			out.Events = append(out.Events, receipt)
		}
		b, err := json.Marshal(out)
		if err != nil {
			return nil, err
		}
		r.status, r.body = http.StatusAccepted, string(b)
	}
	if r.err != nil {
		return nil, r.err
	}
	res := &http.Response{StatusCode: r.status, Header: http.Header{headerNode: {"n1"}}, Body: io.NopCloser(strings.NewReader(r.body)), Request: req}
	for k, v := range r.header {
		res.Header.Set(k, v)
	}
	return res, nil
}

// outcomes collects what done is told.
type outcomes struct {
	mu     sync.Mutex
	status map[string]int
	codes  map[string]model.Code
}

func (o *outcomes) of(id string) func(Receipt, error) {
	return func(r Receipt, err error) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.status[string(r.Status)]++
		if err != nil {
			o.codes[id] = model.CodeOf(err)
		}
	}
}

func newPublisher(t *testing.T, o PublisherOptions, fault func(int, string, []string) reply) (*Publisher, *taker, *outcomes) {
	t.Helper()
	n := &taker{fault: fault, seen: map[string]bool{}}
	c, err := New(Options{BaseURLs: []string{"http://a", "http://b"}, Key: Secret(testKey), HTTPClient: &http.Client{Transport: n}})
	if err != nil {
		t.Fatal(err)
	}
	return NewPublisher(c, o), n, &outcomes{status: map[string]int{}, codes: map[string]model.Code{}}
}

func refuse(status int, code model.Code) reply { return coded(status, code, 0) }

// TestPublisher: whatever happens to requests, each event is accepted once and in
// order, except those that the nodes refuse, which are told alone.
func TestPublisher(t *testing.T) {
	t.Parallel()
	const events = 250
	for name, tt := range map[string]struct {
		fault     func(request int, host string, ids []string) reply
		refused   string
		code      model.Code
		requests  int // at most
		duplicate bool
	}{
		"all well":       {requests: 3},
		"a node is dead": {requests: 4, fault: func(_ int, host string, _ []string) reply { return reply{err: map[string]error{"a": errDial}[host]} }},
		"no leader once": {requests: 5, fault: func(n int, _ string, _ []string) reply { return map[bool]reply{true: down}[n < 3] }},
		"a lost answer":  {requests: 4, duplicate: true, fault: func(n int, _ string, _ []string) reply { return map[bool]reply{true: cut}[n == 1] }},
		"smaller batches": {requests: 20, fault: func(_ int, _ string, ids []string) reply {
			return map[bool]reply{true: refuse(429, model.CodeLimit)}[len(ids) > 50]
		}},
		"one is refused": {requests: 20, refused: "e117", code: model.CodeInvalid, fault: func(_ int, _ string, ids []string) reply {
			return map[bool]reply{true: refuse(400, model.CodeInvalid)}[strings.Contains(fmt.Sprint(ids), "e117")]
		}},
		"one awaits an upgrade": {requests: 40, refused: "e117", code: model.CodeInvalid, fault: func(_ int, _ string, ids []string) reply {
			r := reply{status: 503, body: `{"code":"unavailable","errors":[{"pointer":"/1/channel"}]}`}
			if len(ids) == 1 {
				r = refuse(400, model.CodeInvalid)
			}
			return map[bool]reply{true: r}[slices.Contains(ids, "e117")]
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p, n, got := newPublisher(t, PublisherOptions{MaxBatch: 100}, tt.fault)
				var want []string
				for i := range events {
					id := fmt.Sprintf("e%03d", i)
					if id != tt.refused {
						want = append(want, id)
					}
					if err := p.Queue(t.Context(), Event{EventID: id}, got.of(id)); err != nil {
						t.Fatal(err)
					}
				}
				if err := p.Close(t.Context()); err != nil {
					t.Fatal(err)
				}
				if fmt.Sprint(n.taken) != fmt.Sprint(want) || got.codes[tt.refused] != tt.code || len(got.codes) != len(tt.refused)/4 {
					t.Errorf("accepted %v, errors %v", n.taken, got.codes)
				}
				if n.requests > tt.requests || tt.duplicate != (got.status[string(event.Duplicate)] > 0) {
					t.Errorf("%d requests, receipts %v", n.requests, got.status)
				}
			})
		})
	}
}

// TestPublisher_rejected: a node that rejects events one by one sees each of them once.
func TestPublisher_rejected(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, n, got := newPublisher(t, PublisherOptions{}, nil)
		n.rejected = map[string]Receipt{
			"wrong": {Field: "/user", Reason: "must be a string"},
			"large": {Reason: "is too large", TooLarge: true},
			"used":  {Field: "/eventId", Reason: "was already used", Conflict: true},
		}
		for _, id := range []string{"first", "wrong", "large", "used", "last"} {
			if err := p.Queue(t.Context(), Event{EventID: id}, got.of(id)); err != nil {
				t.Fatal(err)
			}
		}
		if err := p.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		codes := map[string]model.Code{"wrong": model.CodeInvalid, "large": model.CodeTooLarge, "used": model.CodeConflict}
		if n.requests != 1 || !maps.Equal(got.codes, codes) || !maps.Equal(got.status, map[string]int{"ACCEPTED": 2, "DUPLICATE": 1, "": 2}) {
			t.Errorf("%d requests, errors %v, receipts %v", n.requests, got.codes, got.status)
		}
	})
}

const roundTrip = 20 * time.Millisecond

func slowly(int, string, []string) reply {
	time.Sleep(roundTrip)
	return reply{}
}

// A lone call is sent at once, also some time after a crowd. Callers that call again when they are answered share one request.
func TestPublisher_delay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const calls = 10
		p, n, _ := newPublisher(t, PublisherOptions{}, slowly)
		caller := func() {
			for range calls {
				if _, err := p.Publish(t.Context(), Event{}); err != nil {
					t.Error(err)
				}
				time.Sleep(DefaultDelay / 2)
			}
		}
		alone := func() {
			began := time.Now()
			caller()
			if took, want := time.Since(began), calls*(roundTrip+DefaultDelay/2); took != want {
				t.Errorf("a lone caller took %s, want %s", took, want)
			}
		}
		alone()
		var crowd sync.WaitGroup
		for range 50 {
			crowd.Go(caller)
		}
		crowd.Wait()
		if got := n.requests - calls; got > calls+1 {
			t.Errorf("%d requests for %d calls of each caller", got, calls)
		}
		time.Sleep(DefaultDelay)
		alone()
		if err := p.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// TestPublisher_waits: one call is one event with an id of its own, and its receipt.
func TestPublisher_waits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, n, _ := newPublisher(t, PublisherOptions{}, slowly)
		var wg sync.WaitGroup
		for range 100 {
			wg.Go(func() {
				if r, err := p.Publish(t.Context(), Event{}); err != nil || r.EventID == "" || r.Status != event.Accepted {
					t.Errorf("%+v, %v", r, err)
				}
			})
		}
		wg.Wait()
		if len(n.taken) != 100 || n.requests > 2 { // the first does not wait for the others
			t.Errorf("%d events in %d requests", len(n.taken), n.requests)
		}
		if _, err := p.Publish(t.Context(), Event{Payload: func() {}}); err == nil || !strings.Contains(err.Error(), "encode the event") {
			t.Errorf("no JSON: %v", err)
		}
		if err := errors.Join(p.Close(t.Context()), p.Close(t.Context())); err != nil {
			t.Error(err)
		}
		if _, err := p.Publish(t.Context(), Event{}); !errors.Is(err, ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}

// TestPublisher_full: the queue holds MaxQueued events and MaxQueuedBytes; who comes
// then waits until his context ends, Close or room.
func TestPublisher_full(t *testing.T) {
	t.Parallel()
	checkFull(t, Event{}, 1+5) // one is on its way
}

// TestPublisher_fullOfBytes is the same at MaxQueuedBytes.
//
//test:long
func TestPublisher_fullOfBytes(t *testing.T) {
	t.Parallel()
	checkFull(t, Event{Payload: strings.Repeat("x", MaxQueuedBytes/4)}, 3)
}

// checkFull fills a Publisher that no node answers with fit events, and offers it more.
func checkFull(t *testing.T, e Event, fit int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p, _, got := newPublisher(t, PublisherOptions{MaxBatch: 1, MaxQueued: 5, RetryFor: time.Hour}, func(int, string, []string) reply { return down })
		for i := range fit {
			if err := p.Queue(t.Context(), e, got.of(fmt.Sprint(i))); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := p.Queue(ctx, e, got.of("late")); model.CodeOf(err) != model.CodeLimit || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("one above: %v", err)
		}
		waiting := make(chan error, 1)
		go func() { waiting <- p.Queue(t.Context(), e, got.of("later")) }()
		synctest.Wait()
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := p.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Close: %v", err)
		}
		if err := <-waiting; !errors.Is(err, ErrClosed) || len(got.codes) != fit {
			t.Errorf("%v; given up: %v", err, got.codes)
		}
	})
}

// TestPublisher_givesUp: an event that no node takes is told with the reason.
func TestPublisher_givesUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, _, _ := newPublisher(t, PublisherOptions{RetryFor: 10 * time.Second}, func(int, string, []string) reply { return down })
		began := time.Now()
		_, err := p.Publish(t.Context(), Event{})
		if took := time.Since(began); model.CodeOf(err) != model.CodeUnavailable || took < 10*time.Second || took > 16*time.Second {
			t.Errorf("after %v: %v", took, err)
		}
		if err := p.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// A refusal does not undo an earlier request that may have been applied, and says nothing about later events.
func TestPublisher_givesUpAfterLostResponse(t *testing.T) {
	t.Parallel()
	for _, refusal := range []model.Code{model.CodeUnavailable, model.CodeLimit} {
		synctest.Test(t, func(t *testing.T) {
			p, _, _ := newPublisher(t, PublisherOptions{}, func(request int, _ string, _ []string) reply {
				if request == 1 {
					return cut
				}
				return refuse(http.StatusServiceUnavailable, refusal)
			})
			for _, want := range []model.Code{model.CodeUnknownOutcome, refusal} {
				if _, err := p.Publish(t.Context(), Event{}); model.CodeOf(err) != want {
					t.Errorf("got %v, want the code %s", err, want)
				}
			}
			if err := p.Close(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
