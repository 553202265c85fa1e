package rest

import (
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"
	"mime"
	"net/http"
	"strings"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// countedBody takes room for what is read of it. It is used by one goroutine.
type countedBody struct {
	io.ReadCloser
	r   *Request
	key string // whose room it is; known when it is read first
	n   int64
}

// Read refuses with CodeLimit what there is no room for.
func (c *countedBody) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	if n == 0 {
		return n, err
	}
	if c.key == "" {
		if c.key = c.r.Caller.Account; c.key == "" {
			c.key = fairshare.Network(c.r.Caller.Remote).String()
		}
	}
	if err := c.take(int64(n)); err != nil {
		return 0, err
	}
	return n, err
}

func (c *countedBody) take(n int64) error {
	if !c.r.router.bodies.Take(c.key, n) {
		e := model.Errorf(model.CodeLimit, "the account has too much request data in flight on this server: try again shortly, or send smaller requests")
		e.RetryAfter = 1
		return e
	}
	c.n += n
	return nil
}

// CountBodyFor moves the body that was read into the room of the account that it turned out to be for. It
// refuses with CodeLimit if that is full.
func (r *Request) CountBodyFor(account string) error {
	c, n := &r.counted, r.counted.n
	if n == 0 || c.key == account {
		return nil
	}
	c.done()
	c.key = account
	return c.take(n)
}

// done gives the room back when the request is answered.
func (c *countedBody) done() {
	if c.n > 0 {
		c.r.router.bodies.Give(c.key, c.n)
		c.n = 0
	}
}

// decoded undoes the Content-Encoding of a body: none or gzip. The limit is on what
// comes out too, so that a small body cannot become a large one.
func (r *Request) decoded(body io.ReadCloser, limit int64) (io.ReadCloser, error) {
	if r.HTTP.ContentLength == 0 {
		return body, nil
	}
	switch e := strings.ToLower(strings.TrimSpace(strings.Join(r.HTTP.Header.Values("Content-Encoding"), ","))); e {
	case "", "identity":
		return body, nil
	case "gzip", "x-gzip":
		return http.MaxBytesReader(r.Response.ResponseWriter, &gzipBody{ReadCloser: body}, limit), nil
	default:
		r.Header().Set("Accept-Encoding", "gzip")
		return nil, model.Errorf(CodeMediaType, "the Content-Encoding must be gzip, or omitted")
	}
}

// gzipBody unpacks what is read. It begins with the first read: a body that nobody
// reads costs nothing.
type gzipBody struct {
	io.ReadCloser
	plain *gzip.Reader
	err   error
}

// Read refuses what is no gzip with CodeInvalid.
func (g *gzipBody) Read(p []byte) (int, error) {
	if g.plain == nil && g.err == nil {
		g.plain, g.err = gzip.NewReader(g.ReadCloser)
	}
	if g.err != nil {
		return 0, unpackError(g.err)
	}
	n, err := g.plain.Read(p)
	return n, unpackError(err)
}

func unpackError(err error) error {
	_, corrupt := errors.AsType[flate.CorruptInputError](err)
	if corrupt || errors.Is(err, gzip.ErrHeader) || errors.Is(err, gzip.ErrChecksum) || errors.Is(err, io.ErrUnexpectedEOF) {
		return model.Errorf(model.CodeInvalid, "the Content-Encoding is gzip, but the body is truncated or not valid gzip")
	}
	return err
}

// MediaType is a Content-Type without its parameters; empty: it is malformed.
func MediaType(contentType string) string {
	if contentType == TypeJSON {
		return TypeJSON
	}
	t, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		return ""
	}
	return t
}
