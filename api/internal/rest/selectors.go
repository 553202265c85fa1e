package rest

import (
	"slices"

	"example.com/belfry/fsm/model"
)

// checkSelectors refuses a change with an empty account or an empty part of its path, whoever makes it.
// The selectors of a body have the option "selector" of strictjson.Decode.
//
// INV api-empty-selects-nothing: a script's unset variable must not select its own account.
func (r *Request) checkSelectors(accounts []accountName) error {
	if !r.Route.Changes() {
		return nil
	}
	var empty []string
	for name, value := range r.params {
		if value == "" {
			empty = append(empty, name)
		}
	}
	if len(empty) > 0 {
		return model.Invalid(slices.Min(empty), "must not be empty in the path: give it a value")
	}
	for _, n := range accounts {
		if n.ID == "" && n.Selects {
			return model.Invalid(n.field, "must not be empty: name an account, or leave it out to use that of the credentials")
		}
	}
	return nil
}
