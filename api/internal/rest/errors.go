package rest

import (
	"encoding/xml"
	"errors"
	"iter"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Codes of this package beside model's.
const (
	codeMethod    model.Code = "method_not_allowed"
	CodeMediaType model.Code = "unsupported_media_type"
)

const (
	headerErrorCode = "Belfry-Error-Code"
	// TypeJSON is the media type of most bodies.
	TypeJSON    = "application/json"
	typeProblem = "application/problem+json"
	typeXML     = "application/xml"
	// unavailableRetry is the Retry-After of a 503 in seconds: an election
	// takes less.
	unavailableRetry = 1
)

// meaning is one row of the table code → status. The config API knows neither
// 409 nor 413 nor 415.
type meaning struct {
	Contract  int
	Own       int
	MessageID string // contract
	title     string // own
	// fixed replaces the error's text on the contract surface.
	fixed string
}

var meanings = map[model.Code]meaning{
	model.CodeInvalid:        {400, 400, "BAD_REQUEST", "Invalid request", ""},
	model.CodeNotFound:       {404, 404, "NOT_FOUND", "Not found", ""},
	model.CodeExists:         {400, 409, "BAD_REQUEST", "Already exists", ""},
	model.CodeInUse:          {400, 409, "BAD_REQUEST", "In use", ""},
	model.CodeUnauthorized:   {401, 401, "UNAUTHORIZED", "Unauthorized", ""},
	model.CodeForbidden:      {403, 403, "FORBIDDEN", "Forbidden", ""},
	model.CodeLimit:          {429, 429, "TOO_MANY_REQUESTS", "Too many requests", ""},
	model.CodeQuota:          {400, 400, "BAD_REQUEST", "Quota reached", ""},
	model.CodeConflict:       {400, 409, "BAD_REQUEST", "Conflict", ""},
	model.CodeChanged:        {412, 412, "PRECONDITION_FAILED", "Precondition failed", ""},
	model.CodeTooLarge:       {400, 413, "BAD_REQUEST", "Too large", ""},
	model.CodeUnavailable:    {503, 503, "SERVICE_UNAVAILABLE", "Temporarily unavailable", ""},
	model.CodeUnknownOutcome: {503, 503, "SERVICE_UNAVAILABLE", "Outcome unknown", ""},
	model.CodeInternal:       {500, 500, "GENERAL_ERROR", "Internal error", "An internal error occurred. The node's log has details under the request id in X-Request-Id."},
	codeMethod:               {405, 405, "METHOD_NOT_ALLOWED", "Method not allowed", ""},
	CodeMediaType:            {400, 415, "BAD_REQUEST", "Unsupported media type", ""},
}

// AsError gives the *model.Error that a client may see and whether err was
// anything else, which the caller logs.
//
// INV api-error-texts: only *model.Error texts reach a client.
func AsError(err error) (e *model.Error, internal bool) {
	e, ok := errors.AsType[*model.Error](err)
	if ok {
		if _, known := meanings[e.Code]; known && e.Code != model.CodeInternal {
			return e, false
		}
	}
	return model.Errorf(model.CodeInternal, "%s", meanings[model.CodeInternal].fixed), true
}

// fail answers with err in the model of the surface and returns the status.
func (r *Request) fail(err error) {
	e, internal := AsError(err)
	if internal {
		r.router.RefusalLog.Error("request failed", "requestId", r.ID, "method", r.HTTP.Method, "route", r.routePath(), "error", err)
	}
	m := meanings[e.Code]
	h := r.Response.Header()
	h.Del("Location")
	h.Del(HeaderIgnored)
	h.Del(headerIgnoredMembers)
	h.Del(headerWarning)
	// INV api-retry-after-means-undone: Retry-After says that nothing was done, so an answer whose outcome
	// is not known has none, whoever made the error.
	switch {
	case e.Code == model.CodeUnknownOutcome:
		h.Del("Retry-After")
	case e.RetryAfter > 0:
		h.Set("Retry-After", strconv.Itoa(e.RetryAfter))
	case m.Own == http.StatusServiceUnavailable || m.Own == http.StatusTooManyRequests:
		h.Set("Retry-After", strconv.Itoa(unavailableRetry))
	}
	if !internal {
		r.reportRefusal(m.Own, e)
	}
	if e.Code == model.CodeUnauthorized {
		h.Set("Www-Authenticate", `App realm="belfry", Basic realm="belfry"`)
	}
	if e.Code == model.CodeTooLarge {
		h.Set("Connection", "close")
	}
	h.Set(headerErrorCode, string(e.Code))
	if r.Response.wrote {
		return // too late for an answer; the access log has the status
	}
	if isContract(r.HTTP.URL.Path) {
		r.failContract(m, e)
		return
	}
	r.failOwn(m, e)
}

type (
	// ContractError is the body of an error under /subscriptions/1.
	ContractError struct {
		XMLName xml.Name     `json:"-" xml:"ApiException"`
		Request requestError `json:"requestError" xml:"requestError"`
	}
	requestError struct {
		Service ServiceException `json:"serviceException" xml:"serviceException"`
	}
	// ServiceException is the innermost part of a ContractError.
	ServiceException struct {
		MessageID string              `json:"messageId" xml:"messageId"`
		Text      string              `json:"text" xml:"text"`
		Errors    map[string][]string `json:"validationErrors,omitempty" xml:"-"`
	}
)

func (r *Request) failContract(m meaning, e *model.Error) {
	body := ContractError{Request: requestError{Service: ServiceException{MessageID: m.MessageID, Text: e.Message}}}
	if m.Contract == http.StatusBadRequest {
		for _, v := range e.Violations() {
			if body.Request.Service.Errors == nil {
				body.Request.Service.Errors = map[string][]string{}
			}
			body.Request.Service.Errors[v.Field] = append(body.Request.Service.Errors[v.Field], v.Message)
		}
		if e.Field != "" {
			body.Request.Service.Text = "Bad request: " + e.Field + " " + e.Message
		}
	}
	if m.Contract != http.StatusBadRequest && m.Contract != http.StatusNotFound && prefersXML(r.HTTP.Header.Get("Accept")) {
		if b, err := xml.Marshal(body); err == nil {
			r.Write(m.Contract, typeXML, append([]byte(xml.Header), b...))
			return
		}
	}
	r.writeJSON(m.Contract, TypeJSON, body)
}

type (
	// Problem is the body of an error on all other routes (RFC 9457).
	Problem struct {
		Type   string         `json:"type"`
		Title  string         `json:"title"`
		Status int            `json:"status"`
		Detail string         `json:"detail,omitempty"`
		Code   model.Code     `json:"code"`
		Errors []problemField `json:"errors,omitempty"`
		// RequestID finds the request in the log.
		RequestID string `json:"requestId,omitempty"`
		// Coverage is that of a history in which something was not found.
		event.Coverage
	}
	problemField struct {
		Pointer string `json:"pointer"`
		Detail  string `json:"detail"`
	}
)

func (r *Request) failOwn(m meaning, e *model.Error) {
	p := Problem{Type: "about:blank", Title: m.title, Status: m.Own, Detail: e.Error(), Code: e.Code, RequestID: r.ID}
	for _, v := range e.Violations() {
		p.Errors = append(p.Errors, problemField{Pointer: pointer(v.Field), Detail: v.Message})
	}
	if missing, ok := errors.AsType[*event.NotInHistoryError](e); ok {
		p.Coverage = missing.Coverage
	}
	r.writeJSON(m.Own, typeProblem, p)
}

// pointer turns a JSON path (a.b[2].c) into a JSON pointer (/a/b/2/c). A path
// that is a pointer already stays.
func pointer(path string) string {
	if path == "" || path[0] == '/' {
		return path
	}
	s := strings.NewReplacer("~", "~0", "/", "~1").Replace(path)
	return "/" + strings.NewReplacer("].", "/", "][", "/", "[", "/", "]", "", ".", "/").Replace(s)
}

// accepted yields the media types of an Accept header with their weights.
func accepted(accept string) iter.Seq2[string, float64] {
	return func(yield func(string, float64) bool) {
		for part := range strings.SplitSeq(accept, ",") {
			t, params, err := mime.ParseMediaType(strings.TrimSpace(part))
			if err != nil {
				continue
			}
			q := 1.0
			if s, ok := params["q"]; ok {
				if q, err = strconv.ParseFloat(s, 64); err != nil {
					continue
				}
			}
			if !yield(t, q) {
				return
			}
		}
	}
}

// prefersXML reports whether an Accept header ranks XML above JSON.
func prefersXML(accept string) bool {
	best := map[string]float64{}
	for t, q := range accepted(accept) {
		switch t {
		case typeXML, "text/xml":
			best["xml"] = max(best["xml"], q)
		case TypeJSON, "*/*", "application/*":
			best["json"] = max(best["json"], q)
		}
	}
	return best["xml"] > 0 && best["xml"] > best["json"]
}

// NotFoundAs gives the one text of this API for what is not there, whoever said
// so; other errors stay as they are.
func NotFoundAs(err, none error) error {
	if model.CodeOf(err) == model.CodeNotFound {
		return none
	}
	return err
}

func (r *Request) writeJSON(status int, contentType string, v any) {
	b, err := event.Marshal(v) // without HTML escapes, so that a link can be copied from a terminal
	if err != nil {
		r.router.log.Error("cannot encode a response", "requestId", r.ID, "route", r.routePath(), "error", err)
		status, b = http.StatusInternalServerError, []byte(`{}`)
	}
	r.Write(status, contentType, b)
}

// Write answers with b.
func (r *Request) Write(status int, contentType string, b []byte) {
	h := r.Response.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(b)))
	r.Response.WriteHeader(status)
	_, _ = r.Response.Write(b)
}

// AccountNotFound is the answer for an account that is not there and for one that
// the caller may not see: the two must not be told apart.
func AccountNotFound() error {
	return model.Errorf(model.CodeNotFound, "there is no such account")
}

// ProfileNotFound is the answer for a profile id that is invalid, unknown or of another account.
func ProfileNotFound() error {
	return model.Errorf(model.CodeNotFound, "there is no such profile")
}
