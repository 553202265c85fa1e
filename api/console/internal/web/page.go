package web

import (
	"cmp"
	"crypto/subtle"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// Page is the data of every template: the dot of the layout, and $ in a screen's own template.
type Page struct {
	Title  string
	Crumbs []crumb
	Menu   []menuGroup
	// Who names the signed-in caller, and Account is the ID of the page's account. Both are empty on
	// public pages.
	Who, Account string
	// Flash is a message from before a redirect. FlashWarns reports whether it is a warning.
	Flash      string
	FlashWarns bool
	// Ends is the time left in the session. It is empty until the session is about to expire.
	Ends string
	// Outage explains why the node has no quorum and cannot make changes. It is empty if it has one.
	Outage string
	// Stale reports whether the page's data may be out of date. Age and AgeMs say by how much, if that
	// is known.
	Stale bool
	Age   string
	AgeMs int64
	// Drill reports whether the cluster was restored for practice.
	Drill bool
	// V is the screen's view.
	V any
	// Portal is nil outside the portal. Inside it, pages must not mention nodes.
	Portal *portalView

	Theme, Clock string
	Version      string
	Node         string
	Now          time.Time
	Scripts      []string

	v      *Visit
	scopes []model.Scope
	// referred has what was looked up for links, by its address.
	referred map[string]Referred
}

func (v *Visit) page(a *Answer) *Page {
	p := &Page{
		Title: cmp.Or(a.title, v.screen.Title), Crumbs: a.crumbs, V: a.View, Outage: v.Outage, Theme: v.pref(cookieTheme, themes), Clock: v.pref(cookieClock, clocks),
		Version: v.c.version, Now: v.Now().UTC(), v: v, scopes: v.Caller.Scopes, Scripts: v.screen.Scripts, Portal: v.portalView(),
		referred: map[string]Referred{}, Drill: v.c.drill != nil && v.c.drill(),
	}
	if p.ThemeSet() {
		p.Theme = p.Portal.Theme
	}
	if v.Caller.AccountID != "" {
		p.Account, p.Who = v.Caller.AccountID, cmp.Or(v.Caller.DisplayName, v.Caller.Username)
		if v.InPortal() {
			p.Who = cmp.Or(v.Caller.Portal.AccountName, p.Account)
		} else if p.Who == "" {
			p.Who = "key " + v.Caller.KeyID
		}
		p.Menu = v.c.menu(p.scopes, strings.TrimPrefix(v.Request.URL.Path, Prefix), v.InPortal())
		if v.OpensPage() { // any other request would consume the message that is meant for the page
			p.Flash, p.FlashWarns = strings.CutPrefix(v.flash(), warningMark)
		}
		if left := v.Caller.TokenExpiresAt.Sub(p.Now); !v.Caller.TokenExpiresAt.IsZero() && left < endsSoon {
			p.Ends = format.Duration(left)
		}
	}
	age, old := v.direct.staleness()
	p.Stale, p.Node = old, v.direct.answeredBy()
	if old && age != unknownAge {
		p.Age, p.AgeMs = format.Duration(age), age.Milliseconds()
	}
	return p
}

// endsSoon is how long before the session expires pages begin to warn of it.
const endsSoon = 5 * time.Minute

// SignedOn reports whether the caller has signed in through the identity provider, and so has no password.
func (p *Page) SignedOn() bool { return p.v.Caller.DisplayName != "" }

// Can reports whether the caller has a scope. Templates use it to hide actions that are not allowed.
func (p *Page) Can(scope string) bool { return model.Scope(scope).Allows(p.scopes) }

// Write returns the attributes of a button that changes something. The button is disabled if the page
// is rendered without a quorum, and js/live.js keeps that state current. The status line gives the
// reason.
func (p *Page) Write() template.HTMLAttr {
	if p.Outage == "" {
		return `data-write`
	}
	return `data-write disabled aria-describedby="state"`
}

// WriteTo is [Page.Write] for a link to href. A disabled link has no href attribute.
func (p *Page) WriteTo(href string) template.HTMLAttr {
	href = template.HTMLEscapeString(href)
	if p.Outage == "" {
		return template.HTMLAttr(`data-write href="` + href + `"`) //nolint:gosec // escaped
	}
	return template.HTMLAttr(`data-write data-href="` + href + `" role="link" aria-disabled="true" aria-describedby="state"`) //nolint:gosec // escaped
}

// csrfField is the name of the field that holds the form token.
const csrfField = "csrf"

// CSRF returns the hidden token field that every form with method="post" needs.
func (p *Page) CSRF() template.HTML { return p.CSRFIn("") }

// CSRFIn is [Page.CSRF] for a form whose address names an account. An empty account means the page's.
func (p *Page) CSRFIn(account string) template.HTML {
	if p.v.session.zero() {
		return ""
	}
	// The token is base64url: nothing to escape.
	return template.HTML(`<input type="hidden" name="` + csrfField + `" value="` + p.v.formToken(cmp.Or(account, p.v.Caller.AccountID)) + `">`) //nolint:gosec // as said above
}

// Path returns the address of this page without its query.
func (p *Page) Path() string { return p.v.Request.URL.EscapedPath() }

// Here returns the address of this page with its query.
func (p *Page) Here() string { return p.v.Request.URL.RequestURI() }

// With returns the address of this page with one query parameter changed. An empty value removes it.
// Changing any parameter but page or cursor goes back to the list's first page.
func (p *Page) With(name string, value any) string {
	q := p.v.Request.URL.Query()
	if name != "page" && name != "cursor" {
		q.Del("page")
		q.Del("cursor")
	}
	if s := format.Text(value); s == "" {
		q.Del(name)
	} else {
		q.Set(name, s)
	}
	return Address(p.v.Request.URL.EscapedPath(), q)
}

// Query returns a query parameter of this page, so that a filter can show its current value.
func (p *Page) Query(name string) string { return p.v.Query(name) }

// Filtered reports whether any of the named query parameters is set.
func (p *Page) Filtered(names ...string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return p.Query(n) != "" })
}

// Origin returns the API's origin as this browser reaches it, for example commands.
func (p *Page) Origin() string { return p.v.from.Origin() }

// Embedded reports whether the page is shown without header and sidebar.
func (p *Page) Embedded() bool { return p.Portal != nil && p.Portal.Embedded }

// ThemeSet reports whether the portal link sets the theme, so that the customer has no choice.
func (p *Page) ThemeSet() bool { return p.Portal != nil && p.Portal.Theme != "" }

// ThemeAttr returns the page's data-theme attribute: light, dark, or empty to follow the system.
func (p *Page) ThemeAttr() string {
	if p.Theme == "auto" {
		return ""
	}
	return p.Theme
}

// Address returns path with the query q, if there is one.
func Address(path string, q url.Values) string {
	if len(q) == 0 {
		return path
	}
	return path + "?" + q.Encode()
}

// EqualSecret reports whether a and b are equal, in constant time.
func EqualSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// Tile is one figure of the health strip.
type Tile struct {
	Label, Value, Note string
	Tone               string // ok, warn, bad or empty
}
