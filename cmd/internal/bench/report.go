package bench

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"
)

// Latency is in milliseconds.
type Latency struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

func latencyOf(ds []time.Duration) Latency {
	if len(ds) == 0 {
		return Latency{}
	}
	slices.Sort(ds)
	at := func(percent int) float64 { return milliseconds(ds[(len(ds)*percent+99)/100-1]) }
	return Latency{at(50), at(99), at(100)}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// Refusal counts the events that were refused in the same way.
type Refusal struct {
	Status     int  `json:"status"` // 0: no response
	RetryAfter bool `json:"retryAfter"`
	Events     int  `json:"events"`
}

// Refusals has each way once.
type Refusals []Refusal

func (all *Refusals) add(r Refusal) {
	if i := slices.IndexFunc(*all, func(o Refusal) bool { return o.Status == r.Status && o.RetryAfter == r.RetryAfter }); i >= 0 {
		(*all)[i].Events += r.Events
	} else {
		*all = append(*all, r)
	}
}

// String is for people.
func (r Refusal) String() string {
	switch {
	case r.Status == 0:
		return fmt.Sprintf("%d events without a response", r.Events)
	case r.RetryAfter:
		return fmt.Sprintf("%d events with status %d and Retry-After", r.Events, r.Status)
	}
	return fmt.Sprintf("%d events with status %d, without Retry-After", r.Events, r.Status)
}

// Round is what was measured in one round, or in all.
type Round struct {
	// Rate is that of a step of a search, and Failure why it did not hold, or why it is Ignored.
	Rate    int    `json:"rate,omitempty"`
	Failure string `json:"failure,omitempty"`
	Ignored bool   `json:"ignored,omitempty"`
	// Confirmation marks a step that lasts for Options.Confirm.
	Confirmation bool `json:"confirmation,omitempty"`

	// Accepted and Refused count events; Refusal is the first reason.
	Accepted int      `json:"accepted"`
	Refused  int      `json:"refused"`
	Refusal  string   `json:"refusal,omitempty"`
	Refusals Refusals `json:"refusals,omitempty"`
	// Delivered, Lost and Repeated count deliveries, in a fleet those to healthy hosts.
	Delivered int `json:"delivered"`
	Lost      int `json:"lost"`
	Repeated  int `json:"repeated"`

	AcceptedPerSecond float64 `json:"acceptedPerSecond"`
	// DeliveredPerSecond counts from the first post to the last arrival.
	DeliveredPerSecond float64 `json:"deliveredPerSecond"`
	Answer             Latency `json:"answerMs"`
	Arrival            Latency `json:"arrivalMs"`
	// BySecond has the deliveries of each second, and DrainSeconds is from the last answer to the last of them.
	BySecond     []int   `json:"deliveriesBySecond,omitempty"`
	DrainSeconds float64 `json:"drainSeconds,omitempty"`
	// Outage is nil unless Fleet.Outage is set. Deliveries to the hosts that hung count as Delivered
	// or Lost, but not for latencies and rates.
	Outage *Outage `json:"outage,omitempty"`

	// HandshakesPer100 includes ResumedPer100.
	HandshakesPer100 float64 `json:"handshakesPer100Events,omitempty"`
	ResumedPer100    float64 `json:"resumedPer100Events,omitempty"`
	// Unaccepted is how often the receiver had no file descriptor for a connection.
	Unaccepted int `json:"receiverOutOfDescriptors,omitempty"`

	// Processes showed their metrics. Memory is of the largest, the rest of all.
	Processes              int     `json:"processes"`
	CPUSecondsPer1000      float64 `json:"cpuSecondsPer1000Events,omitempty"`
	AllocationsPerEvent    float64 `json:"allocationsPerEvent,omitempty"`
	AllocatedBytesPerEvent float64 `json:"allocatedBytesPerEvent,omitempty"`
	ResidentMiB            float64 `json:"residentMiB,omitempty"`
	HeapMiB                float64 `json:"heapMiB,omitempty"`
	Elections              int     `json:"elections,omitempty"`
	// OwnMiB and DiskBytesPerEvent need Options.Pids.
	OwnMiB            float64 `json:"ownMiB,omitempty"`
	DiskBytesPerEvent float64 `json:"diskBytesPerEvent,omitempty"`
}

type figure struct {
	name, format string
	value        *float64
}

func (r *Round) figures() []figure {
	return []figure{
		{"events accepted", "%.0f/s", &r.AcceptedPerSecond},
		{"deliveries", "%.0f/s", &r.DeliveredPerSecond},
		{"to the answer, p50", "%.2f ms", &r.Answer.P50},
		{"  p99", "%.2f ms", &r.Answer.P99},
		{"  max", "%.2f ms", &r.Answer.Max},
		{"to the arrival, p50", "%.2f ms", &r.Arrival.P50},
		{"  p99", "%.2f ms", &r.Arrival.P99},
		{"  max", "%.2f ms", &r.Arrival.Max},
		{"TLS handshakes per 100 events", "%.1f", &r.HandshakesPer100},
		{"  resumed", "%.1f", &r.ResumedPer100},
		{"disk writes per event", "%.0f B", &r.DiskBytesPerEvent},
		{"processor time per 1,000 events", "%.3f s", &r.CPUSecondsPer1000},
		{"allocations per event", "%.0f", &r.AllocationsPerEvent},
		{"  bytes", "%.0f", &r.AllocatedBytesPerEvent},
		{"memory of a node, with mapped files", "%.0f MiB", &r.ResidentMiB},
		{"  without them", "%.0f MiB", &r.OwnMiB},
		{"  heap", "%.0f MiB", &r.HeapMiB},
	}
}

// Result has the sums of all rounds for counts, the warm-up included; for the other
// figures it has the medians of Rounds, and the longest times. After a search, Rounds are
// its steps, and Rate and the figures are those of the highest that held.
type Result struct {
	Round
	Rounds []Round `json:"rounds"`
}

// resultOf takes the counts from rounds, and the figures from typical.
func resultOf(rounds, typical []Round) *Result {
	res := &Result{Rounds: rounds[1:]}
	for i, f := range res.figures() {
		*f.value = median(len(typical), func(n int) float64 { return *typical[n].figures()[i].value })
	}
	for _, r := range typical {
		res.Answer.Max, res.Arrival.Max = max(res.Answer.Max, r.Answer.Max), max(res.Arrival.Max, r.Arrival.Max)
		res.DrainSeconds = max(res.DrainSeconds, r.DrainSeconds)
	}
	for _, r := range rounds {
		res.Accepted += r.Accepted
		res.Refused += r.Refused
		res.Delivered += r.Delivered
		res.Lost += r.Lost
		res.Repeated += r.Repeated
		res.Elections += r.Elections
		res.Unaccepted += r.Unaccepted
		for _, kind := range r.Refusals {
			res.Refusals.add(kind)
		}
		res.Refusal, res.Processes = cmp.Or(res.Refusal, r.Refusal), max(res.Processes, r.Processes)
	}
	return res
}

func median(n int, value func(i int) float64) float64 {
	vs := make([]float64, n)
	for i := range vs {
		vs[i] = value(i)
	}
	slices.Sort(vs)
	return (vs[(n-1)/2] + vs[n/2]) / 2
}

// Report is the outcome of Run.
type Report struct {
	Load   Load    `json:"load"`
	Belfry *Result `json:"belfry"`
	// Pull are the rounds with polls, and PullRatio the median of their deliveries a second
	// over those of the webhooks in the round before.
	Pull      *Result `json:"pull,omitempty"`
	PullRatio float64 `json:"pullRatio,omitempty"`
}

func newReport(l Load, subjects []*subject) *Report {
	r := &Report{Load: l, Belfry: resultOf(subjects[0].rounds, subjects[0].rounds[1:])}
	if pull := subjects[len(subjects)-1]; pull.pulls {
		r.Pull = resultOf(pull.rounds, pull.rounds[1:])
		r.PullRatio = r.Pull.over(r.Belfry)
	}
	return r
}

func newSearchReport(l Load, s *subject) *Report {
	best := highest(s.rounds[1:])
	res := resultOf(s.rounds, []Round{best})
	res.Rate, res.Confirmation = best.Rate, best.Confirmation
	return &Report{Load: l, Belfry: res}
}

// over is the median ratio of the deliveries a second in neighbouring rounds.
func (r *Result) over(base *Result) float64 {
	return median(len(r.Rounds), func(i int) float64 { return r.Rounds[i].DeliveredPerSecond / base.Rounds[i].DeliveredPerSecond })
}

// Lost counts the deliveries of the cluster that did not arrive.
func (r *Report) Lost() int {
	if r.Pull == nil {
		return r.Belfry.Lost
	}
	return r.Belfry.Lost + r.Pull.Lost
}

// Table writes the report for people, with tabs between columns.
func (r *Report) Table(w io.Writer) {
	writeSteps(w, "belfry", r.Belfry)
	writeOutages(w, r.Belfry)
	writeTable(w, "BELFRY", r.Belfry, "", nil, 0)
	if r.Pull != nil {
		fmt.Fprint(w, "\nwith polls: ")
		writeTable(w, "PULL", r.Pull, "WEBHOOKS", r.Belfry, r.PullRatio)
	}
}

// writeSteps writes a search, if res is the result of one.
func writeSteps(w io.Writer, name string, res *Result) {
	if res.Rounds[0].Rate == 0 {
		return
	}
	_, failed := bounds(res.Rounds)
	switch held := res.Rate; {
	case held == 0:
		fmt.Fprintf(w, "no rate held for %s: start with a lower --rate\n", name)
	case failed == 0:
		fmt.Fprintf(w, "highest rate of %s: at least %d events/s\n", name, held)
	default:
		fmt.Fprintf(w, "highest rate of %s: %d events/s\n", name, held)
	}
	for _, s := range res.Rounds {
		verdict := cmp.Or(s.Failure, "held")
		if s.Confirmation {
			verdict = "confirmation: " + verdict
		}
		fmt.Fprintf(w, "  %d/s\tp99 %.0f ms\t%s\n", s.Rate, s.Arrival.P99, verdict)
	}
	fmt.Fprintln(w)
}

// writeTable writes a result beside the base that it is compared with, which may be nil.
func writeTable(w io.Writer, name string, b *Result, baseName string, base *Result, ratio float64) {
	fmt.Fprintf(w, "%d events accepted, %d refused; %d deliveries, %d lost, %d repeated\n", b.Accepted, b.Refused, b.Delivered, b.Lost, b.Repeated)
	if b.Refusal != "" {
		fmt.Fprintf(w, "first refusal: %q\n", b.Refusal)
	}
	for _, kind := range b.Refusals {
		fmt.Fprintf(w, "refused: %s\n", kind)
	}
	if b.DrainSeconds >= arrivalLimit.Seconds() {
		fmt.Fprintf(w, "the last delivery arrived %.1f s after the last post\n", b.DrainSeconds)
	}
	if b.Elections > 0 {
		fmt.Fprintf(w, "elections: %d\n", b.Elections)
	}
	if b.Unaccepted > 0 || base != nil && base.Unaccepted > 0 {
		fmt.Fprintln(w, "warning: the receiver ran out of file descriptors, which delayed deliveries: lower --hosts, or raise the limit (ulimit -n)")
	}
	heading := "MEDIAN"
	if b.Rate > 0 {
		heading = "AT THE HIGHEST RATE"
	}
	fmt.Fprintf(w, "rounds: %d; nodes whose metrics were read: %d\n\n%s\t%s", len(b.Rounds), b.Processes, heading, name)
	if base != nil {
		fmt.Fprintf(w, "\t%s\tRATIO", baseName)
	}
	for i, f := range b.figures() {
		if *f.value == 0 {
			continue
		}
		fmt.Fprintf(w, "\n%s\t"+f.format, f.name, *f.value)
		if base == nil {
			continue
		}
		other := *base.figures()[i].value
		if f.value == &b.DeliveredPerSecond {
			fmt.Fprintf(w, "\t"+f.format+"\t%.2f", other, ratio)
		} else if other > 0 {
			fmt.Fprintf(w, "\t"+f.format+"\t%.2f", other, *f.value/other)
		}
	}
	fmt.Fprintln(w)
}
