package bench

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// queue stands in for a cluster in virtual time: it delivers one event after the other.
type queue struct {
	receiver *receiver
	rate     int           // events a second
	limit    time.Duration // of the backlog, beyond which it refuses; 0: none
	delay    time.Duration // of every delivery
	starves  int           // the post at which the receiver is out of file descriptors
	tires    int           // its rate once a step has lasted for 10 s; 0: the same

	mu   sync.Mutex
	free time.Time
}

// RoundTrip takes a post.
func (q *queue) RoundTrip(req *http.Request) (*http.Response, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.starves--; q.starves == 0 {
		q.receiver.unaccepted.Add(1)
	}
	if q.free.Before(time.Now()) {
		q.free = time.Now()
	}
	if q.limit > 0 && time.Until(q.free) > q.limit {
		return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"1"}}, Body: http.NoBody}, nil
	}
	body, _ := io.ReadAll(req.Body)
	rate := q.rate
	if q.tires > 0 && q.receiver.tracker.Load().now() > 10*time.Second {
		rate = q.tires
	}
	q.free = q.free.Add(time.Second / time.Duration(rate))
	time.AfterFunc(time.Until(q.free)+q.delay, func() { countEvents(q.receiver.tracker.Load(), body, 0) })
	return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, nil
}

func (q *queue) subject(o Options) *subject {
	q.receiver = newReceiver()
	return &subject{
		bench: &bench{Options: o, http: &http.Client{Transport: q}, receiver: q.receiver, accounts: make([]account, 1)},
		urls:  []string{""}, rounds: []Round{{}},
	}
}

func TestSearch(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		cluster *queue
		lo, hi  int
		text    string
	}{
		"falls behind":       {&queue{rate: 300}, 285, 315, "the backlog grew"},
		"below the start":    {&queue{rate: 50}, 47, 53, "late or missing"},
		"refuses":            {&queue{rate: 300, limit: 10 * time.Millisecond}, 280, 301, "with status 429 and Retry-After"},
		"out of descriptors": {&queue{rate: 300, starves: 1000}, 285, 315, "warm-up"},
		"always late":        {&queue{rate: 300, delay: 2 * stepPatience}, 0, 0, "no rate held for belfry"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				o := Options{
					Load:    Load{Connections: 4, Rate: 100, Batch: 1, Payload: MinPayload, Accounts: 1, Destinations: 1, FanOut: 1},
					Highest: true, Duration: 5 * time.Second, Patience: time.Minute, Progress: func(string, ...any) {},
				}
				subjects, began := []*subject{tt.cluster.subject(o), (&queue{rate: 200}).subject(o)}, time.Now()
				if err := searchInTurns(t.Context(), subjects); err != nil {
					t.Fatal(err)
				}
				r := compareSearches(o.Load, subjects)
				var table strings.Builder
				r.Table(&table)
				writeSteps(&table, "the reference", r.Reference)
				_, err := json.Marshal(r)
				b := r.Belfry
				if err != nil || b.Rate < tt.lo || b.Rate > tt.hi || r.Reference.Rate < 190 || r.Reference.Rate > 210 || r.Ratio != float64(b.Rate)/float64(r.Reference.Rate) ||
					b.Lost+b.Repeated+b.Unaccepted != 0 || b.Delivered != b.Accepted || !strings.Contains(table.String(), tt.text) || time.Since(began) > 2*time.Minute {
					t.Errorf("%v after %s:\n%s", err, time.Since(began), &table)
				}
			})
		})
	}
}

// A rate that holds for seconds is lowered until it holds for a minute.
func TestSearch_confirms(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		tires, lo, hi, confirmations int
		text                         string
	}{
		{110, 95, 105, 1, "confirmation: held"},
		{70, 63, 71, 5, "confirmation: over 1 % late"},
		{33, 29, 33, maxConfirmations - 1, "confirmation: held"},
		{20, 0, 0, maxConfirmations, "no rate held"},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := Options{
				Load:    Load{Connections: 4, Rate: 100, Batch: 1, Payload: MinPayload, Accounts: 1, Destinations: 1, FanOut: 1},
				Highest: true, Confirm: UsualConfirmation, Duration: 5 * time.Second, Patience: time.Minute, Progress: func(string, ...any) {},
			}
			s := (&queue{rate: 100, tires: tt.tires}).subject(o)
			if err := search(t.Context(), s); err != nil {
				t.Fatal(err)
			}
			var table strings.Builder
			r := newSearchReport(o.Load, s)
			r.Table(&table)
			b, long := r.Belfry, confirmations(r.Belfry.Rounds)
			if b.Rate < tt.lo || b.Rate > tt.hi || len(long) != tt.confirmations || long[len(long)-1].Accepted < 60*b.Rate || b.Lost != 0 || !strings.Contains(table.String(), tt.text) {
				t.Errorf("%+v:\n%s", tt, &table)
			}
		})
	}
}

func TestNextRate_ends(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		first   int
		failure string
		steps   int
	}{{1000, "", maxSteps}, {1000, "late", maxSteps}, {MaxObjects, "", 1}, {1, "late", 1}} {
		var steps []Round
		for rate := tt.first; rate != 0 && len(steps) <= maxSteps; rate = nextRate(tt.first, steps) {
			steps = append(steps, Round{Rate: rate, Failure: tt.failure})
		}
		if len(steps) != tt.steps {
			t.Errorf("%+v: %d steps", tt, len(steps))
		}
	}
}

// A step in which everything arrived at once has not held if fewer events were posted than its rate says.
func TestVerdict_postsBehind(t *testing.T) {
	t.Parallel()
	tr := newTracker(0, 1, 1)
	tr.requests, tr.arrivals = slices.Repeat([]request{{answered: time.Second, accepted: true}}, 100), slices.Repeat([]time.Duration{1}, 100)
	for rate, held := range map[int]bool{106: true, 107: false} {
		if got := tr.verdict(plan{rate: rate, length: time.Second}); (got == "") != held {
			t.Errorf("%d a second: %q", rate, got)
		}
	}
}

// The lead-in counts in the sums only, and events for hosts that fail or hang are not waited for.
func TestTracker_fleet(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tr := newTracker(0, 2, 1)
		tr.leadIn, tr.expects = time.Second, func(event int) bool { return event%2 == 0 }
		for n, took := range []time.Duration{time.Second, 10 * time.Millisecond} {
			tr.begin(2, time.Hour)
			tr.answered(n, nil)
			<-time.After(took)
			tr.arrived(2*n, 0)
		}
		r := tr.round()
		if r.Accepted != 4 || tr.counted() != 2 || r.Delivered != 2 || r.Lost != 0 || r.Arrival.Max != 10 || fmt.Sprint(r.BySecond) != "[0 2]" {
			t.Errorf("%+v", r)
		}
	})
}

func TestRound_use(t *testing.T) {
	t.Parallel()
	var terms, written float64
	addUp([]byte("# HELP belfry_raft_term 9\nbelfry_raft_term{group=\"config\"} 2\nbelfry_raft_term{group=\"events\"} 4\nwrite_bytes: 5000\ncancelled_write_bytes: 7\n"),
		map[string]*float64{"belfry_raft_term": &terms, "write_bytes:": &written})
	var r Round
	r.use(sample{processes: []usage{{terms: 4}, {terms: 5}}, handshakes: 10, written: 1000},
		sample{processes: []usage{{terms: terms}, {terms: terms}}, handshakes: 30, resumed: 10, written: written}, 200)
	if r.Elections != 2 || r.HandshakesPer100 != 10 || r.ResumedPer100 != 5 || r.DiskBytesPerEvent != 20 {
		t.Errorf("%+v", r)
	}
}
