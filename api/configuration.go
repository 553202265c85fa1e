package api

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

const (
	configurationPath = "/accounts/1/configuration"
	// MaxConfiguration is the largest configuration that is applied at once, in bytes.
	MaxConfiguration = 4 << 20
	// maxConfigurationValues bounds the JSON values in one, far above what fits in
	// objects of that size.
	maxConfigurationValues = 500_000
	// applyTimeout bounds one request: the largest takes some seconds.
	applyTimeout = 25 * time.Second
	// maxApplyTries is how often a configuration is compared again when others change
	// the same objects.
	maxApplyTries = 4
)

// The kinds of objects of a configuration, as its members are called.
const (
	kindSecurity      = "securitySettings"
	kindCertificates  = "certificates"
	kindProfiles      = "profiles"
	kindSubscriptions = "subscriptions"
	kindChannels      = "channels"
	kindDefaults      = "defaults"
	kindRouting       = "routing"
)

// configurationHandler serves changes of an account's whole configuration.
type configurationHandler struct {
	reader   ConfigReader
	older    OlderLists
	changes  Changes
	drops    Drops
	defaults Defaults
	drafts   *drafter
	certs    *certificateWarner
}

func (h *configurationHandler) routes() []route {
	return []route{{
		method: http.MethodPut, path: configurationPath, scope: model.ScopeSubscriptionsManage, read: true, maxBody: MaxConfiguration,
		params: []string{paramDryRun}, handle: h.applyConfiguration,
	}}
}

type (
	// configurationIn is how somebody wants the objects of an account to be. A member
	// that an object does not have gets its default, but secrets stay as they are.
	configurationIn struct {
		Security      []securityIn             `json:"securitySettings"`
		Certificates  []declaredCertificate    `json:"certificates"`
		Profiles      []profileIn              `json:"profiles"`
		Subscriptions []declaredSubscriptionIn `json:"subscriptions"`
		Routing       model.Opt[model.Routing] `json:"routing"`
		// These are the platform's, and change for all accounts.
		Channels    []declaredChannel `json:"channels"`
		HideBuiltIn model.Opt[bool]   `json:"hideBuiltInChannels"`
		Defaults    *defaultsIn       `json:"defaults"`
		// Prune names the kinds of which all other objects are deleted.
		Prune []string `json:"prune"`
	}

	declaredCertificate struct {
		CertificateID string       `json:"certificateId"`
		Content       string       `json:"certificateContent"` // absent: the certificate exists
		Passphrase    model.Secret `json:"passphrase"`
	}

	declaredSubscriptionIn struct {
		Channel        string `json:"channel"`
		SubscriptionID string `json:"subscriptionId"`
		AllowArchived  bool   `json:"allowArchived"`
		subscriptionUpdateIn
	}

	configurationOut struct {
		Changes []client.ConfigurationChange `json:"changes"`
	}
)

// applyConfiguration makes the objects of an account what the body says, all of them or
// none. With dryRun it only says what would change. The ETag is of those changes: with
// If-Match they are made only if they are still the same.
func (h *configurationHandler) applyConfiguration(r *request) error {
	dry, err := r.flagParam(paramDryRun)
	if err != nil {
		return err
	}
	if h.changes == nil {
		return model.Errorf(model.CodeUnavailable, "this node cannot apply configurations")
	}
	in, err := h.configuration(r)
	if err != nil {
		return err
	}
	seen, err := r.ifMatch()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx(), applyTimeout)
	defer cancel()
	var out []client.ConfigurationChange
	var plan uint64
	agree := func(o []model.ObjectOutcome) error {
		plan = fingerprint(o)
		if len(seen) > 0 && !r.fits(seen, plan) {
			return errOtherChanges()
		}
		out = h.planned(ctx, r, o)
		return nil
	}
	for try := 1; ; try++ {
		changes, err := h.wanted(r, in)
		if err != nil {
			return err
		}
		outcomes, err := h.changes.Together(ctx, r.caller.actor, changes, agree, dry)
		if err == nil {
			for _, o := range outcomes {
				if !dry {
					r.tellRemoved(o.Before, o.After)
				}
			}
			for i := range in.Profiles {
				r.warnOfRegex(in.Profiles[i].ProfileID, in.Profiles[i].ResponseRegex.Value)
			}
			h.certs.warnOfCertificates(r, in.Profiles, outcomes)
			r.setETag(plan)
			return r.json(http.StatusOK, configurationOut{out})
		}
		switch model.CodeOf(err) { //nolint:exhaustive // the others do not come of changes at the same time
		case model.CodeChanged, model.CodeExists, model.CodeNotFound:
		default:
			return err
		}
		if try == maxApplyTries {
			return err
		}
		if err := r.catchUp(); err != nil {
			return err
		}
	}
}

func errOtherChanges() error {
	return model.Errorf(model.CodeChanged, "the configuration has changed since the dry run, so different changes would be made: review them in a new dry run")
}

func (h *configurationHandler) configuration(r *request) (in configurationIn, err error) {
	b, err := r.body()
	if err != nil {
		return in, err
	}
	tree, err := strictjson.ParseDeep(b, maxConfigurationValues)
	if err != nil {
		return in, err
	}
	_, err = strictjson.Decode(tree, &in, true)
	return in, err
}

// wanted compares a configuration with what there is, and gives the changes between them.
func (h *configurationHandler) wanted(r *request, in configurationIn) ([]model.ObjectChange, error) {
	d := declared{h: h, r: r, ids: map[string]string{}, catalogue: r.catalogue()}
	d.channels(in.Channels, in.HideBuiltIn)
	d.defaults(in.Defaults)
	d.routing(in.Routing.Value)
	for i, x := range in.Security {
		d.security(index(kindSecurity, i), x)
	}
	for i, x := range in.Certificates {
		d.certificate(index(kindCertificates, i), x)
	}
	for i, x := range in.Profiles {
		d.profile(index(kindProfiles, i), x)
	}
	for i, x := range in.Subscriptions {
		d.subscription(index(kindSubscriptions, i), x)
	}
	for i, kind := range in.Prune {
		if err := d.prune(kind, index("prune", i)); err != nil {
			return nil, err
		}
	}
	r.header().Del(headerIgnored) // d has refused such events
	if d.err != nil {
		return nil, d.err
	}
	return d.changes, d.v.Err()
}
