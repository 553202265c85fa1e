package console

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// cookieDoor is set by the page of a link. That it comes back proves that the browser
	// would keep a session; its value says whether the page is in a frame.
	cookieDoor = "blf_door"
	inFrame    = "frame"
	inWindow   = "window"
	// doorAge is how long that page can wait for its click.
	doorAge = 12 * time.Hour

	doorFile = "portal_door.html"
)

func portalScreens() []screen {
	return []screen{
		{path: "/open", file: doorFile, title: "Your webhooks", only: customers, public: true, anytime: true, get: showDoor, post: openDoor},
		{path: "/accounts/{account}/portal-link", file: "portal_link.html", title: "Portal link", scope: model.ScopeAccountsManage, get: newPortalLink, post: createPortalLink},
	}
}

// doorView is the page that a customer sees without a session.
type doorView struct {
	State doorState
	// Token is that of the link, while it is of use.
	Token string
	// ReturnURL is known after a sign-out only.
	ReturnURL string
}

type doorState string

const (
	doorReady     doorState = "ready"
	doorBusy      doorState = "busy"
	doorNoCookies doorState = "no cookies"
	doorSpent     doorState = "spent"
	doorEnded     doorState = "ended"
)

func (v *visit) door(status int, view doorView) *answer {
	v.caller = client.Caller{} // so that the page has no menu
	return &answer{status: status, title: "Your webhooks", file: doorFile, view: view}
}

// showDoor asks for a click, unless this browser has used the link already.
//
// INV console-link-needs-click: no GET uses a portal link up, so previews and scanners leave it alone.
func showDoor(v *visit) (*answer, error) {
	if a := v.enter(v.session); a != nil {
		return a, nil
	}
	if v.query("token") == "" {
		return v.door(http.StatusForbidden, doorView{State: doorEnded}), nil
	}
	v.markDoor(doorAge)
	return v.door(http.StatusOK, doorView{State: doorReady, Token: v.query("token")}), nil
}

// openDoor exchanges the link for a session, if the browser can keep one.
func openDoor(v *visit) (*answer, error) {
	if a := v.enter(v.session); a != nil {
		return a, nil
	}
	secret := v.r.FormValue("token")
	if !strings.Contains(secret, v.link()) { // its session would be of no use at this address
		return v.door(http.StatusGone, doorView{State: doorSpent}), nil
	}
	if len(v.r.CookiesNamed(cookieDoor)) == 0 {
		return v.door(http.StatusOK, doorView{State: doorNoCookies, Token: secret}), nil
	}
	token, err := v.api.OpenPortalSession(v.ctx(), model.NewSecret(secret))
	switch code := model.CodeOf(err); {
	case code == model.CodeUnavailable || code == model.CodeUnknownOutcome:
		return v.door(http.StatusServiceUnavailable, doorView{State: doorBusy, Token: secret}), nil
	case err != nil && code != model.CodeUnauthorized:
		return nil, err
	}
	if a := v.enter(session{scheme: "IBSSO", token: token}); a != nil {
		return a, nil
	}
	return v.door(http.StatusGone, doorView{State: doorSpent}), nil
}

// enter gives the browser a session and leads to its first page; nil: s is no session of this link.
func (v *visit) enter(s session) *answer {
	if s.zero() {
		return nil
	}
	api, err := client.New(client.Options{BaseURLs: []string{nodeURL}, Token: s.token, Transport: v.direct})
	if err != nil {
		return nil
	}
	who, err := api.Session(v.ctx())
	if err != nil || who.Portal.LinkID != v.link() {
		return nil
	}
	left := who.TokenExpiresAt.Sub(v.c.now())
	v.cookie(cookieSession, s.value(), left)
	v.markDoor(left)
	switch id := who.Portal.ProfileID; {
	case id != "" && model.ScopeSubscriptionsRead.Allows(who.Scopes):
		return v.redirect(at("/endpoints/{}", id))
	case id != "" && model.ScopeEventsRead.Allows(who.Scopes):
		return v.redirect(address(at("/events"), url.Values{"profileId": {id}}))
	}
	return v.redirect(v.home(who.Scopes))
}

// home is the overview, and in the portal the first entry of the menu.
func (v *visit) home(scopes []model.Scope) string {
	if !v.inPortal() {
		return at("/")
	}
	return v.c.menu(scopes, "", true)[0].Items[0].Href // the catalogue needs no scope
}

func (v *visit) markDoor(age time.Duration) {
	where := inWindow
	if v.framed() {
		where = inFrame
	}
	v.cookie(cookieDoor, where, age)
}

// framed reports whether the portal is in an iframe. Requests of scripts do not say so themselves.
func (v *visit) framed() bool {
	c, err := v.r.Cookie(cookieDoor)
	return v.r.Header.Get("Sec-Fetch-Dest") == "iframe" || err == nil && c.Value == inFrame
}

// portalCookie binds a cookie to its link, and in a frame to the site around it too: browsers that
// block third-party cookies keep partitioned ones.
func (v *visit) portalCookie(c *http.Cookie) { //nolint:gosec // SameSite=None only together with Partitioned
	c.Path = v.outward(Prefix + "/")
	if c.Name == cookieTheme || c.Name == cookieClock {
		c.Path = PortalPrefix // the next link finds them too
	}
	if v.framed() {
		c.SameSite, c.Secure, c.Partitioned = http.SameSiteNoneMode, true, true
	}
}
