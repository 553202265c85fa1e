package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"golang.org/x/term"
)

const (
	// clearLine returns the cursor to the start of the line and erases the line.
	clearLine = "\r\x1b[K"
	// progressPause is the shortest time between two updates of a progress line.
	progressPause = 200 * time.Millisecond
)

// maxAnswerLine bounds what somebody types as an answer, in bytes.
const maxAnswerLine = 4 << 10

// errNoAnswer is the error of a question that nobody answered.
var errNoAnswer = errors.New("no input received")

// harmless shows text of users as it is, but for characters that would steer the
// terminal or hide what stands beside them: these become escapes.
func harmless(s string) string {
	if !strings.ContainsFunc(s, steers) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if !steers(r) {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) { // as JSON has it
			fmt.Fprintf(&b, "\\u%04x", unit)
		}
	}
	return b.String()
}

// harmlessLines is harmless for text of several lines, such as indented JSON, which
// means the same afterwards.
func harmlessLines(b []byte) []byte {
	lines := strings.Split(string(b), "\n")
	for i := range lines {
		lines[i] = harmless(lines[i])
	}
	return []byte(strings.Join(lines, "\n"))
}

// htmlEscapes undoes what Go's JSON encoder does for web pages. An escaped backslash is listed so
// that the text after it is not taken for an escape.
var htmlEscapes = strings.NewReplacer(`\\`, `\\`, `\u0026`, "&", `\u003c`, "<", `\u003e`, ">")

// readableJSON is harmlessLines for JSON, in which links can then be copied. It works on the text
// because the JSON of older nodes arrives escaped.
func readableJSON(b []byte) []byte { return harmlessLines([]byte(htmlEscapes.Replace(string(b)))) }

func steers(r rune) bool {
	const joiner = '\u200d' // of emoji
	return unicode.IsControl(r) || r != joiner && unicode.Is(unicode.Cf, r) || unicode.In(r, unicode.Zl, unicode.Zp)
}

// width is how many columns the terminal of the output has; 0: it is none.
func (o *Options) width() int {
	f, ok := o.Stdout.(*os.File)
	if !ok {
		return 0
	}
	w, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return w
}

// progress shows on a terminal how far a command is, in one line that the next
// one replaces. An empty text takes the line away.
func (o *Options) progress(format string, args ...any) {
	if o.terminal() && (format != "" || o.shown) {
		o.shown = format != ""
		fmt.Fprintf(o.Stderr, clearLine+format, args...)
	}
}

// ask puts a question and reads the answer of one line. A hidden one is not shown
// while it is typed.
func (o *Options) ask(ctx context.Context, question string, hidden bool) (string, error) {
	if _, err := fmt.Fprint(o.Stderr, question); err != nil {
		return "", err
	}
	type answer struct {
		text string
		err  error
	}
	read := func() (string, error) {
		line, err := bufio.NewReader(io.LimitReader(o.Stdin, maxAnswerLine)).ReadString('\n')
		if err != nil && line == "" {
			return "", errNoAnswer
		}
		return line, nil
	}
	if f, ok := o.Stdin.(*os.File); ok && hidden && term.IsTerminal(int(f.Fd())) {
		before, err := term.GetState(int(f.Fd()))
		if err != nil {
			return "", err
		}
		defer func() { _ = term.Restore(int(f.Fd()), before); fmt.Fprintln(o.Stderr) }()
		read = func() (string, error) {
			b, err := term.ReadPassword(int(f.Fd()))
			return string(b), err
		}
	}
	got := make(chan answer, 1)
	go func() { // nothing can end a read from a terminal
		text, err := read()
		got <- answer{strings.TrimRight(text, "\r\n"), err}
	}()
	select {
	case a := <-got:
		return a.text, a.err
	case <-ctx.Done():
		return "", errNoAnswer
	}
}

// askTwice asks for a new secret, which nobody can see while it is typed.
func (o *Options) askTwice(ctx context.Context, question string) (string, error) {
	text, err := o.ask(ctx, question, true)
	if err != nil {
		return "", err
	}
	again, err := o.ask(ctx, "Repeat to confirm: ", true)
	if err == nil && text != again {
		err = usage("the entries do not match: try again")
	}
	return text, err
}

// showTime is a time for people, in a form that every flag and the API take too.
func (r *remote) showTime(t time.Time) string {
	switch {
	case t.IsZero():
		return ""
	case r.utc:
		return t.UTC().Format(time.RFC3339)
	}
	return t.Local().Format(time.RFC3339) //nolint:gosmopolitan // it is for whoever sits at this terminal
}

// terminal reports whether standard error is one.
func (o *Options) terminal() bool { return isTerminal(o.Stderr) }

func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	st, err := f.Stat()
	return err == nil && st.Mode()&os.ModeCharDevice != 0
}

// note tells people something that is no part of the answer.
func (o *Options) note(format string, args ...any) error {
	_, err := fmt.Fprintf(o.Stderr, format+"\n", args...)
	return err
}

// warn tells people of something that is valid, but probably not what they meant.
func (o *Options) warn(text string) { fmt.Fprintln(o.Stderr, "belfry: warning: "+harmless(text)) }
