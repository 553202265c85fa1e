package access

import (
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func quotaScreens() []web.Screen {
	const admin = model.ScopeAdminAccounts
	return []web.Screen{
		{Path: "/quotas", File: "quotas_form.html", Title: "Quotas", Scope: admin, Get: editQuotas, Post: updateQuotas},
		{Path: "/accounts/{account}/quotas", File: "quotas_form.html", Title: "Quotas", Scope: admin, Get: editQuotas, Post: updateQuotas},
	}
}

var quotaLabels = map[model.Quota]string{
	model.QuotaAccounts: "Accounts", model.QuotaSubscriptions: "Subscriptions", model.QuotaProfiles: "Notification profiles", model.QuotaSecurity: "Authentication settings",
	model.QuotaCertificates: "Certificates", model.QuotaKeys: "API keys", model.QuotaUsers: "Users",
}

// quotaRow is a quota as an account's page shows it.
type quotaRow struct {
	client.Quota
	Name  model.Quota
	Label string
}

func quotaRows(names []model.Quota, qs client.Quotas) []quotaRow {
	out := make([]quotaRow, 0, len(names))
	for _, name := range names {
		out = append(out, quotaRow{qs[name], name, quotaLabels[name]})
	}
	return out
}

// Percent returns the used share of the quota, at most 100.
func (q quotaRow) Percent() int {
	if q.Used >= q.Limit {
		return 100
	}
	return int(100 * int64(q.Used) / int64(q.Limit))
}

// Tone returns the colour of the quota, which warns before the limit is reached.
func (q quotaRow) Tone() string {
	switch {
	case q.Used >= q.Limit:
		return "bad"
	case q.Percent() >= 80:
		return "warn"
	}
	return "ok"
}

// quotasForm is the form for the quotas of the account ID, or for those of the cluster if ID is empty.
type quotasForm struct {
	Form *web.Form
	ID   string
	Rows []quotaRow
}

// Cancel returns the URL that the Cancel button leads to.
func (q quotasForm) Cancel() string {
	if q.ID == "" {
		return web.At("/accounts")
	}
	return web.At("/accounts/{}", q.ID)
}

func newQuotasForm(v *web.Visit, f *web.Form) (quotasForm, error) {
	q := quotasForm{Form: f, ID: v.Param("account")}
	qs, err := v.API.Quotas(v.Ctx(), q.ID, client.Read{})
	names := model.AccountQuotas()
	if q.ID == "" {
		names = model.ClusterQuotas()
	}
	q.Rows = quotaRows(names, qs)
	return q, err
}

// fill sets the fields to the stored values. Quotas have no ETag, so the values themselves are their
// version.
func (q quotasForm) fill(f *web.Form) {
	for _, row := range q.Rows {
		f.Set(string(row.Name), "")
		if !row.Default {
			f.Set(string(row.Name), strconv.Itoa(row.Limit))
		}
	}
	f.Set(web.FieldVersion, f.Fields.Encode())
}

func editQuotas(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	q, err := newQuotasForm(v, f)
	if err != nil {
		return nil, err
	}
	q.fill(f)
	a := v.Show(q).Under("Accounts", web.At("/accounts"))
	if q.ID != "" {
		a = a.Under(q.ID, q.Cancel())
	}
	return a, nil
}

func updateQuotas(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	q, err := newQuotasForm(v, f)
	if err != nil {
		return nil, err
	}
	patch, names, bad := model.QuotaPatch{}, make([]string, 0, len(q.Rows)), model.Violations{}
	for _, row := range q.Rows {
		name := string(row.Name)
		names = append(names, name)
		if f.Text(name) == "" {
			patch[row.Name] = model.Null[int]()
			continue
		}
		n, err := strconv.Atoi(f.Text(name))
		if err != nil {
			bad.Add(name, "must be a whole number")
		}
		patch[row.Name] = model.Some(n)
	}
	if err := bad.Err(); err != nil {
		return v.Invalid(q, f, err, names...)
	}
	stored := web.NewForm()
	q.fill(stored)
	if seen, version := f.Value(web.FieldVersion), stored.Value(web.FieldVersion); seen != "" && seen != version {
		return v.Invalid(q, f, f.Overtaken(stored, version))
	}
	if v.Outage == "" && !slices.ContainsFunc(names, func(name string) bool { return f.Text(name) != stored.Value(name) }) {
		return v.Done(q.Cancel(), "The quotas were saved."), nil
	}
	now, err := v.API.SetQuotas(v.Ctx(), q.ID, patch)
	if err != nil {
		return v.Invalid(q, f, err, names...)
	}
	for _, row := range quotaRows(model.ClusterQuotas(), now) {
		if row.Note != "" {
			return v.Done(q.Cancel(), "The quotas were saved. %s: %s.", row.Label, row.Note), nil
		}
	}
	return v.Done(q.Cancel(), "The quotas were saved."), nil
}
