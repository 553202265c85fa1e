package api

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestProfiles_disabledAtOnlyWhileEventsAreKept(t *testing.T) {
	t.Parallel()
	const profiles = "/subscriptions/1/profiles"
	for level, want := range map[uint64]bool{model.LevelTwo: false, model.LevelThree: true} {
		h := newHarness(t, func(o *Options) { o.FeatureLevel = func() uint64 { return level } })
		h.must(t, http.MethodPost, profiles, keyFull, `{"profileId":"p","webhook":{"notifyUrl":"https://example.com/"},"enabled":false,"disabledReason":"gone"}`, http.StatusCreated)
		for _, url := range []string{profiles, profiles + "/p"} {
			if body := h.must(t, http.MethodGet, url, keyFull, "", http.StatusOK); strings.Contains(body, "disabledAt") != want {
				t.Errorf("level %d: %s is %s", level, url, body)
			}
		}
	}
}
