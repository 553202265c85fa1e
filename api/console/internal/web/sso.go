package web

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

const (
	ssoPath = "/sign-in/oidc"
	// SignInCallback is the path to which the identity provider sends the browser back.
	SignInCallback = Prefix + ssoPath + "/callback"

	// cookieAttempt is followed by the state, so that tabs do not overwrite each other's sign-in.
	cookieAttempt = "blf_oidc_"
	// maxAttempts is how many unfinished sign-ins a browser keeps. Together they fit into the 8 KiB
	// that nginx allows a header.
	maxAttempts = 4
	// maxProviderText is how many bytes of the provider's error are shown.
	maxProviderText = 300
)

// SingleSignOn says how the sign-in page offers the identity provider. The zero value does not.
type SingleSignOn struct {
	// Origin is the console's public address, at which the provider knows it.
	Origin string
	// Only reports whether staff cannot sign in with a password.
	Only bool
}

func ssoScreens() []Screen {
	return []Screen{
		{Path: ssoPath, File: "signin.html", Title: "Sign in", Only: Operators, Public: true, Get: beginSSO},
		{Path: ssoPath + "/callback", File: "signin.html", Title: "Sign in", Only: Operators, Public: true, Get: finishSSO},
	}
}

// link is the address that begins a sign-in, or "". It is at the public origin, because only cookies
// of that one reach the callback. It is no form, because the policy form-action would block the redirect.
func (s SingleSignOn) link(next string) string {
	if s.Origin == "" {
		return ""
	}
	return s.Origin + Prefix + ssoPath + "?next=" + url.QueryEscape(next)
}

// beginSSO sends the browser to the identity provider.
func beginSSO(v *Visit) (*Answer, error) {
	next := LocalPath(v.Query("next"))
	if len(url.QueryEscape(next)) > client.MaxSignInNext { // escaped, it must still fit into a cookie
		next = LocalPath("")
	}
	a, err := v.API.BeginSignIn(v.Ctx(), next)
	if err != nil {
		return v.ssoFailed(next, err)
	}
	open := slices.DeleteFunc(v.Request.Cookies(), func(c *http.Cookie) bool { return !strings.HasPrefix(c.Name, cookieAttempt) })
	for _, c := range open[:max(len(open)-maxAttempts+1, 0)] { // browsers send the oldest first
		v.cookieAt(Prefix+ssoPath, c.Name, "", 0)
	}
	v.cookieAt(Prefix+ssoPath, cookieAttempt+a.State, a.Attempt.Reveal(), client.MaxSignInTime)
	return v.Redirect(a.URL), nil
}

// finishSSO takes the provider's response, but only in the browser that has asked for it.
func finishSSO(v *Visit) (*Answer, error) {
	attempt, err := v.Request.Cookie(cookieAttempt + v.Query("state"))
	if err != nil {
		if who, err := v.API.Session(v.Ctx()); !v.session.zero() && err == nil && who.Portal.LinkID == "" { // the back button
			return v.Redirect(LocalPath("")), nil
		}
		return v.ssoFailed("", model.Errorf(model.CodeUnauthorized, "this sign-in has expired, or was begun in another browser: sign in again"))
	}
	v.cookieAt(Prefix+ssoPath, attempt.Name, "", 0)
	if code := v.Query("error"); code != "" {
		said := model.Shorten(strings.TrimSuffix(code+": "+v.Query("error_description"), ": "), maxProviderText)
		return v.ssoFailed("", model.Errorf(model.CodeForbidden, "the identity provider refused the sign-in (%s)", said))
	}
	token, next, err := v.API.FinishSignIn(v.Ctx(), model.NewSecret(attempt.Value), v.Query("state"), v.Query("code"))
	if err != nil {
		return v.ssoFailed("", err)
	}
	v.cookie(cookieSession, session{scheme: "IBSSO", token: token}.value(), sessionAge)
	return v.Redirect(LocalPath(next)), nil
}

// ssoFailed shows the sign-in page with the reason, so that the other ways in are at hand.
func (v *Visit) ssoFailed(next string, err error) (*Answer, error) {
	code := model.CodeOf(err)
	if code == model.CodeInternal || StatusOf(code) == 0 {
		return nil, err
	}
	view := v.signInView(NewForm(), next)
	view.Form.Problem = format.Sentence(err.Error())
	return v.Show(view).With(StatusOf(code)), nil
}
