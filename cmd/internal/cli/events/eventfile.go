package events

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// maxValue is the size of one value in a file with events, in bytes. It is that of a
// request, so nodes take no larger one.
const maxValue = cmdutil.MaxRequestBytes

// fileEvent is one event of a file.
type fileEvent struct {
	n     int // how many are before it
	line  int
	json  []byte
	wrong string // why it is no event; empty: the node decides
}

// eventFile reads events one after the other: lines, the elements of an array, or JSON
// values of any layout. It keeps no more of the file than about one request.
type eventFile struct {
	in    *bufio.Reader
	dec   *json.Decoder // nil: one event per line
	text  *textReader
	array bool
	line  int
	ahead *fileEvent // was looked at and not taken
}

// peek looks at the next event, which is the same until take.
func (f *eventFile) peek() (fileEvent, error) {
	if f.ahead == nil {
		e, err := f.next()
		if err != nil {
			return e, err
		}
		f.ahead = &e
	}
	return *f.ahead, nil
}

func (f *eventFile) take() { f.ahead = nil }

// plainText reads a file as UTF-8 without a byte order mark, whatever editors have made of it.
func plainText(file io.Reader) *bufio.Reader {
	return bufio.NewReaderSize(transform.NewReader(file, unicode.BOMOverride(transform.Nop)), maxValue+1)
}

// newEventFile finds out what a file holds by its beginning.
func newEventFile(in *bufio.Reader, lines bool) (*eventFile, error) {
	head, err := in.Peek(maxValue + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	start := bytes.TrimLeft(head, " \t\r\n")
	f := &eventFile{in: in, array: bytes.HasPrefix(start, []byte{'['})}
	if first, _, _ := bytes.Cut(start, []byte{'\n'}); !f.array && (lines || json.Valid(first)) {
		return f, nil
	}
	if !f.array && !bytes.HasPrefix(start, []byte{'{'}) {
		return nil, errors.New("expected JSON: one event, an array of events, or one event per line")
	}
	f.text = &textReader{in: in, limit: maxValue}
	f.dec = json.NewDecoder(f.text)
	if f.array {
		_, err = f.dec.Token() // the bracket
		return f, err
	}
	return f, nil
}

// next gives the next event; io.EOF: there is none. After another error the rest of
// the file cannot be read.
func (f *eventFile) next() (fileEvent, error) {
	if f.dec == nil {
		return f.nextLine()
	}
	if f.array && !f.dec.More() {
		return fileEvent{}, f.end()
	}
	var value json.RawMessage
	if err := f.dec.Decode(&value); err != nil {
		if errors.Is(err, io.EOF) && !f.array {
			return fileEvent{}, io.EOF
		}
		return fileEvent{}, f.broken(err)
	}
	end := f.dec.InputOffset()
	f.text.limit = end + maxValue
	return fileEvent{line: f.text.lineAt(end - int64(len(value))), json: value}, nil
}

// end reads what closes an array and sees that nothing follows.
func (f *eventFile) end() error {
	if _, err := f.dec.Token(); err != nil {
		return f.broken(err)
	}
	f.text.limit = f.dec.InputOffset() + maxValue
	switch _, err := f.dec.Token(); {
	case errors.Is(err, io.EOF):
		return io.EOF
	case err != nil:
		return f.broken(err)
	}
	return fmt.Errorf("line %d: unexpected data after the array", f.text.lineAt(f.dec.InputOffset()))
}

func (f *eventFile) broken(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("unexpected end of file")
	}
	rest, _ := io.ReadAll(f.dec.Buffered())
	space := len(rest) - len(bytes.TrimLeft(rest, " \t\r\n"))
	return fmt.Errorf("line %d: %w", f.text.lineAt(f.dec.InputOffset()+int64(space)), err)
}

func (f *eventFile) nextLine() (fileEvent, error) {
	for {
		line, err := f.in.ReadSlice('\n')
		f.line++
		if errors.Is(err, bufio.ErrBufferFull) {
			for errors.Is(err, bufio.ErrBufferFull) {
				_, err = f.in.ReadSlice('\n')
			}
			if err == nil || errors.Is(err, io.EOF) {
				return fileEvent{line: f.line, wrong: errLong.Error()}, nil
			}
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return fileEvent{}, err
		}
		if line = bytes.TrimSpace(line); len(line) > 0 {
			e := fileEvent{line: f.line, json: bytes.Clone(line)}
			if !json.Valid(line) {
				e.wrong = "is not valid JSON"
			}
			return e, nil
		}
		if err != nil {
			return fileEvent{}, io.EOF
		}
	}
}

var errLong = fmt.Errorf("exceeds the request limit of %d MiB", maxValue>>20)

// textReader counts lines, and reads no more than one value may have.
type textReader struct {
	in     io.Reader
	at     int64 // how much was read
	limit  int64
	line   int     // before the first of breaks
	breaks []int64 // offsets of line ends that nobody has asked about yet
}

func (r *textReader) Read(p []byte) (int, error) {
	if r.at >= r.limit {
		return 0, errLong
	}
	n, err := r.in.Read(p[:min(int64(len(p)), r.limit-r.at)])
	for i, c := range p[:n] {
		if c == '\n' {
			r.breaks = append(r.breaks, r.at+int64(i))
		}
	}
	r.at += int64(n)
	return n, err
}

// lineAt is the line of an offset, which must not be before that of an earlier call.
func (r *textReader) lineAt(offset int64) int {
	n, _ := slices.BinarySearch(r.breaks, offset)
	r.line += n
	r.breaks = slices.Delete(r.breaks, 0, n)
	return r.line + 1
}
