package api

import (
	"cmp"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The ways in which a request names an account, beside the path.
const (
	headerAccount = "Belfry-Account"
	paramAccount  = "accountId"
	// headerCloudAccount is the attribute accountid of a CloudEvent in binary mode.
	headerCloudAccount = "Ce-Accountid"
)

// naming says how a route takes its account. Without a name it is that of the credentials.
type naming int

const (
	// noAccount: the route is about the cluster, or about all accounts.
	noAccount naming = iota + 1
	// byCredentials: the handler proves credentials, and gives their account to request.signsIn.
	byCredentials
	// byHeader: headerAccount.
	byHeader
	// byQuery: headerAccount or paramAccount.
	byQuery
	// byEvent: as byQuery, or else each event of the body. The handler gives them to request.admit.
	byEvent
	// byPath: paramAccount in the path.
	byPath
)

// remedy says how an account is named instead.
func (n naming) remedy() string {
	switch n {
	case byHeader:
		return "specify the account in the header " + headerAccount
	case byQuery, byEvent:
		return "specify the account in the query parameter " + paramAccount + " or the header " + headerAccount
	case byPath:
		return "specify the account in the path only"
	case byCredentials:
		return "omit it, because the credentials determine the account"
	case noAccount:
	}
	return "omit it, because this operation does not apply to a single account"
}

// accountName is one place of a request that names an account.
type accountName struct {
	field, id string
	// taken: the route goes by it. Any other name may only repeat the account of the request.
	taken bool
	// header: it is headerAccount.
	header bool
}

// own is the account of the caller's credentials, whichever account they act in.
func (c *caller) own() string { return cmp.Or(c.switchedFrom, c.account) }

// anyAccount reports whether the caller may reach the events of other accounts.
func (r *request) anyAccount() bool { return model.ScopeAdminEvents.Allows(r.caller.scopes) }

// accountNames finds all names in path, headers and query, in an order that is always the same.
func (r *request) accountNames() []accountName {
	way := r.route.account
	var names, others []accountName
	add := func(field string, ids []string, taken bool) {
		for _, id := range ids {
			if taken {
				names = append(names, accountName{field: field, id: id, taken: true})
			} else {
				others = append(others, accountName{field: strictjson.SafeName(field), id: id})
			}
		}
	}
	if way == byPath {
		add(paramAccount, []string{r.param(paramAccount)}, true)
	}
	for _, id := range r.http.Header[headerAccount] {
		taken := way != byCredentials && (way != noAccount || !r.route.changes())
		names = append(names, accountName{field: headerAccount, id: id, taken: taken, header: true})
	}
	for name, ids := range r.query {
		if meansAccount(name) {
			add(name, ids, name == paramAccount && (way == byQuery || way == byEvent))
		}
	}
	for name, ids := range r.http.Header {
		switch {
		case name == headerAccount || !strings.Contains(name, "ccount") && !strings.HasPrefix(name, "Belfry"):
		case name == headerCloudAccount && r.post.lenient && binaryMode(r.http.Header): // checked with its event
		case name == headerCloudAccount && way == byEvent:
			for _, id := range ids {
				if id != "" && (r.anyAccount() || r.meansOurs(id)) { // as in a body
					others = append(others, accountName{field: "accountid", id: id, taken: true})
				}
			}
		case !meansAccount(name):
		// Gateways add headers such as X-Account-Id for accounts of their own.
		case strings.Contains(folded(name), "belfry") || name == headerCloudAccount || r.anyAccount() && r.hasAccount(ids[0]):
			add(name, ids, false)
		}
	}
	slices.SortStableFunc(others, func(a, b accountName) int { return cmp.Compare(a.field, b.field) })
	return append(names, others...)
}

// meansOurs reports whether the attribute accountid of a CloudEvent names an account, to a
// caller without anyAccount. Senders have an extension of that name for accounts of their own,
// and customers must not learn which ids exist: so it does only in the operator's account.
func (r *request) meansOurs(id string) bool {
	return r.caller.own() == model.DefaultAccount && r.hasAccount(id)
}

// hasAccount reports whether an account exists in the local state.
func (r *request) hasAccount(id string) bool {
	if model.CheckID(id) != "" {
		return false
	}
	_, err := r.router.o.Reader.Account(id)
	return err == nil
}

// resolveAccount moves the caller into the account that the request names, if they may go
// there. Handlers find it in caller.account.
//
// INV api-named-account: a request acts on the account that it names, or is refused.
func (r *request) resolveAccount() error {
	names := r.accountNames()
	if i := slices.IndexFunc(names, func(n accountName) bool { return n.taken }); i >= 0 {
		r.named = names[i]
	}
	if r.named.taken && r.named.id != r.caller.account {
		if err := r.mayEnter(r.named); err != nil {
			return err
		}
	}
	if err := r.agree(names); err != nil || !r.named.taken || r.named.id == r.caller.account {
		return err
	}
	// INV api-switch-keeps-rights: a switch gives no scope, and rate limit and the name in the audit log
	// stay the caller's.
	r.caller.switchedFrom, r.caller.account, r.caller.scopes = r.caller.account, r.named.id, model.ScopesElsewhere(r.caller.scopes)
	return nil
}

// mayEnter checks the right to another account. A refusal does not tell whether it exists.
//
// INV api-own-account, INV api-other-accounts-events: no other way leads into one.
func (r *request) mayEnter(n accountName) error {
	there, header := model.ScopesElsewhere(r.caller.scopes), r.http.Header[headerAccount]
	switch {
	case model.ScopeAdminAccounts.Allows(there), r.route.opensElsewhere(r.caller.scopes):
		return nil
	case !r.route.openTo(there) && slices.ContainsFunc(header, func(id string) bool { return id != r.caller.account }):
		return errClosedAccount()
	case r.route.account == byPath:
		return errNoAccount()
	case !r.anyAccount():
		return model.Invalid(n.field, "differs from the account of the credentials, which requires the scope %s: omit it, or use other credentials", model.ScopeAdminEvents)
	case !r.route.openTo(there):
		return errClosedAccount()
	}
	return nil
}

func errClosedAccount() error {
	return model.Errorf(model.CodeForbidden, "the scope %s is required to access another account; %s gives access to its events only", model.ScopeAdminAccounts, model.ScopeAdminEvents)
}

// openTo reports whether a route answers in another account to the scopes that count there.
func (rt *route) openTo(there []model.Scope) bool {
	if rt.scope == scopeCaller { // of these, only what goes by the caller's scopes
		return len(there) > 0 && rt.account == byHeader
	}
	return rt.scope.Allows(there)
}

// agree refuses the first name that is not of the account of the request.
func (r *request) agree(names []accountName) error {
	account := r.caller.account
	if r.named.taken {
		account = r.named.id
	}
	for _, n := range names {
		// Even the caller's own account is not what such a change is limited to.
		ignored := r.route.account == noAccount && r.route.changes() && !n.header
		switch {
		case n.id == account && !ignored:
		case n.taken:
			return model.Invalid(n.field, "%s", r.disagreement(n.field))
		case n.header && r.route.account == noAccount && !model.ScopeAdminAccounts.Allows(r.caller.scopes):
			return errClosedAccount()
		default:
			return model.Invalid(n.field, "specifies an account, but would be ignored here: %s", r.route.account.remedy())
		}
	}
	return nil
}

func (r *request) disagreement(field string) string {
	other := r.named.field
	switch {
	case r.route.account == byPath:
		other = "the path"
	case field == other:
		return "is given more than once, with different accounts: send it once"
	}
	return "specifies a different account than " + other + ": omit one of them"
}

// signsIn refuses a request that names another account than that of the credentials which its
// handler has proven. form has further parameters.
func (r *request) signsIn(account string, form map[string][]string) error {
	names := r.accountNames()
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if meansAccount(name) {
			for _, id := range form[name] {
				names = append(names, accountName{field: strictjson.SafeName(name), id: id})
			}
		}
	}
	for _, n := range names {
		// Clients that work in another account send the header with every request, also for their token.
		if n.id != account && (!n.header || r.route.changes()) {
			return model.Invalid(n.field, "differs from the account of the credentials: %s", byCredentials.remedy())
		}
	}
	return nil
}

// openAccount is the last step before a handler: another account must exist, and its audit log
// is told of the look.
func (r *request) openAccount() error {
	if err := r.checkUnreadBody(); err != nil || r.caller.switchedFrom == "" {
		return err
	}
	if r.post.lenient && model.CheckID(r.caller.account) == "" {
		return nil // see admitNamed
	}
	look := accounts{r: r, current: r.route.read}
	return look.open()
}

var errDisabledAccount = errors.New("refers to a disabled account: enable it first")

// open is openAccount for another account than that of the credentials.
func (l *accounts) open() error {
	r := l.r
	a, err := l.get(r.caller.account)
	switch missing := model.CodeOf(err) == model.CodeNotFound; {
	case missing && r.route.forCustomers:
		return nil
	case missing && r.route.account == byPath:
		return errNoAccount()
	case missing: // an empty name too: a script's unset variable must not select its own account
		return model.Invalid(r.named.field, "is not the id of an existing account: correct it, or create the account first")
	case err != nil:
		return err
	case a.Disabled && r.route.delivers:
		return model.Invalid(r.named.field, "%s", errDisabledAccount).WithCause(errDisabledAccount)
	case r.route.changes() && !r.named.header:
		return nil // changes have records of their own
	}
	return r.router.views.auditView(r, a.ID)
}

// checkUnreadBody looks for an account in the body of a GET or DELETE, which no handler reads.
func (r *request) checkUnreadBody() error {
	if hasBody(r.http.Method) || r.http.ContentLength == 0 {
		return nil
	}
	b, err := r.body()
	if err != nil {
		return err
	}
	unknown, _ := strictjson.Unmarshal(b, &struct{}{}, false) // what is no JSON object names no account
	return r.agree(accountFields(unknown))
}

// accountFields returns the unknown fields of a body that name an account.
func accountFields(unknown []strictjson.Unknown) (names []accountName) {
	for _, u := range unknown {
		if u.Value != nil && u.Value != "" && meansAccount(u.Name) {
			id, _ := u.Value.(string)
			names = append(names, accountName{field: u.Path, id: id})
		}
	}
	return names
}

// admit checks the accounts that the events of a body name, each at its place in the request.
// The decoder has refused those that the caller has no right to.
func (r *request) admit(es []*event.Event) error {
	wrong := map[string]string{r.caller.account: ""}
	look := accounts{r: r}
	var v model.Violations
	for i, e := range es {
		msg, known := wrong[e.Account]
		if !known {
			var err error
			if msg, err = look.admit(e.Account); err != nil {
				return err
			}
			wrong[e.Account] = msg
		}
		if msg != "" {
			v.Add("/"+strconv.Itoa(i)+"/accountId", "%s", msg)
		}
	}
	return v.Err()
}

// accounts looks accounts up for one request.
type accounts struct {
	r       *request
	current bool // this node has heard what others know, or the caller does not mind
}

// get reads an account. CodeNotFound: there is none, even after this node has heard
// what others know, for which the leader is asked once.
func (l *accounts) get(id string) (model.Account, error) {
	if model.CheckID(id) != "" { // INV api-ids-checked
		return model.Account{}, errNoAccount()
	}
	a, err := l.r.router.o.Reader.Account(id)
	if model.CodeOf(err) != model.CodeNotFound || l.current {
		return a, err
	}
	if err := l.r.catchUp(); err != nil {
		return a, err
	}
	l.current = true
	return l.r.router.o.Reader.Account(id)
}

// admit says what is wrong with an event of another account than that of the request.
func (l *accounts) admit(id string) (wrong string, _ error) {
	if l.r.named.taken {
		return l.r.disagreement(""), nil
	}
	switch a, err := l.get(id); {
	case model.CodeOf(err) == model.CodeNotFound:
		return "refers to an account that does not exist: correct it, or create the account first", nil
	case err != nil:
		return "", err
	case a.Disabled:
		return "refers to a disabled account: enable it, or omit its events", nil
	case l.r.route.changes():
		return "", nil
	}
	return "", l.r.router.views.auditView(l.r, id)
}

// admitNamed says what is wrong with the events of the account that a lenient post names: it is
// disabled. One that does not exist is a mistake in the request.
func (l *accounts) admitNamed() (wrong string, _ error) {
	if l.r.caller.switchedFrom == "" {
		return "", nil
	}
	err := l.open()
	if errors.Is(err, errDisabledAccount) {
		return errDisabledAccount.Error(), nil
	}
	return "", err
}

// changes reports whether a request of the route may change something.
func (rt *route) changes() bool { return rt.method != http.MethodGet && !rt.looks }
