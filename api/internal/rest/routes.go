package rest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// Surface says which error model and which rules of decoding a route follows.
type Surface int

const (
	// surfaceOwn: problem+json, unknown members refused.
	surfaceOwn Surface = iota
	// SurfaceContract answers errors with a ContractError, and ignores unknown members.
	SurfaceContract
)

// Scopes that no key carries.
const (
	ScopePublic model.Scope = "-public" // credentials are not looked at
	ScopeCaller model.Scope = "-caller" // any valid caller
)

// anyMedia as Route.Media leaves the content type to the handler.
var anyMedia = []string{"*/*"}

var jsonMedia = []string{"application/json"}

const (
	// ContractPrefix begins the paths of Infobip's API.
	ContractPrefix = "/subscriptions/1"
	contractAlias  = "/subscriptions/v1"
)

// Route is one row of the table.
type Route struct {
	Method string
	Path   string // OpenAPI form: /a/{id}
	Scope  model.Scope
	// ForCustomers: admin:customers opens it too, in the account of any customer. The handler
	// says if that does not exist.
	ForCustomers bool
	// Surface chooses the error model.
	Surface Surface
	// Account says how a request names the account that it acts on; see WithAccount.
	Account AccountSource
	// ReadOnly: changes nothing of an account, although it is no GET.
	ReadOnly bool
	// Delivers: has something sent, which a disabled account cannot.
	Delivers bool
	// NoPayloads: returns no payloads, bodies or secrets, although its scope opens them; see Confidential.
	NoPayloads bool
	// Posts marks the route that takes events: its rejections appear in health and metrics.
	Posts bool
	// Params are the query parameters of a change, for checkSpelling.
	Params []string
	// Linearize: the state must be current before Handle runs.
	Linearize bool
	// MaxBody in bytes; 0: maxConfigBody.
	MaxBody int64
	// MoreBody is what a request may have beyond MaxBody; nil: nothing.
	MoreBody func(*Request) int64
	// Media are the accepted content types of a body; nil: JSON.
	Media []string
	// ChecksMedia: Handle checks the content type itself.
	ChecksMedia bool
	// Certificates: counts against the account's certificate rate.
	Certificates bool
	// Quiet: not in the access log above debug (probes, metrics).
	Quiet bool
	// Frequent: in the access log above debug only when it fails.
	Frequent bool
	// EndsSession: takes tokens whose end waits for a quorum.
	EndsSession bool
	// NoQuery rejects every query parameter but the account, NoBody every body but {}.
	NoQuery, NoBody bool
	Handle          func(*Request) error
}

// WithAccount joins tables, and says how their rows take an account unless a row says so itself, or
// has the account in its path.
func WithAccount(way AccountSource, tables ...[]Route) []Route {
	rows := slices.Concat(tables...)
	for i := range rows {
		if rows[i].accountInPath() {
			rows[i].Account = cmp.Or(rows[i].Account, ByPath)
		}
		rows[i].Account = cmp.Or(rows[i].Account, way)
	}
	return rows
}

func (rt *Route) accountInPath() bool { return strings.Contains(rt.Path, "{"+ParamAccount+"}") }

// Register checks the rows and gives them to the router. Routes of the
// contract also answer under the alias prefix.
func (s *Router) Register(table []Route) error {
	s.table = table
	for i := range table {
		r := &table[i]
		switch {
		case r.Scope == "": // INV api-route-has-scope: no route without a scope.
			return fmt.Errorf("api: route %s %s declares no scope", r.Method, r.Path)
		case r.Scope != ScopePublic && r.Scope != ScopeCaller && !r.Scope.Known():
			return fmt.Errorf("api: route %s %s has unknown scope %s", r.Method, r.Path, r.Scope)
		case r.Handle == nil || !strings.HasPrefix(r.Path, "/"):
			return fmt.Errorf("api: route %s %s is not complete", r.Method, r.Path)
		case r.Account == 0 || (r.Account == ByPath) != r.accountInPath():
			return fmt.Errorf("api: route %s %s does not say how it takes its account", r.Method, r.Path)
		case (r.Surface == SurfaceContract) != isContract(r.Path):
			return fmt.Errorf("api: route %s %s is on the wrong surface", r.Method, r.Path)
		}
		r.MaxBody = cmp.Or(r.MaxBody, maxConfigBody)
		if r.Media == nil {
			r.Media = jsonMedia
		}
		paths := []string{r.Path}
		if rest, ok := strings.CutPrefix(r.Path, ContractPrefix); ok && r.Surface == SurfaceContract {
			paths = append(paths, contractAlias+rest)
		}
		for _, p := range paths {
			ep := echoPath(p)
			key := r.Method + " " + ep
			if _, dup := s.byPath[key]; dup {
				return fmt.Errorf("api: route %s %s is registered twice", r.Method, p)
			}
			s.byPath[key] = r
			s.echo.Router().Add(r.Method, ep, notReached)
			if r.Method == http.MethodGet { // the same, but for the body
				s.byPath[http.MethodHead+" "+ep] = r
				s.echo.Router().Add(http.MethodHead, ep, notReached)
			}
		}
	}
	s.methods = methodsOf(table)
	return nil
}

// isContract reports whether path belongs to the config API, whose errors have
// a model of their own.
func isContract(path string) bool {
	for _, p := range []string{ContractPrefix, contractAlias} {
		if path == p || strings.HasPrefix(path, p+"/") {
			return true
		}
	}
	return false
}

// echoPath turns {name} into :name.
func echoPath(p string) string {
	return strings.NewReplacer("{", ":", "}", "").Replace(p)
}

// HasBody reports whether requests of this method carry a body.
func HasBody(method string) bool {
	return method == http.MethodPost || method == http.MethodPut || method == http.MethodPatch
}
