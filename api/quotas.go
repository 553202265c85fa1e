package api

import (
	"context"
	"net/http"

	"example.com/belfry/fsm/model"
)

const (
	quotasPath        = "/accounts/1/quotas"
	accountQuotasPath = accountPath + "/quotas"
)

// Quotas looks at quotas and changes them. An empty account stands for the
// cluster: its own quotas, and what accounts have that nothing is set for.
type Quotas interface {
	// Quotas gives all quotas, in the order in which they are shown. Errors:
	// CodeNotFound.
	Quotas(account string) ([]model.QuotaUse, error)
	// SetQuotas changes those that p names and gives all as they are then. Errors:
	// CodeInvalid, CodeNotFound, CodeConflict while a node runs an older version,
	// CodeUnavailable, CodeUnknownOutcome.
	SetQuotas(ctx context.Context, by model.Actor, account string, p model.QuotaPatch) ([]model.QuotaUse, error)
}

func (s *Server) quotaRoutes() []route {
	const admin = model.ScopeAdminAccounts
	return []route{
		{method: http.MethodGet, path: quotasPath, scope: admin, read: true, handle: s.getQuotas},
		{method: http.MethodPut, path: quotasPath, scope: admin, handle: s.setQuotas},
		{method: http.MethodGet, path: accountQuotasPath, scope: scopeCaller, read: true, handle: s.getQuotas},
		{method: http.MethodPut, path: accountQuotasPath, scope: admin, handle: s.setQuotas},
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

func quotasWire(account string, qs []model.QuotaUse) map[model.Quota]quotaOut {
	out := make(map[model.Quota]quotaOut, len(qs))
	for _, q := range qs {
		o := quotaOut{Limit: q.Limit, Default: q.Default}
		if account != "" || q.Quota == model.QuotaAccounts {
			o.Used = &q.Used
		}
		if q.Used > q.Limit {
			o.Note = "the account is over this quota: existing objects stay, new ones are refused"
		}
		out[q.Quota] = o
	}
	return out
}

// quotasOf gives whose quotas a request is about; empty: the cluster's.
func (r *request) quotasOf() (Quotas, string, error) {
	if r.s.o.Quotas == nil {
		return nil, "", model.Errorf(model.CodeUnavailable, "this node cannot show quotas")
	}
	if r.route.path == quotasPath {
		return r.s.o.Quotas, "", nil
	}
	return r.s.o.Quotas, r.caller.account, nil
}

func (s *Server) getQuotas(r *request) error {
	quotas, account, err := r.quotasOf()
	if err != nil {
		return err
	}
	qs, err := quotas.Quotas(account)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, quotasWire(account, qs))
}

func (s *Server) setQuotas(r *request) error {
	quotas, account, err := r.quotasOf()
	if err != nil {
		return err
	}
	var in model.QuotaPatch
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	model.ValidateQuotas(in, account == "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	qs, err := quotas.SetQuotas(ctx, r.caller.actor, account, in)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, quotasWire(account, qs))
}
