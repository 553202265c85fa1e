package setup

import (
	"net/http"
	"strings"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// selectable is a list whose rows can be selected for bulk actions.
type selectable struct {
	path, one, many string
	scope           model.Scope
	actions         []bulkAction
}

// bulkAction is a change that is made to each selected row in turn.
type bulkAction struct {
	// Verb is on the button, and done is its past participle.
	Verb, done, Icon string
	// Effect describes the consequence in the confirmation.
	Effect string
	// Final marks an action that cannot be undone. The user must type the number of rows.
	Final bool
	// Unused labels the checkbox that also deletes objects that become unused. If it is empty,
	// there is no checkbox.
	Unused string
	// ToProfile makes the confirmation ask for a target profile.
	ToProfile bool
	// WhyKept and KeptBecause replace "is in use" above the rows that are left out, and "is used by" in each.
	WhyKept, KeptBecause string
	// users counts the objects that use a row and so block the action. It is nil if nothing can block it.
	users func(r *reading, key string) (inUse, error)
	do    func(v *web.Visit, f *web.Form, key string) error
}

func (l selectable) pathOf(a bulkAction) string {
	return "/selected" + l.path + "/" + strings.ToLower(a.Verb)
}

func selectionScreens() (out []web.Screen) {
	for _, l := range selectables() {
		for _, a := range l.actions {
			out = append(out, web.Screen{
				Path: l.pathOf(a), Title: a.Verb + " " + l.many, Scope: l.scope, Post: func(v *web.Visit) (*web.Answer, error) { return actOn(v, l, a) },
				Bulk: &web.BulkItem{List: l.path, Verb: a.Verb, Icon: a.Icon, Final: a.Final, ToProfile: a.ToProfile},
			})
		}
	}
	return out
}

// selectionView is the confirmation of a bulk action and, afterwards, the list of rows that failed.
type selectionView struct {
	bulkAction
	Form *web.Form
	Rows []selectedRow
	// Kept are the selected rows that are left out because they are in use.
	Kept []selectedRow
	// Count is the number of rows with its noun, such as "3 profiles".
	Count, Cancel string
}

// selectedRow is a row, and why the action failed for it or would fail.
type selectedRow struct {
	web.ListRow
	Error string
	Users web.Link
}

// inUse holds the number of objects that use a row, their singular and plural noun, and the URL of
// their list.
type inUse struct {
	n               int
	one, many, href string
}

// sortOut splits rows into those that are free and those that are in use.
func sortOut(v *web.Visit, a bulkAction, rows []selectedRow) (free, kept []selectedRow, _ error) {
	if a.users == nil {
		return rows, nil, nil
	}
	r := newReading(v)
	for _, row := range rows {
		switch u, err := a.users(r, row.Key); {
		case err != nil:
			return nil, nil, err
		case u.n > 0:
			row.Users = web.Link{Label: format.Plural(u.n, u.one, u.many), Href: u.href}
			kept = append(kept, row)
		default:
			free = append(free, row)
		}
	}
	return free, kept, nil
}

func selectedOf(f *web.Form) (rows []selectedRow) {
	for _, value := range f.Values("row") {
		key, name, _ := strings.Cut(value, "\t")
		rows = append(rows, selectedRow{ListRow: web.ListRow{Key: key, ID: key, Name: name}})
	}
	return rows
}

// actOn handles both POSTs of a bulk action: the list's form gets a confirmation, and the
// confirmation's form runs the action. Rows in use are listed but left out. Rows that fail are
// offered again, each with its error.
func actOn(v *web.Visit, l selectable, a bulkAction) (*web.Answer, error) {
	f, back := v.Form(), v.KeepQuery(web.At(l.path))
	rows := selectedOf(f)
	if len(rows) == 0 || len(rows) > web.PageSize {
		return nil, model.Errorf(model.CodeInvalid, "select between 1 and %d %s", web.PageSize, l.many)
	}
	ask := func(rows []selectedRow, status int, kept ...selectedRow) *web.Answer {
		view := selectionView{bulkAction: a, Form: f, Rows: rows, Kept: kept, Count: format.Plural(len(rows), l.one, l.many), Cancel: back}
		title := a.Verb + " " + view.Count + "?"
		if len(rows) == 0 {
			title = "No " + l.many + " can be " + a.done
		}
		shown := v.Show(view).Titled("%s", title).With(status)
		shown.File = "selection.html"
		return shown
	}
	if !f.Has("asked", "true") {
		free, kept, err := sortOut(v, a, rows)
		if err != nil {
			return nil, err
		}
		return ask(free, http.StatusOK, kept...), nil
	}
	if a.Final && f.Text("confirm") != format.Number(len(rows)) {
		f.AddError("confirm", "Type "+format.Number(len(rows))+" to confirm.")
	}
	if a.ToProfile {
		checkTarget(v, f)
	}
	if f.Failed() {
		return ask(rows, http.StatusUnprocessableEntity), nil
	}
	left := applyToEach(v, a, f, rows)
	result := format.Sentence(a.done) + " " + format.Plural(len(rows)-len(left), l.one, l.many) + "."
	if len(left) == 0 {
		return v.Done(back, "%s", result), nil
	}
	f.Forget("confirm")
	f.AddError("", result+" "+format.Number(len(left))+" failed. See the errors below.")
	return ask(left, http.StatusConflict), nil
}

// applyToEach runs the action on each row and returns the rows that failed. After an "unavailable"
// or "unknown outcome" error it skips the rest, because each would wait for its own timeout.
func applyToEach(v *web.Visit, a bulkAction, f *web.Form, rows []selectedRow) (left []selectedRow) {
	var err error
	for _, row := range rows {
		if code := model.CodeOf(err); code == model.CodeUnavailable || code == model.CodeUnknownOutcome {
			row.Error = "Not attempted."
		} else if err = a.do(v, f, row.Key); err != nil {
			row.Error = format.Sentence(err.Error())
		}
		if row.Error != "" {
			left = append(left, row)
		}
	}
	return left
}
