package console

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

// accountParam opens any page as another account. It is part of the address and not
// of the session, so that every tab has its own account and links can be passed on.
const accountParam = "account"

// identify asks the API who the caller is, in the account that the address names.
// All later calls of the visit are made in that account.
func (v *visit) identify() (err error) {
	v.direct.account = strings.TrimSpace(cmp.Or(v.query(accountParam), v.query("accountId"))) // the latter as in the API
	if v.caller, err = v.api.Session(v.ctx()); err == nil || v.direct.account == "" {
		return err
	}
	refusal := err
	if model.CodeOf(err) == model.CodeInvalid {
		refusal = model.Errorf(model.CodeNotFound, "no account found with this ID")
	}
	// The page that says so is one of the caller's own account.
	v.direct.account = ""
	v.caller, err = v.api.Session(v.ctx())
	return cmp.Or(err, refusal)
}

// beyondAccount reports whether a call has another account in its path, or changes what belongs
// to none. The API would refuse it with the viewed account in headerAccount.
func beyondAccount(req *http.Request, viewed string) bool {
	const accounts = "/accounts/1/accounts"
	path := req.URL.Path
	if rest, ok := strings.CutPrefix(path, accounts+"/"); ok {
		id, _, _ := strings.Cut(rest, "/")
		return id != viewed
	}
	return req.Method != http.MethodGet && (strings.HasPrefix(path, "/cluster/") || strings.HasPrefix(path, "/catalogue/") || slices.Contains([]string{accounts, "/accounts/1/quotas", "/auth/1/password"}, path))
}

// viewing reports whether the caller has opened another account than their own.
func (v *visit) viewing() bool { return v.caller.AccountID != v.ownAccount() }

// ownAccount is the account of the caller's credentials.
func (v *visit) ownAccount() string { return cmp.Or(v.caller.OwnAccountID, v.caller.AccountID) }

// formToken is what forms carry that are sent to an account.
//
// INV console-form-of-account: a form is accepted only by the account that it was opened for.
func (v *visit) formToken(account string) string {
	if account != v.ownAccount() {
		return v.session.mac("csrf in " + account)
	}
	return v.session.csrf()
}

// inAccount makes an address of the console open as an account, unless it names one.
func inAccount(account, href string) string {
	u, err := url.Parse(href)
	if err != nil || u.Query().Has(accountParam) {
		return href
	}
	u.RawQuery = strings.TrimPrefix(u.RawQuery+"&"+accountParam+"="+url.QueryEscape(account), "&")
	return u.String()
}

// stay keeps an address in the account that is being viewed.
func (v *visit) stay(href string) string {
	if !v.viewing() || !strings.HasPrefix(href, Prefix+"/") || strings.HasPrefix(href, Prefix+"/static/") || strings.HasPrefix(href, Prefix+"/sign-in") {
		return href
	}
	return inAccount(v.caller.AccountID, href)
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
func (v *visit) stayAll(page []byte) []byte {
	if !v.viewing() {
		return page
	}
	s := addressAttribute.ReplaceAllStringFunc(string(page), func(attribute string) string {
		name, href, _ := strings.Cut(strings.TrimSuffix(attribute, `"`), `="`)
		return name + `="` + html.EscapeString(v.stay(html.UnescapeString(href))) + `"`
	})
	return []byte(queryForm.ReplaceAllStringFunc(s, func(tag string) string {
		return tag + `<input type="hidden" name="` + accountParam + `" value="` + html.EscapeString(v.caller.AccountID) + `">`
	}))
}

// Viewing is the name of the account that the caller has opened; empty: their own.
func (p *page) Viewing() string {
	if !p.v.viewing() {
		return ""
	}
	return cmp.Or(p.v.caller.AccountName, p.v.caller.AccountID)
}

// CanIn is Can for an action in an account; empty: that of the page.
func (p *page) CanIn(account, scope string) bool {
	if account == "" {
		return p.Can(scope)
	}
	return model.Scope(scope).Allows(model.ScopesElsewhere(p.scopes))
}

// Switches reports whether the caller has something to see in other accounts.
func (p *page) Switches() bool {
	return p.v.viewing() || p.v.can(model.ScopeAdminAccounts) || p.v.can(model.ScopeAdminEvents) && p.v.can(model.ScopeEventsRead)
}

// OwnAccount is the account of the caller's credentials.
func (p *page) OwnAccount() string { return p.v.ownAccount() }
