package history

import (
	"fmt"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// Until the files are rewritten, look-ups and the archive leave out just what the rewrite will remove.
// That holds too where a retention has since hidden a payload that is still in the files.
func TestLog_Hide_underRetention(t *testing.T) {
	t.Parallel()
	// Each of two events has two failed attempts. "Until delivered" is set before one of them, or after both.
	for setBefore := range 3 {
		for _, by := range []struct{ id, search string }{{id: "e7"}, {search: number}} {
			t.Run(fmt.Sprintf("%d %s%s", setBefore, by.id, by.search), func(t *testing.T) {
				t.Parallel()
				limited := false
				l := open(t, Options{Retention: func(string) (time.Duration, bool) { return 0, limited }})
				for attempt := range 2 {
					limited = attempt >= setBefore
					for _, n := range []int{7, 8} {
						note(l, "acme", fmt.Sprint("e", n), n, report(n), func(_ *event.Event, e *Entry) {
							e.Attempt.Attempt, e.Attempt.At = attempt+1, e.Attempt.At.Add(time.Duration(attempt)*time.Second)
						})
					}
					flush(t, l)
				}
				limited = true
				xs := erasure(t, by.id, by.search)
				l.Hide(epoch, xs)
				want := map[string]int{"e7": 0, "e8": 2}
				if by.search != "" {
					want["e8"] = setBefore // the others are of an event that cannot be matched
				}
				wantResponses(t, l, "hidden", want)
				must(t, l.Erase(t.Context(), epoch, xs, nil))
				l.Hide(epoch, nil)
				wantResponses(t, l, "erased", want)
			})
		}
	}
}

// wantResponses checks how many attempts of some events have a response or headers.
func wantResponses(t *testing.T, l *Log, when string, want map[string]int) {
	t.Helper()
	shown, archived := map[string]int{}, map[string]int{}
	count := func(in map[string]int, id string, a *event.Attempt) {
		if a.Response != "" || len(a.RequestHeaders) > 0 {
			in[id]++
		}
	}
	for _, s := range l.Segments() {
		must(t, l.Read(s.ID, time.Time{}, func(s *Stored) bool { count(archived, s.Event.ID, s.Entry.Attempt); return true }))
	}
	for id, n := range want {
		for _, a := range wantErased(t, l, id, true).Deliveries[0].Attempts {
			count(shown, id, &a)
		}
		if shown[id] != n || archived[id] != n {
			t.Errorf("%s: %s has %d responses in its look-up and %d for the archive, want %d", when, id, shown[id], archived[id], n)
		}
	}
}
