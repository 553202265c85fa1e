package webhook

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
)

const unpackLimit = 64 << 10

var packers = map[string]func(io.Writer) io.WriteCloser{
	"gzip":    func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) },
	"deflate": func(w io.Writer) io.WriteCloser { return zlib.NewWriter(w) },
	"Deflate": func(w io.Writer) io.WriteCloser {
		raw, _ := flate.NewWriter(w, flate.BestSpeed)
		return raw
	},
	"br": func(w io.Writer) io.WriteCloser { return brotli.NewWriterLevel(w, 2) },
	"zstd": func(w io.Writer) io.WriteCloser {
		z, _ := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
		return z
	},
}

func pack(content string, codings ...string) string {
	for _, name := range codings {
		var b strings.Builder
		w := packers[name](&b)
		io.WriteString(w, content)
		w.Close()
		content = b.String()
	}
	return content
}

// readPacked takes as much of a body as a sender does.
func readPacked(header, body string) (string, error) {
	b, err := newUnpacker(1).Body(parseCodings(strings.Split(header, "\n")), []byte(body[:min(len(body), packedSize(unpackLimit))]), len(body) > packedSize(unpackLimit), unpackLimit)
	return string(b), err
}

func TestUnpacker_codings(t *testing.T) {
	t.Parallel()
	noise := make([]byte, 4*unpackLimit)
	rand.NewChaCha8([32]byte{}).Read(noise)
	text := `{"status":"accepted","note":"` + strings.Repeat("hvala ", 30) + `"}`
	for name := range packers {
		for _, content := range []string{"", text, strings.Repeat("x", unpackLimit), strings.Repeat("x", unpackLimit+1), strings.Repeat("x", 2<<20), string(noise)} {
			if got, err := readPacked(name, pack(content, name)); err != nil || got != content[:min(len(content), unpackLimit)] {
				t.Errorf("%s, %d bytes: got %d, %v", name, len(content), len(got), err)
			}
		}
		for _, plain := range []string{"", "OK", "ok\n", "accepted", text, "<html>Grüße</html>"} {
			if got, err := readPacked(name, plain); err != nil || got != plain {
				t.Errorf("%q, declared as %s: %q, %v", plain, name, got, err)
			}
		}
		packed := pack(text, name)
		if got, err := readPacked(name, packed[:len(packed)-6]); !errors.Is(err, errPacking) || !strings.HasPrefix(text, got) {
			t.Errorf("%s, truncated: %q, %v", name, got, err)
		}
	}
}

func TestUnpacker_headers(t *testing.T) {
	t.Parallel()
	const text = "accepted"
	zipped := pack(text, "gzip")
	// A frame of zstd with one raw block; the window is 2^(10+exponent) bytes and so many eighths.
	frame := func(exponent, eighths byte) string {
		return "\x28\xb5\x2f\xfd\x00" + string([]byte{exponent<<3 | eighths, byte(len(text))<<3 | 1, 0, 0}) + text
	}
	for name, tt := range map[string]struct {
		header, body, want string
		err                error
	}{
		"spelling":         {" X-GZIP ", zipped, text, nil},
		"identity":         {"identity, gzip,,UTF-8", zipped, text, nil},
		"stacked":          {"gzip, br\nzstd", pack(text, "gzip", "br", "zstd"), text, nil},
		"too many":         {"gzip,gzip,gzip,gzip", pack(zipped, "gzip", "gzip", "gzip"), "", errPacking},
		"declared twice":   {"gzip\ngzip", zipped, text, nil},
		"stacked bomb":     {"gzip,gzip", pack(strings.Repeat("x", 4<<20), "gzip", "gzip"), strings.Repeat("x", unpackLimit), nil},
		"members":          {"gzip", zipped + zipped, text + text, nil},
		"newline after":    {"gzip", zipped + "\n", text, nil},
		"wrong checksum":   {"gzip", zipped[:len(zipped)-8] + "12345678", text, errPacking},
		"another coding":   {"zstd", zipped, "", errPacking},
		"largest window":   {"zstd", frame(13, 0), text, nil},
		"window too large": {"zstd", frame(13, 1), "", errPacking},
	} {
		if got, err := readPacked(tt.header, tt.body); got != tt.want || !errors.Is(err, tt.err) {
			t.Errorf("%s: %.40q, %v", name, got, err)
		}
	}
}

func FuzzUnpacker(f *testing.F) {
	for name := range packers {
		f.Add(name, []byte(pack("accepted", name)))
	}
	f.Fuzz(func(t *testing.T, header string, body []byte) {
		if got, _ := newUnpacker(1).Body(parseCodings([]string{header}), bytes.Clone(body), false, 4); len(got) > 4 {
			t.Errorf("%d bytes", len(got))
		}
	})
}
