package web

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/forwarded"
)

// Prefix is the path below which operators open the console.
const Prefix = "/console"

// MaxForm is the default size limit of a form's body, in bytes. A certificate with its chain fits
// twice.
const MaxForm = 1 << 20

// MaxEventsForm is the size limit of a form that can list every event type of a channel, with the
// longest names, escaped.
const MaxEventsForm = 4 << 20

// Options configure a [Server]. All but TrustedProxies, Version, Brand, Drill and SingleSignOn are required.
type Options struct {
	// Pages are the screens to serve, and their templates.
	Pages *Pages
	// API is the node's public API. Screens call it in process.
	API    http.Handler
	Logger hclog.Logger
	Now    func() time.Time
	// Version is shown in the footer.
	Version string
	// TrustedProxies may name the browser's address and origin in X-Forwarded headers.
	TrustedProxies forwarded.Proxies
	// Brand is the portal's appearance.
	Brand Brand
	// Drill reports whether the cluster was restored for practice.
	Drill func() bool
	// SingleSignOn is how the sign-in page offers the identity provider.
	SingleSignOn SingleSignOn
}

// Server serves screens below [Prefix] and [PortalPrefix]. It is safe for concurrent use and
// starts no goroutines of its own.
type Server struct {
	api     http.Handler
	log     hclog.Logger
	now     func() time.Time
	version string
	proxies forwarded.Proxies
	brand   Brand
	drill   func() bool
	sso     SingleSignOn
	pages   *Pages
	mux     *http.ServeMux
	origin  *http.CrossOriginProtection
	probe   probe
	fleet   fleet
}

// NewServer returns a Server. It fails if a screen is incomplete or the brand's colour is invalid.
func NewServer(o Options) (*Server, error) {
	c := &Server{
		api: o.API, log: o.Logger, now: o.Now, version: o.Version, proxies: o.TrustedProxies, pages: o.Pages,
		mux: http.NewServeMux(), origin: http.NewCrossOriginProtection(), brand: o.Brand, drill: o.Drill, sso: o.SingleSignOn,
	}
	return c, c.register()
}

// register adds the routes of all screens to the mux.
func (c *Server) register() error {
	seen := map[string]bool{}
	for i := range c.pages.screens {
		s := &c.pages.screens[i]
		switch {
		case !strings.HasPrefix(s.Path, "/") || s.Get == nil && s.Post == nil:
			return fmt.Errorf("console: screen %q is not complete", s.Path)
		case s.File != "" && c.pages.byFile[s.File] == nil:
			return fmt.Errorf("console: screen %s has no template %s", s.Path, s.File)
		case seen[s.Path]:
			return fmt.Errorf("console: screen %s is there twice", s.Path)
		}
		seen[s.Path] = true
		for _, pattern := range s.Patterns() {
			if s.Get != nil {
				c.mux.HandleFunc("GET "+pattern, c.handler(s, s.Get))
			}
			if s.Post != nil {
				c.mux.HandleFunc("POST "+pattern, c.handler(s, s.Post))
			}
		}
	}
	c.mux.Handle("GET "+Prefix, http.RedirectHandler(Prefix+"/", http.StatusSeeOther))
	c.mux.Handle("GET "+Prefix+"/static/", http.StripPrefix(Prefix+"/static/", c.pages.assets))
	c.mux.HandleFunc(Prefix+"/", c.handler(&Screen{Path: "/", Public: true}, notFound))
	return c.registerPortal()
}

// ServeHTTP answers every request at Prefix, below it, and below PortalPrefix.
func (c *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	// INV console-nothing-inline: nothing inline runs, nothing comes from another host, and
	// no other page frames this one.
	h.Set("Content-Security-Policy", "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Permissions-Policy", "camera=(), geolocation=(), microphone=()")
	h.Set("Cache-Control", "no-store")
	// INV console-own-forms: a change comes from a page of the console itself: the
	// browser says so, and the form has the token of the session (see checkPost).
	// The origin is compared with the host that the browser used, which a proxy may have changed.
	asked := *r
	asked.Host = c.proxies.Client(r).Host
	if err := c.origin.Check(&asked); err != nil {
		http.Error(w, "This form was submitted from another site.", http.StatusForbidden)
		return
	}
	c.mux.ServeHTTP(w, r)
}
