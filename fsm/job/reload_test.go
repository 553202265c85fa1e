package job

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func putFile(tb testing.TB, path, text string) {
	tb.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
}

// Every part is reloaded, also after one that goes wrong, and the error names
// that one.
func TestReloader_reload(t *testing.T) {
	t.Parallel()
	var r Reloader
	ran := 0
	r.Add("first", func(context.Context) error { ran++; return errors.New("no key in it") })
	r.Add("second", func(context.Context) error { ran++; return nil })
	if err := r.Reload(t.Context()); err == nil || err.Error() != "first: no key in it" || ran != 2 {
		t.Errorf("%d parts ran: %v", ran, err)
	}
}

// A part is reloaded once for each change of its files, when they have
// settled, and what is wrong with them is told once.
func TestReloader_watch(t *testing.T) {
	t.Parallel()
	cert, key := filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
	putFile(t, cert, "1")
	putFile(t, key, "1")
	synctest.Test(t, func(t *testing.T) {
		var r Reloader
		var log strings.Builder
		var logging sync.Mutex
		var reloaded, others atomic.Int64
		r.Add("certificate", func(context.Context) error {
			reloaded.Add(1)
			a, errA := os.ReadFile(cert)
			b, errB := os.ReadFile(key)
			if err := errors.Join(errA, errB); err != nil {
				return err
			}
			if string(a) != string(b) {
				return errors.New("they do not fit")
			}
			return nil
		}, cert, "", key)
		r.Add("another", func(context.Context) error { others.Add(1); return nil }, key+"-none")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = r.Watch(ctx, hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: &logging})) }()
		expect := func(step string, want int64, told int) {
			t.Helper()
			time.Sleep(10 * pollInterval)
			synctest.Wait()
			logging.Lock()
			defer logging.Unlock()
			if got := strings.Count(log.String(), "cannot use changed files"); reloaded.Load() != want || got != told || others.Load() != 0 {
				t.Errorf("%s: reloaded %d times and told %d times, want %d and %d; others %d:\n%s", step, reloaded.Load(), got, want, told, others.Load(), log.String())
			}
		}
		expect("nothing changed", 0, 0)
		putFile(t, cert, "2")
		time.Sleep(pollInterval)
		putFile(t, key, "2")
		expect("one after the other", 1, 0)
		putFile(t, cert, "3")
		expect("the key is late", 2, 1)
		putFile(t, key, "3")
		expect("the key came", 3, 1)
		if err := os.Remove(key); err != nil {
			t.Fatal(err)
		}
		expect("the key is gone", 4, 2)
		putFile(t, key, "3")
		expect("it is back", 5, 2)
		putFile(t, cert, "4")
		putFile(t, key, "4")
		if err := r.Reload(ctx); err != nil {
			t.Error(err)
		}
		others.Store(0)
		expect("reloaded by request before the change was seen", 6, 2)
	})
}

// A file that hangs is read by one thread, is logged, and does not delay a stop.
func TestReloader_hangingFile(t *testing.T) {
	t.Parallel()
	for wait, lines := range map[time.Duration]int{pollTimeout - 1: 0, pollTimeout + 1: 1} {
		synctest.Test(t, func(t *testing.T) {
			var r Reloader
			var log strings.Builder
			var reads atomic.Int64
			responds := make(chan struct{})
			r.Add("settings", func(context.Context) error { reads.Add(1); <-responds; return nil })
			limited := func() context.Context {
				ctx, cancel := context.WithTimeout(t.Context(), wait)
				t.Cleanup(cancel)
				return ctx
			}
			for range 2 {
				if err := r.Reload(limited()); !errors.Is(err, context.DeadlineExceeded) || reads.Load() != 1 {
					t.Errorf("%d reads: %v", reads.Load(), err)
				}
			}
			if err := r.Watch(limited(), hclog.New(&hclog.LoggerOptions{Output: &log})); err != nil || strings.Count(log.String(), "check its mount") != lines {
				t.Errorf("after %s: %v, and the log has %q", wait, err, log.String())
			}
			close(responds)
			if err := r.Reload(t.Context()); err != nil || reads.Load() != 2 {
				t.Errorf("%d reads once it responds: %v", reads.Load(), err)
			}
		})
	}
}
