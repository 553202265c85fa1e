// Package console serves a node's web console at [Prefix], and the customer portal at
// [PortalPrefix]. [New] returns the handler for both.
//
// Pages are rendered on the server. They call the public API in process, with the credentials of
// the signed-in user, so its scopes, limits and audit log apply to them. The console stores nothing.
// DESIGN.md describes its packages and how to add a screen.
package console

import (
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/forwarded"
)

// Prefix is the path below which operators open the console.
const Prefix = web.Prefix

// SignInCallback is the path to which an identity provider sends the browser back.
const SignInCallback = web.SignInCallback

// SingleSignOn says how the sign-in page offers the API's identity provider. The zero value does not.
type SingleSignOn struct {
	// Origin is the console's public address, such as https://belfry.example.com.
	Origin string
	// Only reports whether the API refuses the passwords of staff.
	Only bool
}

// Options configure a [Console]. Only API is required.
type Options struct {
	// API is the node's public API. Pages call it in process.
	API http.Handler
	// Logger gets the errors that pages do not show. Nil discards them.
	Logger hclog.Logger
	// Now returns the current time. Nil means [time.Now].
	Now func() time.Time
	// Version is shown in the footer.
	Version string
	// TrustedProxies must be the same as in the API's options.
	TrustedProxies forwarded.Proxies
	// Portal is the appearance of the pages below [PortalPrefix].
	Portal Portal
	// Drill reports whether the cluster was restored for practice, which every page then says. It may be nil.
	Drill func() bool
	// SingleSignOn must fit the API's options.
	SingleSignOn SingleSignOn
}

// Console serves the pages. It is safe for concurrent use and starts no goroutines of its own.
type Console struct {
	server *web.Server
}

// New returns a Console. It fails if API is nil or the portal's colour is invalid.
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
	pages, err := areas.Pages()
	if err != nil {
		return nil, err
	}
	p := o.Portal
	server, err := web.NewServer(web.Options{
		Pages: pages, API: o.API, Logger: o.Logger.Named("console"), Now: o.Now, Version: o.Version, TrustedProxies: o.TrustedProxies, Drill: o.Drill,
		SingleSignOn: web.SingleSignOn(o.SingleSignOn),
		Brand:        web.Brand{Name: p.Name, Color: p.Color, Logo: p.Logo.data, LogoType: p.Logo.contentType, FrameOrigins: p.FrameOrigins},
	})
	return &Console{server}, err
}

// ServeHTTP serves requests for Prefix, below it, and below PortalPrefix.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) { c.server.ServeHTTP(w, r) }
