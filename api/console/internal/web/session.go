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
	cookieClock   = "blf_clock"   // local, utc or relative
)

// prefsAge is how long a browser keeps the display settings.
const prefsAge = 365 * 24 * time.Hour

// session is the content of the session cookie. It holds an API token, never a key or a password, and
// expires with the token.
type session struct {
	scheme string // Bearer or IBSSO
	token  model.Secret
	// seed is the value from which form tokens are derived, so that a renewal does not invalidate open
	// forms. If it is empty, it is derived from token.
	seed string
}

func (s session) zero() bool { return s.token.IsZero() }

// csrf returns the session's form token. It cannot be computed without the cookie, and reveals nothing
// about it.
func (s session) csrf() string { return s.mac("csrf") }

func (s session) mac(what string) string {
	m := hmac.New(sha256.New, []byte(s.root()))
	m.Write([]byte("belfry console " + what))
	return base64.RawURLEncoding.EncodeToString(m.Sum(nil))
}

// root returns the seed, deriving it from the token if there is none yet. The seed is not a
// credential.
func (s session) root() string {
	if s.seed != "" {
		return s.seed
	}
	sum := sha256.Sum256([]byte("belfry console seed " + s.token.Reveal()))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// value returns the cookie's value.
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

// renew extends the session of an active user, for as long as the API renews the token. Opening a page
// or sending a form counts as activity; background requests do not. An error is harmless, because the
// current token stays valid.
func (v *Visit) renew() {
	left := v.Caller.TokenExpiresAt.Sub(v.Now())
	if v.Caller.TokenExpiresAt.IsZero() || left > renewBefore || !v.Caller.SessionEndsAt.After(v.Caller.TokenExpiresAt) || !v.OpensPage() {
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

func (v *Visit) cookie(name, value string, age time.Duration) { v.cookieAt(Prefix, name, value, age) }

func (v *Visit) cookieAt(path, name, value string, age time.Duration) {
	c := &http.Cookie{ //nolint:gosec // Secure wherever the browser speaks TLS
		Name: name, Value: value, Path: path, MaxAge: int(age / time.Second), HttpOnly: true, Secure: v.from.HTTPS, SameSite: http.SameSiteLaxMode,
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

// signInView is the view of the sign-in page, which has one form for a key and one for a password.
type signInView struct {
	Form *Form
	// Next is where to go afterwards.
	Next string
	// ByKey says which of the two forms was tried.
	ByKey bool
	// Unconfirmed reports whether the visitor has signed out without all nodes knowing it yet.
	Unconfirmed bool
	// SSO is the link to the identity provider, if there is one. SSOOnly reports whether staff must use it.
	SSO     string
	SSOOnly bool
}

func (v *Visit) signInView(f *Form, next string) signInView {
	next = LocalPath(next)
	return signInView{Form: f, Next: next, ByKey: f.Value("way") != "password", SSO: v.c.sso.link(next), SSOOnly: v.c.sso.Only}
}

func showSignIn(v *Visit) (*Answer, error) {
	if !v.session.zero() {
		if who, err := v.API.Session(v.Ctx()); err == nil && who.Portal.LinkID == "" {
			return v.Redirect(LocalPath(v.Query("next"))), nil
		}
	}
	view := v.signInView(NewForm(), v.Query("next"))
	view.Unconfirmed = v.Query(unconfirmed) != ""
	return v.Show(view), nil
}

// signIn exchanges the submitted credentials for an API token.
func signIn(v *Visit) (*Answer, error) {
	f := v.Form()
	view := v.signInView(f, f.Value("next"))
	s, age, err := v.exchangeCredentials(f, view.ByKey)
	f.Forget("key", "password")
	if err != nil {
		switch model.CodeOf(err) { //nolint:exhaustive // the others are not about the input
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

// exchangeCredentials gets an API token for the key or the password in a sign-in form. It returns the
// session and the lifetime of its cookie.
func (v *Visit) exchangeCredentials(f *Form, byKey bool) (session, time.Duration, error) {
	if !byKey {
		token, err := v.API.OpenSession(v.Ctx(), f.Value("username"), f.Value("password"))
		return session{scheme: "IBSSO", token: token}, sessionAge, err
	}
	key := model.NewSecret(strings.TrimSpace(f.Value("key")))
	if key.IsZero() {
		return session{}, 0, model.Errorf(model.CodeUnauthorized, "no key")
	}
	c, err := client.New(client.Options{BaseURLs: []string{nodeURL}, Key: key, Transport: v.direct, AnyServer: true})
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

// unconfirmed is the query parameter that tells the sign-in page of an unconfirmed sign-out.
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
		return v.doorPage(http.StatusOK, doorView{State: doorEnded}), nil
	}
	return v.Redirect(to), nil
}

// LocalPath returns next if it is a safe redirect target within the console, and otherwise the
// overview's address.
//
// INV console-no-redirect-out: no redirect leaves the console, except to the identity provider.
func LocalPath(next string) string {
	if !strings.HasPrefix(next, Prefix+"/") || strings.HasPrefix(next, Prefix+"/sign-in") || strings.ContainsFunc(next, func(r rune) bool { return r < ' ' || r == '\\' || r == 0x7f }) {
		return Prefix + "/"
	}
	return next
}

// settingsView is the view of the display settings, which are stored in cookies.
type settingsView struct {
	Form   *Form
	Themes []Option
	Clocks []Option
}

var (
	themes = []Option{{"auto", "System default"}, {"light", "Light"}, {"dark", "Dark"}}
	clocks = []Option{{"local", "Local time"}, {"utc", "UTC"}, {"relative", "Relative"}}
)

func showSettings(v *Visit) (*Answer, error) {
	f := NewForm()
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

// pref returns the display setting in a cookie, or the first known value if the cookie has none of
// them.
func (v *Visit) pref(cookie string, known []Option) string {
	if c, err := v.Request.Cookie(cookie); err == nil && HasOption(known, c.Value) {
		return c.Value
	}
	return known[0].Value
}
