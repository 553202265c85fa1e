// Package console is the web interface of a node, at /console/: pages made on
// the server, some custom elements, no build step.
//
// It is a client of the public API like any other: a page calls the API in
// process, as the one who signed in, and has no way around its scopes, limits
// and audit. It keeps no state. See DESIGN.md for its decisions and for how to
// add a screen.
package console

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/forwarded"
)

// Prefix is where the console lives. Requests at it and below are for the
// Console, as are those below PortalPrefix.
const Prefix = "/console"

// maxForm bounds the body of a form, in bytes: a certificate with its chain
// fits, twice.
const maxForm = 1 << 20

// maxEventsForm bounds a form that can name every event of a channel, with the longest names, escaped.
const maxEventsForm = 4 << 20

// Options of New. API must be set.
type Options struct {
	// API answers the public API of this node; requests are made to it directly.
	API     http.Handler
	Logger  hclog.Logger     // nil: none
	Now     func() time.Time // nil: time.Now
	Version string           // shown in the footer
	// TrustedProxies are those of the API's Options.
	TrustedProxies forwarded.Proxies
	// Portal is how the console appears below PortalPrefix.
	Portal Portal
}

// Console serves the pages. It is safe for concurrent use and has no
// goroutines of its own.
type Console struct {
	api     http.Handler
	log     hclog.Logger
	now     func() time.Time
	version string
	proxies forwarded.Proxies
	portal  Portal
	screens []screen
	pages   *templates
	assets  *assets
	mux     *http.ServeMux
	origin  *http.CrossOriginProtection
	probe   probe
	fleet   fleet
}

// New makes a Console. It fails when a template or a screen is not complete.
func New(o Options) (*Console, error) {
	if o.API == nil {
		return nil, errors.New("console: Options needs API")
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	c := &Console{
		api: o.API, log: o.Logger.Named("console"), now: o.Now, version: o.Version, proxies: o.TrustedProxies, screens: screens(),
		mux: http.NewServeMux(), origin: http.NewCrossOriginProtection(), portal: o.Portal,
	}
	var err error
	if c.assets, err = loadAssets(); err != nil {
		return nil, err
	}
	if c.pages, err = loadTemplates(); err != nil {
		return nil, err
	}
	return c, c.register()
}

// register gives the screens to the mux.
func (c *Console) register() error {
	seen := map[string]bool{}
	for i := range c.screens {
		s := &c.screens[i]
		switch {
		case !strings.HasPrefix(s.path, "/") || s.get == nil && s.post == nil:
			return fmt.Errorf("console: screen %q is not complete", s.path)
		case s.file != "" && c.pages.byFile[s.file] == nil:
			return fmt.Errorf("console: screen %s has no template %s", s.path, s.file)
		case seen[s.path]:
			return fmt.Errorf("console: screen %s is there twice", s.path)
		}
		seen[s.path] = true
		pattern := Prefix + s.path
		if strings.HasSuffix(pattern, "/") {
			pattern += "{$}"
		}
		if s.get != nil {
			c.mux.HandleFunc("GET "+pattern, c.handler(s, s.get))
		}
		if s.post != nil {
			c.mux.HandleFunc("POST "+pattern, c.handler(s, s.post))
		}
	}
	c.mux.Handle("GET "+Prefix, http.RedirectHandler(Prefix+"/", http.StatusSeeOther))
	c.mux.Handle("GET "+Prefix+"/static/", http.StripPrefix(Prefix+"/static/", c.assets))
	c.mux.HandleFunc(Prefix+"/", c.handler(&screen{path: "/", public: true}, notFound))
	return c.registerPortal()
}

// ServeHTTP answers every request at Prefix, below it, and below PortalPrefix.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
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
	// browser says so, and the form has the token of the session (csrf.go).
	// It is compared with the host that the browser knows.
	asked := *r
	asked.Host = c.proxies.Client(r).Host
	if err := c.origin.Check(&asked); err != nil {
		http.Error(w, "This form was submitted from another site.", http.StatusForbidden)
		return
	}
	c.mux.ServeHTTP(w, r)
}
