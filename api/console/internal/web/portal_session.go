package web

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// cookieDoor is set by the door, the page that a portal link opens. If it comes back, the browser
	// would keep a session too. Its value says whether the page is in a frame.
	cookieDoor = "blf_door"
	inFrame    = "frame"
	inWindow   = "window"
	// doorAge is how long the door can wait for its click, and how long it keeps an ended session's look.
	doorAge = 12 * time.Hour

	// cookieReturn keeps the link's return address for the door, which has no session to ask. The
	// address is never taken from a URL, where anyone could send a customer elsewhere.
	cookieReturn = "blf_return"
	// unsaved is the query parameter that tells the door of a form which came too late.
	unsaved = "unsaved"

	doorFile = "portal_door.html"
)

func portalScreens() []Screen {
	return []Screen{
		{Path: "/open", File: doorFile, Title: "Your webhooks", Only: Customers, Public: true, Anytime: true, Get: showDoor, Post: openDoor},
	}
}

// doorView is the page that a customer sees without a session.
type doorView struct {
	State doorState
	// Token is the link's token. It is set only while the link can still be used.
	Token string
	// ReturnURL is the return address of the link, if it has one and this browser has opened it.
	ReturnURL string
	// Unsaved reports whether a form was sent after the session's end.
	Unsaved bool
	// Tells reports whether a script tells the page around the frame that the session has ended.
	Tells bool
	// Action is where the form is sent, and Link the link's own address. Both keep its look.
	Action, Link string
	// Opens reports whether the page may be in a frame, where a script sends its form. Framed reports
	// whether the browser has said that it is.
	Opens, Framed bool
}

type doorState string

const (
	doorReady     doorState = "ready"
	doorBusy      doorState = "busy"
	doorNoCookies doorState = "no cookies"
	doorSpent     doorState = "spent"
	doorEnded     doorState = "ended"
)

func (v *Visit) doorPage(status int, view doorView) *Answer {
	q := v.look().query()
	view.Action = Address(At("/open"), q)
	q.Set("token", view.Token)
	view.Link = Address(At("/open"), q)
	if view.Token != "" {
		v.revisit = view.Link
	}
	view.Opens, view.Framed = view.State == doorReady && len(v.c.brand.FrameOrigins) > 0, v.framed()
	view.Tells = view.Tells && view.Framed
	view.ReturnURL = cmp.Or(v.Caller.Portal.ReturnURL, v.keptReturnURL())
	v.Caller = client.Caller{} // so that the page has no menu
	return &Answer{Status: status, title: "Your webhooks", File: doorFile, View: view}
}

// showDoor shows the form that uses the link, unless this browser has used it already.
//
// INV console-link-needs-click: no GET uses a portal link up, so previews and scanners leave it alone.
// Only js/door.js, in a frame, sends the form without a click.
func showDoor(v *Visit) (*Answer, error) {
	if a := v.enter(v.session); a != nil {
		return a, nil
	}
	if v.Query("token") == "" {
		lost := v.Query(unsaved) != "" // the customer reads that before the frame is replaced
		return v.doorPage(http.StatusForbidden, doorView{State: doorEnded, Unsaved: lost, Tells: !lost}), nil
	}
	v.markDoor(doorAge)
	return v.doorPage(http.StatusOK, doorView{State: doorReady, Token: v.Query("token")}), nil
}

// openDoor exchanges the link for a session, if the browser can keep one.
func openDoor(v *Visit) (*Answer, error) {
	if a := v.enter(v.session); a != nil {
		return a, nil
	}
	secret := v.Request.FormValue("token")
	if !strings.Contains(secret, v.link()) { // its session would be of no use at this address
		return v.doorPage(http.StatusGone, doorView{State: doorSpent}), nil
	}
	if len(v.Request.CookiesNamed(cookieDoor)) == 0 {
		return v.doorPage(http.StatusOK, doorView{State: doorNoCookies, Token: secret}), nil
	}
	token, err := v.API.OpenPortalSession(v.Ctx(), model.NewSecret(secret))
	switch code := model.CodeOf(err); {
	case code == model.CodeUnavailable || code == model.CodeUnknownOutcome:
		return v.doorPage(http.StatusServiceUnavailable, doorView{State: doorBusy, Token: secret}), nil
	case err != nil && code != model.CodeUnauthorized:
		return nil, err
	}
	if a := v.enter(session{scheme: "IBSSO", token: token}); a != nil {
		return a, nil
	}
	return v.doorPage(http.StatusGone, doorView{State: doorSpent}), nil
}

// enter stores s in the browser and returns a redirect to the first page. It returns nil if s is not a
// session of this link.
func (v *Visit) enter(s session) *Answer {
	if s.zero() {
		return nil
	}
	api, err := client.New(client.Options{BaseURLs: []string{nodeURL}, Token: s.token, Transport: v.direct, AnyServer: true})
	if err != nil {
		return nil
	}
	who, err := api.Session(v.Ctx())
	if err != nil || who.Portal.LinkID != v.link() {
		return nil
	}
	left := who.TokenExpiresAt.Sub(v.Now())
	v.cookie(cookieSession, s.value(), left)
	v.markDoor(left)
	if l := (look{who.Portal.Embedded, who.Portal.Theme}); l != (look{}) {
		v.cookie(cookieLook, l.query().Encode(), left+doorAge)
	}
	if to := who.Portal.ReturnURL; to != "" {
		v.cookie(cookieReturn, base64.RawURLEncoding.EncodeToString([]byte(to)), left+doorAge)
	}
	switch id := who.Portal.ProfileID; {
	case id != "" && model.ScopeSubscriptionsRead.Allows(who.Scopes):
		return v.Redirect(At("/endpoints/{}", id))
	case id != "" && model.ScopeEventsRead.Allows(who.Scopes):
		return v.Redirect(Address(At("/events"), url.Values{"profileId": {id}}))
	}
	return v.Redirect(v.home(who.Scopes))
}

func (v *Visit) keptReturnURL() string {
	c, err := v.Request.Cookie(cookieReturn)
	if err != nil {
		return ""
	}
	to, _ := base64.RawURLEncoding.DecodeString(c.Value) // only this browser's user can have changed it
	return string(to)
}

// toDoor returns the redirect of a request whose session has ended.
func (v *Visit) toDoor() *Answer {
	if v.Request.Method == http.MethodPost && !v.screen.Anytime {
		return v.Redirect(At("/open?" + unsaved + "=true"))
	}
	return v.Redirect(At("/open"))
}

// home returns the address of the overview, or in the portal that of the first menu entry.
func (v *Visit) home(scopes []model.Scope) string {
	if !v.InPortal() {
		return At("/")
	}
	return v.c.menu(scopes, "", true)[0].Items[0].Href // the catalogue needs no scope
}

func (v *Visit) markDoor(age time.Duration) {
	where := inWindow
	if v.framed() {
		where = inFrame
	}
	v.cookie(cookieDoor, where, age)
}

// framed reports whether the portal is in an iframe. Requests from scripts do not say so, so it also
// consults cookieDoor.
func (v *Visit) framed() bool {
	c, err := v.Request.Cookie(cookieDoor)
	return v.Request.Header.Get("Sec-Fetch-Dest") == "iframe" || err == nil && c.Value == inFrame
}

// portalCookie binds a cookie to its link, and in a frame to the site around it too: browsers that
// block third-party cookies keep partitioned ones.
func (v *Visit) portalCookie(c *http.Cookie) { //nolint:gosec // SameSite=None only together with Partitioned
	c.Path = v.outward(Prefix + "/")
	if c.Name == cookieTheme || c.Name == cookieClock {
		c.Path = PortalPrefix // the next link finds them too
	}
	if v.framed() {
		c.SameSite, c.Secure, c.Partitioned = http.SameSiteNoneMode, true, true
	}
}
