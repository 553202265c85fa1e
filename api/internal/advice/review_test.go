package advice

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// stored is an account with routing BEST and these subscriptions, newest first.
type stored struct {
	Config
	subs []model.Subscription
}

func (stored) Account(string) (model.Account, error) {
	return model.Account{Routing: model.RoutingBest}, nil
}

func (s stored) ListSubscriptions(_, _ string, _ model.SubscriptionFilter, page, size int) (model.Page[model.Subscription], error) {
	return model.Page[model.Subscription]{Items: s.subs[page*size : min(len(s.subs), (page+1)*size)], Total: len(s.subs)}, nil
}

func (s stored) review(ctx context.Context, saved any) (warnings []string) {
	v := Review{Config: s, Account: "a", Warn: func(text string) { warnings = append(warnings, text) }}
	v.Run(ctx, []model.ObjectOutcome{{ID: "new", After: saved}}, nil)
	return warnings
}

func TestReview_limits(t *testing.T) {
	t.Parallel()
	loser := model.Subscription{Channel: "SMS", ID: "new", Resources: []string{"1"}}
	winner := loser
	sms, _ := model.ChannelByName("SMS")
	for _, name := range sms.Events {
		winner.Events = append(winner.Events, model.EventRef{Event: name})
	}
	for limit, saved := range map[int]model.Subscription{MaxPages * model.MaxPageSize: loser, maxOthersChecked: winner} {
		for n, want := range map[int]int{limit: 1, limit + 1: 0} {
			var s stored
			for i := n; i > 0; i-- {
				s.subs = append(s.subs, model.Subscription{Channel: "SMS", ID: strconv.Itoa(i), Resources: []string{strconv.Itoa(i)}})
			}
			if got := s.review(t.Context(), saved); len(got) != want {
				t.Errorf("among %d: %q", n, got)
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got := (stored{}).review(ctx, loser); !slices.Equal(got, []string{Unfinished}) {
		t.Errorf("without time: %q", got)
	}
}

func TestReview_authorities(t *testing.T) {
	t.Parallel()
	for left, want := range map[time.Duration]int{-time.Hour: 1, ExpiringWithin - time.Second: 1, ExpiringWithin: 0} {
		p := model.Profile{CACertificates: []model.CACertificate{{ValidUntil: time.Time{}.Add(left)}}}
		if got := (stored{}).review(t.Context(), p); len(got) != want {
			t.Errorf("%s left: %q", left, got)
		}
	}
}
