package console

import (
	"slices"
	"strconv"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func quotaScreens() []screen {
	const admin = model.ScopeAdminAccounts
	return []screen{
		{path: "/quotas", file: "quotas_form.html", title: "Quotas", scope: admin, get: editQuotas, post: updateQuotas},
		{path: "/accounts/{account}/quotas", file: "quotas_form.html", title: "Quotas", scope: admin, get: editQuotas, post: updateQuotas},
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

// Percent is how much is used, at most all.
func (q quotaRow) Percent() int {
	if q.Used >= q.Limit {
		return 100
	}
	return int(100 * int64(q.Used) / int64(q.Limit))
}

// Tone warns before there is no room.
func (q quotaRow) Tone() string {
	switch {
	case q.Used >= q.Limit:
		return "bad"
	case q.Percent() >= 80:
		return "warn"
	}
	return "ok"
}

// quotasForm is the form of the quotas of an account, or with an empty ID of those
// of the cluster.
type quotasForm struct {
	Form *form
	ID   string
	Rows []quotaRow
}

// Cancel leads back.
func (q quotasForm) Cancel() string {
	if q.ID == "" {
		return at("/accounts")
	}
	return at("/accounts/{}", q.ID)
}

func (v *visit) quotasForm(f *form) (quotasForm, error) {
	q := quotasForm{Form: f, ID: v.param("account")}
	qs, err := v.api.Quotas(v.ctx(), q.ID, client.Read{})
	names := model.AccountQuotas()
	if q.ID == "" {
		names = model.ClusterQuotas()
	}
	q.Rows = quotaRows(names, qs)
	return q, err
}

// fill sets the fields to what is stored. Quotas have no ETag, so the values
// themselves are their version.
func (q quotasForm) fill(f *form) {
	for _, row := range q.Rows {
		f.set(string(row.Name), "")
		if !row.Default {
			f.set(string(row.Name), strconv.Itoa(row.Limit))
		}
	}
	f.set(fieldVersion, f.values.Encode())
}

func editQuotas(v *visit) (*answer, error) {
	f := v.blank()
	q, err := v.quotasForm(f)
	if err != nil {
		return nil, err
	}
	q.fill(f)
	a := v.show(q).under("Accounts", at("/accounts"))
	if q.ID != "" {
		a = a.under(q.ID, q.Cancel())
	}
	return a, nil
}

func updateQuotas(v *visit) (*answer, error) {
	f := v.form()
	q, err := v.quotasForm(f)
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
		return v.invalid(q, f, err, names...)
	}
	stored := v.blank()
	q.fill(stored)
	if seen, version := f.Value(fieldVersion), stored.Value(fieldVersion); seen != "" && seen != version {
		return v.invalid(q, f, f.overtaken(stored, version))
	}
	if v.outage == "" && !slices.ContainsFunc(names, func(name string) bool { return f.Text(name) != stored.Value(name) }) {
		return v.done(q.Cancel(), "The quotas were saved."), nil
	}
	now, err := v.api.SetQuotas(v.ctx(), q.ID, patch)
	if err != nil {
		return v.invalid(q, f, err, names...)
	}
	for _, row := range quotaRows(model.ClusterQuotas(), now) {
		if row.Note != "" {
			return v.done(q.Cancel(), "The quotas were saved. %s: %s.", row.Label, row.Note), nil
		}
	}
	return v.done(q.Cancel(), "The quotas were saved."), nil
}
