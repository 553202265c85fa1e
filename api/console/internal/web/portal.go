package web

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// PortalPrefix is where customers see the console. Each portal link has the screens below
// PortalPrefix/{link} and cookies for that path, so that the sessions of several links and
// that of an operator can be open in one browser.
const PortalPrefix = "/portal"

// Brand is the appearance of the portal. The zero value is a neutral portal that no page can frame.
type Brand struct {
	// Name is the platform's name.
	Name string
	// Color is the colour of links and buttons, as #rrggbb.
	Color string
	// Logo is an image, or nil for none. LogoType is its media type.
	Logo     []byte
	LogoType string
	// FrameOrigins may show the portal in an iframe.
	FrameOrigins []string
}

// Audience says whether a screen exists in the operators' console, in the portal, or in both.
type Audience int

// The audiences of a screen.
const (
	Everybody Audience = iota
	Operators          // below Prefix only
	Customers          // in the portal only
)

// linkValue is the path value in which a request to a screen carries its portal link.
const linkValue = "portal"

var linkID = regexp.MustCompile(`^[0-9a-z]{1,32}$`)

// registerPortal adds the portal's routes to the mux. They include the static files, so a proxy for
// customers needs to forward nothing but PortalPrefix.
func (c *Server) registerPortal() error {
	sheet, err := brandSheet(c.brand.Color)
	if err != nil {
		return err
	}
	c.mux.Handle("GET "+brandSheetPath, brandFile("text/css; charset=utf-8", sheet))
	if c.brand.Logo != nil {
		c.mux.Handle("GET "+logoPath, brandFile(c.brand.LogoType, c.brand.Logo))
	}
	c.mux.Handle("GET "+PortalPrefix+"/static/", http.StripPrefix(PortalPrefix+"/static/", c.pages.assets))
	c.mux.HandleFunc(PortalPrefix+"/{link}/", c.servePortal)
	return nil
}

// servePortal hands a request to the screen that has the same address below Prefix.
//
// INV console-frames-portal-only: only the portal can be framed, and only by the origins that are named.
func (c *Server) servePortal(w http.ResponseWriter, r *http.Request) {
	link := r.PathValue("link")
	if !linkID.MatchString(link) {
		http.NotFound(w, r)
		return
	}
	if origins := c.brand.FrameOrigins; len(origins) > 0 {
		const policy = "Content-Security-Policy"
		w.Header().Set(policy, strings.Replace(w.Header().Get(policy), "frame-ancestors 'none'", "frame-ancestors "+strings.Join(origins, " "), 1))
	}
	w.Header().Set("X-Robots-Tag", "noindex")
	base := PortalPrefix + "/" + link
	r = r.Clone(r.Context())
	r.URL.Path, r.URL.RawPath = strings.Replace(r.URL.Path, base, Prefix, 1), strings.Replace(r.URL.RawPath, base, Prefix, 1)
	r.SetPathValue(linkValue, link)
	c.mux.ServeHTTP(w, r)
}

// link returns the ID of the portal link in the request's address, or "" outside the portal.
func (v *Visit) link() string { return v.Request.PathValue(linkValue) }

// InPortal reports whether the request was made to the portal.
func (v *Visit) InPortal() bool { return v.link() != "" }

// finds reports whether s exists in the part that is being visited: the console or the portal.
func (v *Visit) finds(s *Screen) bool {
	return s.Only == Everybody || (s.Only == Customers) == v.InPortal()
}

// outward translates an address below Prefix into the portal's, if the visit is in the portal.
func (v *Visit) outward(address string) string {
	rest, own := strings.CutPrefix(address, Prefix+"/")
	switch {
	case !own || !v.InPortal():
		return address
	case strings.HasPrefix(rest, "static/"):
		return PortalPrefix + "/" + rest
	}
	return PortalPrefix + "/" + v.link() + "/" + rest
}

// ownAddress finds the beginning of an address in an attribute, or in the member href of
// JSON. It finds nothing in users' texts, whose quotation marks are escaped in both, and which
// are in none of these attributes.
var ownAddress = regexp.MustCompile(`(?: (?:(?:data-[a-z-]*)?(?:href|src)|action|formaction|event|data-hx-(?:get|post))=|"href":)"` + Prefix + `/(?:static/)?`)

// outwardAll applies outward to every address in a response body.
func (v *Visit) outwardAll(b []byte) []byte {
	if !v.InPortal() {
		return b
	}
	return ownAddress.ReplaceAllFunc(b, func(found []byte) []byte {
		name, rest, _ := strings.Cut(string(found), Prefix)
		return []byte(name + v.outward(Prefix+rest))
	})
}

// portalView is the data that templates get about the portal.
type portalView struct {
	// Name is the platform's name, or a neutral one.
	Name string
	// Logo and Sheet are the addresses of the logo (empty if there is none) and of the brand's style
	// sheet.
	Logo, Sheet string
	// ReturnURL, if set, leads back to the platform. ReturnTo is the platform's name in that link.
	ReturnURL, ReturnTo string
	// Embedded reports whether pages have tabs in place of the header and the sidebar.
	Embedded bool
	// Framed reports whether the portal is in an iframe.
	Framed bool
	// Theme is the display setting that the link sets, or empty if the customer chooses.
	Theme string
}

// portalView returns nil outside the portal.
func (v *Visit) portalView() *portalView {
	if !v.InPortal() {
		return nil
	}
	l := v.look()
	p := &portalView{Name: cmp.Or(v.c.brand.Name, "Webhooks"), Sheet: brandSheetPath, Embedded: l.embedded, Framed: v.framed(), Theme: linkThemes[l.theme]}
	if v.c.brand.Logo != nil {
		p.Logo = logoPath
	}
	if u, err := url.Parse(v.Caller.Portal.ReturnURL); err == nil && u.Host != "" {
		p.ReturnURL, p.ReturnTo = v.Caller.Portal.ReturnURL, cmp.Or(v.c.brand.Name, u.Hostname())
	}
	return p
}
