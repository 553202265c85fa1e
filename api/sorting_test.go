package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/fsm/model"
)

func TestInTurn_refusesBeyondTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &request{http: httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)}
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
