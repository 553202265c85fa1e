package books

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// world is what the models of all accounts share: the faults, the findings and one lock.
type world struct {
	seed             uint64
	began            time.Time
	limited          bool
	transit, durable time.Duration

	mu       sync.Mutex
	faults   []*faultSpan
	reached  time.Time // the latest that the clock of a node has shown
	findings []Finding
	judged   int
}

// faultSpan is a fault and its time; to is zero while it lasts.
type faultSpan struct {
	cuts     bool
	from, to time.Time
}

// overlaps reports whether the fault was in force at some time from from to to.
func (s *faultSpan) overlaps(from, to time.Time) bool {
	return !s.from.After(to) && (s.to.IsZero() || !s.to.Before(from))
}

func (w *world) lock() (unlock func()) {
	w.mu.Lock()
	return w.mu.Unlock
}

func (w *world) begin(cuts bool, at time.Time) *faultSpan {
	defer w.lock()()
	s := &faultSpan{cuts: cuts, from: at}
	w.faults = append(w.faults, s)
	return s
}

func (w *world) end(s *faultSpan, at time.Time) {
	defer w.lock()()
	s.to = at
}

// lasts reports whether a fault that had begun at a time is still in force.
func (w *world) lasts(at time.Time) bool {
	defer w.lock()()
	return slices.ContainsFunc(w.faults, func(s *faultSpan) bool { return s.to.IsZero() && !s.from.After(at) })
}

// The methods below need the lock.

// calm reports whether there has been no fault.
func (w *world) calm() bool { return len(w.faults) == 0 }

// cutOff reports whether one fault may have kept a node cut off from since until at.
func (w *world) cutOff(since, at time.Time) bool {
	return slices.ContainsFunc(w.faults, func(s *faultSpan) bool { return s.cuts && s.overlaps(at, since) })
}

// disturbed reports whether a fault was in force at some time from from to to.
func (w *world) disturbed(from, to time.Time) bool {
	return slices.ContainsFunc(w.faults, func(s *faultSpan) bool { return s.overlaps(from, to) })
}

// find notes a finding, unless the subject has broken that rule before.
func (w *world) find(rule Rule, subject, format string, args ...any) {
	if !slices.ContainsFunc(w.findings, func(f Finding) bool { return f.Rule == rule && f.Subject == subject }) {
		w.findings = append(w.findings, Finding{Rule: rule, Seed: w.seed, When: time.Now(), At: time.Since(w.began), Subject: subject, What: fmt.Sprintf(format, args...)})
	}
}

// when is a time as findings give it.
func (w *world) when(t time.Time) time.Duration { return t.Sub(w.began).Round(time.Millisecond) }
