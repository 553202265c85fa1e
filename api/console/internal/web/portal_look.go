package web

import (
	"cmp"
	"net/url"
	"strings"

	"example.com/belfry/fsm/model"
)

// cookieLook keeps a link's look for the pages that have no session to ask: after its end, and while
// the API fails.
const cookieLook = "blf_look"

// look is how a portal link wants its pages shown.
type look struct {
	embedded bool
	// theme is empty if the customer chooses.
	theme model.Theme
}

// linkThemes maps the themes of links to those of the display settings.
var linkThemes = map[model.Theme]string{model.ThemeLight: "light", model.ThemeDark: "dark", model.ThemeSystem: "auto"}

// look returns the look of the visit's session. Without one it goes by the link's address, and then by
// cookieLook. Anyone can edit these two, which changes nothing but the look.
func (v *Visit) look() look {
	if p := v.Caller.Portal; p.LinkID != "" || !v.InPortal() {
		return look{p.Embedded, p.Theme}
	}
	l := parseLook(v.Request.URL.RawQuery)
	if c, err := v.Request.Cookie(cookieLook); err == nil {
		l = cmp.Or(l, parseLook(c.Value))
	}
	return l
}

func parseLook(query string) look {
	q, _ := url.ParseQuery(query) // it returns the parameters that it can read
	l := look{embedded: q.Get("embedded") == "true"}
	if theme := model.Theme(strings.ToUpper(q.Get("theme"))); linkThemes[theme] != "" {
		l.theme = theme
	}
	return l
}

// query returns l as a link's address has it.
func (l look) query() url.Values { return model.LookQuery(l.embedded, l.theme) }
