package subscriptions

import (
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// endpointHandler serves a profile and its subscriptions as one object.
type endpointHandler struct {
	config   *configurationHandler
	profiles *profileHandler
}

func (h *endpointHandler) routes() []rest.Route {
	const one, manage = rest.ContractPrefix + "/endpoints/{profileId}", model.ScopeSubscriptionsManage
	return []rest.Route{
		{Method: http.MethodGet, Path: one, Scope: model.ScopeSubscriptionsRead, Surface: rest.SurfaceContract, Linearize: true, Handle: h.getEndpoint},
		{Method: http.MethodPatch, Path: one, Scope: manage, Surface: rest.SurfaceContract, Linearize: true, MaxBody: MaxConfiguration, Params: []string{rest.ParamDryRun}, Handle: h.updateEndpoint},
		{Method: http.MethodDelete, Path: one, Scope: manage, Surface: rest.SurfaceContract, Linearize: true, Params: []string{rest.ParamDryRun}, Handle: h.deleteEndpoint},
	}
}

type (
	// endpoint is a profile with its first model.MaxEndpointSubscriptions subscriptions, of total.
	endpoint struct {
		profile model.Profile
		subs    []model.Subscription
		total   int
	}

	endpointIn struct {
		Profile       model.Opt[profileIn]     `json:"profile"`
		Subscriptions []declaredSubscriptionIn `json:"subscriptions"`
		Remove        []client.SubscriptionRef `json:"remove"`
		Total         strictjson.ReadOnly      `json:"totalSubscriptions"`
	}

	endpointOut struct {
		Profile       profileOut               `json:"profile"`
		Subscriptions []channelSubscriptionOut `json:"subscriptions"`
		Total         int                      `json:"totalSubscriptions"`
	}
)

// Version implements rest.Versioned.
func (e endpoint) Version() uint64 { return model.EndpointVersion(e.profile, e.subs) }

// read reads the endpoint of the path. If it changes meanwhile, the result has a version that
// no change will be accepted for.
func (h *endpointHandler) read(r *rest.Request) (e endpoint, err error) {
	if e.profile, err = h.config.reader.Profile(r.Caller.Account, r.Param("profileId")); err != nil {
		return e, err
	}
	for page := 0; page == 0 || page*model.MaxPageSize < min(e.total, model.MaxEndpointSubscriptions); page++ {
		p, err := h.config.reader.ListSubscriptions(r.Caller.Account, "", model.SubscriptionFilter{ProfileID: e.profile.ID}, page, model.MaxPageSize)
		if err != nil {
			return e, err
		}
		e.subs, e.total = append(e.subs, p.Items...), p.Total
	}
	return e, nil
}

func (h *endpointHandler) getEndpoint(r *rest.Request) error {
	e, err := h.read(r)
	if err != nil {
		return err
	}
	out := endpointOut{Profile: h.profiles.profileWire(e.profile, r.MayReveal()), Subscriptions: make([]channelSubscriptionOut, len(e.subs)), Total: e.total}
	for i, s := range e.subs {
		out.Subscriptions[i] = channelSubscriptionOut{s.Channel, subscriptionWith(s, e.profile.SecurityID)}
	}
	return r.Object(e, out)
}

func (h *endpointHandler) updateEndpoint(r *rest.Request) error {
	var in endpointIn
	if err := decodeLarge(r, maxConfigurationValues, &in); err != nil {
		return err
	}
	return h.change(r, func(d *declared, e endpoint) { d.endpoint(e, in) })
}

func (h *endpointHandler) deleteEndpoint(r *rest.Request) error {
	return h.change(r, func(d *declared, e endpoint) {
		for _, s := range e.subs {
			d.remove("subscriptions", s)
		}
		d.add(model.ObjectChange{At: "profile", Entity: model.EntityProfile, ID: e.profile.ID, Seen: e.profile.Version()})
	})
}

// change applies the changes that plan declares for the current endpoint. With If-Match, the endpoint must
// have the version of one of the tags.
func (h *endpointHandler) change(r *rest.Request, plan func(*declared, endpoint)) error {
	dry, err := r.FlagParam(rest.ParamDryRun)
	if err != nil {
		return err
	}
	tags, err := r.IfMatch()
	if err != nil {
		return err
	}
	out, _, err := h.config.applyAtomically(r, dry, func() ([]model.ObjectChange, error) {
		switch e, err := h.read(r); {
		case err != nil:
			return nil, err
		case e.total > model.MaxEndpointSubscriptions:
			return nil, model.Errorf(model.CodeConflict, "the endpoint has more than %d subscriptions: change or delete them one by one", model.MaxEndpointSubscriptions)
		case len(tags) > 0 && !r.MatchesETag(tags, e.Version()):
			return nil, model.Errorf(model.CodeChanged, "the endpoint was changed since you read it: read it again, then reapply your change if you still need it")
		default:
			d := h.config.declare(r)
			d.add(model.ObjectChange{Entity: model.EntityProfile, ID: e.profile.ID, Seen: e.Version(), Endpoint: true})
			plan(d, e)
			return d.result()
		}
	}, nil)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, out)
}
