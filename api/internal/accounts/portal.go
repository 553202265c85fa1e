package accounts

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

	"example.com/belfry/api/forwarded"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	portalLinksPath   = accountPath + "/portal-links"
	portalSessionPath = "/auth/1/portal-session"

	// How long a portal link lasts unless it says so, and at most, in seconds.
	defaultPortalSeconds = 60 * 60
	maxPortalSeconds     = 7 * 24 * 60 * 60
	maxReturnURL         = 2048 // characters

	// portalPrefix takes the place of KeyPrefix in the token of a link, which is made like a key.
	portalPrefix = "blfp_"
)

type (
	portalLinkIn struct {
		ExpiresInSeconds *int      `json:"expiresInSeconds"`
		Scopes           *[]string `json:"scopes" api:"selector"`
		ProfileID        string    `json:"profileId" api:"selector"`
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
	reader  rest.ConfigReader
	writer  rest.ConfigWriter
	links   rest.PortalLinks
	origin  string
	proxies forwarded.Proxies
	now     func() time.Time
	auth    *rest.Authenticator
	tokens  *credential.Signer
}

func (h *portalHandler) routes() []rest.Route {
	const manage = model.ScopeAccountsManage
	return []rest.Route{
		{Method: http.MethodPost, Path: portalLinksPath, Scope: manage, ForCustomers: true, Handle: h.createPortalLink},
		{Method: http.MethodDelete, Path: portalLinksPath + "/{linkId}", Scope: manage, ForCustomers: true, Handle: h.revokePortalLink},
		{Method: http.MethodPost, Path: portalSessionPath, Scope: rest.ScopePublic, Account: rest.ByCredentials, Handle: h.openPortalSession},
	}
}

func (h *portalHandler) createPortalLink(r *rest.Request) error {
	var in portalLinkIn
	l, err := h.requestedPortalLink(r, &in)
	if err != nil {
		return err
	}
	var key string
	key, l.ID, l.Hash = rest.NewKey()
	ctx, cancel := r.WriteContext()
	defer cancel()
	// The link is tried first, so that one which is refused leaves no account behind.
	err = h.links.CreatePortalLink(ctx, r.Caller.Actor, l)
	if in.CreateAccount && model.CodeOf(err) == model.CodeNotFound {
		err = h.createWithAccount(ctx, r.Caller.Actor, l)
	}
	if err != nil {
		return err
	}
	address := cmp.Or(h.origin, h.proxies.Client(r.HTTP).Origin()) + openPath(l, key)
	return r.JSON(http.StatusCreated, portalLinkOut{URL: address, LinkID: l.ID, Scopes: l.Scopes, ExpiresAt: l.ExpiresAt})
}

// openPath is the path at which a link is opened. Its query repeats the link's theme and embedding, for the
// page that is shown before there is a session.
func openPath(l model.PortalLink, key string) string {
	q := model.LookQuery(l.Embedded, l.Theme)
	q.Set("token", portalPrefix+strings.TrimPrefix(key, rest.KeyPrefix))
	return "/portal/" + l.ID + "/open?" + q.Encode()
}

// createWithAccount stores a link after its account, which another request may have created by now.
func (h *portalHandler) createWithAccount(ctx context.Context, by model.Actor, l model.PortalLink) error {
	if l.ProfileID != "" {
		return model.Invalid("profileId", "is not a profile of this account, which does not exist yet: leave it out")
	}
	if _, err := h.writer.CreateAccount(ctx, by, model.Account{ID: l.Account}); err != nil && model.CodeOf(err) != model.CodeExists {
		return named(err, rest.ParamAccount)
	}
	return h.links.CreatePortalLink(ctx, by, l)
}

// requestedPortalLink decodes the request into in, and returns the link that it asks for if the caller may
// create it.
func (h *portalHandler) requestedPortalLink(r *rest.Request, in *portalLinkIn) (l model.PortalLink, err error) {
	l.Account = r.Caller.Account
	held, err := decodeCredentials(r, h.reader, in)
	if err != nil {
		return l, err
	}
	if !in.CreateAccount && !r.HasAccount(l.Account) {
		return l, rest.AccountNotFound()
	}
	by := held.ForLinks(r.Caller.OwnAccount(), l.Account)
	var v model.Violations
	rest.CheckNewID(&v, rest.ParamAccount, l.Account)
	seconds := *cmp.Or(in.ExpiresInSeconds, new(defaultPortalSeconds))
	if seconds < 1 || seconds > maxPortalSeconds {
		v.Add("expiresInSeconds", "must be between 1 and %d (7 days)", maxPortalSeconds)
	}
	if in.ProfileID != "" {
		rest.CheckNewID(&v, "profileId", in.ProfileID)
	}
	checkReturnURL(&v, in.ReturnURL)
	l.Embedded, l.Theme = in.Embedded, model.Theme(strings.ToUpper(in.Theme))
	l.Theme.Validate("theme", &v)
	if l.Scopes, err = grantPortal(&rest.Caller{Scopes: by.Scopes}, in.Scopes, &v); err != nil {
		if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeForbidden && l.Account != r.Caller.OwnAccount() {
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
func grantPortal(c *rest.Caller, names *[]string, v *model.Violations) ([]model.Scope, error) {
	if names == nil {
		return model.DefaultPortalScopesOf(c.Scopes), v.Err()
	}
	for i, name := range *names {
		if s := model.Scope(name); s.Known() && !slices.Contains(model.PortalScopes(), s) {
			v.Add(rest.ItemPath("scopes", i), "is an administrative scope, which a portal link cannot have: create a user or an API key instead")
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

func (h *portalHandler) revokePortalLink(r *rest.Request) error {
	id := r.Param("linkId")
	if !r.HasAccount(r.Caller.Account) {
		return rest.AccountNotFound()
	}
	if model.CheckID(id) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such portal link")
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.links.RevokePortalLink(ctx, r.Caller.Actor, r.Caller.Account, id); err != nil {
		return err
	}
	return r.NoContent()
}

// openPortalSession uses a link up and answers with a token of the scheme IBSSO. Nothing
// is proposed for a caller who does not have the secret of an unused link.
func (h *portalHandler) openPortalSession(r *rest.Request) error {
	var in portalSessionIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	id, hash := rest.HashKey(rest.KeyPrefix + strings.TrimPrefix(in.Token.Reveal(), portalPrefix))
	l, err := h.auth.PortalLink(r.Context(), id)
	if err != nil || subtle.ConstantTimeCompare(hash, l.Hash) != 1 || l.Used {
		return rest.UnauthorizedUnlessUnavailable(err)
	}
	if err := r.CheckSignInAccount(l.Account, nil); err != nil {
		return err
	}
	by := model.Actor{Name: rest.SubjectPortal + ":" + id, From: rest.RemoteText(r.Caller.Remote), RequestID: r.ID}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.links.UsePortalLink(ctx, by, l.Account, id); err != nil {
		return rest.NotFoundAs(err, rest.Unauthorized())
	}
	end := min(l.ExpiresAt.Unix(), h.now().Add(sessionLimit).Unix())
	return r.JSON(http.StatusOK, sessionOut{Token: h.tokens.Sign(credential.Claims{ID: id, Kind: credential.Session, Subject: by.Name, Expires: end})})
}
