package subscriptions

import (
	"net/http"
	"reflect"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const defaultsPath = cataloguePrefix + "defaults"

// defaultsHandler serves the defaults of new profiles.
type defaultsHandler struct{ defaults rest.Defaults }

func (h *defaultsHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: defaultsPath, Scope: rest.ScopeCaller, Linearize: true, Handle: h.getDefaults},
		{Method: http.MethodPut, Path: defaultsPath, Scope: model.ScopeAdminAccounts, Handle: h.setDefaults},
	}
}

func (h *defaultsHandler) getDefaults(r *rest.Request) error {
	d, err := h.defaults.Get()
	if err != nil {
		return err
	}
	return r.Object(d, defaultsWire(d))
}

func (h *defaultsHandler) setDefaults(r *rest.Request) error {
	var in defaultsIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	d := in.checked("", &v)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, h.defaults.Get)
	if err != nil {
		return err
	}
	defer cancel()
	if err := h.defaults.Set(ctx, r.Caller.Actor, d); err != nil {
		return err
	}
	return r.Object(d, defaultsWire(d))
}

// defaultsIn is client.ProfileDefaults in a request.
type defaultsIn struct {
	Signing      model.Opt[client.ProfileSigning] `json:"signing"`
	Retry        model.Opt[retryIn]               `json:"retry"`
	UserAgent    model.Opt[string]                `json:"userAgent"`
	HeaderPrefix model.Opt[string]                `json:"headerPrefix"`
	Routing      model.Opt[model.Routing]         `json:"routing"`

	DisableAfterDays model.Opt[int] `json:"disableAfterDays"`
}

// checked returns the defaults as they are stored. prefix is where they stand in the body, with its dot.
func (in defaultsIn) checked(prefix string, v *model.Violations) model.ProfileDefaults {
	signing := in.Signing.Value
	d := model.ProfileDefaults{Signing: model.SigningScheme{Scheme: signing.Scheme, Header: signing.Header}, UserAgent: in.UserAgent.Value, HeaderPrefix: in.HeaderPrefix.Value, Routing: in.Routing.Value}
	d.DisableAfterDays, d.NeverDisable = in.DisableAfterDays.Value, in.DisableAfterDays == model.Some(0)
	if signing.Secret != "" {
		v.Add(prefix+"signing.secret", "cannot have a default: set it on each profile")
	}
	if in.HeaderPrefix == model.Some("") {
		v.Add(prefix+"headerPrefix", model.MsgEmptyPrefix)
	}
	if rest.Given(in.Retry) {
		d.Retry = new(retryOf(in.Retry.Value, prefix, v))
	}
	model.ValidateDefaults(d, prefix, v)
	return d
}

func defaultsWire(d model.ProfileDefaults) client.ProfileDefaults {
	out := client.ProfileDefaults{Retry: retryWire(d.Retry), UserAgent: d.UserAgent, HeaderPrefix: d.HeaderPrefix, Routing: d.Routing, DisableAfterDays: d.DisableAfterDays, NeverDisable: d.NeverDisable}
	if d.Signing != (model.SigningScheme{}) {
		out.Signing = &client.ProfileSigning{Scheme: d.Signing.Scheme, Header: d.Signing.Header}
	}
	return out
}

// keepRecorded is keepDefaults for the fields that the platform has defaults for. A file may
// spell out the value that a profile has without it, as exports do.
func keepRecorded(p *model.ProfilePatch, old model.Profile) {
	for _, name := range []string{"Signature", "Retry", "UserAgent", "HeaderPrefix"} {
		field, view := reflect.ValueOf(p).Elem().FieldByName(name), model.Profile.Explicit
		if field.FieldByName("Null").Bool() { // a built-in value that was spelled out is no longer shown
			view = model.Profile.Effective
		}
		of := func(x model.Profile) any { return reflect.ValueOf(view(x)).FieldByName(name).Interface() }
		if reflect.DeepEqual(of(p.Apply(old)), of(old)) {
			field.SetZero()
		}
	}
}

// defaultsTaken lists the fields that a new profile takes from the platform's defaults.
func defaultsTaken(created any) []client.MemberChange {
	p, ok := created.(model.Profile)
	if !ok {
		return nil
	}
	without := p
	without.Defaults = model.ProfileDefaults{}
	return membersChanged(without, p)
}
