package query

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
)

// The dispatcher has started anew, and the statistics may lack something.
func TestService_failingSinceIsOneTime(t *testing.T) {
	t.Parallel()
	first := time.Unix(1_700_000_000, 0).UTC()
	now, recorded := first, time.Time{}
	figures := stats.New(stats.Options{Now: func() time.Time { return now }, FailingSince: func(_, _ string) time.Time { return recorded }})
	s := serviceOf(Options{NodeID: "n1", Stats: figures, Peers: func() []string { return nil }, Deliveries: dispatcher{destinations: func(string, []string) ([]event.DestinationState, error) {
		return []event.DestinationState{{ProfileID: "p", Incident: &event.Incident{Since: now, At: now}}}, nil
	}}})
	check := func(step string, want time.Time) {
		t.Helper()
		states, err := s.Destinations(t.Context(), "a", []string{"p"})
		if err != nil {
			t.Fatal(err)
		}
		activity, _ := s.Activity(t.Context(), "a", []string{"p"})
		if in, a := states.Destinations[0].Incident.Since, activity["p"].FailingSince; !in.Equal(want) || !a.Equal(want) {
			t.Errorf("%s: the incident began at %v and the failures at %v, want %v", step, in, a, want)
		}
	}
	now, recorded = first.Add(time.Hour), first
	check("only the outbox knows", first)
	figures.Attempt("a", "p", "temporary", time.Second)
	check("the statistics know a later failure", first)
	st := event.Stats{Profiles: []event.ProfileStats{{ProfileID: "p"}}}
	figures.Mark("a", &st)
	for _, got := range []event.ProfileStats{st.Total, st.Profiles[0], figures.Platform(time.Hour).Accounts[0].Total} {
		if !got.FailingSince.Equal(first) {
			t.Errorf("the statistics say %v, want %v", got.FailingSince, first)
		}
	}
	now = now.Add(time.Hour)
	recorded = now
	check("the statistics have lost a success", now)
}
