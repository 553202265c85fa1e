package web

import "net/http"

// Confirmation is the page that asks before something is destroyed. It is a
// page of its own, so that it works without scripts; with them it opens in a
// dialog (the link has data-dialog).
type Confirmation struct {
	Form *Form
	// What would be done, as a question: "Delete the profile orders?".
	Question string
	// Name must be typed; empty: a button is enough.
	Name string
	// Effects say what follows; Refused, why it cannot be done now.
	Effects []string
	Refused string
	// Referrers are what is in the way.
	Referrers []Link
	// Unused is the box that also deletes what would be left unused; zero: none.
	Unused Option
	// Verb is on the button; Cancel is the way back.
	Verb, Cancel string
}

type Link struct{ Label, Href string }

// Confirm answers with the question of k.
func (v *Visit) Confirm(k Confirmation) *Answer {
	if k.Form == nil {
		k.Form = v.BlankForm()
	}
	a := v.Show(k)
	a.File = "confirm.html"
	return a.Titled("%s", k.Question)
}

// Confirmed reads the answer to k; if it is not a yes, again is the page to
// answer with.
func (v *Visit) Confirmed(k Confirmation) (again *Answer, yes bool) {
	k.Form = v.Form()
	if k.Name == "" || k.Form.Text("confirm") == k.Name {
		return nil, true
	}
	k.Form.AddError("confirm", "Type "+k.Name+" exactly as shown.")
	return v.Confirm(k).With(http.StatusUnprocessableEntity), false
}

// Refused answers a confirmed question with the reason of the API.
func (v *Visit) Refused(k Confirmation, err error) (*Answer, error) {
	k.Form = v.Form()
	a, err := v.Invalid(k, k.Form, err, "confirm")
	if err != nil {
		return nil, err
	}
	a.File = "confirm.html"
	return a.Titled("%s", k.Question), nil
}
