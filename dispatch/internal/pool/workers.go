package pool

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// maxIdleWorkers goroutines wait for the next job. Any others exit after theirs.
const maxIdleWorkers = 128

// startsPerTurn jobs for each processor start before the caller lets other goroutines go first.
// Thousands at once would keep everything else, raft too, waiting for a second or more.
const startsPerTurn = 64

// Workers runs each job on a goroutine of its own. Goroutines are reused, because a
// new one has to grow its stack several times on the way to the socket.
type Workers[T any] struct {
	do      func(*T)
	next    chan *T // unbuffered
	idle    atomic.Int32
	running sync.WaitGroup
	left    int // starts in this turn
}

// NewWorkers returns Workers that call do for each job.
func NewWorkers[T any](do func(*T)) *Workers[T] { return &Workers[T]{do: do, next: make(chan *T)} }

// Start runs a job. It never waits for a job to end, but from time to time for the goroutines
// that are ready to run. One goroutine calls it.
func (w *Workers[T]) Start(job *T) {
	if w.left--; w.left < 0 {
		runtime.Gosched()
		w.left = startsPerTurn * runtime.GOMAXPROCS(0)
	}
	select {
	case w.next <- job:
	default:
		w.running.Go(func() { w.work(job) })
	}
}

func (w *Workers[T]) work(job *T) {
	for job != nil {
		w.do(job)
		if job = nil; w.idle.Add(1) <= maxIdleWorkers {
			job = <-w.next
		}
		w.idle.Add(-1)
	}
}

// Stop returns when all jobs have finished.
func (w *Workers[T]) Stop() {
	close(w.next)
	w.running.Wait()
}
