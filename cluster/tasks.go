package cluster

import (
	"context"
	"sync"

	"example.com/belfry/fsm/job"
)

// tasks are the goroutines that a node runs from Open to Close.
type tasks struct {
	ctx    context.Context //nolint:containedctx // ends at Close
	cancel context.CancelFunc
	failed chan error // has a value when the node cannot go on
	wg     sync.WaitGroup
	keys   sync.Map // of the running tasks of spawnOnce

	mu      sync.Mutex
	stopped bool
}

// start gives the tasks a context with the values of ctx, which only stop ends.
func (t *tasks) start(ctx context.Context) {
	t.ctx, t.cancel = context.WithCancel(context.WithoutCancel(ctx))
}

// spawn runs f in the background and reports true, unless the node is closed.
func (t *tasks) spawn(f func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.stopped {
		t.wg.Go(f)
	}
	return !t.stopped
}

// spawnOnce is spawn, unless a task with the same key is still running.
func (t *tasks) spawnOnce(key string, f func()) {
	if _, running := t.keys.LoadOrStore(key, true); !running {
		t.spawn(func() {
			defer t.keys.Delete(key)
			f()
		})
	}
}

// fail makes Node.Run return err, or the error of an earlier call.
func (t *tasks) fail(err error) { job.Offer(t.failed, err) }

// stop cancels the tasks and starts no more. It reports whether this was its first call.
func (t *tasks) stop() bool {
	t.mu.Lock()
	first := !t.stopped
	t.stopped = true
	t.mu.Unlock()
	t.cancel()
	return first
}
