package rest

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

// Request is one request on its way through the chain. Handlers answer through
// it or return an error, never both.
type Request struct {
	router   *Router
	HTTP     *http.Request
	Response *responseWriter
	Route    *Route // nil: no route matched
	ID       string
	params   map[string]string
	Query    url.Values
	Caller   Caller
	Named    accountName    // what Caller.Account goes by; zero: the credentials
	counted  countedBody    // the body, once it may be read
	Posted   []*event.Event // its events, once they are checked; nil for rejected ones
	// overShare is why its expressions were not checked.
	overShare error
	// preflight: a browser has asked whether a page may make a request.
	preflight bool
	Post      Posting
	EndSpan   func(status int) // nil: it is not traced
}

// Context returns the context of the HTTP request.
func (r *Request) Context() context.Context { return r.HTTP.Context() }

// Param is a path parameter, decoded.
func (r *Request) Param(name string) string { return r.params[name] }

// Header returns the headers of the response.
func (r *Request) Header() http.Header { return r.Response.Header() }

func (r *Request) routePath() string {
	if r.Route == nil {
		return NoRoute
	}
	return r.Route.Path
}

// JSON answers with v.
func (r *Request) JSON(status int, v any) error {
	r.writeJSON(status, TypeJSON, v)
	return nil
}

// NoContent answers 204, without a body.
func (r *Request) NoContent() error {
	r.Response.WriteHeader(http.StatusNoContent)
	return nil
}

// WriteContext is the context for a change, bounded by writeTimeout.
func (r *Request) WriteContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(r.Context(), writeTimeout)
}

// maxBodyAhead is how much memory a body gets by its Content-Length, before it has come.
const maxBodyAhead = 32 << 10

// Body reads the whole body, at most the route's limit, without a byte order mark.
func (r *Request) Body() ([]byte, error) { return r.ReadBody(new(bytes.Buffer)) }

// ReadBody is Body with an empty buffer to read into.
//
// INV api-body-bounded: nothing beyond the limit is read.
func (r *Request) ReadBody(b *bytes.Buffer) ([]byte, error) {
	b.Grow(int(min(max(r.HTTP.ContentLength, 0), maxBodyAhead)) + bytes.MinRead)
	_, err := b.ReadFrom(r.HTTP.Body)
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

// Decode reads the body into dst, a pointer to a struct with json tags. Unknown fields are
// rejected, except on the contract outside of a strictjson.Closed struct.
func (r *Request) Decode(dst any) error {
	b, err := r.Body()
	if err != nil {
		return err
	}
	unknown, err := strictjson.Unmarshal(b, dst, r.Route.Surface == surfaceOwn)
	var ignored []string
	for _, u := range unknown[:min(len(unknown), MaxIgnoredNames)] {
		ignored = append(ignored, HeaderName(u.Path))
	}
	if len(ignored) > 0 {
		r.Header().Set(headerIgnoredMembers, strings.Join(ignored, ", "))
	}
	return cmp.Or(r.agree(r.accountFields(unknown)), err)
}

// DecodeOptional is Decode for a body that may be absent. It rejects unknown fields.
func (r *Request) DecodeOptional(dst any) error {
	b, err := r.Body()
	if err == nil && len(b) > 0 {
		_, err = strictjson.Unmarshal(b, dst, true)
	}
	return err
}

func (r *Request) maxBody() int64 {
	if r.Route.MoreBody == nil {
		return r.Route.MaxBody
	}
	return r.Route.MaxBody + r.Route.MoreBody(r)
}

func (r *Request) tooLarge() error {
	return model.Errorf(model.CodeTooLarge, "the body is larger than the limit of %d bytes", r.maxBody())
}

// PageParams reads the page and size parameters of a list.
func (r *Request) PageParams() (page, size int, err error) {
	var v model.Violations
	page = r.IntParam("page", 0, 0, 1<<31-1, &v)
	size = r.IntParam("size", model.DefaultPageSize, 1, model.MaxPageSize, &v)
	return page, size, v.Err()
}

// IntParam reads a whole number from lo to hi; def if it is absent or invalid.
func (r *Request) IntParam(name string, def, lo, hi int, v *model.Violations) int {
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

// TextParams reads a repeatable text parameter with a limit of length.
func (r *Request) TextParams(name string, maxLen int, v *model.Violations) []string {
	vs := r.Query[name]
	if len(vs) > MaxFilterValues {
		v.Add(name, "must not be repeated more than %d times", MaxFilterValues)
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

// MaxFilterValues bounds the repeats of one filter in one request.
const MaxFilterValues = 255

// FlagParam reads a boolean parameter: absent is false.
func (r *Request) FlagParam(name string) (bool, error) {
	vs := r.Query[name]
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

// Page is the envelope of every list.
type Page[T any] struct {
	Results []T    `json:"results"`
	Paging  Paging `json:"paging"`
}

// Paging says where a Page stands in its list.
type Paging struct {
	Page         int `json:"page"`
	Size         int `json:"size"`
	TotalPages   int `json:"totalPages"`
	TotalResults int `json:"totalResults"`
	// NextCursor is there when the request had a cursor and the list goes on.
	NextCursor string `json:"nextCursor,omitempty"`
}

// envelope turns a page of entities into a page of wire objects.
func envelope[T, W any](p model.Page[T], wire func(T) W) Page[W] {
	out := Page[W]{Results: make([]W, 0, len(p.Items)), Paging: Paging{Page: p.Page, Size: p.Size, TotalResults: p.Total}}
	for _, it := range p.Items {
		out.Results = append(out.Results, wire(it))
	}
	if p.Size > 0 {
		out.Paging.TotalPages = (p.Total + p.Size - 1) / p.Size
	}
	return out
}
