package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// request is one request on its way through the chain. Handlers answer through
// it or return an error, never both.
type request struct {
	router  *router
	http    *http.Request
	w       *responseWriter
	route   *route // nil: no route matched
	id      string
	params  map[string]string
	query   url.Values
	caller  caller
	named   accountName    // what caller.account goes by; zero: the credentials
	counted countedBody    // the body, once it may be read
	posted  []*event.Event // its events, once they are checked; nil for rejected ones
	// overShare is why its expressions were not checked.
	overShare error
	// preflight: a browser has asked whether a page may make a request.
	preflight bool
	post      posting
	endSpan   func(status int) // nil: it is not traced
}

func (r *request) ctx() context.Context { return r.http.Context() }

// param is a path parameter, decoded.
func (r *request) param(name string) string { return r.params[name] }

func (r *request) header() http.Header { return r.w.Header() }

func (r *request) routePath() string {
	if r.route == nil {
		return noRoute
	}
	return r.route.path
}

// json answers with v.
func (r *request) json(status int, v any) error {
	r.writeJSON(status, typeJSON, v)
	return nil
}

// empty answers 204, without a body.
func (r *request) empty() error {
	r.w.WriteHeader(http.StatusNoContent)
	return nil
}

// write context for changes: bounded by Limits.WriteTimeout.
func (r *request) writeCtx() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.ctx(), r.router.o.Limits.WriteTimeout)
}

// maxBodyAhead is how much memory a body gets by its Content-Length, before it has come.
const maxBodyAhead = 32 << 10

// body reads the whole body, at most the route's limit, without a byte order mark.
func (r *request) body() ([]byte, error) { return r.readBody(new(bytes.Buffer)) }

// readBody is body with an empty buffer to read into.
//
// INV api-body-bounded: nothing beyond the limit is read.
func (r *request) readBody(b *bytes.Buffer) ([]byte, error) {
	b.Grow(int(min(max(r.http.ContentLength, 0), maxBodyAhead)) + bytes.MinRead)
	_, err := b.ReadFrom(r.http.Body)
	if err == nil {
		return bytes.TrimPrefix(b.Bytes(), []byte("\ufeff")), nil
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, r.tooLarge()
	}
	if e, ok := errors.AsType[*model.Error](err); ok { // of countedBody
		return nil, e
	}
	if ne, ok := errors.AsType[net.Error](err); ok && ne.Timeout() {
		return nil, model.Errorf(model.CodeInvalid, "timed out reading the request body")
	}
	return nil, model.Errorf(model.CodeInvalid, "the body could not be read completely").WithCause(err)
}

// decode reads the body into dst, a pointer to a struct with json tags. Unknown fields are
// ignored on the contract and rejected elsewhere.
func (r *request) decode(dst any) error {
	b, err := r.body()
	if err != nil {
		return err
	}
	unknown, err := strictjson.Unmarshal(b, dst, r.route.surface == surfaceOwn)
	var ignored []string
	for _, u := range unknown[:min(len(unknown), maxIgnoredNames)] {
		ignored = append(ignored, headerName(u.Path))
	}
	if len(ignored) > 0 {
		r.header().Set(headerIgnoredMembers, strings.Join(ignored, ", "))
	}
	return cmp.Or(r.agree(accountFields(unknown)), err)
}

// decodeOptional is decode for a body that may be absent. It rejects unknown fields.
func (r *request) decodeOptional(dst any) error {
	b, err := r.body()
	if err == nil && len(b) > 0 {
		_, err = strictjson.Unmarshal(b, dst, true)
	}
	return err
}

func (r *request) maxBody() int64 {
	if r.route.moreBody == nil {
		return r.route.maxBody
	}
	return r.route.maxBody + r.route.moreBody(r)
}

func (r *request) tooLarge() error {
	return model.Errorf(model.CodeTooLarge, "the body is larger than the limit of %d bytes", r.maxBody())
}

// page reads the page and size parameters of a list.
func (r *request) page() (page, size int, err error) {
	var v model.Violations
	page = r.intParam("page", 0, 0, 1<<31-1, &v)
	size = r.intParam("size", model.DefaultPageSize, 1, model.MaxPageSize, &v)
	return page, size, v.Err()
}

func (r *request) intParam(name string, def, lo, hi int, v *model.Violations) int {
	s, given := r.once(name, v)
	if !given {
		return def
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < lo || n > hi {
		if hi == 1<<31-1 {
			v.Add(name, "must be a whole number of at least %d", lo)
		} else {
			v.Add(name, "must be a whole number between %d and %d", lo, hi)
		}
		return def
	}
	return n
}

// textParams reads a repeatable text parameter with a limit of length.
func (r *request) textParams(name string, maxLen int, v *model.Violations) []string {
	vs := r.query[name]
	if len(vs) > maxFilterValues {
		v.Add(name, "must not be repeated more than %d times", maxFilterValues)
		return nil
	}
	for _, s := range vs {
		if msg := model.CheckText(s, 1, maxLen); msg != "" {
			v.Add(name, "%s", msg)
			return nil
		}
	}
	return vs
}

// maxFilterValues bounds the repeats of one filter in one request.
const maxFilterValues = 255

// flagParam reads a boolean parameter: absent is false.
func (r *request) flagParam(name string) (bool, error) {
	vs := r.query[name]
	switch {
	case len(vs) == 0:
		return false, nil
	case len(vs) == 1 && slices.Contains([]string{"true", "false"}, vs[0]):
		return vs[0] == "true", nil
	default:
		return false, model.Invalid(name, "must be true or false")
	}
}

// responseWriter notes status and size for the access log.
type responseWriter struct {
	http.ResponseWriter
	status int
	bytes  int64
	wrote  bool
	head   bool // bodies are dropped
}

func (w *responseWriter) WriteHeader(status int) {
	if w.wrote {
		return
	}
	w.wrote, w.status = true, status
	w.ResponseWriter.WriteHeader(status)
}

func (w *responseWriter) Write(b []byte) (int, error) {
	if !w.wrote {
		w.WriteHeader(http.StatusOK)
	}
	if w.head {
		return len(b), nil
	}
	n, err := w.ResponseWriter.Write(b)
	w.bytes += int64(n)
	return n, err
}

// Unwrap lets http.ResponseController reach the connection.
func (w *responseWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

var _ interface{ Unwrap() http.ResponseWriter } = (*responseWriter)(nil)

// pageOf is the envelope of every list.
type pageOf[T any] struct {
	Results []T    `json:"results"`
	Paging  paging `json:"paging"`
}

type paging struct {
	Page         int `json:"page"`
	Size         int `json:"size"`
	TotalPages   int `json:"totalPages"`
	TotalResults int `json:"totalResults"`
	// NextCursor is there when the request had a cursor and the list goes on.
	NextCursor string `json:"nextCursor,omitempty"`
}

// envelope turns a page of entities into a page of wire objects.
func envelope[T, W any](p model.Page[T], wire func(T) W) pageOf[W] {
	out := pageOf[W]{Results: make([]W, 0, len(p.Items)), Paging: paging{Page: p.Page, Size: p.Size, TotalResults: p.Total}}
	for _, it := range p.Items {
		out.Results = append(out.Results, wire(it))
	}
	if p.Size > 0 {
		out.Paging.TotalPages = (p.Total + p.Size - 1) / p.Size
	}
	return out
}
