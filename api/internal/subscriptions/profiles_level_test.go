package subscriptions_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

func TestProfiles_disabledAtOnlyWhileEventsAreKept(t *testing.T) {
	t.Parallel()
	const profiles = "/subscriptions/1/profiles"
	for level, want := range map[uint64]bool{model.LevelTwo: false, model.LevelThree: true} {
		h := apitest.New(t, func(o *api.Options) { o.FeatureLevel = func() uint64 { return level } })
		h.Must(t, http.MethodPost, profiles, apitest.KeyFull, `{"profileId":"p","webhook":{"notifyUrl":"https://example.com/"},"enabled":false,"disabledReason":"gone"}`, http.StatusCreated)
		for _, url := range []string{profiles, profiles + "/p"} {
			if body := h.Must(t, http.MethodGet, url, apitest.KeyFull, "", http.StatusOK); strings.Contains(body, "disabledAt") != want {
				t.Errorf("level %d: %s is %s", level, url, body)
			}
		}
	}
}
