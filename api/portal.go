package api

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/fsm/model"
)

const (
	portalLinksPath   = accountPath + "/portal-links"
	portalSessionPath = "/auth/1/portal-session"

	// How long a portal link lasts unless it says so, and at most, in seconds.
	defaultPortalSeconds = 60 * 60
	maxPortalSeconds     = 7 * 24 * 60 * 60
	maxReturnURL         = 2048 // characters

	// portalPrefix takes the place of keyPrefix in the token of a link, which is made like a key.
	portalPrefix = "blfp_"
)

// PortalLinks keeps the links by which customers enter the console of their account.
type PortalLinks interface {
	// PortalLink reads the local state. CodeNotFound: there is no such link; CodeUnauthorized:
	// it has expired, or ended with its account or its creator.
	PortalLink(id string, now time.Time) (model.PortalLink, error)
	// CreatePortalLink gives CodeConflict with the field "scopes" while a node does not know one of them.
	CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error
	// UsePortalLink succeeds once for a link in the whole cluster; then CodeNotFound.
	UsePortalLink(ctx context.Context, by model.Actor, account, id string) error
	RevokePortalLink(ctx context.Context, by model.Actor, account, id string) error
}

type (
	portalLinkIn struct {
		ExpiresInSeconds *int      `json:"expiresInSeconds"`
		Scopes           *[]string `json:"scopes"`
		ProfileID        string    `json:"profileId"`
		ReturnURL        string    `json:"returnUrl"`
		CreateAccount    bool      `json:"createAccount"`
		Embedded         bool      `json:"embedded"`
		Theme            string    `json:"theme"`
	}
	portalLinkOut struct {
		URL       string        `json:"url"`
		LinkID    string        `json:"linkId"`
		Scopes    []model.Scope `json:"scopes"`
		ExpiresAt time.Time     `json:"expiresAt"`
	}
	portalSessionIn struct {
		Token model.Secret `json:"token" api:"required"`
	}
)

// portalHandler serves portal links and opens their sessions.
type portalHandler struct {
	reader       ConfigReader
	writer       ConfigWriter
	links        PortalLinks
	origin       string
	proxies      forwarded.Proxies
	now          func() time.Time
	auth         *authenticator
	tokens       *authtoken.Signer
	sessionLimit time.Duration
}

func (h *portalHandler) routes() []route {
	const manage = model.ScopeAccountsManage
	return requires(h.links, "the portal is not available on this node", []route{
		{method: http.MethodPost, path: portalLinksPath, scope: manage, forCustomers: true, handle: h.createPortalLink},
		{method: http.MethodDelete, path: portalLinksPath + "/{linkId}", scope: manage, forCustomers: true, handle: h.revokePortalLink},
		{method: http.MethodPost, path: portalSessionPath, scope: scopePublic, account: byCredentials, handle: h.openPortalSession},
	})
}

func (h *portalHandler) createPortalLink(r *request) error {
	var in portalLinkIn
	l, err := h.wantedPortalLink(r, &in)
	if err != nil {
		return err
	}
	var key string
	key, l.ID, l.Hash = NewKey()
	ctx, cancel := r.writeCtx()
	defer cancel()
	// The link is tried first, so that one which is refused leaves no account behind.
	err = h.links.CreatePortalLink(ctx, r.caller.actor, l)
	if e, ok := errors.AsType[*model.Error](err); ok && in.Scopes == nil && e.Code == model.CodeConflict && e.Field == "scopes" {
		l.Scopes = model.DefaultPortalScopes() // some nodes do not know the others
		err = h.links.CreatePortalLink(ctx, r.caller.actor, l)
	}
	if in.CreateAccount && model.CodeOf(err) == model.CodeNotFound {
		err = h.createWithAccount(ctx, r.caller.actor, l)
	}
	if err != nil {
		return err
	}
	address := cmp.Or(h.origin, h.proxies.Client(r.http).Origin()) + doorPath(l, key)
	return r.json(http.StatusCreated, portalLinkOut{URL: address, LinkID: l.ID, Scopes: l.Scopes, ExpiresAt: l.ExpiresAt})
}

// doorPath is where a link is opened. It repeats the link's look for the page that is shown
// before there is a session.
func doorPath(l model.PortalLink, key string) string {
	q := model.LookQuery(l.Embedded, l.Theme)
	q.Set("token", portalPrefix+strings.TrimPrefix(key, keyPrefix))
	return "/portal/" + l.ID + "/open?" + q.Encode()
}

// createWithAccount stores a link after its account, which another request may have created by now.
func (h *portalHandler) createWithAccount(ctx context.Context, by model.Actor, l model.PortalLink) error {
	if l.ProfileID != "" {
		return model.Invalid("profileId", "is not a profile of this account, which does not exist yet: leave it out")
	}
	if _, err := h.writer.CreateAccount(ctx, by, model.Account{ID: l.Account}); err != nil && model.CodeOf(err) != model.CodeExists {
		return named(err, paramAccount)
	}
	return h.links.CreatePortalLink(ctx, by, l)
}

// wantedPortalLink reads the request into in, and returns the link that it asks for, if the
// caller may give it away.
func (h *portalHandler) wantedPortalLink(r *request, in *portalLinkIn) (l model.PortalLink, err error) {
	l.Account = r.caller.account
	held, err := decodeCredentials(r, h.reader, in)
	if err != nil {
		return l, err
	}
	if !in.CreateAccount && !r.hasAccount(l.Account) {
		return l, errNoAccount()
	}
	by := held.ForLinks(r.caller.own(), l.Account)
	var v model.Violations
	checkNewID(&v, paramAccount, l.Account)
	seconds := *cmp.Or(in.ExpiresInSeconds, new(defaultPortalSeconds))
	if seconds < 1 || seconds > maxPortalSeconds {
		v.Add("expiresInSeconds", "must be between 1 and %d (7 days)", maxPortalSeconds)
	}
	if in.ProfileID != "" {
		checkNewID(&v, "profileId", in.ProfileID)
	}
	checkReturnURL(&v, in.ReturnURL)
	l.Embedded, l.Theme = in.Embedded, model.Theme(strings.ToUpper(in.Theme))
	l.Theme.Validate("theme", &v)
	if l.Scopes, err = grantPortal(&caller{scopes: by.Scopes}, in.Scopes, &v); err != nil {
		if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeForbidden && l.Account != r.caller.own() {
			e.Message = "is more than a link's default scopes, which requires the scope admin:accounts: leave it out"
		}
		return l, err
	}
	l.ProfileID, l.ReturnURL = in.ProfileID, in.ReturnURL
	l.ExpiresAt = h.now().Add(time.Duration(seconds) * time.Second).UTC().Truncate(time.Millisecond)
	switch by.Denies(l.Reach()) {
	case model.ReachScopes:
		return l, &model.Error{Code: model.CodeForbidden, Field: "scopes", Message: "is required, because the caller lacks some of the default scopes: list scopes that the caller has"}
	case model.ReachCIDRs:
		return l, model.Errorf(model.CodeForbidden, "a portal link works from any address, so a key with address ranges can only create one if it has the scope admin:accounts")
	case model.ReachExpiresAt:
		return l, &model.Error{Code: model.CodeForbidden, Field: "expiresInSeconds", Message: "must not extend beyond the expiry of the caller's own key"}
	}
	return l, nil
}

// grantPortal is grant for a portal link; nil asks for the default scopes.
//
// INV api-portal-confined: a portal session reaches no other account, and creates no credentials.
func grantPortal(c *caller, names *[]string, v *model.Violations) ([]model.Scope, error) {
	if names == nil {
		return model.DefaultPortalScopesOf(c.scopes), v.Err()
	}
	if len(*names) == 0 {
		v.Add("scopes", "must have at least one scope")
	}
	for i, name := range *names {
		if s := model.Scope(name); s.Known() && !slices.Contains(model.PortalScopes(), s) {
			v.Add(index("scopes", i), "is an administrative scope, which a portal link cannot have: create a user or an API key instead")
		}
	}
	return grant(c, *names, v)
}

func checkReturnURL(v *model.Violations, raw string) {
	if raw == "" {
		return
	}
	if msg := model.CheckText(raw, 1, maxReturnURL); msg != "" {
		v.Add("returnUrl", "%s", msg)
	} else if u, err := url.Parse(raw); err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil {
		v.Add("returnUrl", "must be an http or https URL without credentials, such as https://app.example.com/settings")
	}
}

func (h *portalHandler) revokePortalLink(r *request) error {
	id := r.param("linkId")
	if !r.hasAccount(r.caller.account) {
		return errNoAccount()
	}
	if model.CheckID(id) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such portal link")
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.links.RevokePortalLink(ctx, r.caller.actor, r.caller.account, id); err != nil {
		return err
	}
	return r.empty()
}

// openPortalSession uses a link up and answers with a token of the scheme IBSSO. Nothing
// is proposed for a caller who does not have the secret of an unused link.
func (h *portalHandler) openPortalSession(r *request) error {
	var in portalSessionIn
	if err := r.decode(&in); err != nil {
		return err
	}
	id, hash := HashKey(keyPrefix + strings.TrimPrefix(in.Token.Reveal(), portalPrefix))
	l, err := h.auth.portalLink(r.ctx(), id)
	if err != nil || subtle.ConstantTimeCompare(hash, l.Hash) != 1 || l.Used {
		return notLetIn(err)
	}
	if err := r.signsIn(l.Account, nil); err != nil {
		return err
	}
	by := model.Actor{Name: subjectPortal + ":" + id, From: remoteText(r.caller.remote), RequestID: r.id}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.links.UsePortalLink(ctx, by, l.Account, id); err != nil {
		return notFoundAs(err, errUnauthorized())
	}
	end := min(l.ExpiresAt.Unix(), h.now().Add(h.sessionLimit).Unix())
	return r.json(http.StatusOK, sessionOut{Token: h.tokens.Sign(authtoken.Claims{ID: id, Kind: authtoken.Session, Subject: by.Name, Expires: end})})
}

func (a *authenticator) portalLink(ctx context.Context, id string) (model.PortalLink, error) {
	if a.portal == nil {
		return model.PortalLink{}, errUnauthorized()
	}
	return known(ctx, a.newcomers, subjectPortal+":"+id, func() (model.PortalLink, error) { return a.portal.PortalLink(id, a.now()) })
}

// byPortal is the caller of a portal session, as long as its link holds.
func (a *authenticator) byPortal(ctx context.Context, id string, cl *authtoken.Claims) (caller, error) {
	l, err := a.portalLink(ctx, id)
	if err != nil {
		return caller{}, notLetIn(err)
	}
	acct, err := a.enabledAccount(l.Account)
	if err != nil {
		return caller{}, err
	}
	rate, err := a.portalAllowance(l)
	if err != nil {
		return caller{}, err
	}
	return caller{
		account: l.Account, actor: model.Actor{Name: cl.Subject}, scopes: l.Scopes, claims: cl, rate: rate,
		portal: client.PortalSession{LinkID: id, AccountName: acct.Name, ProfileID: l.ProfileID, ReturnURL: l.ReturnURL, Embedded: l.Embedded, Theme: l.Theme},
	}, nil
}

// subjectPortal is the kind of a portal session among actors and subjects of tokens.
const subjectPortal = "portal"
