package bench

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestTracker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tr := newTracker(100, 2, 2) // events 100 and 101, then 102 and 103, each to two webhooks
		tr.begin(2000, time.Second)
		tr.begin(2000, time.Second)
		synctest.Wait()
		<-time.After(10 * time.Millisecond)
		tr.arrived(100, 0) // before its answer
		tr.answered(0, nil)
		tr.answered(1, errors.New("503"))
		<-time.After(10 * time.Millisecond)
		for _, a := range [][2]int{{100, 1}, {100, 1}, {101, 0}, {102, 0}, {99, 0}, {104, 0}, {101, 2}} {
			tr.arrived(a[0], a[1])
		}
		tr.await(t.Context(), time.Minute)
		want := Round{
			Accepted: 2, Refused: 2, Refusal: "503", Refusals: Refusals{{Events: 2}}, BySecond: []int{3}, DrainSeconds: 0.01, Delivered: 3, Lost: 1, Repeated: 2,
			AcceptedPerSecond: 200, DeliveredPerSecond: 150, Answer: Latency{10, 10, 10}, Arrival: Latency{20, 20, 20},
		}
		if d := cmp.Diff(want, tr.round()); d != "" {
			t.Error(d)
		}
	})
}

// A request that finds no free connection when it is due has waited since then.
func TestTracker_behindTheRate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tr := newTracker(0, 1, 1)
		for n, _, ok := tr.begin(1000, time.Second); ok; n, _, ok = tr.begin(1000, time.Second) {
			<-time.After(100 * time.Millisecond)
			tr.answered(n, nil)
		}
		if r := tr.round(); r.Accepted != 10 || r.Answer.Max != 991 {
			t.Errorf("%+v", r)
		}
	})
}

func TestBody_isCounted(t *testing.T) {
	t.Parallel()
	r, err := listen(t.Context(), "127.0.0.1:0", "")
	if err != nil {
		t.Fatal(err)
	}
	defer r.close()
	for _, size := range []int{MinPayload, 1024} {
		body := (&bench{Options: Options{Load: Load{Payload: size, EventIDs: true}}}).body("0", MaxPending, 3, nil)
		var events []struct{ Payload json.RawMessage }
		if err := json.Unmarshal(body, &events); err != nil || len(events) != 3 || len(events[2].Payload) != size {
			t.Fatalf("%v: %s", err, body)
		}
		tr := newTracker(MaxPending, 3, 1)
		tr.begin(0, time.Hour)
		tr.answered(0, nil)
		r.count(tr)
		r.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, r.webhook(0), strings.NewReader(string(body))))
		if got := tr.round(); got.Delivered != 3 || got.Lost+got.Repeated != 0 {
			t.Errorf("%+v", got)
		}
	}
}

func TestReport(t *testing.T) {
	t.Parallel()
	rounds := func(rates ...float64) *subject {
		s := &subject{rounds: []Round{{Lost: 1, DeliveredPerSecond: 1}}} // the warm-up
		for _, r := range rates {
			s.rounds = append(s.rounds, Round{DeliveredPerSecond: r, Arrival: Latency{Max: r}})
		}
		return s
	}
	r := compareRounds(Load{}, []*subject{rounds(10, 40, 30), rounds(20, 80, 30)})
	if b := r.Belfry; r.Ratio != 0.5 || b.DeliveredPerSecond != 30 || b.Arrival.Max != 40 || b.Lost != 1 {
		t.Errorf("ratio %v of %+v", r.Ratio, b.Round)
	}
}

func TestComparison_latencyRatios(t *testing.T) {
	t.Parallel()
	usual, delayed, stalled := Latency{P50: 5, P99: 40}, Latency{P50: 20, P99: 60}, Latency{P50: 5, P99: 200}
	for _, c := range []struct {
		name      string
		own, base []Latency
		p50, p99  float64
	}{
		{"both stall at times", []Latency{stalled, usual, stalled, usual}, []Latency{usual, stalled, usual, usual}, 1, 1},
		{"stalls in three rounds of four", []Latency{stalled, usual, stalled, stalled}, []Latency{usual, usual, usual, usual}, 1, 5},
		{"delays every request", []Latency{delayed, delayed, delayed, delayed}, []Latency{usual, usual, usual, usual}, 4, 1.5},
		{"a delay beside stalls", []Latency{delayed, delayed, delayed, delayed}, []Latency{stalled, usual, stalled, usual}, 4, 0.3},
	} {
		result := func(arrivals []Latency) *Result {
			var r Result
			for _, a := range arrivals {
				r.Rounds = append(r.Rounds, Round{Arrival: a})
			}
			return &r
		}
		p50, p99 := comparison{Report: &Report{Belfry: result(c.own)}, Reference: result(c.base)}.latencyRatios()
		if p50 != c.p50 || p99 != c.p99 {
			t.Errorf("%s: p50 %v and p99 %v, want %v and %v", c.name, p50, p99, c.p50, c.p99)
		}
	}
}

func TestValidate(t *testing.T) {
	t.Parallel()
	o := Options{Load: Load{Connections: MaxConnections, Batch: 1, Payload: MinPayload, Accounts: 1, Destinations: 4, FanOut: 2, Bucket: 1, Window: 1}, Rounds: 1, Duration: 1, Patience: 1}
	for flag, n := range map[string]*int{"--connections": &o.Connections, "--fan-out": &o.FanOut} {
		if err := o.Validate(); err != nil {
			t.Fatal(err)
		}
		*n++
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("%s: %v", flag, err)
		}
		*n--
	}
}
