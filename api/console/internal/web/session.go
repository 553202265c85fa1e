package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// The cookies. All of them go to the console only.
const (
	cookieSession = "blf_console" // scheme and token of the API
	cookieFlash   = "blf_flash"   // one message for the next page
	cookieTheme   = "blf_theme"   // auto, light or dark
	cookieClock   = "blf_clock"   // utc, local or relative
)

// prefsAge is how long a browser keeps what was chosen.
const prefsAge = 365 * 24 * time.Hour

// session is who is signed in. The cookie has a token of the API, never a key
// or a password, and it ends with the token.
type session struct {
	scheme string // Bearer or IBSSO
	token  model.Secret
	// seed is what the tokens of forms are derived from, so that a renewal does
	// not spoil a form that is open; empty: the token.
	seed string
}

func (s session) zero() bool { return s.token.IsZero() }

// csrf derives the token of the session's forms: who does not have the cookie
// cannot know it, and it says nothing about the cookie.
func (s session) csrf() string { return s.mac("csrf") }

func (s session) mac(what string) string {
	m := hmac.New(sha256.New, []byte(s.root()))
	m.Write([]byte("belfry console " + what))
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// root is the seed, or what becomes it. It opens nothing.
func (s session) root() string {
	if s.seed != "" {
		return s.seed
	}
	sum := sha256.Sum256([]byte("belfry console seed " + s.token.Reveal()))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// value is what the cookie holds.
func (s session) value() string {
	if s.seed == "" {
		return s.scheme + ":" + s.token.Reveal()
	}
	return s.scheme + ":" + s.token.Reveal() + ":" + s.seed
}

func sessionOf(r *http.Request) session {
	c, err := r.Cookie(cookieSession)
	if err != nil {
		return session{}
	}
	scheme, rest, ok := strings.Cut(c.Value, ":")
	token, seed, _ := strings.Cut(rest, ":")
	if !ok || token == "" || scheme != "Bearer" && scheme != "IBSSO" {
		return session{}
	}
	return session{scheme: scheme, token: model.NewSecret(token), seed: seed}
}

// SessionKey derives a key for one purpose from the session. It survives a renewal.
func (v *Visit) SessionKey(purpose string) [sha256.Size]byte {
	return sha256.Sum256([]byte(v.session.mac(purpose)))
}

// renewBefore is how long before its end a token is renewed.
const renewBefore = 30 * time.Minute

// renew keeps who is at work signed in, as long as the API renews the token:
// with a page that they open or a form that they send, and not with what a page
// does by itself. An error is no harm, since the token goes on.
func (v *Visit) renew() {
	left := v.Caller.TokenExpiresAt.Sub(v.Now())
	if v.Caller.TokenExpiresAt.IsZero() || left > renewBefore || !v.Caller.SessionEndsAt.After(v.Caller.TokenExpiresAt) || v.Request.Header.Get("HX-Request") != "" || !v.screen.IsPage() {
		return
	}
	t, err := v.API.RenewSession(v.Ctx())
	if err != nil {
		v.c.log.Debug("cannot renew a session", "error", err)
		return
	}
	v.session.seed = v.session.root()
	v.session.token = t.Token
	v.Caller.TokenExpiresAt = t.TokenExpiresAt
	v.cookie(cookieSession, v.session.value(), t.TokenExpiresAt.Sub(v.Now()))
}

func (v *Visit) cookie(name, value string, age time.Duration) {
	c := &http.Cookie{ //nolint:gosec // Secure wherever the browser speaks TLS
		Name: name, Value: value, Path: Prefix, MaxAge: int(age / time.Second), HttpOnly: true, Secure: v.from.HTTPS, SameSite: http.SameSiteLaxMode,
	}
	if age <= 0 {
		c.MaxAge = -1
	}
	if v.InPortal() {
		v.portalCookie(c)
	}
	http.SetCookie(v.w, c)
}

func sessionScreens() []Screen {
	return []Screen{
		{Path: "/sign-in", File: "signin.html", Title: "Sign in", Only: Operators, Public: true, Anytime: true, Get: showSignIn, Post: signIn},
		{Path: "/sign-out", Anytime: true, Post: signOut},
		{Path: "/settings", File: "settings.html", Title: "Display settings", Anytime: true, Get: showSettings, Post: saveSettings},
	}
}

// signInView is the form with the two ways in.
type signInView struct {
	Form *Form
	// Next is where to go afterwards.
	Next string
	// ByKey says which of the two forms was tried.
	ByKey bool
	// Unconfirmed: the visitor has signed out, which not all nodes know yet.
	Unconfirmed bool
}

func showSignIn(v *Visit) (*Answer, error) {
	if !v.session.zero() {
		if who, err := v.API.Session(v.Ctx()); err == nil && who.Portal.LinkID == "" {
			return v.Redirect(LocalPath(v.Query("next"))), nil
		}
	}
	return v.Show(signInView{Form: v.BlankForm(), Next: LocalPath(v.Query("next")), ByKey: true, Unconfirmed: v.Query(unconfirmed) != ""}), nil
}

// signIn exchanges what was typed for a token of the API.
func signIn(v *Visit) (*Answer, error) {
	f := v.Form()
	view := signInView{Form: f, Next: LocalPath(f.Value("next")), ByKey: f.Value("way") != "password"}
	s, age, err := exchange(v, f, view.ByKey)
	f.Forget("key", "password")
	if err != nil {
		switch model.CodeOf(err) { //nolint:exhaustive // the others are not about what was typed
		case model.CodeUnauthorized, model.CodeInvalid, model.CodeLimit, model.CodeForbidden:
			f.Problem = "Invalid or expired credentials."
			if model.CodeOf(err) == model.CodeLimit {
				f.Problem = "Too many failed sign-in attempts. Wait a few minutes, then try again."
			}
			return v.Show(view).With(http.StatusUnprocessableEntity), nil
		}
		return nil, err
	}
	v.cookie(cookieSession, s.value(), age)
	return v.Redirect(view.Next), nil
}

// sessionAge is how long the cookie of a user's session is kept; the token in
// it may end before.
const sessionAge = time.Hour

func exchange(v *Visit, f *Form, byKey bool) (session, time.Duration, error) {
	if !byKey {
		token, err := v.API.OpenSession(v.Ctx(), f.Value("username"), f.Value("password"))
		return session{scheme: "IBSSO", token: token}, sessionAge, err
	}
	key := model.NewSecret(strings.TrimSpace(f.Value("key")))
	if key.IsZero() {
		return session{}, 0, model.Errorf(model.CodeUnauthorized, "no key")
	}
	c, err := client.New(client.Options{BaseURLs: []string{nodeURL}, Key: key, Transport: v.direct})
	if err != nil {
		return session{}, 0, model.Errorf(model.CodeUnauthorized, "%v", err)
	}
	who, err := c.Session(v.Ctx())
	if err != nil {
		return session{}, 0, err
	}
	t, err := c.IssueToken(v.Ctx(), who.KeyID, key)
	return session{scheme: "Bearer", token: t.AccessToken}, t.ExpiresIn, err
}

// unconfirmed is the parameter of the sign-in page that says so.
const unconfirmed = "unconfirmed"

// signOut ends the token on every node. Without a quorum only this node and the
// browser forget it at once, and the page says so.
func signOut(v *Visit) (*Answer, error) {
	err := v.API.EndSession(v.Ctx(), v.session.scheme, v.session.token)
	v.cookie(cookieSession, "", 0)
	to := Prefix + "/sign-in"
	if err != nil && model.CodeOf(err) != model.CodeUnauthorized {
		v.c.log.Warn("a sign-out is not confirmed by the cluster", "error", err)
		to += "?" + unconfirmed + "=true"
	}
	if v.InPortal() {
		return doorPage(v, http.StatusOK, doorView{State: doorEnded, ReturnURL: v.Caller.Portal.ReturnURL}), nil
	}
	return v.Redirect(to), nil
}

// LocalPath keeps a redirect within the console.
//
// INV console-no-redirect-out: no redirect leaves the console.
func LocalPath(next string) string {
	if !strings.HasPrefix(next, Prefix+"/") || strings.HasPrefix(next, Prefix+"/sign-in") || strings.ContainsFunc(next, func(r rune) bool { return r < ' ' || r == '\\' || r == 0x7f }) {
		return Prefix + "/"
	}
	return next
}

// settingsView shows what a browser remembers.
type settingsView struct {
	Form   *Form
	Themes []Option
	Clocks []Option
}

var (
	themes = []Option{{"auto", "System default"}, {"light", "Light"}, {"dark", "Dark"}}
	clocks = []Option{{"utc", "UTC"}, {"local", "Local time"}, {"relative", "Relative"}}
)

func showSettings(v *Visit) (*Answer, error) {
	f := v.BlankForm()
	f.Set("theme", v.pref(cookieTheme, themes))
	f.Set("clock", v.pref(cookieClock, clocks))
	f.Set("back", v.Query("back"))
	return v.Show(settingsView{f, themes, clocks}), nil
}

func saveSettings(v *Visit) (*Answer, error) {
	f := v.Form()
	for name, known := range map[string][]Option{"theme": themes, "clock": clocks} {
		if value := f.Value(name); HasOption(known, value) {
			v.cookie("blf_"+name, value, prefsAge)
		}
	}
	return v.Redirect(LocalPath(f.Value("back"))), nil
}

// pref is what the browser chose, or the first of the known values.
func (v *Visit) pref(cookie string, known []Option) string {
	if c, err := v.Request.Cookie(cookie); err == nil && HasOption(known, c.Value) {
		return c.Value
	}
	return known[0].Value
}
