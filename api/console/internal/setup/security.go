package setup

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func securityScreens() []web.Screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	return []web.Screen{
		{Path: "/authentication", File: "securities.html", Title: "Authentication settings", Scope: read, Get: listSecurity},
		{Path: "/new-authentication", File: "security_form.html", Title: "New authentication setting", Scope: manage, Get: newSecurity, Post: createSecurity},
		{Path: "/authentication/{id}", File: "security.html", Title: "Authentication setting", Scope: read, Get: showSecurity},
		{Path: "/authentication/{id}/edit", File: "security_form.html", Title: "Edit authentication setting", Scope: manage, Get: editSecurity, Post: changeSecurity},
		{Path: "/authentication/{id}/rotate", File: "security_rotate.html", Title: "Rotate secret key", Scope: manage, Get: askRotate, Post: rotateSecurity},
		{Path: "/authentication/{id}/reveal", File: "security.html", Title: "Authentication setting", Scope: model.ScopeSecurityReveal, Post: revealSecurity},
		{Path: "/authentication/{id}/delete", File: "setup_delete.html", Title: "Delete", Scope: manage, Get: askDeleteSecurity, Post: deleteSecurity},
	}
}

type securitiesView struct {
	Pager  web.Pager
	Filter *web.Form
	Rows   []client.Security
}

func listSecurity(v *web.Visit) (*web.Answer, error) {
	f := v.Filters("q")
	view := securitiesView{Filter: f}
	p, err := v.API.SecuritySettings(v.Ctx(), client.SecurityFilter{Search: f.Text("q")}, v.SortedPage())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), "q")
	}
	view.Rows, view.Pager = p.Results, web.PagerOf(p)
	return v.Show(&view), nil
}

// securityView is the page of an authentication setting.
type securityView struct {
	client.Security
	YAML        string // as written in a configuration file
	Credentials []credential
	Users       []client.Profile
	UsersTotal  int
	UsersHref   string
	Picture     *picture
	// Revealed reports whether this response shows the secrets.
	Revealed, CanReveal, HMAC bool
	// Overlap is the time until which the previous key also signs webhook-signature, or nil if it does not.
	Overlap *time.Time
}

// credential is one field of an authentication setting.
type credential struct {
	Label, Value string
	Secret       bool
}

// credentialRows returns the fields of an authentication setting that have a value.
func credentialRows(s client.Security) []credential {
	c := credentialsOf(s)
	rows := []credential{
		{"Allowed hosts", strings.Join(s.Hosts, ", "), false},
		{"Username", c.Username, false},
		{"Password", c.Password, true},
		{"Secret key", c.SecretKey, true},
		{"Algorithm", c.Algorithm, false},
		{"Signature header", c.HeaderName, false},
		{"Encoding", c.Encoding, false},
		{"Previous secret key", c.PreviousSecretKey, true},
		{"Token URL", c.TokenURL, false},
		{"Grant type", c.GrantType, false},
		{"Client ID", c.ClientID, false},
		{"Client secret", c.ClientSecret, true},
		{"Scope", c.Scope, false},
		{"Resource", c.Resource, false},
		{"Audience", c.Audience, false},
		{"Client authentication", c.ClientAuthMethod, false},
		{"Refresh token", c.RefreshToken, true},
	}
	rows = slices.DeleteFunc(rows, func(r credential) bool { return r.Value == "" })
	for _, name := range web.SortedKeys(c.Parameters) {
		rows = append(rows, credential{"Parameter " + name, c.Parameters[name], false})
	}
	for _, name := range web.SortedKeys(c.Headers) {
		rows = append(rows, credential{"Header " + name, c.Headers[name], true})
	}
	return rows
}

// securityPage renders the page of the authentication setting s.
func securityPage(v *web.Visit, r *reading, s client.Security, revealed bool) (*web.Answer, error) {
	users, err := r.profilesWith(client.ProfileFilter{AuthID: s.AuthID})
	if err != nil {
		return nil, err
	}
	view := securityView{
		Security: s, YAML: v.YAML(configfile.Objects{Security: []client.Security{s}}), Credentials: credentialRows(s), Users: users.first(usersShown), UsersTotal: users.Total, UsersHref: usersList(v, "authId", s.AuthID), HMAC: s.Type == string(model.CredentialsHMAC),
		Revealed: revealed, CanReveal: v.Can(model.ScopeSecurityReveal), Picture: securityPicture(v, s.AuthID, users),
	}
	if until := credentialsOf(s).PreviousSecretKeyValidUntil; until != nil && until.After(v.Now()) {
		view.Overlap = until
	}
	return v.Show(view).Titled("%s", s.AuthID).Under("Authentication settings", web.At("/authentication")), nil
}

// securityPicture draws an authentication setting and the profiles that use it.
func securityPicture(v *web.Visit, id string, users beginning[client.Profile]) *picture {
	return pictureOfUsed(node{Kind: kindAuthentication, ID: id, Href: web.At("/authentication/{}", id)}, users, usersList(v, "authId", id))
}

func showSecurity(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	s, err := v.API.Security(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	return securityPage(v, r, s, false)
}

// revealSecurity shows the secrets in the response to this POST, and nowhere else. The API writes
// the audit record before it returns them.
func revealSecurity(v *web.Visit) (*web.Answer, error) {
	s, err := v.API.RevealSecurity(v.Ctx(), v.Param("id"))
	if err != nil {
		return nil, err
	}
	return securityPage(v, newReading(v), s, true)
}

// securityFormView is the page that creates or edits an authentication setting.
type securityFormView struct {
	Form   *web.Form
	Fields securityFields
	Cancel string
}

func securityForm(v *web.Visit, f *web.Form, edit bool) securityFormView {
	view := securityFormView{Form: f, Fields: securityFields{Form: f, Edit: edit}, Cancel: web.At("/authentication")}
	if edit {
		view.Cancel = web.At("/authentication/{}", v.Param("id"))
	}
	return view
}

func newSecurity(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	f.Set("type", string(model.CredentialsBasic))
	f.Set("credentials.algorithm", string(model.HMACSHA256))
	return v.Show(securityForm(v, f, false)).Under("Authentication settings", web.At("/authentication")), nil
}

// securityAgain shows the form again with its errors.
func securityAgain(v *web.Visit, f *web.Form, edit bool, err error) (*web.Answer, error) {
	forgetSecrets(f, "", edit)
	a, err := v.Invalid(securityForm(v, f, edit), f, cmp.Or[error](err, web.ErrNotSent), securityFieldNames("")...)
	return a.Under("Authentication settings", web.At("/authentication")), err
}

func createSecurity(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	proposeSecurity(v, f, "", "auth")
	s := securityOf(f, "")
	var err error
	if !f.Failed() {
		if s, err = v.API.CreateSecurity(v.Ctx(), s); err == nil {
			return v.Done(web.At("/authentication/{}", s.AuthID), "The authentication setting %s was created.", s.AuthID), nil
		}
	}
	return securityAgain(v, f, false, err)
}

func editSecurity(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	s, err := v.API.Security(client.KeepETag(v.Ctx(), &tag), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillSecurity(f, s)
	f.Set(web.FieldVersion, tag)
	view := securityForm(v, f, true)
	return v.Show(view).Titled("Edit %s", s.AuthID).Under("Authentication settings", web.At("/authentication")).Under(s.AuthID, view.Cancel), nil
}

func changeSecurity(v *web.Visit) (*web.Answer, error) {
	f, id := v.Form(), v.Param("id")
	u, err := editedSecurity(v, f, id)
	if err == nil && !f.Failed() {
		err = v.Save(f, func(ctx context.Context) error { return putSecurity(ctx, v, id, u) }, func(ctx context.Context, now *web.Form) error {
			s, err := v.API.Security(ctx, id, client.Read{})
			fillSecurity(now, s)
			return err
		})
		if err == nil {
			if u.Type == string(model.CredentialsOAuth) {
				return v.Done(web.At("/authentication/{}", id), "The authentication setting %s was saved. The next delivery gets a new access token.", id), nil
			}
			return v.Done(web.At("/authentication/{}", id), "The authentication setting %s was saved.", id), nil
		}
	}
	a, err := securityAgain(v, f, true, err)
	return a.Titled("Edit %s", id), err
}

// rotateView is the page that replaces the key of an HMAC setting.
type rotateView struct {
	Form *web.Form
	ID   string
	// Secret is the key that was generated for the caller. It is shown once.
	Secret string
	Done   bool
}

func rotatePage(v *web.Visit, f *web.Form) rotateView {
	return rotateView{Form: f, ID: v.Param("id")}
}

func rotateAnswer(v *web.Visit, a *web.Answer) *web.Answer {
	id := v.Param("id")
	return a.Titled("Rotate secret key for %s", id).Under("Authentication settings", web.At("/authentication")).Under(id, web.At("/authentication/{}", id))
}

func askRotate(v *web.Visit) (*web.Answer, error) {
	s, err := v.API.Security(v.Ctx(), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	if s.Type != string(model.CredentialsHMAC) {
		return nil, model.Errorf(model.CodeInvalid, "only HMAC keys can be rotated: edit the authentication setting instead")
	}
	return rotateAnswer(v, v.Show(rotatePage(v, web.NewForm()))), nil
}

// rotateSecurity replaces an HMAC key without an overlap, because the HMAC header has room for one signature.
func rotateSecurity(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view := rotatePage(v, f)
	u := securityChange{Type: string(model.CredentialsHMAC), Credentials: credentialsChange{SecretKey: f.Value("credentials.secretKey"), PreviousUntil: model.Null[time.Time]()}}
	if u.Credentials.SecretKey == "" {
		view.Secret = generateSecret()
		u.Credentials.SecretKey = view.Secret
	}
	f.Forget("credentials.secretKey")
	if err := putSecurity(v.Ctx(), v, view.ID, u); err != nil {
		view.Secret = ""
		a, err := v.Invalid(view, f, err, "credentials.secretKey")
		return rotateAnswer(v, a), err
	}
	if view.Secret == "" {
		return v.Done(web.At("/authentication/{}", view.ID), "The secret key of %s was rotated.", view.ID), nil
	}
	view.Done = true
	return rotateAnswer(v, v.Show(view)), nil
}

func askDeleteSecurity(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	s, err := v.API.Security(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	users, err := r.profilesWith(client.ProfileFilter{AuthID: s.AuthID})
	if err != nil {
		return nil, err
	}
	k := securityQuestion(s.AuthID)
	k.Effects = []string{"Its secrets are permanently deleted. This cannot be undone.", "It is not in use, so deliveries are not affected."}
	refuse(v, &k, users, usersList(v, "authId", s.AuthID), "authentication setting")
	return askDeletion(v, k, securityPicture(v, s.AuthID, users)), nil
}

// refuse turns k into a refusal that lists the profiles using the object, if there are any. all is
// the URL of their full list, if there is one.
func refuse(v *web.Visit, k *web.Confirmation, users beginning[client.Profile], all, kind string) {
	if users.Total == 0 {
		return
	}
	word := web.ProfileWord(v)
	k.Effects, k.Refused = nil, "This "+kind+" is used by "+format.Plural(users.Total, word, word+"s")+". Remove it from these "+word+"s first:"
	for _, p := range users.first(usersShown) {
		k.Referrers = append(k.Referrers, profileLink(v, p))
	}
	if n := users.Total - usersShown; n > 0 && all != "" {
		k.Referrers = append(k.Referrers, web.Link{Label: format.Number(n) + " more", Href: all})
	}
}

func securityQuestion(id string) web.Confirmation {
	return web.Confirmation{Question: "Delete authentication setting " + id + "?", Name: id, Verb: "Delete authentication setting", Cancel: web.At("/authentication/{}", id)}
}

func deleteSecurity(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	return confirmDeletion(v, securityQuestion(id), web.At("/authentication"), "The authentication setting "+id+" was deleted.", func() error { return v.API.DeleteSecurity(v.Ctx(), id) })
}
