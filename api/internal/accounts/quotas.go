package accounts

import (
	"fmt"
	"net/http"
	"slices"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

const (
	quotasPath        = "/accounts/1/quotas"
	accountQuotasPath = accountPath + "/quotas"
)

// quotaHandler serves quotas.
type quotaHandler struct {
	reader rest.ConfigReader
	writer rest.ConfigWriter
}

func (h *quotaHandler) routes() []rest.Route {
	const admin = model.ScopeAdminAccounts
	return []rest.Route{
		{Method: http.MethodGet, Path: quotasPath, Scope: admin, Linearize: true, Handle: h.getQuotas},
		{Method: http.MethodPut, Path: quotasPath, Scope: admin, Handle: h.setQuotas},
		{Method: http.MethodGet, Path: accountQuotasPath, Scope: rest.ScopeCaller, Linearize: true, Handle: h.getQuotas},
		{Method: http.MethodPut, Path: accountQuotasPath, Scope: admin, Handle: h.setQuotas},
	}
}

// quotaOut is one quota. Used is absent where a default says what accounts may
// have.
type quotaOut struct {
	Limit   int    `json:"limit"`
	Used    *int   `json:"used,omitempty"`
	Default bool   `json:"default"`
	Note    string `json:"note,omitempty"`
}

// quotaIn is a limit, or a quotaOut that is sent back.
type quotaIn struct {
	Limit   int                 `json:"limit" api:"required"`
	Default bool                `json:"default" api:"required"`
	Used    strictjson.ReadOnly `json:"used"`
	Note    strictjson.ReadOnly `json:"note"`
}

// UnmarshalNode reads either form.
func (q *quotaIn) UnmarshalNode(node any, at string, v *model.Violations) {
	type fields quotaIn // without this method
	var dst any = &q.Limit
	if _, ok := node.(*strictjson.Object); ok {
		dst = (*fields)(q)
	}
	if _, err := strictjson.Decode(node, dst, true); err != nil {
		v.Add(at, "must be a whole number, null for the default, or the object that GET returns")
	}
}

// quotasIn is the body of an update.
type quotasIn map[model.Quota]model.Opt[quotaIn]

// patch returns the limits to set, and which of them were sent as defaults.
func (in quotasIn) patch() (p model.QuotaPatch, defaults []model.Quota) {
	p = model.QuotaPatch{}
	for name, q := range in {
		p[name] = model.Opt[int]{Set: true, Null: q.Null, Value: q.Value.Limit}
		if q.Value.Default {
			defaults = append(defaults, name)
		}
	}
	return p, defaults
}

func quotasWire(account string, qs []model.QuotaUse) map[model.Quota]quotaOut {
	out := make(map[model.Quota]quotaOut, len(qs))
	for _, q := range qs {
		o := quotaOut{Limit: q.Limit, Default: q.Default}
		if account != "" || q.Quota == model.QuotaAccounts {
			o.Used = &q.Used
		}
		if q.Used > q.Limit {
			o.Note = "the account is over this quota: existing objects are kept, new ones are rejected"
		}
		out[q.Quota] = o
	}
	return out
}

// quotasOf gives whose quotas a request is about; empty: the cluster's.
func (h *quotaHandler) quotasOf(r *rest.Request) string {
	if r.Route.Path == quotasPath {
		return ""
	}
	return r.Caller.Account
}

func (h *quotaHandler) getQuotas(r *rest.Request) error {
	account := h.quotasOf(r)
	qs, err := h.reader.Quotas(account)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, quotasWire(account, qs))
}

func (h *quotaHandler) setQuotas(r *rest.Request) error {
	account := h.quotasOf(r)
	var body quotasIn
	if err := r.Decode(&body); err != nil {
		return err
	}
	in, defaults := body.patch()
	var v model.Violations
	model.ValidateQuotas(in, account == "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	if err := h.keepDefaults(r, in, defaults); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	qs, err := h.writer.SetQuotas(ctx, r.Caller.Actor, account, in)
	if err != nil {
		return err
	}
	for _, q := range qs {
		if !q.Default && slices.Contains(defaults, q.Quota) {
			r.Warn(fmt.Sprintf("quota %s: %d is saved as an override, although default is true. To use the default, send null.", q.Quota, q.Limit))
		}
	}
	return r.JSON(http.StatusOK, quotasWire(account, qs))
}

// keepDefaults removes from p the defaults that were sent back unchanged, so that they do not become overrides.
func (h *quotaHandler) keepDefaults(r *rest.Request, p model.QuotaPatch, defaults []model.Quota) error {
	if len(defaults) == 0 {
		return nil
	}
	if err := r.CatchUp(); err != nil {
		return err
	}
	current, err := h.reader.Quotas(h.quotasOf(r))
	if err != nil {
		return err
	}
	for _, now := range current {
		if now.Default && slices.Contains(defaults, now.Quota) && p[now.Quota].Value == now.Limit {
			delete(p, now.Quota)
		}
	}
	return nil
}
