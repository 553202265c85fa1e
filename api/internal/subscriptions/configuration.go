package subscriptions

import (
	"context"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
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
	kindHideBuiltIn   = "hideBuiltInChannels"
	kindDefaults      = "defaults"
	kindRouting       = "routing"
)

// configurationHandler serves changes of an account's whole configuration.
type configurationHandler struct {
	reader   rest.ConfigReader
	writer   rest.ConfigWriter
	drops    rest.Drops
	defaults rest.Defaults
	drafts   *drafter
	warnings *warner
}

func (h *configurationHandler) routes() []rest.Route {
	return []rest.Route{{
		Method: http.MethodPut, Path: configurationPath, Scope: model.ScopeSubscriptionsManage, Linearize: true, MaxBody: MaxConfiguration,
		Params: []string{rest.ParamDryRun}, Handle: h.applyConfiguration,
	}, {
		Method: http.MethodPatch, Path: channelsPath, Scope: model.ScopeAdminAccounts, Account: rest.NoAccount, Linearize: true, Handle: h.hideBuiltIn,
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

		IssuedBy     strictjson.ReadOnly `json:"issuedBy"`
		IssuedTo     strictjson.ReadOnly `json:"issuedTo"`
		ValidFrom    strictjson.ReadOnly `json:"validFrom"`
		ValidUntil   strictjson.ReadOnly `json:"validUntil"`
		Status       strictjson.ReadOnly `json:"certificateStatus"`
		SerialNumber strictjson.ReadOnly `json:"serialNumber"`
		Fingerprint  strictjson.ReadOnly `json:"sha256Fingerprint"`
	}

	declaredSubscriptionIn struct {
		Channel        string `json:"channel"`
		SubscriptionID string `json:"subscriptionId"`
		AllowArchived  bool   `json:"allowArchived"`
		subscriptionMembers
		Profile idOnlyProfile `json:"profile" api:"required"`
	}

	configurationOut struct {
		Changes []client.ConfigurationChange `json:"changes"`
	}
)

// applyConfiguration makes the objects of an account what the body says, all of them or
// none. With dryRun it only says what would change. The ETag is of those changes: with
// If-Match they are made only if they are still the same.
func (h *configurationHandler) applyConfiguration(r *rest.Request) error {
	dry, err := r.FlagParam(rest.ParamDryRun)
	if err != nil {
		return err
	}
	var in configurationIn
	if err := decodeLarge(r, maxConfigurationValues, &in); err != nil {
		return err
	}
	seen, err := r.IfMatch()
	if err != nil {
		return err
	}
	var plan uint64
	out, outcomes, err := h.applyAtomically(r, dry, func() ([]model.ObjectChange, error) { return h.wanted(r, in) }, func(o []model.ObjectOutcome) error {
		if plan = fingerprint(o); len(seen) > 0 && !r.MatchesETag(seen, plan) {
			return errOtherChanges()
		}
		return nil
	})
	if err != nil {
		return err
	}
	warnOfNewForms(r, outcomes)
	r.SetETag(plan)
	return r.JSON(http.StatusOK, out)
}

// applyAtomically applies the changes that wanted returns, all or none. It calls wanted again if others have
// changed the same objects meanwhile. agree, unless it is nil, sees the outcomes first and can refuse them.
func (h *configurationHandler) applyAtomically(
	r *rest.Request, dry bool, wanted func() ([]model.ObjectChange, error), agree func([]model.ObjectOutcome) error,
) (out configurationOut, _ []model.ObjectOutcome, _ error) {
	ctx, cancel := context.WithTimeout(r.Context(), applyTimeout)
	defer cancel()
	planned := func(o []model.ObjectOutcome) error {
		if agree != nil {
			if err := agree(o); err != nil {
				return err
			}
		}
		out.Changes = h.planned(ctx, r, o)
		return nil
	}
	for try := 1; ; try++ {
		changes, err := wanted()
		if err != nil {
			return out, nil, err
		}
		outcomes, err := h.writer.Together(ctx, r.Caller.Actor, changes, planned, dry)
		for _, o := range outcomes {
			if !dry {
				tellRemoved(r, o.Before, o.After)
			}
		}
		if err == nil {
			h.review(r, changes, outcomes, dry)
		}
		// The other errors do not come of changes at the same time.
		if try == maxApplyTries || !slices.Contains([]model.Code{model.CodeChanged, model.CodeExists, model.CodeNotFound}, model.CodeOf(err)) {
			return out, outcomes, err
		}
		if err := r.CatchUp(); err != nil {
			return out, nil, err
		}
	}
}

// hideBuiltIn applies a configuration that has only hideBuiltInChannels, and needs no scope of an account.
func (h *configurationHandler) hideBuiltIn(r *rest.Request) error {
	var in struct {
		Hide model.Opt[bool] `json:"hideBuiltInChannels"`
	}
	if err := r.Decode(&in); err != nil {
		return err
	}
	if !rest.Given(in.Hide) {
		return model.Invalid(kindHideBuiltIn, "is required: send true or false")
	}
	out, _, err := h.applyAtomically(r, false, func() ([]model.ObjectChange, error) { return h.wanted(r, configurationIn{HideBuiltIn: in.Hide}) }, nil)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, out)
}

func errOtherChanges() error {
	return model.Errorf(model.CodeChanged, "the configuration has changed since the dry run, so different changes would be made: review them in a new dry run")
}

// decodeLarge decodes a body of many objects. It rejects unknown fields on every surface.
func decodeLarge(r *rest.Request, maxValues int, dst any) error {
	b, err := r.Body()
	if err != nil {
		return err
	}
	tree, err := strictjson.ParseDeep(b, maxValues)
	if err == nil {
		_, err = strictjson.Decode(tree, dst, true)
	}
	return err
}

// wanted compares a configuration with what there is, and gives the changes between them.
func (h *configurationHandler) wanted(r *rest.Request, in configurationIn) ([]model.ObjectChange, error) {
	d := h.declare(r)
	d.channels(in.Channels, in.HideBuiltIn)
	d.defaults(in.Defaults)
	d.routing(in.Routing.Value)
	for i, x := range in.Security {
		d.security(rest.ItemPath(kindSecurity, i), x)
	}
	for i, x := range in.Certificates {
		d.certificate(rest.ItemPath(kindCertificates, i), x)
	}
	for i, x := range in.Profiles {
		d.profile(rest.ItemPath(kindProfiles, i), x)
	}
	for i, x := range in.Subscriptions {
		d.subscription(rest.ItemPath(kindSubscriptions, i), x)
	}
	for i, kind := range in.Prune {
		if err := d.prune(kind, rest.ItemPath("prune", i)); err != nil {
			return nil, err
		}
	}
	return d.result()
}
