package workload

import (
	"net/http"
	"testing"

	"example.com/belfry/chaos/history"
)

func TestRequireProfile(t *testing.T) {
	t.Parallel()
	for status, void := range map[int]bool{http.StatusCreated: false, http.StatusBadRequest: true} {
		e, end := testEnv(t, fakeNode(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		e.client("1", 0, true, Account{}).change(t.Context(), history.ProfileCreate, "p", history.Config{Profile: &history.Profile{URL: "https://x/"}})
		if err := e.requireProfile(); (err != nil) != void {
			t.Errorf("after a %d: %v", status, err)
		}
		end()
	}
}
