package cluster

import (
	"slices"
	"sync"
	"time"
)

const (
	// paceWrites is how many of the last writes of a log count, and paceAge
	// how old the last of them may be.
	paceWrites = 9
	paceAge    = 5 * time.Second
)

// pace is how long a log usually takes to write: single slow writes are normal, so
// it is the median of the last ones. The zero value is ready to use.
type pace struct {
	mu    sync.Mutex
	took  [paceWrites]time.Duration
	n     int // writes so far
	last  time.Time
	began time.Time // of the write in progress
}

func (p *pace) begin(now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = now
}

// current returns how long the write in progress has taken, or 0 if there is none.
func (p *pace) current(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.began.IsZero() {
		return 0
	}
	return now.Sub(p.began)
}

func (p *pace) note(now time.Time, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.took[p.n%paceWrites] = max(took, 1) // 0 means not known
	p.n++
	p.last, p.began = now, time.Time{}
}

// usual is the median, or 0 when there are too few writes or too old ones.
func (p *pace) usual(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.n < paceWrites || now.Sub(p.last) > paceAge {
		return 0
	}
	sorted := p.took
	slices.Sort(sorted[:])
	return sorted[paceWrites/2]
}
