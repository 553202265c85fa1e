package subscriptions

import (
	"net/http"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

type (
	// missedOut offers a replay: Filter is that of a request to ReplayURL.
	missedOut struct {
		event.Missed
		ReplayURL string `json:"replayUrl,omitempty"`
	}
	updatedProfile struct {
		idOnlyProfile
		Missed missedOut `json:"missed,omitzero"`
	}
)

func (h *profileHandler) missedRoutes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: "/events/1/profiles/{profileId}/missed", Scope: model.ScopeEventsRead, NoQuery: true, Handle: h.showMissed}}
}

func (h *profileHandler) showMissed(r *rest.Request) error {
	id := r.Param("profileId")
	if model.CheckID(id) != "" {
		return rest.ProfileNotFound()
	}
	p, err := h.reader.Profile(r.Caller.Account, id)
	if err != nil {
		return rest.NotFoundAs(err, rest.ProfileNotFound())
	}
	return r.JSON(http.StatusOK, h.missed(p))
}

func (h *profileHandler) missed(p model.Profile) (out missedOut) {
	out.Missed = h.missedEvents.Missed(p.Account, p.ID, p.CreatedAt)
	if out.DeadLetters > 0 {
		out.ReplayURL = "/events/1/replays"
		if at := p.DisabledAt; !at.IsZero() && at.Before(out.Filter.From) { // so that the replay counts those that have expired or were discarded
			out.Filter.From = at.UTC()
		}
	}
	return out
}

// offerReplay is the answer to a change of a profile. If that enabled it, it says what there is to replay.
func (h *profileHandler) offerReplay(refs model.Refs, old model.Profile, patch model.ProfilePatch) updatedProfile {
	out := updatedProfile{idOnlyProfile: profileRef(refs.ProfileID, refs.SecurityID)}
	if patch.Enabled.Set && (patch.Enabled.Null || patch.Enabled.Value) {
		out.Missed = h.missed(old)
		out.Missed.Filter.To = time.Time{} // this node may not have the last ones yet
	}
	return out
}
