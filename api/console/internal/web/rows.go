package web

import "cmp"

// KeepQuery adds the query of this page to an address that has none. It carries the
// filters, order and page of a list to an action, and from there back to the list.
func (v *Visit) KeepQuery(href string) string { return Address(href, v.Request.URL.Query()) }

// ListRow holds the data that the rows of all lists have in common.
type ListRow struct {
	// Key names the object in a selection.
	Key, ID, Name, Href string
	// Edit and Delete are the addresses of the row's actions. An empty one is not offered.
	Edit, Delete string
}

// Title returns the object's name, or its ID if it has none.
func (r ListRow) Title() string { return cmp.Or(r.Name, r.ID) }

// Value returns the value of the row's checkbox: Key and Name, separated by a tab.
func (r ListRow) Value() string { return r.Key + "\t" + r.Name }

// Row returns the row of the object whose page is at href. It has actions only if the caller has
// scope.
func (p *Page) Row(scope, href, id, name string) ListRow {
	r := ListRow{Key: id, ID: id, Name: name, Href: href}
	if p.Can(scope) {
		r.Edit, r.Delete = href+"/edit", p.v.KeepQuery(href+"/delete")
	}
	return r
}

// In returns r with the channel in its key, for an object whose ID is unique only within a channel.
func (r ListRow) In(channel string) ListRow {
	r.Key = channel + "/" + r.ID
	return r
}

// Fixed returns r without its Edit action.
func (r ListRow) Fixed() ListRow {
	r.Edit = ""
	return r
}

// BulkItem offers a screen as an action on the selected rows of a list.
type BulkItem struct {
	// List is the path of the list's screen.
	List string
	// Verb and Icon label the button.
	Verb, Icon string
	// Final marks an action that cannot be undone.
	Final bool
	// ToProfile marks an action that asks for a profile.
	ToProfile bool
}

// BulkButton is the button of a bulk action.
type BulkButton struct {
	*BulkItem
	Href string
}

// BulkActions returns the actions that the caller may apply to selected rows of this page's list.
func (p *Page) BulkActions() (out []BulkButton) {
	for i := range p.v.c.pages.screens {
		if s := &p.v.c.pages.screens[i]; s.Bulk != nil && s.Bulk.List == p.v.screen.Path && s.Allows(p.scopes) {
			out = append(out, BulkButton{s.Bulk, p.v.KeepQuery(At(s.Path))})
		}
	}
	return out
}
