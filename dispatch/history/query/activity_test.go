package query

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
)

func TestService_Activity_takesTheLatestOfAllNodes(t *testing.T) {
	t.Parallel()
	early, late := time.Unix(1000, 0), time.Unix(90_000, 0)
	failing := func(_, id string) time.Time { return map[string]time.Time{"p": late}[id] }
	own := stats.New(stats.Options{Now: func() time.Time { return late }, FailingSince: failing})
	other := stats.New(stats.Options{Now: func() time.Time { return early }})
	other.Confirmed("a", "p")
	other.Attempt("a", "q", "temporary", 0)
	own.Attempt("a", "p", "temporary", 0)
	own.Attempt("a", "q", "ok", 0)
	own.Confirmed("a", "q")
	own.Deliveries("another", "p", event.StatusDelivered, 1)
	s := serviceOf(Options{Stats: own, Caller: peers{"n2": serviceOf(Options{Stats: other})}, Peers: func() []string { return []string{"n2", "n3"} }})
	got, unreachable := s.Activity(t.Context(), "a", nil)
	want := map[string]event.Activity{"p": {ProfileID: "p", DeliveredAt: early, FailedAt: late, FailingSince: late}, "q": {ProfileID: "q", DeliveredAt: late, FailedAt: early}}
	if diff := cmp.Diff(want, got) + cmp.Diff([]string{"n3"}, unreachable); diff != "" {
		t.Error(diff)
	}
	if got, _ := s.Activity(t.Context(), "a", []string{"p", "unknown"}); len(got) != 1 || !got["p"].Failing() {
		t.Errorf("asked for p: %v", got)
	}
}
