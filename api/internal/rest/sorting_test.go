package rest

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestHealthRank(t *testing.T) {
	t.Parallel()
	failed, delivered := event.Activity{FailedAt: time.Unix(1, 0)}, event.Activity{DeliveredAt: time.Unix(1, 0)}
	ranks := []int64{
		healthRank(event.TroubleFailing, failed, false),
		healthRank("", failed, false),
		healthRank(event.TroublePaused, delivered, false),
		healthRank(event.TroubleDisabled, failed, true),
		healthRank("", event.Activity{}, false),
		healthRank("", delivered, false),
	}
	for i := 1; i < len(ranks); i++ {
		if ranks[i-1] >= ranks[i] {
			t.Errorf("ranks %v do not rise at %d", ranks, i)
		}
	}
}

func TestInTurn_refusesBeyondTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &Request{HTTP: httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)}
		turns := model.NewTurns(maxSorting)
		began, sorting := time.Now(), 0
		var another func() (int, error)
		another = func() (int, error) {
			sorting++
			return inTurn(r, turns, another)
		}
		if _, err := inTurn(r, turns, another); model.CodeOf(err) != model.CodeLimit || sorting != maxSorting || time.Since(began) != sortingWait {
			t.Errorf("%d sorted at once; then after %s: %v", sorting, time.Since(began), err)
		}
	})
}
