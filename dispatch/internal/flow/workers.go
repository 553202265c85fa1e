package flow

import (
	"runtime"
	"sync"
	"time"
)

// maxIdleWorkers goroutines wait for the next job. Any others exit after theirs.
const maxIdleWorkers = 512

// Only so many jobs for each processor start before the caller lets other goroutines go first.
// Thousands at once would keep everything else, raft too, waiting for a second or more.
const (
	minStarts, maxStarts = 8, 64
	// slowPass is how long the others may take before the number is halved.
	slowPass = 20 * time.Millisecond
)

// nextStarts returns the number for a turn, after the other goroutines have taken so long.
func nextStarts(last int, pass time.Duration) int {
	if pass > slowPass {
		return max(minStarts, last/2)
	}
	return min(maxStarts, last+minStarts)
}

// Workers runs each job on a goroutine of its own. Goroutines are reused, because a
// new one has to grow its stack several times on the way to the socket.
type Workers[T any] struct {
	do      func(*T)
	running sync.WaitGroup
	starts  int // for each processor in this turn
	left    int // of them all

	mu      sync.Mutex
	idle    []chan *T // the last one goes first, because its stack is still in the processor's cache
	stopped bool
}

// NewWorkers returns Workers that call do for each job.
func NewWorkers[T any](do func(*T)) *Workers[T] { return &Workers[T]{do: do} }

// Start runs a job. It never waits for a job to end, but from time to time for the goroutines
// that are ready to run. One goroutine calls it.
func (w *Workers[T]) Start(job *T) {
	if w.left--; w.left < 0 {
		began := time.Now()
		runtime.Gosched()
		w.starts = nextStarts(w.starts, time.Since(began))
		w.left = w.starts * runtime.GOMAXPROCS(0)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if last := len(w.idle) - 1; last >= 0 {
		w.idle[last] <- job
		w.idle = w.idle[:last]
		return
	}
	w.running.Go(func() { w.work(job) })
}

func (w *Workers[T]) work(job *T) {
	for next := make(chan *T, 1); job != nil; job = <-next {
		w.do(job)
		if !w.rest(next) {
			return
		}
	}
}

// rest adds a worker to the idle ones, unless it is not needed.
func (w *Workers[T]) rest(next chan *T) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	needed := !w.stopped && len(w.idle) < maxIdleWorkers
	if needed {
		w.idle = append(w.idle, next)
	}
	return needed
}

// Stop returns when all jobs have finished.
func (w *Workers[T]) Stop() {
	w.mu.Lock()
	for _, next := range w.idle {
		close(next)
	}
	w.idle, w.stopped = nil, true
	w.mu.Unlock()
	w.running.Wait()
}
