package cluster

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestGate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var g gate
		if err := g.enter(t.Context()); err != nil {
			t.Errorf("an open gate: %v", err)
		}
		open, mine := g.close()
		if _, again := g.close(); !mine || again {
			t.Errorf("shut by the first: %v, by the second: %v", mine, again)
		}
		passed := make(chan error, 1)
		go func() { passed <- g.enter(t.Context()) }()
		synctest.Wait()
		select {
		case err := <-passed:
			t.Fatalf("a shut gate lets a proposal pass: %v", err)
		default:
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := g.enter(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("at the end of the context: %v", err)
		}
		open()
		if err := <-passed; err != nil {
			t.Error(err)
		}
		if _, mine = g.close(); !mine {
			t.Error("it cannot be shut again")
		}
	})
}

func TestGate_awaitEmpty(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var g gate
		waited := func() time.Duration {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			g.awaitEmpty(ctx)
			return time.Since(began)
		}
		if d := waited(); d != 0 {
			t.Errorf("with nobody inside it waited %s", d)
		}
		for _, stays := range []time.Duration{time.Second, time.Minute + time.Second} {
			if err := g.enter(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.AfterFunc(stays, g.leave)
		}
		if d := waited(); d != time.Minute {
			t.Errorf("it waited %s, want until the end of the context", d)
		}
		if d := waited(); d != time.Second {
			t.Errorf("it waited %s, want until the last has left", d)
		}
	})
}
