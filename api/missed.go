package api

import (
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MissedEvents knows what profiles have missed because their webhook answered 410. A Resender may
// implement it; otherwise nothing is offered.
type MissedEvents interface {
	// Missed reads this node's replica. since is when the profile was created.
	Missed(account, profileID string, since time.Time) event.Missed
}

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

func (h *profileHandler) missedRoutes() []route {
	return []route{{method: http.MethodGet, path: "/events/1/profiles/{profileId}/missed", scope: model.ScopeEventsRead, noQuery: true, handle: h.showMissed}}
}

func (h *profileHandler) showMissed(r *request) error {
	id := r.param("profileId")
	if model.CheckID(id) != "" {
		return errNoProfile()
	}
	p, err := h.reader.Profile(r.caller.account, id)
	if err != nil {
		return notFoundAs(err, errNoProfile())
	}
	return r.json(http.StatusOK, h.missed(p))
}

func (h *profileHandler) missed(p model.Profile) (out missedOut) {
	if h.missedEvents != nil {
		out.Missed = h.missedEvents.Missed(p.Account, p.ID, p.CreatedAt)
	}
	if out.DeadLetters > 0 {
		out.ReplayURL = "/events/1/replays"
		if at := p.DisabledAt; !at.IsZero() && at.Before(out.Filter.From) { // so that the replay counts those that the limits have removed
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
