package api

import (
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strings"

	"example.com/belfry/fsm/model"
)

// decoded undoes the Content-Encoding of a body: none or gzip. The limit is on what
// comes out too, so that a small body cannot become a large one.
func (r *request) decoded(body io.ReadCloser, limit int64) (io.ReadCloser, error) {
	if r.http.ContentLength == 0 {
		return body, nil
	}
	switch e := strings.ToLower(strings.TrimSpace(strings.Join(r.http.Header.Values("Content-Encoding"), ","))); e {
	case "", "identity":
		return body, nil
	case "gzip", "x-gzip":
		return http.MaxBytesReader(r.w.ResponseWriter, &gzipBody{ReadCloser: body}, limit), nil
	default:
		r.header().Set("Accept-Encoding", "gzip")
		return nil, model.Errorf(codeMediaType, "the Content-Encoding must be gzip, or omitted")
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
