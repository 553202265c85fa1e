package rest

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
	HeaderAccount = "Belfry-Account"
	ParamAccount  = "accountId"
	// HeaderCloudAccount is the attribute accountid of a CloudEvent in binary mode.
	HeaderCloudAccount = "Ce-Accountid"
)

// AccountSource says how a route takes its account. Without a name it is that of the credentials.
type AccountSource int

const (
	// NoAccount is for routes about the cluster, or about all accounts.
	NoAccount AccountSource = iota + 1
	// ByCredentials is for handlers that check credentials themselves, and then call Request.CheckSignInAccount.
	ByCredentials
	// ByHeader takes the account from HeaderAccount.
	ByHeader
	// ByQuery takes it from HeaderAccount or ParamAccount.
	ByQuery
	// ByEvent is ByQuery, or else each event names its account. The handler calls Request.CheckEventAccounts.
	ByEvent
	// ByPath takes it from ParamAccount in the path.
	ByPath
)

// remedy says how an account is named instead.
func (n AccountSource) remedy() string {
	switch n {
	case ByHeader:
		return "specify the account in the header " + HeaderAccount
	case ByQuery, ByEvent:
		return "specify the account in the query parameter " + ParamAccount + " or the header " + HeaderAccount
	case ByPath:
		return "specify the account in the path only"
	case ByCredentials:
		return "omit it, because the credentials determine the account"
	case NoAccount:
	}
	return "omit it, because this operation does not apply to a single account"
}

// accountName is one place of a request that names an account.
type accountName struct {
	field, ID string
	// Selects: the route goes by it. Any other name may only repeat the account of the request.
	Selects bool
	// header: it is HeaderAccount.
	header bool
}

// OwnAccount is the account of the caller's credentials, whichever account they act in.
func (c *Caller) OwnAccount() string { return cmp.Or(c.SwitchedFrom, c.Account) }

// ReachesAllAccounts reports whether the caller may reach the events of other accounts.
func (r *Request) ReachesAllAccounts() bool { return model.ScopeAdminEvents.Allows(r.Caller.Scopes) }

// accountNames finds all names in path, headers and query, in an order that is always the same.
func (r *Request) accountNames() []accountName {
	way := r.Route.Account
	var names, others []accountName
	add := func(field string, ids []string, taken bool) {
		for _, id := range ids {
			if taken {
				names = append(names, accountName{field: field, ID: id, Selects: true})
			} else {
				others = append(others, accountName{field: strictjson.SafeName(field), ID: id})
			}
		}
	}
	if way == ByPath {
		add(ParamAccount, []string{r.Param(ParamAccount)}, true)
	}
	for _, id := range r.HTTP.Header[HeaderAccount] {
		taken := way != ByCredentials && (way != NoAccount || !r.Route.Changes())
		names = append(names, accountName{field: HeaderAccount, ID: id, Selects: taken, header: true})
	}
	for name, ids := range r.Query {
		if meansAccount(name) {
			add(name, ids, name == ParamAccount && (way == ByQuery || way == ByEvent))
		}
	}
	for name, ids := range r.HTTP.Header {
		switch {
		case name == HeaderAccount || !strings.Contains(name, "ccount") && !strings.HasPrefix(name, "Belfry"):
		case name == HeaderCloudAccount && r.Post.Lenient && binaryMode(r.HTTP.Header): // checked with its event
		case name == HeaderCloudAccount && way == ByEvent:
			for _, id := range ids {
				if id != "" && (r.ReachesAllAccounts() || r.IsOurAccount(id)) { // as in a body
					others = append(others, accountName{field: "accountid", ID: id, Selects: true})
				}
			}
		case !meansAccount(name):
		// Gateways add headers such as X-Account-Id for accounts of their own.
		case strings.Contains(folded(name), "belfry") || name == HeaderCloudAccount || r.ReachesAllAccounts() && r.HasAccount(ids[0]):
			add(name, ids, false)
		}
	}
	slices.SortStableFunc(others, func(a, b accountName) int { return cmp.Compare(a.field, b.field) })
	return append(names, others...)
}

// IsOurAccount reports whether the attribute accountid of a CloudEvent names an account, to a
// caller without ReachesAllAccounts. Senders have an extension of that name for accounts of their own,
// and customers must not learn which ids exist: so it does only in the operator's account.
func (r *Request) IsOurAccount(id string) bool {
	return r.Caller.OwnAccount() == model.DefaultAccount && r.HasAccount(id)
}

// HasAccount reports whether an account exists in the local state.
func (r *Request) HasAccount(id string) bool {
	if model.CheckID(id) != "" {
		return false
	}
	_, err := r.router.o.Reader.Account(id)
	return err == nil
}

// resolveAccount moves the caller into the account that the request names, if they may go
// there. Handlers find it in Caller.Account.
//
// INV api-named-account: a request acts on the account that it names, or is refused.
func (r *Request) resolveAccount() error {
	names := r.accountNames()
	if err := r.checkSelectors(names); err != nil {
		return err
	}
	if i := slices.IndexFunc(names, func(n accountName) bool { return n.Selects }); i >= 0 {
		r.Named = names[i]
	}
	if r.Named.Selects && r.Named.ID != r.Caller.Account {
		if err := r.mayEnter(r.Named); err != nil {
			return err
		}
	}
	if err := r.agree(names); err != nil || !r.Named.Selects || r.Named.ID == r.Caller.Account {
		return err
	}
	// INV api-switch-keeps-rights: a switch gives no scope, and rate limit and the name in the audit log
	// stay the caller's.
	r.Caller.SwitchedFrom, r.Caller.Account, r.Caller.Scopes = r.Caller.Account, r.Named.ID, model.ScopesElsewhere(r.Caller.Scopes)
	return nil
}

// mayEnter checks the right to another account. A refusal does not tell whether it exists.
//
// INV api-own-account, INV api-other-accounts-events: no other way leads into one.
func (r *Request) mayEnter(n accountName) error {
	there, header := model.ScopesElsewhere(r.Caller.Scopes), r.HTTP.Header[HeaderAccount]
	switch {
	case model.ScopeAdminAccounts.Allows(there), r.Route.opensElsewhere(r.Caller.Scopes):
		return nil
	case !r.Route.openTo(there) && slices.ContainsFunc(header, func(id string) bool { return id != r.Caller.Account }):
		return errClosedAccount()
	case r.Route.Account == ByPath:
		return AccountNotFound()
	case !r.ReachesAllAccounts():
		return model.Invalid(n.field, "differs from the account of the credentials, which requires the scope %s: omit it, or use other credentials", model.ScopeAdminEvents)
	case !r.Route.openTo(there):
		return errClosedAccount()
	}
	return nil
}

func errClosedAccount() error {
	return model.Errorf(model.CodeForbidden, "the scope %s is required to access another account; %s gives access to its events only", model.ScopeAdminAccounts, model.ScopeAdminEvents)
}

// openTo reports whether a route answers in another account to the scopes that count there.
func (rt *Route) openTo(there []model.Scope) bool {
	if rt.Scope == ScopeCaller { // of these, only what goes by the caller's scopes
		return len(there) > 0 && rt.Account == ByHeader
	}
	return rt.Scope.Allows(there)
}

// agree refuses the first name that is not of the account of the request.
func (r *Request) agree(names []accountName) error {
	account := r.Caller.Account
	if r.Named.Selects {
		account = r.Named.ID
	}
	for _, n := range names {
		// Even the caller's own account is not what such a change is limited to.
		ignored := r.Route.Account == NoAccount && r.Route.Changes() && !n.header
		switch {
		case n.ID == account && !ignored:
		case n.Selects:
			return model.Invalid(n.field, "%s", r.disagreement(n.field))
		case n.header && r.Route.Account == NoAccount && !model.ScopeAdminAccounts.Allows(r.Caller.Scopes):
			return errClosedAccount()
		default:
			return model.Invalid(n.field, "specifies an account, but would be ignored here: %s", r.Route.Account.remedy())
		}
	}
	return nil
}

func (r *Request) disagreement(field string) string {
	other := r.Named.field
	switch {
	case r.Route.Account == ByPath:
		other = "the path"
	case field == other:
		return "is given more than once, with different accounts: send it once"
	}
	return "specifies a different account than " + other + ": omit one of them"
}

// CheckSignInAccount refuses a request that names another account than that of the credentials which its
// handler has proven. form has further parameters.
func (r *Request) CheckSignInAccount(account string, form map[string][]string) error {
	names := r.accountNames()
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if meansAccount(name) {
			for _, id := range form[name] {
				names = append(names, accountName{field: strictjson.SafeName(name), ID: id})
			}
		}
	}
	for _, n := range names {
		// Clients that work in another account send the header with every request, also for their token.
		if n.ID != account && (!n.header || r.Route.Changes()) {
			return model.Invalid(n.field, "differs from the account of the credentials: %s", ByCredentials.remedy())
		}
	}
	return nil
}

// openAccount is the last step before a handler: another account must exist, and its audit log
// is told of the look.
func (r *Request) openAccount() error {
	if err := r.checkUnreadBody(); err != nil || r.Caller.SwitchedFrom == "" {
		return err
	}
	if r.Post.Lenient && model.CheckID(r.Caller.Account) == "" {
		return nil // see CheckNamed
	}
	look := AccountLookup{Request: r, Current: r.Route.Linearize}
	return look.open()
}

var errDisabledAccount = errors.New("refers to a disabled account: enable it first")

// open is openAccount for another account than that of the credentials.
func (l *AccountLookup) open() error {
	r := l.Request
	a, err := l.get(r.Caller.Account)
	switch missing := model.CodeOf(err) == model.CodeNotFound; {
	case missing && r.Route.ForCustomers:
		return nil
	case missing && r.Route.Account == ByPath:
		return AccountNotFound()
	case missing: // an empty name too: a script's unset variable must not select its own account
		return model.Invalid(r.Named.field, "is not the id of an existing account: correct it, or create the account first")
	case err != nil:
		return err
	case a.Disabled && r.Route.Delivers:
		return model.Invalid(r.Named.field, "%s", errDisabledAccount).WithCause(errDisabledAccount)
	case r.Route.Changes() && !r.Named.header:
		return nil // changes have records of their own
	}
	return r.router.Audit.RecordView(r, a.ID)
}

// checkUnreadBody looks for an account in the body of a GET or DELETE, which no handler reads.
func (r *Request) checkUnreadBody() error {
	if HasBody(r.HTTP.Method) || r.HTTP.ContentLength == 0 {
		return nil
	}
	b, err := r.Body()
	if err != nil {
		return err
	}
	unknown, _ := strictjson.Unmarshal(b, &struct{}{}, false) // what is no JSON object names no account
	return r.agree(r.accountFields(unknown))
}

// accountFields returns the unknown fields of a body that name an account. In a change, an empty one
// does too.
func (r *Request) accountFields(unknown []strictjson.Unknown) (names []accountName) {
	for _, u := range unknown {
		if (u.Value != nil && u.Value != "" || r.Route.Changes()) && meansAccount(u.Name) {
			id, _ := u.Value.(string)
			names = append(names, accountName{field: u.Path, ID: id})
		}
	}
	return names
}

// CheckEventAccounts checks the accounts that the events of a body name, each at its place in the request.
// The decoder has refused those that the caller has no right to.
func (r *Request) CheckEventAccounts(es []*event.Event) error {
	wrong := map[string]string{r.Caller.Account: ""}
	look := AccountLookup{Request: r}
	var v model.Violations
	for i, e := range es {
		msg, known := wrong[e.Account]
		if !known {
			var err error
			if msg, err = look.Check(e.Account); err != nil {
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

// AccountLookup looks accounts up for one request.
type AccountLookup struct {
	Request *Request
	Current bool // this node has heard what others know, or the caller does not mind
}

// get reads an account. CodeNotFound: there is none, even after this node has heard
// what others know, for which the leader is asked once.
func (l *AccountLookup) get(id string) (model.Account, error) {
	if model.CheckID(id) != "" { // INV api-ids-checked
		return model.Account{}, AccountNotFound()
	}
	a, err := l.Request.router.o.Reader.Account(id)
	if model.CodeOf(err) != model.CodeNotFound || l.Current {
		return a, err
	}
	if err := l.Request.CatchUp(); err != nil {
		return a, err
	}
	l.Current = true
	return l.Request.router.o.Reader.Account(id)
}

// Check says what is wrong with an event of another account than that of the request.
func (l *AccountLookup) Check(id string) (wrong string, _ error) {
	if l.Request.Named.Selects {
		return l.Request.disagreement(""), nil
	}
	switch a, err := l.get(id); {
	case model.CodeOf(err) == model.CodeNotFound:
		return "refers to an account that does not exist: correct it, or create the account first", nil
	case err != nil:
		return "", err
	case a.Disabled:
		return "refers to a disabled account: enable it, or omit its events", nil
	case l.Request.Route.Changes():
		return "", nil
	}
	return "", l.Request.router.Audit.RecordView(l.Request, id)
}

// CheckNamed checks the account that a lenient post names. If that is disabled, wrong is the reason to reject
// its events. If it does not exist, the error fails the whole request.
func (l *AccountLookup) CheckNamed() (wrong string, _ error) {
	if l.Request.Caller.SwitchedFrom == "" {
		return "", nil
	}
	err := l.open()
	if errors.Is(err, errDisabledAccount) {
		return errDisabledAccount.Error(), nil
	}
	return "", err
}

// Changes reports whether a request of the route may change something.
func (rt *Route) Changes() bool { return rt.Method != http.MethodGet && !rt.ReadOnly }
