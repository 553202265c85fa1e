package stats

import (
	"encoding/json"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

const month = event.MaxStatsWindow

// clock is a time that tests set.
type clock struct{ now time.Time }

func newClock() *clock { return &clock{time.Date(2026, 11, 23, 14, 30, 10, 0, time.UTC)} }

func (c *clock) Now() time.Time       { return c.now }
func (c *clock) pass(d time.Duration) { c.now = c.now.Add(d) }
func (c *clock) recorder() *Recorder  { return New(Options{Now: c.Now}) }

// step fetches one page as a peer does.
func step(tb testing.TB, to, from *Recorder, at *Position) (done bool, bytes int) {
	tb.Helper()
	var p Page
	b, err := json.Marshal(from.Page(to.Ask(at)))
	if err == nil {
		err = json.Unmarshal(b, &p)
	}
	if err == nil {
		done, err = to.Take(at, p)
	}
	if err != nil {
		tb.Fatal(err)
	}
	return done, len(p.Pairs)
}

// follow makes a whole pass, and returns the size of its pairs.
func follow(tb testing.TB, to, from *Recorder, at *Position) (bytes int) {
	tb.Helper()
	for {
		done, n := step(tb, to, from, at)
		bytes += n
		if done {
			return bytes
		}
	}
}

// attempts are those of all runs that r knows.
func attempts(r *Recorder, account string, window time.Duration) int64 {
	return figures(r.Without(), account, window).Total.Attempts
}

// used sums up the usage that r knows.
func used(r *Recorder, account string) (sum event.UsageDay) {
	now := r.opts.Now()
	for u := range r.Without().Usage(account, now.Add(-event.UsageDays*day), now) {
		sum.Accepted, sum.Attempts, sum.Failed = sum.Accepted+u.Accepted, sum.Attempts+u.Attempts, sum.Failed+u.Failed
	}
	return sum
}
