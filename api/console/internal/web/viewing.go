package web

import (
	"cmp"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// AccountParam is the query parameter that opens any page as another account. It is part of the
// address and not of the session, so that every tab has its own account and links can be shared.
const AccountParam = "account"

// identify asks the API who the caller is, in the account that the address names.
// All later calls of the visit are made in that account.
func (v *Visit) identify() (err error) {
	v.direct.account = strings.TrimSpace(cmp.Or(v.Query(AccountParam), v.Query("accountId"))) // the latter as in the API
	if v.Caller, err = v.API.Session(v.Ctx()); err == nil || v.direct.account == "" {
		return err
	}
	refusal := err
	if model.CodeOf(err) == model.CodeInvalid {
		refusal = model.Errorf(model.CodeNotFound, "no account found with this ID")
	}
	// The error page is shown in the caller's own account.
	v.direct.account = ""
	v.Caller, err = v.API.Session(v.Ctx())
	return cmp.Or(err, refusal)
}

// beyondAccount reports whether a call has another account in its path, or changes something that
// belongs to no account. The API would reject such a call with the viewed account in headerAccount.
func beyondAccount(req *http.Request, viewed string) bool {
	const accounts = "/accounts/1/accounts"
	path := req.URL.Path
	if rest, ok := strings.CutPrefix(path, accounts+"/"); ok {
		id, _, _ := strings.Cut(rest, "/")
		return id != viewed
	}
	return req.Method != http.MethodGet && (strings.HasPrefix(path, "/cluster/") || strings.HasPrefix(path, "/catalogue/") || slices.Contains([]string{accounts, "/accounts/1/quotas", "/auth/1/password"}, path))
}

// Viewing reports whether the caller has opened another account than their own.
func (v *Visit) Viewing() bool { return v.Caller.AccountID != v.OwnAccount() }

// OwnAccount returns the ID of the account that the caller's credentials belong to.
func (v *Visit) OwnAccount() string { return cmp.Or(v.Caller.OwnAccountID, v.Caller.AccountID) }

// formToken returns the token of forms that are sent to the given account.
//
// INV console-form-of-account: a form is accepted only by the account that it was opened for.
func (v *Visit) formToken(account string) string {
	if account != v.OwnAccount() {
		return v.session.mac("csrf in " + account)
	}
	return v.session.csrf()
}

// InAccount returns href with the parameter that opens it as the given account, unless it already
// names one.
func InAccount(account, href string) string {
	u, err := url.Parse(href)
	if err != nil || u.Query().Has(AccountParam) {
		return href
	}
	u.RawQuery = strings.TrimPrefix(u.RawQuery+"&"+AccountParam+"="+url.QueryEscape(account), "&")
	return u.String()
}

// stay keeps an address in the account that is being viewed.
func (v *Visit) stay(href string) string {
	if !v.Viewing() || !strings.HasPrefix(href, Prefix+"/") || strings.HasPrefix(href, Prefix+"/static/") || strings.HasPrefix(href, Prefix+"/sign-in") {
		return href
	}
	return InAccount(v.Caller.AccountID, href)
}

// Only the markup of templates can match these: in users' text, html/template has
// escaped quotes and angle brackets.
var (
	addressAttribute = regexp.MustCompile(`\b(?:href|src|action|formaction|hx-get|hx-post)="` + Prefix + `/[^"]*"`)
	// A browser replaces the query of such a form's address with its fields.
	queryForm = regexp.MustCompile(`<form\b[^>]* method="get"[^>]*>`)
)

// stayAll keeps every link and form of a page in the account that is being viewed.
// It works on the finished page, so that no screen can forget it.
func (v *Visit) stayAll(page []byte) []byte {
	if !v.Viewing() {
		return page
	}
	s := addressAttribute.ReplaceAllStringFunc(string(page), func(attribute string) string {
		name, href, _ := strings.Cut(strings.TrimSuffix(attribute, `"`), `="`)
		return name + `="` + html.EscapeString(v.stay(html.UnescapeString(href))) + `"`
	})
	return []byte(queryForm.ReplaceAllStringFunc(s, func(tag string) string {
		return tag + `<input type="hidden" name="` + AccountParam + `" value="` + html.EscapeString(v.Caller.AccountID) + `">`
	}))
}

// Viewing returns the name of the account that the caller has opened, or "" in their own account.
func (p *Page) Viewing() string {
	if !p.v.Viewing() {
		return ""
	}
	return cmp.Or(p.v.Caller.AccountName, p.v.Caller.AccountID)
}

// CanIn is [Page.Can] for an action in another account. An empty account means the page's.
func (p *Page) CanIn(account, scope string) bool {
	if account == "" {
		return p.Can(scope)
	}
	return model.Scope(scope).Allows(model.ScopesElsewhere(p.scopes))
}

// Switches reports whether the caller can open other accounts, and so gets the account switcher.
func (p *Page) Switches() bool {
	return p.v.Viewing() || p.v.Can(model.ScopeAdminAccounts) || p.v.Can(model.ScopeAdminEvents) && p.v.Can(model.ScopeEventsRead)
}

// OwnAccount returns the ID of the account that the caller's credentials belong to.
func (p *Page) OwnAccount() string { return p.v.OwnAccount() }
