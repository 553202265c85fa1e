package webhook

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
)

const (
	// maxCodings is how many codings one response may have.
	maxCodings = 3
	// maxZstdWindow is the largest window of zstd that HTTP allows (RFC 9659). That of brotli is
	// 16 MiB by its format.
	maxZstdWindow = 8 << 20
)

// errPacking is the error of a body that is not what its codings say. It repeats nothing of the body.
var errPacking = errors.New("the body cannot be decompressed")

// A decompressor writes the content of packed to w, until w takes no more.
type decompressor func(u *unpacker, w io.Writer, packed []byte) error

// contentCodings are the content codings of one response, in the order in which they were applied.
type contentCodings []decompressor

// parseCodings reads the values of Content-Encoding. It skips identity, and what servers put there
// by mistake, such as a charset.
func parseCodings(values []string) (c contentCodings) {
	for _, value := range values {
		for name := range strings.SplitSeq(value, ",") {
			switch strings.ToLower(strings.TrimSpace(name)) {
			case "gzip", "x-gzip":
				c = append(c, (*unpacker).gzip)
			case "deflate":
				c = append(c, (*unpacker).deflate)
			case "br":
				c = append(c, (*unpacker).brotli)
			case "zstd":
				c = append(c, (*unpacker).zstd)
			}
		}
	}
	return c
}

// packedSize returns how many compressed bytes are enough to yield the first limit bytes of any content. It is
// more than limit, because content may not shrink, and zstd has blocks of 128 KiB that are decoded as a
// whole.
func packedSize(limit int) int { return 2*limit + 1<<10 }

// unpacker undoes the content codings of responses (RFC 9110, section 8.4), at a cost that does not depend on
// how large the content claims to be. It is safe for concurrent use.
type unpacker struct {
	turns    chan struct{}
	decoders sync.Pool // of *zstd.Decoder
}

// newUnpacker returns an unpacker that decompresses at most parallel bodies at a time, since each may need the
// memory of a whole window.
func newUnpacker(parallel int) *unpacker {
	return &unpacker{turns: make(chan struct{}, max(1, parallel))}
}

// Body returns the first limit bytes of the content; cut says that body is only the beginning
// of what was sent. With errPacking it returns what could be read. A text that is only declared
// as compressed is returned as it is.
func (u *unpacker) Body(codings contentCodings, body []byte, cut bool, limit int) ([]byte, error) {
	if len(codings) > maxCodings {
		return nil, errPacking
	}
	u.turns <- struct{}{}
	defer func() { <-u.turns }()
	var failed error
	for i, decode := range slices.Backward(codings) {
		out := &boundedWriter{room: limit}
		if i > 0 {
			out.room = packedSize(limit)
		}
		switch err := decode(u, out, body); {
		case err == nil, errors.Is(err, errUnpackedEnough):
			body, cut = out.b, cut || err != nil
		case isText(body):
		case cut:
			body = out.b
		default:
			body, failed = out.b, errPacking
		}
	}
	return body[:min(len(body), limit)], failed
}

// isText reports whether b begins like a text in UTF-8, which compressed data does not.
func isText(b []byte) bool {
	const sample = 512
	for at := 0; at < min(len(b), sample); {
		r, size := utf8.DecodeRune(b[at:])
		if r == utf8.RuneError || r < ' ' && r != '\t' && r != '\r' && r != '\n' {
			return false
		}
		at += size
	}
	return true
}

var errUnpackedEnough = errors.New("the limit is reached")

// boundedWriter is a writer that keeps up to room bytes, and returns errUnpackedEnough beyond that.
type boundedWriter struct {
	b    []byte
	room int
}

func (w *boundedWriter) Write(p []byte) (int, error) {
	n := min(len(p), w.room)
	w.b, w.room = append(w.b, p[:n]...), w.room-n
	if n < len(p) {
		return n, errUnpackedEnough
	}
	return n, nil
}

// gzip decodes all gzip members, and ignores other trailing data, as browsers do.
func (*unpacker) gzip(w io.Writer, packed []byte) error {
	in, r := bytes.NewReader(packed), new(gzip.Reader)
	for {
		if err := r.Reset(in); err != nil {
			return err
		}
		r.Multistream(false)
		if err := drain(w, r); err != nil || !bytes.HasPrefix(packed[len(packed)-in.Len():], []byte("\x1f\x8b")) {
			return err
		}
	}
}

// deflate decodes the zlib format, or raw deflate, because some servers leave out the zlib header.
func (*unpacker) deflate(w io.Writer, packed []byte) error {
	r, err := zlib.NewReader(bytes.NewReader(packed))
	if err != nil {
		r = flate.NewReader(bytes.NewReader(packed))
	}
	return drain(w, r)
}

func (*unpacker) brotli(w io.Writer, packed []byte) error {
	return drain(w, brotli.NewReader(bytes.NewReader(packed)))
}

func (u *unpacker) zstd(w io.Writer, packed []byte) (err error) {
	d, ok := u.decoders.Get().(*zstd.Decoder)
	if !ok { // without concurrency it has no goroutine, and needs no Close
		if d, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow), zstd.WithDecoderMaxMemory(maxZstdWindow)); err != nil {
			return err
		}
	}
	defer u.decoders.Put(d)
	// It would decode a bytes.Buffer as a whole, but not a bytes.Reader.
	if err := d.Reset(bytes.NewReader(packed)); err != nil {
		return err
	}
	return drain(w, d)
}

// drain is io.Copy with a small buffer. A body may have thousands of gzip members, and io.Copy would
// allocate 32 KiB for each.
func drain(w io.Writer, r io.Reader) error {
	_, err := io.CopyBuffer(w, r, make([]byte, 512))
	return err
}
