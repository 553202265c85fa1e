package console

import (
	"net/http"
	"strings"

	"example.com/belfry/fsm/model"
)

// selectable is a list of which several rows can be changed at once.
type selectable struct {
	path, one, many string
	scope           model.Scope
	actions         []bulkAction
}

// bulkAction is a change that is made to each selected row in turn.
type bulkAction struct {
	// Verb is on the button, and done is its past participle.
	Verb, done, Icon string
	// Effect is what the question says will follow.
	Effect string
	// Final: it cannot be undone, so the number of rows has to be typed.
	Final bool
	// Unused labels the box that also deletes what is left unused; empty: none.
	Unused string
	// ToProfile: the question asks for a profile.
	ToProfile bool
	// users says what uses a row, and so stands in the action's way; nil: nothing can.
	users func(r *reading, key string) (inUse, error)
	do    func(v *visit, f *form, key string) error
}

func (l selectable) pathOf(a bulkAction) string {
	return "/selected" + l.path + "/" + strings.ToLower(a.Verb)
}

func selectionScreens() (out []screen) {
	for _, l := range selectables() {
		for _, a := range l.actions {
			out = append(out, screen{path: l.pathOf(a), title: a.Verb + " " + l.many, scope: l.scope, post: func(v *visit) (*answer, error) { return v.actOn(l, a) }})
		}
	}
	return out
}

// bulkButton is an action as a list offers it.
type bulkButton struct {
	bulkAction
	Href string
}

// BulkActions are what the caller may do with a selection of this page's list.
func (p *page) BulkActions() (out []bulkButton) {
	for _, l := range selectables() {
		if l.path == p.v.screen.path && p.v.can(l.scope) {
			for _, a := range l.actions {
				out = append(out, bulkButton{a, p.v.keeping(at(l.pathOf(a)))})
			}
		}
	}
	return out
}

// selectionView is the question before an action, and afterwards what it left undone.
type selectionView struct {
	bulkAction
	Form *form
	Rows []selectedRow
	// Kept were selected too, but are in use.
	Kept []selectedRow
	// Count is the number of rows in words.
	Count, Cancel string
}

// selectedRow is a row, and why the action failed for it or would fail.
type selectedRow struct {
	listRow
	Error string
	Users link
}

// inUse is how many objects use a row, what they are called, and the address of their list.
type inUse struct {
	n               int
	one, many, href string
}

// sortOut sets apart the rows that are in use.
func (v *visit) sortOut(a bulkAction, rows []selectedRow) (free, kept []selectedRow, _ error) {
	if a.users == nil {
		return rows, nil, nil
	}
	r := v.reading()
	for _, row := range rows {
		switch u, err := a.users(r, row.Key); {
		case err != nil:
			return nil, nil, err
		case u.n > 0:
			row.Users = link{plural(u.n, u.one, u.many), u.href}
			kept = append(kept, row)
		default:
			free = append(free, row)
		}
	}
	return free, kept, nil
}

func selectedOf(f *form) (rows []selectedRow) {
	for _, value := range f.Values("row") {
		key, name, _ := strings.Cut(value, "\t")
		rows = append(rows, selectedRow{listRow: listRow{Key: key, ID: key, Name: name}})
	}
	return rows
}

// actOn asks when the list's form arrives, and acts when the question's does. Rows in
// use are named and left out of the question. Rows that fail are asked about again, each
// with its reason.
func (v *visit) actOn(l selectable, a bulkAction) (*answer, error) {
	f, back := v.form(), v.keeping(at(l.path))
	rows := selectedOf(f)
	if len(rows) == 0 || len(rows) > pageSize {
		return nil, model.Errorf(model.CodeInvalid, "select between 1 and %d %s", pageSize, l.many)
	}
	ask := func(rows []selectedRow, status int, kept ...selectedRow) *answer {
		view := selectionView{bulkAction: a, Form: f, Rows: rows, Kept: kept, Count: plural(len(rows), l.one, l.many), Cancel: back}
		title := a.Verb + " " + view.Count + "?"
		if len(rows) == 0 {
			title = "No " + l.many + " can be " + a.done
		}
		return &answer{status: status, title: title, view: view, file: "selection.html"}
	}
	if !f.Has("asked", "true") {
		free, kept, err := v.sortOut(a, rows)
		if err != nil {
			return nil, err
		}
		return ask(free, http.StatusOK, kept...), nil
	}
	if a.Final && f.Text("confirm") != number(len(rows)) {
		f.bad("confirm", "Type "+number(len(rows))+" to confirm.")
	}
	if a.ToProfile {
		v.checkTarget(f)
	}
	if f.Failed() {
		return ask(rows, http.StatusUnprocessableEntity), nil
	}
	left := v.each(a, f, rows)
	result := sentence(a.done) + " " + plural(len(rows)-len(left), l.one, l.many) + "."
	if len(left) == 0 {
		return v.done(back, "%s", result), nil
	}
	f.forget("confirm")
	f.bad("", result+" "+number(len(left))+" failed. See the errors below.")
	return ask(left, http.StatusConflict), nil
}

// each returns the rows that failed. Once changes are not possible at all, the rest
// is not tried: each would wait for its own timeout.
func (v *visit) each(a bulkAction, f *form, rows []selectedRow) (left []selectedRow) {
	var err error
	for _, row := range rows {
		if code := model.CodeOf(err); code == model.CodeUnavailable || code == model.CodeUnknownOutcome {
			row.Error = "Not attempted."
		} else if err = a.do(v, f, row.Key); err != nil {
			row.Error = sentence(err.Error())
		}
		if row.Error != "" {
			left = append(left, row)
		}
	}
	return left
}
