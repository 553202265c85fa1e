package expr

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

// occupy takes a processor until the Work is ended.
func occupy(t *testing.T, p *Processors) *Work {
	t.Helper()
	w := p.Begin(t.Context(), "other", ForPeople)
	if !w.turn() {
		t.Fatal(w.Err())
	}
	return w
}

// labour works for d in pieces, and reports whether it was let.
func labour(w *Work, d, piece time.Duration) bool {
	for ; d > 0 && w.turn(); d -= piece {
		time.Sleep(piece)
	}
	return w.End() == nil
}

// INV expr-fair-processors.
func TestProcessors_share(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			p := NewProcessors(n, nil)
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(3*time.Second, cancel)
			var all sync.WaitGroup
			var mu sync.Mutex
			had, running, most := map[string]time.Duration{}, 0, 0
			note := func(account string, d time.Duration, more int) {
				mu.Lock()
				defer mu.Unlock()
				had[account], running = had[account]+d, running+more
				most = max(most, running)
			}
			for account, c := range map[string]struct {
				works int
				piece time.Duration
			}{"many": {300, turnTime}, "few": {4, turnTime}, "long": {4, 50 * turnTime}} {
				for range c.works {
					all.Go(func() {
						for w := p.Begin(ctx, account, ForDelivery); w.turn(); {
							note(account, 0, 1)
							time.Sleep(c.piece)
							note(account, c.piece, -1)
						}
					})
				}
			}
			all.Wait()
			for account, d := range had {
				if share := time.Duration(n) * time.Second; (d - share).Abs() > share/10 {
					t.Errorf("%s had %v of %d processors", account, d, n)
				}
			}
			if most != n || len(had) != 3 || p.running != 0 || len(p.byName) != 0 {
				t.Errorf("%d ran at once, of %d accounts; left: %d running, %v", most, len(had), p.running, p.byName)
			}
		})
	}
}

// A backlog of deliveries holds up neither other accounts nor the account's own requests.
func TestProcessors_backlog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := NewProcessors(1, nil)
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { labour(p.Begin(t.Context(), "big", ForDelivery), 20*turnTime, turnTime) })
		}
		time.Sleep(100 * turnTime)
		for _, account := range []string{"small", "big"} {
			began := time.Now()
			if !labour(p.Begin(t.Context(), account, ForPost), turnTime, turnTime) || time.Since(began) > 3*turnTime {
				t.Errorf("the post of %s took %v", account, time.Since(began))
			}
		}
		all.Wait()
	})
}

func TestWork_maxWait(t *testing.T) {
	t.Parallel()
	for purpose := range purposes {
		for over, held := range []time.Duration{MaxWait - 1, MaxWait + 1} {
			synctest.Test(t, func(t *testing.T) {
				p := NewProcessors(1, nil)
				other, w := occupy(t, p), p.Begin(t.Context(), "big", purpose)
				go func() { time.Sleep(held); other.End() }()
				w.Check(NewFilter("true"))
				if err := w.End(); (err != nil) != (over > 0) || err != nil && (model.CodeOf(err) != model.CodeLimit || !strings.Contains(err.Error(), `account "big"`)) {
					t.Errorf("purpose %d after %v: %v", purpose, held, err)
				}
				occupy(t, p).End()
			})
		}
		synctest.Test(t, func(t *testing.T) {
			if done := labour(NewProcessors(1, nil).Begin(t.Context(), "big", purpose), 2*MaxWait, time.Second); done != (purpose == ForDelivery) {
				t.Errorf("long work for purpose %d: done %t", purpose, done)
			}
		})
	}
}

func TestWork_maxWaiting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := NewProcessors(1, nil)
		other := occupy(t, p)
		var all sync.WaitGroup
		wait := func(account string) {
			all.Go(func() {
				if !labour(p.Begin(t.Context(), account, ForPost), 1, 1) {
					t.Errorf("%s was refused", account)
				}
			})
		}
		for range MaxWaiting {
			wait("big")
		}
		synctest.Wait()
		wait("small")
		if w, began := p.Begin(t.Context(), "big", ForPost), time.Now(); w.turn() || model.CodeOf(w.End()) != model.CodeLimit || time.Since(began) > 0 {
			t.Errorf("one more: %v after %v", w.Err(), time.Since(began))
		}
		other.End()
		all.Wait()
	})
}

// INV expr-load-changes-no-result: all that is more than a little needs a turn.
func TestWork_whatTakesTurns(t *testing.T) {
	t.Parallel()
	const loop = `[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]`
	big := large()
	warm := func(source string) *Transform {
		x := NewTransform(source)
		x.Check()
		return x
	}
	cheap, loops, wide, parses := warm(`[payload.count + 1]`), warm(fmt.Sprintf(`%s.map(a, %[1]s.map(b, a * b)).size()`, loop)), warm(`[1]`+strings.Repeat(".map(x, [x, x])", 12)), warm(`[payload.l[0]]`)
	for name, run := range map[string]func(w *Work) (any, error){
		"cheap":     func(w *Work) (any, error) { return cheap.Run(w.Input(report())) },
		"loops":     func(w *Work) (any, error) { return loops.Run(w.Input(report())) },
		"encoding":  func(w *Work) (any, error) { return wide.Run(w.Input(report())) },
		"parsing":   func(w *Work) (any, error) { return parses.Run(w.Input(big)) },
		"compiling": func(w *Work) (any, error) { return NewFilter(`payload.count == 1`).Passes(w.Input(report())) },
		"many": func(w *Work) (out any, err error) {
			for range 100 {
				out, err = cheap.Run(w.Input(report()))
			}
			return out, err
		},
	} {
		want := fmt.Sprint(run(nil))
		for _, held := range []time.Duration{time.Second, 2 * MaxWait} {
			synctest.Test(t, func(t *testing.T) {
				p := NewProcessors(1, nil)
				other, w, began := occupy(t, p), p.Begin(t.Context(), "big", ForPost), time.Now()
				go func() { time.Sleep(held); other.End() }()
				got := fmt.Sprint(run(w))
				err, waited := w.End(), time.Since(began)
				if free := name == "cheap"; free != (waited == 0) || free == w.TookTurns() || (err != nil) != (!free && held > MaxWait) || err == nil && got != want {
					t.Errorf("%s with the processor held for %v: waited %v, %v, %.100s", name, held, waited, err, got)
				}
				time.Sleep(held)
				occupy(t, p).End()
			})
		}
	}
}

// BenchmarkWork is a request with one event and a cheap filter.
func BenchmarkWork(b *testing.B) {
	f, e := NewFilter(filters[0].source), report()
	for name, p := range map[string]*Processors{"unshared": nil, "shared": NewProcessors(0, nil)} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w := p.Begin(b.Context(), "acme", ForPost)
				f.Passes(w.Input(e))
				w.End()
			}
		})
	}
}
