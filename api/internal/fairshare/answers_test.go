package fairshare

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

// INV api-fair-answers.
func TestAnswers_turns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s Answers[string, time.Duration]
		start := time.Now()
		questions := [][2]string{{"acme", "day"}, {"acme", "day"}, {"acme", "hour"}, {"acme", "day"}, {"bank", "day"}}
		began := make([]time.Duration, len(questions))
		var asking sync.WaitGroup
		for i, q := range questions {
			ctx, leave := context.WithCancel(t.Context())
			asking.Go(func() {
				began[i], _ = s.Get(ctx, q[0], q[1], func(ctx context.Context) (time.Duration, error) {
					if ctx.Err() != nil {
						t.Error("an answer that others wait for ends with its first caller")
					}
					defer time.Sleep(time.Second)
					return time.Since(start), nil
				})
			})
			synctest.Wait()
			leave()
		}
		asking.Wait()
		if want := []time.Duration{0, time.Second, 2 * time.Second, time.Second, 0}; !slices.Equal(began, want) || len(s.accounts) != 0 {
			t.Errorf("the answers were begun after %v, want %v; %d accounts are left", began, want, len(s.accounts))
		}
	})
}

func TestAnswers_MaxAnswerWait(t *testing.T) {
	t.Parallel()
	for takes, want := range map[time.Duration]model.Code{MaxAnswerWait - 1: "", MaxAnswerWait + 1: model.CodeLimit} {
		synctest.Test(t, func(t *testing.T) {
			var s Answers[int, int]
			work := func(ctx context.Context) (int, error) { time.Sleep(takes); return 1, ctx.Err() }
			var first sync.WaitGroup
			defer first.Wait()
			first.Go(func() { _, _ = s.Get(t.Context(), "acme", 0, work) })
			synctest.Wait()
			if n, err := s.Get(t.Context(), "acme", 0, work); model.CodeOf(err) != want || (n == 1) != (want == "") {
				t.Errorf("behind an answer that takes %v: %v", takes, err)
			}
		})
	}
}
