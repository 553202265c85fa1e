package web

import (
	"cmp"
	"net/http"
	"net/url"
)

// Revisit returns the address that Back and a reload open in place of a page that answers a POST, or
// "" for any other page. js/forms.js puts it into the history, where the browser then keeps no form
// to send again. It is the page's own address if that takes a GET, and otherwise that of the page
// which had the form.
func (p *Page) Revisit() string {
	r := p.v.Request
	switch {
	case r.Method != http.MethodPost:
		return ""
	case p.v.screen.Get != nil:
		return cmp.Or(p.v.revisit, p.Here())
	}
	if from, err := url.Parse(r.Referer()); err == nil && from.Host == p.v.from.Host {
		return p.v.from.Origin() + from.RequestURI()
	}
	return p.Home()
}
