package web

import "net/http"

// Confirmation is the page that asks before a destructive action. It is a page of its own, so that it
// works without scripts. With scripts, a link with data-dialog opens it in a dialog.
type Confirmation struct {
	Form *Form
	// Question names the action: "Delete the profile orders?".
	Question string
	// Name is the text that the user must type to confirm. If it is empty, the button is enough.
	Name string
	// Effects lists the consequences of the action.
	Effects []string
	// Remain lists the objects that the last of the Effects is about.
	Remain []Link
	// Refused, if set, explains why the action is not possible now, and replaces the form.
	Refused string
	// Referrers are the objects that block the action.
	Referrers []Link
	// Unused, if set, is a checkbox that also deletes the objects that would be left unused.
	Unused Option
	// Verb is the button's label. Cancel is the address to go back to.
	Verb, Cancel string
}

// Link is a label with its address.
type Link struct{ Label, Href string }

// Confirm returns the page that asks k's question.
func (v *Visit) Confirm(k Confirmation) *Answer {
	if k.Form == nil {
		k.Form = NewForm()
	}
	a := v.Show(k)
	a.File = "confirm.html"
	return a.Titled("%s", k.Question)
}

// Confirmed reports whether the posted form confirms k. If it does not, again is the page to show.
func (v *Visit) Confirmed(k Confirmation) (again *Answer, yes bool) {
	k.Form = v.Form()
	if k.Name == "" || k.Form.Text("confirm") == k.Name {
		return nil, true
	}
	k.Form.AddError("confirm", "Type "+k.Name+" exactly as shown.")
	return v.Confirm(k).With(http.StatusUnprocessableEntity), false
}

// Refused shows k again with the error that the API returned for the confirmed action.
func (v *Visit) Refused(k Confirmation, err error) (*Answer, error) {
	k.Form = v.Form()
	a, err := v.Invalid(k, k.Form, err, "confirm")
	a.File = "confirm.html"
	return a.Titled("%s", k.Question), err
}
