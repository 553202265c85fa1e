package stats

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// Nodes count, fetch, restart, are killed and are replaced at random. Each then has all
// that was saved or fetched, once. INV stats-counted-once.
func TestPages_model(t *testing.T) {
	t.Parallel()
	type node struct {
		*File
		at [3]Position
	}
	type attempt struct {
		at      time.Time
		account string
	}
	for seed := range uint64(5) {
		rng, c, dir := rand.New(rand.NewPCG(seed, 1)), newClock(), t.TempDir()
		var nodes [3]node
		for i := range nodes {
			nodes[i].File = start(t, c, filepath.Join(dir, strconv.Itoa(i)))
			nodes[i].r.Founded()
		}
		pull := func(to, from int) { follow(t, nodes[to].r, nodes[from].r, &nodes[to].at[from]) }
		var made []attempt
		for range 1500 {
			i, other := rng.IntN(3), 1+rng.IntN(2)
			n, j := &nodes[i], (i+other)%3
			switch x := rng.IntN(100); {
			case x < 50:
				made = append(made, attempt{c.now, strconv.Itoa(rng.IntN(3))})
				n.r.Attempt(made[len(made)-1].account, strconv.Itoa(rng.IntN(3)), "ok", time.Duration(rng.IntN(1e9)))
			case x < 75:
				pull(i, j)
			case x < 80:
				n.save(false)
			case x < 96:
				c.pass(time.Duration(rng.Int64N(int64([]time.Duration{time.Second, time.Minute, time.Hour, day}[rng.IntN(4)]))))
			default:
				if x == 96 { // a restart
					n.save(false)
				} else { // killed, with a file that is behind what a peer has
					pull(j, i)
				}
				n.close()
				if x == 99 { // replaced, once the copy is safe from the next kill
					nodes[j].save(false)
					_ = os.Remove(n.path) // there may be none yet
				}
				*n = node{File: start(t, c, n.path)}
				pull(i, j)
				n.save(false)
			}
		}
		for _, p := range [][2]int{{0, 1}, {0, 2}, {1, 0}, {2, 1}} {
			pull(p[0], p[1])
		}
		for _, window := range []time.Duration{Window, day, month} {
			want, all := map[string]int64{}, int64(0)
			for _, a := range made {
				if !a.at.Before(since(c.now.Add(-window), c.now)) {
					want[a.account]++
					all++
				}
			}
			for i, n := range nodes {
				for account, want := range want {
					if got := attempts(n.r, account, window); got != want {
						t.Errorf("seed %d, node %d, %s of %s: %d attempts, want %d", seed, i, window, account, got, want)
					}
				}
				if got := n.r.Without().Platform(window).Total.Attempts; got != all {
					t.Errorf("seed %d, node %d, %s: %d attempts in all, want %d", seed, i, window, got, all)
				}
			}
		}
	}
}

func TestPages_changeDuringPass(t *testing.T) {
	t.Parallel()
	const accounts = 15_000
	c := newClock()
	from, to, at := c.recorder(), c.recorder(), &Position{}
	for i := range accounts {
		from.Attempt(strconv.Itoa(i), "p", "ok", 0)
	}
	if done, bytes := step(t, to, from, at); done || bytes < pageBytes || bytes > pageBytes+200 {
		t.Fatalf("the first page has %d bytes; last: %t", bytes, done)
	}
	from.Attempt("0", "p", "ok", 0) // in the page that has gone
	from.Attempt(strconv.Itoa(accounts-1), "p", "ok", 0)
	follow(t, to, from, at)
	if bytes := follow(t, to, from, at); bytes > 500 || used(to, "*").Attempts != accounts+2 || attempts(to, "0", day) != 2 {
		t.Errorf("%d bytes for two changes, and %d attempts", bytes, used(to, "*").Attempts)
	}
	if bytes := follow(t, to, from, at); bytes > 0 {
		t.Errorf("%d bytes without a change", bytes)
	}
}

// INV stats-not-inherited.
func TestPages_recreatedProfile(t *testing.T) {
	t.Parallel()
	c, index := newClock(), uint64(9)
	current := func() *Recorder {
		return New(Options{Now: c.Now, Created: func(string, string) uint64 { return index }})
	}
	away, restored := current(), current()
	for _, r := range []*Recorder{away, restored} {
		r.Attempt("a", "p", "gone", 0)
		r.t.fold()
	}
	index = 12
	there := current()
	follow(t, there, away, &Position{})
	restored.Recheck()
	if attempts(there, "a", day)+attempts(restored, "a", day) > 0 {
		t.Error("the new profile has the old one's figures")
	}
	there.Attempt("a", "p", "ok", 0)
	follow(t, away, there, &Position{})
	away.ForgetBefore("a", "p", 12) // it catches up with the configuration
	if st := figures(away.Without(), "a", day).Total; st.Attempts != 1 || st.Outcomes["ok"] != 1 || used(away, "a").Attempts != 2 {
		t.Errorf("on the node that was away: %+v, and a usage of %+v", st, used(away, "a"))
	}
}

func FuzzTake(f *testing.F) {
	c := newClock()
	r := c.recorder()
	r.Attempt("a", "p", "ok", time.Second)
	p := r.Page(Ask{})
	for n := range p.Pairs {
		f.Add(p.Pairs[:n+1])
	}
	f.Fuzz(func(t *testing.T, pairs []byte) {
		to := c.recorder()
		if _, err := to.Take(&Position{}, Page{Runs: p.Runs, Pairs: pairs}); err == nil {
			to.Without().Platform(month)
			follow(t, c.recorder(), to, &Position{})
		}
	})
}
