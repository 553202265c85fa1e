package subscriptions

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// securityHandler serves authentication settings.
type securityHandler struct {
	reader rest.ConfigReader
	writer rest.ConfigWriter
	opener rest.Opener
	lists  *rest.Lister
	drafts *drafter
}

func (h *securityHandler) routes() []rest.Route {
	const list, one = rest.ContractPrefix + "/security", rest.ContractPrefix + "/security/{authId}"
	const manage, read = model.ScopeSubscriptionsManage, model.ScopeSubscriptionsRead
	// An update is a read too: which members count depends on the stored type.
	return []rest.Route{
		{Method: http.MethodGet, Path: list, Scope: read, Surface: rest.SurfaceContract, Linearize: true, Handle: h.listSecurity},
		{Method: http.MethodPost, Path: list, Scope: manage, Surface: rest.SurfaceContract, Handle: h.createSecurity},
		{Method: http.MethodGet, Path: one, Scope: read, Surface: rest.SurfaceContract, Linearize: true, Handle: h.getSecurity},
		{Method: http.MethodPut, Path: one, Scope: manage, Surface: rest.SurfaceContract, Linearize: true, Handle: h.updateSecurity},
		{Method: http.MethodDelete, Path: one, Scope: manage, Surface: rest.SurfaceContract, Handle: h.deleteSecurity},
	}
}

func (h *securityHandler) listSecurity(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	unused, err := r.FlagParam("unused")
	if err != nil {
		return err
	}
	var v model.Violations
	f := model.SecurityFilter{Search: r.SearchText(&v), Unused: unused}
	if err := v.Err(); err != nil {
		return err
	}
	if r.Sorts() {
		return rest.RespondSorted(r, l, maskedSecurity, func(o model.Order) (model.Page[model.Security], error) {
			return h.reader.SortedSecurity(r.Caller.Account, f, o)
		}, model.SortType)
	}
	return rest.RespondList(r, l, maskedSecurity, func(page, size int) (model.Page[model.Security], error) {
		return h.reader.ListSecurity(r.Caller.Account, f, page, size)
	}, func(before uint64, size int) (model.Part[model.Security], error) {
		return h.reader.SecurityBefore(r.Caller.Account, f, before, size)
	})
}

func (h *securityHandler) getSecurity(r *rest.Request) error {
	reveal, err := r.FlagParam("reveal")
	if err != nil {
		return err
	}
	if reveal && !model.ScopeSecurityReveal.Allows(r.Caller.Scopes) {
		return model.Errorf(model.CodeForbidden, "reveal=true requires the scope %s", model.ScopeSecurityReveal)
	}
	sec, err := h.reader.Security(r.Caller.Account, r.Param("authId"))
	if err != nil {
		return err
	}
	if !reveal {
		return r.Object(sec, maskedSecurity(sec))
	}
	return h.revealSecurity(r, sec)
}

// revealSecurity answers with the clear text, after the audit record of it is
// committed.
//
// INV api-reveal-audited: no clear text leaves before its record.
func (h *securityHandler) revealSecurity(r *rest.Request, sec model.Security) error {
	plain := map[model.SecretField]string{}
	for field, sealed := range sec.Secrets {
		secret, err := h.opener.Open(sec.Account, model.EntitySecurity, sec.ID, field, sealed)
		if err != nil {
			return errors.Join(errors.New("cannot open a secret for reveal"), err)
		}
		plain[field] = secret.Reveal()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.writer.AuditReveal(ctx, r.Caller.Actor, r.Caller.Account, sec.ID); err != nil {
		return err
	}
	return r.Object(sec, securityWire(sec, func(f model.SecretField) string { return plain[f] }))
}

func (h *securityHandler) createSecurity(r *rest.Request) error {
	var in securityIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	d := h.drafts.securityDraft(r, in, "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	refs, err := h.writer.CreateSecurity(ctx, r.Caller.Actor, d)
	if err != nil {
		return err
	}
	r.Header().Set("Location", rest.ContractPrefix+"/security/"+refs.SecurityID)
	return r.JSON(http.StatusCreated, idOnlySecurity{AuthID: refs.SecurityID})
}

func (h *securityHandler) updateSecurity(r *rest.Request) error {
	var in securityIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	var t model.CredentialsType
	old, unread := h.reader.Security(r.Caller.Account, r.Param("authId"))
	switch {
	case rest.Given(in.Type):
		t = credentialsType(&v, "type", in.Type.Value)
	case in.Type.Null:
		v.Add("type", "must not be null")
	case unread != nil:
		return unread
	default: // which members count depends on the type there is; Apply checks again
		t = old.Type
	}
	if in.Credentials.Null {
		v.Add("credentials", "must not be null")
	}
	if u := &in.Credentials.Value.TokenURL; rest.Given(*u) && t == model.CredentialsOAuth && (unread != nil || old.TokenURL != u.Value) {
		typedAddress(&u.Value, "credentials.tokenUrl", &v) // one that was stored before this rule comes back as it is
	}
	if unread != nil {
		old = model.Security{} // the update says why
	}
	p := h.drafts.securityPatch(t, in.Credentials.Value, old.TokenURL, &v)
	checkNewCredentials(old, t, p, &v)
	p.Hosts = hostsOf(in.Hosts)
	if rest.Given(in.Type) {
		p.Type = model.Some(t)
	}
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Security, error) { return h.reader.Security(r.Caller.Account, r.Param("authId")) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.UpdateSecurity(ctx, r.Caller.Actor, r.Caller.Account, r.Param("authId"), p)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, idOnlySecurity{AuthID: refs.SecurityID})
}

// checkNewCredentials checks what a patch brings to a setting, which is of type t then.
func checkNewCredentials(old model.Security, t model.CredentialsType, p model.SecurityPatch, v *model.Violations) {
	plain := make(map[model.SecretField]model.Secret, len(p.Clear))
	for field, o := range p.Clear {
		if rest.Given(o) {
			plain[field] = o.Value
		}
	}
	model.CheckNewCredentials(model.Security{Type: t, HeaderName: p.HeaderName.Value}, plain, old, "", v)
}

func (h *securityHandler) deleteSecurity(r *rest.Request) error {
	ctx, cancel, err := rest.EditContext(r, func() (model.Security, error) { return h.reader.Security(r.Caller.Account, r.Param("authId")) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.DeleteSecurity(ctx, r.Caller.Actor, r.Caller.Account, r.Param("authId"))
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, idOnlySecurity{AuthID: refs.SecurityID})
}

// hostsOf gives hosts the form in which they are stored. What is none stays wrong,
// for the validation to name.
func hostsOf(in model.Opt[[]string]) model.Opt[[]string] {
	out := in
	out.Value = nil
	for _, h := range in.Value {
		out.Value = append(out.Value, model.NormalHost(h))
	}
	return out
}

func credentialsType(v *model.Violations, at, s string) model.CredentialsType {
	return rest.OneOf(v, at, s, model.CredentialsBasic, model.CredentialsHMAC, model.CredentialsOAuth, model.CredentialsCustom)
}

// securityDraft turns a full definition into a draft and checks it.
func (dr *drafter) securityDraft(r *rest.Request, in securityIn, prefix string, v *model.Violations) model.SecurityDraft {
	d := model.SecurityDraft{Security: model.Security{Account: r.Caller.Account, ID: in.AuthID}, Clear: map[model.SecretField]model.Secret{}}
	hostsOf(in.Hosts).ApplyTo(&d.Hosts)
	bad := false
	if msg := model.CheckID(in.AuthID); msg != "" {
		v.Add(prefix+"authId", "%s", msg)
		d.ID = "checked" // so that the validation below does not complain again
	}
	if !rest.Given(in.Type) {
		v.Add(prefix+"type", "must not be null or absent")
		bad = true
	} else if d.Type = credentialsType(v, prefix+"type", in.Type.Value); d.Type == "" {
		bad = true
	}
	if !rest.Given(in.Credentials) {
		v.Add(prefix+"credentials", "must not be null or absent")
		bad = true
	}
	if bad {
		return d
	}
	m := membersOf(d.Type, in.Credentials.Value)
	typedAddress(&m.tokenURL.Value, prefix+"credentials.tokenUrl", v)
	for field, o := range m.secrets {
		if !rest.Given(o) {
			continue
		}
		if o.Value.Reveal() == model.SecretMask {
			v.Add(prefix+"credentials."+secretPath(field), "is a masked value: new authentication settings need the real secret")
		}
		d.Clear[field] = o.Value
	}
	for dst, o := range map[*string]model.Opt[string]{
		&d.Username: m.username, &d.HeaderName: m.headerName, &d.Encoding: m.encoding, &d.TokenURL: m.tokenURL,
		&d.GrantType: m.grantType, &d.ClientID: m.clientID, &d.Scope: m.scope, &d.Resource: m.resource,
		&d.Audience: m.audience, &d.ClientAuthMethod: m.clientAuthMethod,
	} {
		o.ApplyTo(dst)
	}
	m.parameters.ApplyTo(&d.Parameters)
	d.Algorithm = model.HMACAlgorithm(m.algorithm.Value)
	if rest.Given(m.previousUntil) && rest.Given(m.secrets[model.FieldPreviousSecretKey]) { // as in an update
		d.PreviousUntil = m.previousUntil.Value.UTC()
	}
	before := len(violations(*v))
	model.ValidateSecurity(d.Security, d.Clear, prefix, v)
	model.CheckNewCredentials(d.Security, d.Clear, model.Security{}, prefix, v)
	if d.TokenURL != "" && len(violations(*v)) == before {
		dr.checkURL(d.TokenURL, "", prefix+"credentials.tokenUrl", v)
	}
	return d
}

func violations(v model.Violations) []model.FieldError {
	if e, ok := errors.AsType[*model.Error](v.Err()); ok {
		return e.Violations()
	}
	return nil
}

// securityPatch maps given credentials of type t to a patch. A mask leaves the
// secret that is stored.
func (dr *drafter) securityPatch(t model.CredentialsType, in credentialsIn, storedURL string, v *model.Violations) model.SecurityPatch {
	m := membersOf(t, in)
	p := model.SecurityPatch{
		Username: m.username, HeaderName: m.headerName, Encoding: m.encoding, TokenURL: m.tokenURL, GrantType: m.grantType,
		ClientID: m.clientID, Scope: m.scope, Resource: m.resource, Audience: m.audience, Parameters: m.parameters, ClientAuthMethod: m.clientAuthMethod,
		Clear: map[model.SecretField]model.Opt[model.Secret]{},
	}
	if m.algorithm.Set {
		p.Algorithm = model.Opt[model.HMACAlgorithm]{Set: true, Null: m.algorithm.Null, Value: model.HMACAlgorithm(m.algorithm.Value)}
	}
	if m.previousUntil.Set {
		p.PreviousUntilMs = model.Opt[int64]{Set: true, Null: m.previousUntil.Null}
		if rest.Given(m.previousUntil) {
			p.PreviousUntilMs.Value = m.previousUntil.Value.UnixMilli()
		}
	}
	for field, o := range m.secrets {
		if o.Set && (o.Null || o.Value.Reveal() != model.SecretMask) {
			p.Clear[field] = o
		}
	}
	if m.headers.Set {
		p.Headers = model.Null[[]string]()
		if rest.Given(m.headers) {
			p.Headers = model.Some(rest.NonNil(slices.Sorted(maps.Keys(m.headers.Value))))
		}
	}
	if rest.Given(m.tokenURL) {
		dr.checkURL(m.tokenURL.Value, storedURL, "credentials.tokenUrl", v)
	}
	return p
}

// members are the credentials that belong to one type; the others are ignored,
// as unknown members are.
type members struct {
	username, algorithm, headerName, encoding      model.Opt[string]
	tokenURL, grantType, clientID, scope, resource model.Opt[string]
	audience, clientAuthMethod                     model.Opt[string]
	parameters                                     model.Opt[map[string]string]
	previousUntil                                  model.Opt[time.Time]
	headers                                        model.Opt[map[string]model.Secret]
	secrets                                        map[model.SecretField]model.Opt[model.Secret]
}

func membersOf(t model.CredentialsType, in credentialsIn) members {
	m := members{secrets: map[model.SecretField]model.Opt[model.Secret]{}}
	switch t {
	case model.CredentialsBasic:
		m.username = in.Username
		m.secrets[model.FieldPassword] = in.Password
	case model.CredentialsHMAC:
		m.algorithm, m.headerName, m.encoding, m.previousUntil = in.Algorithm, in.HeaderName, in.Encoding, in.PreviousUntil
		m.secrets[model.FieldSecretKey], m.secrets[model.FieldPreviousSecretKey] = in.SecretKey, in.PreviousSecretKey
	case model.CredentialsOAuth:
		// The contract gives these no least length: "" is absent.
		m.username, m.tokenURL, m.grantType = emptyIsNull(in.Username), in.TokenURL, in.GrantType
		m.clientID, m.scope, m.resource = emptyIsNull(in.ClientID), emptyIsNull(in.Scope), emptyIsNull(in.Resource)
		m.audience, m.clientAuthMethod, m.parameters = emptyIsNull(in.Audience), emptyIsNull(in.ClientAuthMethod), in.Parameters
		m.secrets[model.FieldPassword], m.secrets[model.FieldClientSecret] = emptySecret(in.Password), emptySecret(in.ClientSecret)
		m.secrets[model.FieldRefreshToken] = emptySecret(in.RefreshToken)
		m.takeHeaders(in.Headers)
	case model.CredentialsCustom:
		m.takeHeaders(in.Headers)
	}
	return m
}

func (m *members) takeHeaders(in model.Opt[map[string]model.Secret]) {
	m.headers = in
	for name, value := range in.Value {
		m.secrets[model.HeaderField(name)] = model.Some(value)
	}
}

func emptySecret(o model.Opt[model.Secret]) model.Opt[model.Secret] {
	if rest.Given(o) && o.Value.IsZero() {
		return model.Null[model.Secret]()
	}
	return o
}

// secretPath is the JSON path of a secret field below credentials.
func secretPath(f model.SecretField) string {
	if name, ok := f.HeaderName(); ok {
		return strictjson.Join("headers", name)
	}
	return string(f)
}

func maskedSecurity(sec model.Security) client.Security {
	return securityWire(sec, func(f model.SecretField) string {
		if _, ok := sec.Secrets[f]; ok {
			return model.SecretMask
		}
		return ""
	})
}

// securityWire shows a setting with the secrets that show gives.
func securityWire(sec model.Security, show func(model.SecretField) string) client.Security {
	c := client.Credentials{
		Username: sec.Username, Algorithm: string(sec.Algorithm), HeaderName: sec.HeaderName, Encoding: sec.Encoding,
		TokenURL: sec.TokenURL, GrantType: sec.GrantType, ClientID: sec.ClientID, Scope: sec.Scope, Resource: sec.Resource,
		Audience: sec.Audience, Parameters: sec.Parameters, ClientAuthMethod: sec.ClientAuthMethod,
		Password: show(model.FieldPassword), SecretKey: show(model.FieldSecretKey), PreviousSecretKey: show(model.FieldPreviousSecretKey),
		ClientSecret: show(model.FieldClientSecret), RefreshToken: show(model.FieldRefreshToken),
	}
	if _, ok := sec.Secrets[model.FieldPreviousSecretKey]; ok { // a date that is stored without a previous key says nothing
		until := sec.PreviousUntil.UTC()
		c.PreviousSecretKeyValidUntil = &until
	}
	for f := range sec.Secrets {
		if name, ok := f.HeaderName(); ok {
			if c.Headers == nil {
				c.Headers = map[string]string{}
			}
			c.Headers[name] = show(f)
		}
	}
	return client.Security{AuthID: sec.ID, Type: string(sec.Type), Hosts: sec.Hosts, Credentials: &c}
}
