package web

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/fsm/model"
)

// nodeURL is the base URL of the API client. It is a placeholder: requests never leave the process.
const nodeURL = "http://node"

// Visit is one request to a screen.
type Visit struct {
	c       *Server
	w       http.ResponseWriter
	Request *http.Request
	from    forwarded.Client
	screen  *Screen
	session session
	// Caller is the signed-in user or key. It is zero on public screens.
	Caller client.Caller
	// API makes calls as the caller.
	API    *client.Client
	direct *direct
	// Outage explains why the node has no quorum and cannot make changes. It is empty if it has one.
	Outage string
	// fleetErr is the error of reading the cluster's health, kept so that the status line does not try
	// again.
	fleetErr      error
	pageHealth    PageHealth
	pageCatalogue pageCatalogue
	// revisit replaces the request's address in [Page.Revisit], unless it is empty.
	revisit string
}

// Ctx returns the request's context.
func (v *Visit) Ctx() context.Context { return v.Request.Context() }

// Now returns the current time.
func (v *Visit) Now() time.Time { return v.c.now() }

// Param returns the decoded value of a wildcard in the screen's path.
func (v *Visit) Param(name string) string { return v.Request.PathValue(name) }

// Query returns a query parameter of the request, or "" if it is absent.
func (v *Visit) Query(name string) string { return v.Request.URL.Query().Get(name) }

// PublicURL returns a URL from the API as the browser must see it. Unless a public address is
// configured, the API builds URLs from the host of the in-process request.
func (v *Visit) PublicURL(raw string) string {
	if path, inProcess := strings.CutPrefix(raw, nodeURL+"/"); inProcess {
		return v.from.Origin() + "/" + path
	}
	return raw
}

// Can reports whether the caller has a scope.
func (v *Visit) Can(s model.Scope) bool { return s.Allows(v.Caller.Scopes) }

// Answer is the response to a visit: a page or a redirect.
type Answer struct {
	Status int
	title  string
	crumbs []crumb
	// View is the page's data, which its template gets as .V.
	View any
	// To is the target of a redirect, or empty for a page.
	To    string
	flash string
	// File names a template to use instead of the screen's.
	File string
	// written reports whether the handler has already written the response.
	written bool
}

type crumb struct{ Label, Href string }

// Show returns the screen's page with the given view.
func (v *Visit) Show(view any) *Answer { return &Answer{Status: http.StatusOK, View: view} }

// Titled sets the page's title, in place of the screen's.
func (a *Answer) Titled(format string, args ...any) *Answer {
	a.title = fmt.Sprintf(format, args...)
	return a
}

// Under adds a parent page to the breadcrumbs. Call it from the top down, and build href with [At].
func (a *Answer) Under(label, href string) *Answer {
	a.crumbs = append(a.crumbs, crumb{label, href})
	return a
}

// With sets the HTTP status.
func (a *Answer) With(status int) *Answer {
	a.Status = status
	return a
}

// Redirect returns a redirect to another page of the console.
func (v *Visit) Redirect(to string) *Answer { return &Answer{Status: http.StatusSeeOther, To: to} }

// Done is [Visit.Redirect] with a success message that the next page shows once.
func (v *Visit) Done(to, format string, args ...any) *Answer {
	return &Answer{Status: http.StatusSeeOther, To: to, flash: fmt.Sprintf(format, args...)}
}

// warningMark is the prefix of a flash message that is a warning.
const warningMark = "\x00"

// Warn is like [Visit.Done], but the message is shown as a warning.
func (v *Visit) Warn(to, format string, args ...any) *Answer {
	return v.Done(to, warningMark+format, args...)
}

// At returns an address of the console. Each {} in pattern is replaced by the next value,
// percent-encoded.
func At(pattern string, values ...string) string {
	var b strings.Builder
	b.WriteString(Prefix)
	for _, value := range values {
		head, rest, ok := strings.Cut(pattern, "{}")
		if !ok {
			break
		}
		b.WriteString(head + url.PathEscape(value))
		pattern = rest
	}
	return b.String() + pattern
}

// handler returns the HTTP handler of a screen. It checks the session, the scope and the form token,
// calls handle, and writes the answer.
func (c *Server) handler(s *Screen, handle func(*Visit) (*Answer, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Body != nil {
			r.Body = http.MaxBytesReader(w, r.Body, s.bodyLimit())
		}
		from := c.proxies.Client(r)
		v := &Visit{c: c, w: w, Request: r, from: from, screen: s, session: sessionOf(r), direct: &direct{api: c.api, remote: from.Remote, agent: "belfry-console"}}
		v.direct.customer = v.InPortal()
		a, err := v.run(handle)
		if err != nil {
			a = v.fail(err)
		}
		v.answer(a)
	}
}

// errSignIn sends the visitor to the sign-in page.
var errSignIn = errors.New("not signed in")

func (v *Visit) run(handle func(*Visit) (*Answer, error)) (*Answer, error) {
	var err error
	if v.API, err = client.New(client.Options{BaseURLs: []string{nodeURL}, Token: v.session.token, TokenScheme: v.session.scheme, Transport: v.direct, AnyServer: true}); err != nil {
		return nil, errSignIn
	}
	v.Outage = v.c.readiness(v.Ctx(), v.Request.Method == http.MethodPost).noQuorum
	v.direct.stale = v.Outage != ""
	if !v.finds(v.screen) {
		return notFound(v)
	}
	if own := v.ownAddress(); own != "" {
		return v.Redirect(own).With(http.StatusTemporaryRedirect), nil
	}
	if !v.screen.Public {
		if v.session.zero() {
			return nil, errSignIn
		}
		if err = v.identify(); model.CodeOf(err) == model.CodeUnauthorized {
			return nil, errSignIn
		} else if err != nil {
			return nil, err
		}
		if err := v.mayVisit(); err != nil {
			return nil, err
		}
		v.renew()
	}
	if site := v.Request.Header.Get("Sec-Fetch-Site"); !v.screen.IsPage() && (site == "cross-site" || site == "same-site") {
		return nil, model.Errorf(model.CodeForbidden, "the request came from another site: open this page from the console")
	}
	if v.Request.Method == http.MethodPost {
		if err := v.checkPost(); err != nil {
			return nil, err
		}
	}
	return handle(v)
}

func (v *Visit) mayVisit() error {
	if v.Caller.Portal.LinkID != v.link() { // INV console-frames-portal-only: no other session gets into a frame.
		return errSignIn
	}
	need := v.screen.scopeFor(v.Caller.Scopes)
	if v.Request.Method == http.MethodPost && v.screen.PostScope != "" {
		need = v.screen.PostScope
	}
	if need != "" && !v.Can(need) {
		return v.Forbidden(need)
	}
	return nil
}

// Forbidden returns the error for a caller who lacks a scope.
func (v *Visit) Forbidden(need model.Scope) error {
	if v.InPortal() {
		return model.Errorf(model.CodeForbidden, "you do not have permission to do this")
	}
	return model.Errorf(model.CodeForbidden, "the scope %s is required", need)
}

// uploadPatience is the timeout for receiving a form with a large document. The response gets as long
// again.
const uploadPatience = 5 * time.Minute

// checkPost parses the form and rejects it if it lacks the session's token. Without a quorum the form
// still reaches its screen, so that it can be shown again with its input; direct rejects the change on
// its way to the API.
func (v *Visit) checkPost() error {
	if v.screen.MaxBody > MaxEventsForm {
		// A writer without a connection has no deadlines and needs none.
		rc, until := http.NewResponseController(v.w), time.Now().Add(uploadPatience)
		_, _ = rc.SetReadDeadline(until), rc.SetWriteDeadline(until.Add(uploadPatience))
	}
	err := v.Request.ParseForm() // first, because ParseMultipartForm drops its error
	if err == nil {
		if err = v.Request.ParseMultipartForm(v.screen.bodyLimit()); errors.Is(err, http.ErrNotMultipart) {
			err = nil
		}
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return model.Errorf(model.CodeTooLarge, "the form is larger than %d KiB", v.screen.bodyLimit()>>10)
	}
	if err != nil {
		return model.Errorf(model.CodeInvalid, "the form could not be read")
	}
	if !v.screen.Public && !EqualSecret(v.Request.PostFormValue(csrfField), v.formToken(v.Caller.AccountID)) {
		return model.Errorf(model.CodeForbidden, "the form belongs to another session or account: go back, reload the page and try again")
	}
	if v.Outage != "" && !v.screen.Anytime {
		v.direct.refuse = "this node has no quorum: " + v.Outage
	}
	return nil
}

// fail turns an error into a page, or into a redirect to sign in. Internal errors, and any that is not
// a *model.Error, are logged and not shown.
func (v *Visit) fail(err error) *Answer {
	if errors.Is(err, errSignIn) || model.CodeOf(err) == model.CodeUnauthorized && !v.screen.Public {
		if v.InPortal() {
			return v.toDoor()
		}
		next := v.Request.URL.RequestURI()
		if v.Request.Method != http.MethodGet && v.screen.Get == nil {
			next = Prefix + "/"
		}
		return v.Redirect(Prefix + "/sign-in?next=" + url.QueryEscape(next))
	}
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code == model.CodeInternal {
		v.c.log.Error("cannot render a page", "path", v.Request.URL.Path, "error", err)
		e = model.Errorf(model.CodeInternal, "%s", v.internalText())
	}
	if e.Code == model.CodeNotFound && strings.HasPrefix(v.Request.URL.Path, Prefix+endpointsPath+"/") { // the API would speak of a profile
		e = model.Errorf(model.CodeNotFound, "the endpoint, or this part of it, does not exist")
	}
	p := problems[e.Code]
	if p.status == 0 {
		p = problems[model.CodeInvalid]
	}
	if advice := customerAdvice[e.Code]; advice != "" && v.InPortal() {
		p.advice = advice
	}
	view := problemView{Title: p.title, Text: format.Sentence(e.Message), Advice: p.advice, Retry: v.Request.Method == http.MethodGet && p.retry}
	for _, f := range e.Violations() {
		view.Fields = append(view.Fields, f.Field+": "+f.Message)
	}
	return &Answer{Status: p.status, title: p.title, View: view, File: "problem.html"}
}

// problemView is the view of an error page.
type problemView struct {
	Title, Text, Advice string
	Fields              []string
	Retry               bool
}

type problem struct {
	status        int
	title, advice string
	retry         bool
}

var problems = map[model.Code]problem{
	model.CodeInvalid:        {http.StatusUnprocessableEntity, "Invalid request", "Go back and correct the fields listed above.", false},
	model.CodeNotFound:       {http.StatusNotFound, "Not found", "It may have been deleted, or belong to another account.", false},
	model.CodeForbidden:      {http.StatusForbidden, "Access denied", "Ask an account administrator for the required scopes.", false},
	model.CodeUnauthorized:   {http.StatusUnauthorized, "Not signed in", "", false},
	model.CodeExists:         {http.StatusConflict, "Already exists", "Choose a different ID.", false},
	model.CodeInUse:          {http.StatusConflict, "In use", "Remove the objects that use it first.", false},
	model.CodeConflict:       {http.StatusConflict, "Conflict", "Reload the page to see the current state.", false},
	model.CodeChanged:        {http.StatusPreconditionFailed, "Changed by someone else", "Reload the page to see the current state.", false},
	model.CodeLimit:          {http.StatusTooManyRequests, "Too many requests", "Wait a moment, then try again.", true},
	model.CodeQuota:          {http.StatusUnprocessableEntity, "Quota reached", "Delete objects that are no longer needed, or ask the operator to raise the quota.", false},
	model.CodeTooLarge:       {http.StatusRequestEntityTooLarge, "Request too large", "Reduce the size and try again.", false},
	model.CodeUnavailable:    {http.StatusServiceUnavailable, "Service unavailable", "The cluster may be electing a leader. Nothing was changed.", true},
	model.CodeUnknownOutcome: {http.StatusServiceUnavailable, "Outcome unknown", "The change may or may not have been saved. Check before you try again.", false},
	model.CodeInternal:       {http.StatusInternalServerError, "Something went wrong", "", true},
}

// customerAdvice is the advice of problems in the portal, where it differs.
var customerAdvice = map[model.Code]string{
	model.CodeForbidden:   "If you need more access, contact support.",
	model.CodeNotFound:    "It may have been deleted.",
	model.CodeQuota:       "Delete what you no longer need, or ask support to raise the quota.",
	model.CodeUnavailable: "Nothing was changed. Try again in a moment.",
}

// internalText returns the message that is shown in place of an error that was logged.
func (v *Visit) internalText() string {
	if v.InPortal() {
		return "Something went wrong on our side. If it happens again, contact support."
	}
	return "Something went wrong on this node. Check the node's log for details."
}

// Unreached describes the data that a page lacks because some nodes did not respond, as in "statistics
// from 2 unreachable nodes". In the portal it does not mention nodes.
func (v *Visit) Unreached(what string, nodes int) string {
	if v.InPortal() {
		return "part of the " + what
	}
	return fmt.Sprintf("%s from %s", what, format.Plural(nodes, "unreachable node", "unreachable nodes"))
}

// StatusOf returns the HTTP status of the page that reports an error with this code.
func StatusOf(code model.Code) int { return problems[code].status }

func notFound(v *Visit) (*Answer, error) {
	if v.session.zero() {
		return nil, errSignIn
	}
	if err := v.identify(); err != nil && v.Caller.AccountID == "" || v.Caller.Portal.LinkID != v.link() {
		return nil, errSignIn
	}
	return nil, model.Errorf(model.CodeNotFound, "This page does not exist.")
}

// OpensPage reports whether the browser shows the response as a page. Otherwise a script has asked for
// a fragment, or for a page of which it takes a part.
func (v *Visit) OpensPage() bool {
	return v.screen.IsPage() && v.Request.Header.Get("HX-Request") == ""
}

// answer writes a to the browser.
func (v *Visit) answer(a *Answer) {
	if a.written {
		return
	}
	if a.To != "" {
		if a.flash != "" {
			v.cookie(cookieFlash, v.sealFlash(a.flash), time.Minute)
		}
		http.Redirect(v.w, v.Request, v.outward(v.stay(a.To)), a.Status)
		return
	}
	p := v.page(a)
	file := cmp.Or(a.File, v.screen.File)
	b, err := v.c.pages.render(file, p)
	if err == nil && a.Status >= http.StatusBadRequest {
		// The error summary above a form needs the fields' labels, which the first pass has collected.
		b, err = v.c.pages.render(file, p)
	}
	if err != nil {
		v.c.log.Error("cannot render a template", "template", file, "error", err)
		http.Error(v.w, v.internalText(), http.StatusInternalServerError)
		return
	}
	v.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	v.w.WriteHeader(a.Status)
	_, _ = v.w.Write(v.outwardAll(b)) // the browser is gone: there is nobody to tell
}

// sealFlash signs a message for the cookie that carries it over a redirect. flash reads it back, and
// ignores a message that this session did not sign.
func (v *Visit) sealFlash(text string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(text)) + "." + v.session.mac("flash "+text)
}

func (v *Visit) flash() string {
	c, err := v.Request.Cookie(cookieFlash)
	if err != nil || v.session.zero() {
		return ""
	}
	v.cookie(cookieFlash, "", 0)
	body, mac, _ := strings.Cut(c.Value, ".")
	b, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil || !EqualSecret(mac, v.session.mac("flash "+string(b))) {
		return ""
	}
	return string(b)
}

// Fragment responds to a page's script with content that is not a whole page.
func (v *Visit) Fragment(contentType string, b []byte) *Answer {
	v.w.Header().Set("Content-Type", contentType)
	v.w.WriteHeader(http.StatusOK)
	_, _ = v.w.Write(v.outwardAll(b)) // the browser is gone: there is nobody to tell
	return &Answer{written: true}
}

// JSON responds with value encoded as JSON.
func (v *Visit) JSON(value any) *Answer {
	v.w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(v.w).Encode(value) // the browser is gone: there is nobody to tell
	return &Answer{written: true}
}

// Ahead starts read in the background and returns a function that waits for its result. A page that
// sends several requests to all nodes then waits only once for a node that hangs.
func Ahead[T any](read func() (T, error)) func() (T, error) {
	wait := sync.OnceValues(read)
	go wait() //nolint:errcheck // the caller of wait gets the error
	return wait
}
