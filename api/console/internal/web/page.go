package web

import (
	"cmp"
	"crypto/subtle"
	"html/template"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// Page is what every template gets: as the dot of the layout, and as $ of a
// screen's own template.
type Page struct {
	Title  string
	Crumbs []crumb
	Menu   []menuGroup
	// Who is signed in; empty on public pages.
	Who, Account string
	Flash        string
	FlashWarns   bool
	// Ends is how long the session lasts, when that is not long any more.
	Ends string
	// Outage says why nothing can be changed; empty: it can.
	Outage string
	// Stale: what the page shows may be old, by Age.
	Stale bool
	Age   string
	AgeMs int64
	// V is the screen's view.
	V any
	// Portal is nil unless a customer sees the page, who is told nothing of nodes.
	Portal *portalView

	Theme, Clock string
	Version      string
	Node         string
	Now          time.Time
	Scripts      []string

	v      *Visit
	scopes []model.Scope
}

func (v *Visit) page(a *Answer) *Page {
	p := &Page{
		Title: v.screen.Title, Crumbs: a.crumbs, V: a.View, Outage: v.Outage, Theme: v.pref(cookieTheme, themes), Clock: v.pref(cookieClock, clocks),
		Version: v.c.version, Now: v.Now().UTC(), v: v, scopes: v.Caller.Scopes, Scripts: v.screen.Scripts, Portal: v.portalView(),
	}
	if a.title != "" {
		p.Title = a.title
	}
	if v.Caller.AccountID != "" {
		p.Account, p.Who = v.Caller.AccountID, v.Caller.Username
		if v.InPortal() {
			p.Who = cmp.Or(v.Caller.Portal.AccountName, p.Account)
		} else if p.Who == "" {
			p.Who = "key " + v.Caller.KeyID
		}
		p.Menu = v.c.menu(p.scopes, strings.TrimPrefix(v.Request.URL.Path, Prefix), v.InPortal())
		if v.screen.IsPage() { // a part of a page would take the message from the page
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

// endsSoon is when a page begins to say that the session ends.
const endsSoon = 5 * time.Minute

// Can reports whether the caller has a scope: what they may not do is not
// offered.
func (p *Page) Can(scope string) bool { return model.Scope(scope).Allows(p.scopes) }

// Write is for the tag of a button that changes something: js/live.js keeps it
// disabled while changes cannot work, as it is when the page is made then. The
// reason stands in the status line.
func (p *Page) Write() template.HTMLAttr {
	if p.Outage == "" {
		return `data-write`
	}
	return `data-write disabled aria-describedby="state"`
}

// WriteTo is Write for the tag of a link: one that cannot be followed now has
// no address.
func (p *Page) WriteTo(href string) template.HTMLAttr {
	href = template.HTMLEscapeString(href)
	if p.Outage == "" {
		return template.HTMLAttr(`data-write href="` + href + `"`) //nolint:gosec // escaped
	}
	return template.HTMLAttr(`data-write data-href="` + href + `" role="link" aria-disabled="true" aria-describedby="state"`) //nolint:gosec // escaped
}

// csrfField is the name of the form's token.
const csrfField = "csrf"

// CSRF is the hidden field that every form with method="post" has.
func (p *Page) CSRF() template.HTML { return p.CSRFIn("") }

// CSRFIn is CSRF for a form whose address names an account; empty: that of the page.
func (p *Page) CSRFIn(account string) template.HTML {
	if p.v.session.zero() {
		return ""
	}
	// The token is base64url: nothing to escape.
	return template.HTML(`<input type="hidden" name="` + csrfField + `" value="` + p.v.formToken(cmp.Or(account, p.v.Caller.AccountID)) + `">`) //nolint:gosec // as said above
}

// Path is the address of this page without its query.
func (p *Page) Path() string { return p.v.Request.URL.EscapedPath() }

// Here is the address of this page with its query.
func (p *Page) Here() string { return p.v.Request.URL.RequestURI() }

// With is the address of this page with one parameter changed; an empty value
// removes it. A change of anything but the place in a list goes back to the
// list's beginning.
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

// Query is a parameter of the address, for filters that keep what was chosen.
func (p *Page) Query(name string) string { return p.v.Query(name) }

// Filtered reports whether one of the parameters is set.
func (p *Page) Filtered(names ...string) bool {
	for _, n := range names {
		if p.v.Query(n) != "" {
			return true
		}
	}
	return false
}

// Origin is the address of the API as this browser reaches it, for lines to
// copy.
func (p *Page) Origin() string { return p.v.from.Origin() }

// ThemeAttr is the data-theme of the page: light, dark, or none for what the
// system says.
func (p *Page) ThemeAttr() string {
	if p.Theme == "auto" {
		return ""
	}
	return p.Theme
}

func Address(path string, q url.Values) string {
	if len(q) == 0 {
		return path
	}
	return path + "?" + q.Encode()
}

func EqualSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// Tile is one figure of the health strip.
type Tile struct {
	Label, Value, Note string
	Tone               string // ok, warn, bad or empty
	// Spark is the charts' time as points of a sparkline; empty: not known.
	Spark string
}
