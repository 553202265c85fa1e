package transport

import (
	"context"
	"net"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster/transport/memnet"
	"example.com/belfry/fsm/model"
)

func TestPools_failureSparesOtherPeers(t *testing.T) {
	t.Parallel()
	b, m := newBook(), memnet.New(1)
	a := b.open(t, "a", on(m, "a"))
	b.open(t, "b", on(m, "b")).Handle("echo", echo)
	b.set("gone", "gone:1")
	reused := false
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }})
	for range 2 {
		_, err := a.Call(t.Context(), "gone", "echo", nil)
		wantCode(t, "a call to nobody", err, model.CodeUnavailable)
		if _, err := a.Call(ctx, "b", "echo", nil); err != nil {
			t.Fatal(err)
		}
	}
	if !reused {
		t.Error("the connection to the healthy peer was closed")
	}
}

func TestPools_limit(t *testing.T) {
	t.Parallel()
	p := pools{open: func() *http.Transport { return new(http.Transport) }}
	first := p.of("0")
	for i := range maxPools {
		p.of(strconv.Itoa(i))
	}
	if p.of("0") != first {
		t.Error("a pool was dropped at the limit")
	}
	p.of("one more")
	if len(p.by) > maxPools {
		t.Errorf("%d pools", len(p.by))
	}
}

// distant is a network on which connecting takes a second.
type distant struct{ Network }

func (d distant) Dial(ctx context.Context, addr string) (net.Conn, error) {
	select {
	case <-time.After(time.Second):
		return d.Network.Dial(ctx, addr)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestPools_dialOutlivesItsCall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, m := newBook(), memnet.New(1)
		a := b.open(t, "a", on(m, "a"), func(o *Options) { o.Network = distant{o.Network} })
		b.open(t, "b", on(m, "b")).Handle("echo", echo)
		call := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
			defer cancel()
			_, err := a.Call(ctx, "b", "echo", nil)
			return err
		}
		wantCode(t, "the first call", call(), model.CodeUnavailable)
		if err := call(); err != nil {
			t.Errorf("the second call did not get the first one's connection: %v", err)
		}
		time.Sleep(DialTimeout) // for its own dial to end
	})
}

// A call that times out costs the other connections only if the peer is silent.
func TestPools_timeout(t *testing.T) {
	t.Parallel()
	for _, responds := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			b, m := newBook(), memnet.New(1)
			a := b.open(t, "a", on(m, "a"))
			b.open(t, "b", on(m, "b")).Handle("slow", func(context.Context, string, []byte) ([]byte, error) {
				time.Sleep(time.Second)
				return nil, nil
			})
			call := func(timeout time.Duration, want model.Code) (reused bool) {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }})
				_, err := a.Call(ctx, "b", "slow", nil)
				wantCode(t, "a call with a timeout of "+timeout.String(), err, want)
				return reused
			}
			var others sync.WaitGroup
			for range 2 {
				others.Go(func() { call(CallTimeout, "") })
			}
			if responds {
				time.Sleep(700 * time.Millisecond) // their responses arrive during the next call
			} else {
				others.Wait()
			}
			call(500*time.Millisecond, model.CodeUnknownOutcome)
			others.Wait()
			if reused := call(CallTimeout, ""); reused != responds {
				t.Errorf("the peer responded meanwhile: %v, but the next call reused a connection: %v", responds, reused)
			}
		})
	}
}
