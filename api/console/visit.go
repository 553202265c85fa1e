package console

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/fsm/model"
)

// nodeURL is what the client believes to talk to; the requests never leave
// the process.
const nodeURL = "http://node"

// visit is one request to a screen.
type visit struct {
	c       *Console
	w       http.ResponseWriter
	r       *http.Request
	from    forwarded.Client
	screen  *screen
	session session
	// caller is zero on public screens.
	caller client.Caller
	// api makes calls as the caller.
	api    *client.Client
	direct *direct
	// outage says why writes cannot work; empty: they can.
	outage string
	// fleetErr is why the nodes could not be asked, so that the status line does not ask again.
	fleetErr      error
	pageHealth    pageHealth
	pageCatalogue pageCatalogue
}

func (v *visit) ctx() context.Context { return v.r.Context() }

// param is a part of the path, decoded.
func (v *visit) param(name string) string { return v.r.PathValue(name) }

// query is a parameter of the address; "" when it is not there.
func (v *visit) query(name string) string { return v.r.URL.Query().Get(name) }

// can reports whether the caller has a scope.
func (v *visit) can(s model.Scope) bool { return s.Allows(v.caller.Scopes) }

// answer is what comes of a visit: a page, or a redirect.
type answer struct {
	status int
	title  string
	crumbs []crumb
	view   any
	to     string
	flash  string
	// file is another template than the screen's.
	file string
	// written: the screen has answered by itself.
	written bool
}

type crumb struct{ Label, Href string }

// show answers with the page of the screen.
func (v *visit) show(view any) *answer { return &answer{status: http.StatusOK, view: view} }

// titled gives the page another title than the screen's.
func (a *answer) titled(format string, args ...any) *answer {
	a.title = fmt.Sprintf(format, args...)
	return a
}

// under adds a page above this one; call it from the top down. href is made by
// at.
func (a *answer) under(label, href string) *answer {
	a.crumbs = append(a.crumbs, crumb{label, href})
	return a
}

func (a *answer) with(status int) *answer {
	a.status = status
	return a
}

// redirect answers with another page of the console.
func (v *visit) redirect(to string) *answer { return &answer{status: http.StatusSeeOther, to: to} }

// done is redirect with a message that the next page shows once.
func (v *visit) done(to, format string, args ...any) *answer {
	return &answer{status: http.StatusSeeOther, to: to, flash: fmt.Sprintf(format, args...)}
}

// warningMark begins a message that reports no success.
const warningMark = "\x00"

// warn is done for such a message.
func (v *visit) warn(to, format string, args ...any) *answer {
	return v.done(to, warningMark+format, args...)
}

// at makes an address of the console: every {} of the pattern is replaced by
// the next value, percent-encoded.
func at(pattern string, values ...string) string {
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

// handler runs one screen: who, may they, the form's token, the screen, the
// answer.
func (c *Console) handler(s *screen, handle func(*visit) (*answer, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Body != nil {
			r.Body = http.MaxBytesReader(w, r.Body, s.bodyLimit())
		}
		from := c.proxies.Client(r)
		v := &visit{c: c, w: w, r: r, from: from, screen: s, session: sessionOf(r), direct: &direct{api: c.api, remote: from.Remote, agent: "belfry-console"}}
		v.direct.customer = v.inPortal()
		a, err := v.run(handle)
		if err != nil {
			a = v.fail(err)
		}
		v.answer(a)
	}
}

// errSignIn sends the visitor to the sign-in page.
var errSignIn = errors.New("not signed in")

func (v *visit) run(handle func(*visit) (*answer, error)) (*answer, error) {
	var err error
	if v.api, err = client.New(client.Options{BaseURLs: []string{nodeURL}, Token: v.session.token, TokenScheme: v.session.scheme, Transport: v.direct}); err != nil {
		return nil, errSignIn
	}
	v.outage = v.c.readiness(v.ctx()).noQuorum
	v.direct.stale = v.outage != ""
	if !v.finds(v.screen) {
		return notFound(v)
	}
	if !v.screen.public {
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
	if site := v.r.Header.Get("Sec-Fetch-Site"); !v.screen.page() && (site == "cross-site" || site == "same-site") {
		return nil, model.Errorf(model.CodeForbidden, "the request came from another site: open this page from the console")
	}
	if v.r.Method == http.MethodPost {
		if err := v.checkPost(); err != nil {
			return nil, err
		}
	}
	return handle(v)
}

func (v *visit) mayVisit() error {
	if v.caller.Portal.LinkID != v.link() { // INV console-frames-portal-only: no other session gets into a frame.
		return errSignIn
	}
	need := v.screen.scope
	if v.r.Method == http.MethodPost && v.screen.postScope != "" {
		need = v.screen.postScope
	}
	if need != "" && !v.can(need) {
		if v.inPortal() {
			return model.Errorf(model.CodeForbidden, "you do not have permission to do this")
		}
		return model.Errorf(model.CodeForbidden, "the scope %s is required", need)
	}
	return nil
}

// uploadPatience is how long a browser may take to send a form with a document, and the page to follow.
const uploadPatience = 5 * time.Minute

// checkPost reads the form and refuses one that is not ours. One whose change
// cannot work now gets to its screen, which shows it again with what was typed:
// the change itself is refused on its way to the API.
func (v *visit) checkPost() error {
	if v.screen.maxBody > maxEventsForm {
		// A writer without a connection has no deadlines and needs none.
		rc, until := http.NewResponseController(v.w), time.Now().Add(uploadPatience)
		_, _ = rc.SetReadDeadline(until), rc.SetWriteDeadline(until.Add(uploadPatience))
	}
	err := v.r.ParseForm() // first, because ParseMultipartForm drops its error
	if err == nil {
		if err = v.r.ParseMultipartForm(v.screen.bodyLimit()); errors.Is(err, http.ErrNotMultipart) {
			err = nil
		}
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return model.Errorf(model.CodeTooLarge, "the form is larger than %d KiB", v.screen.bodyLimit()>>10)
	}
	if err != nil {
		return model.Errorf(model.CodeInvalid, "the form could not be read")
	}
	if !v.screen.public && !equal(v.r.PostFormValue(csrfField), v.formToken(v.caller.AccountID)) {
		return model.Errorf(model.CodeForbidden, "the form belongs to another session or account: go back, reload the page and try again")
	}
	if v.outage != "" && !v.screen.anytime {
		v.direct.refuse = "this node has no quorum: " + v.outage
	}
	return nil
}

// fail turns an error into a page. What is not a *model.Error is logged and
// not shown.
func (v *visit) fail(err error) *answer {
	if errors.Is(err, errSignIn) || model.CodeOf(err) == model.CodeUnauthorized && !v.screen.public {
		if v.inPortal() {
			return v.redirect(at("/open"))
		}
		next := v.r.URL.RequestURI()
		if v.r.Method != http.MethodGet && v.screen.get == nil {
			next = Prefix + "/"
		}
		return v.redirect(Prefix + "/sign-in?next=" + url.QueryEscape(next))
	}
	e, ok := errors.AsType[*model.Error](err)
	if !ok || e.Code == model.CodeInternal {
		v.c.log.Error("cannot render a page", "path", v.r.URL.Path, "error", err)
		e = model.Errorf(model.CodeInternal, "%s", v.internalText())
	}
	p := problems[e.Code]
	if p.status == 0 {
		p = problems[model.CodeInvalid]
	}
	if advice := customerAdvice[e.Code]; advice != "" && v.inPortal() {
		p.advice = advice
	}
	view := problemView{Title: p.title, Text: sentence(e.Message), Advice: p.advice, Retry: v.r.Method == http.MethodGet && p.retry}
	for _, f := range e.Violations() {
		view.Fields = append(view.Fields, f.Field+": "+f.Message)
	}
	return &answer{status: p.status, title: p.title, view: view, file: "problem.html"}
}

// problemView is the page of an error.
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

func notFound(v *visit) (*answer, error) {
	if v.session.zero() {
		return nil, errSignIn
	}
	if err := v.identify(); err != nil && v.caller.AccountID == "" || v.caller.Portal.LinkID != v.link() {
		return nil, errSignIn
	}
	return nil, model.Errorf(model.CodeNotFound, "This page does not exist.")
}

// answer writes what came of the visit.
func (v *visit) answer(a *answer) {
	if a.written {
		return
	}
	if a.to != "" {
		if a.flash != "" {
			v.cookie(cookieFlash, v.sealFlash(a.flash), time.Minute)
		}
		http.Redirect(v.w, v.r, v.outward(v.stay(a.to)), a.status)
		return
	}
	p := v.page(a)
	file := a.file
	if file == "" {
		file = v.screen.file
	}
	b, err := v.c.pages.render(file, p)
	if err == nil && a.status >= http.StatusBadRequest {
		// The errors above a form name fields whose labels only the first pass has met.
		b, err = v.c.pages.render(file, p)
	}
	if err != nil {
		v.c.log.Error("cannot render a template", "template", file, "error", err)
		http.Error(v.w, v.internalText(), http.StatusInternalServerError)
		return
	}
	v.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	v.w.WriteHeader(a.status)
	_, _ = v.w.Write(v.outwardAll(b)) // the browser is gone: there is nobody to tell
}

// sealFlash and flash carry a message over a redirect; a message that the
// session did not write is not shown.
func (v *visit) sealFlash(text string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(text)) + "." + v.session.mac("flash "+text)
}

func (v *visit) flash() string {
	c, err := v.r.Cookie(cookieFlash)
	if err != nil || v.session.zero() {
		return ""
	}
	v.cookie(cookieFlash, "", 0)
	body, mac, _ := strings.Cut(c.Value, ".")
	b, err := base64.RawURLEncoding.DecodeString(body)
	if err != nil || !equal(mac, v.session.mac("flash "+string(b))) {
		return ""
	}
	return string(b)
}
