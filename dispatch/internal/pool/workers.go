package pool

import (
	"sync"
	"sync/atomic"
)

// maxIdleWorkers goroutines wait for the next job. Any others exit after theirs.
const maxIdleWorkers = 128

// Workers runs each job on a goroutine of its own. Goroutines are reused, because a
// new one has to grow its stack several times on the way to the socket.
type Workers[T any] struct {
	do      func(*T)
	next    chan *T // unbuffered
	idle    atomic.Int32
	running sync.WaitGroup
}

// NewWorkers returns Workers that call do for each job.
func NewWorkers[T any](do func(*T)) *Workers[T] { return &Workers[T]{do: do, next: make(chan *T)} }

// Start runs a job. It never blocks.
func (w *Workers[T]) Start(job *T) {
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
