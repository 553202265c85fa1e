package cmdutil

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
	// ProgressInterval is the shortest time between two updates of a progress line.
	ProgressInterval = 200 * time.Millisecond
)

// maxAnswerLine bounds what somebody types as an answer, in bytes.
const maxAnswerLine = 4 << 10

// errNoAnswer is the error of a question that nobody answered.
var errNoAnswer = errors.New("no input received")

// Escape makes user-supplied text safe to print. It escapes the characters that would control the terminal
// or hide the text beside them.
func Escape(s string) string {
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

// EscapeLines is [Escape] for text of several lines, such as indented JSON, whose meaning does not change.
func EscapeLines(b []byte) []byte {
	lines := strings.Split(string(b), "\n")
	for i := range lines {
		lines[i] = Escape(lines[i])
	}
	return []byte(strings.Join(lines, "\n"))
}

// htmlEscapes undoes what Go's JSON encoder does for web pages. An escaped backslash is listed so
// that the text after it is not taken for an escape.
var htmlEscapes = strings.NewReplacer(`\\`, `\\`, `\u0026`, "&", `\u003c`, "<", `\u003e`, ">")

// ReadableJSON is [EscapeLines] for JSON, and also undoes HTML escapes so that links can be copied. It
// works on the text because raw JSON can arrive escaped.
func ReadableJSON(b []byte) []byte { return EscapeLines([]byte(htmlEscapes.Replace(string(b)))) }

func steers(r rune) bool {
	const joiner = '\u200d' // of emoji
	return unicode.IsControl(r) || r != joiner && unicode.Is(unicode.Cf, r) || unicode.In(r, unicode.Zl, unicode.Zp)
}

// TerminalWidth returns the number of columns of standard output, or 0 if it is not a terminal.
func (o *Options) TerminalWidth() int {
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

// Progress shows on a terminal how far a command is, in one line that the next call replaces. An empty
// format removes the line.
func (o *Options) Progress(format string, args ...any) {
	if o.StderrIsTerminal() && (format != "" || o.shown) {
		o.shown = format != ""
		fmt.Fprintf(o.Stderr, clearLine+format, args...)
	}
}

// Ask prints a question and reads one line as the answer. A hidden answer is not shown while it is typed.
func (o *Options) Ask(ctx context.Context, question string, hidden bool) (string, error) {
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

// Confirm asks a question and reports whether the answer is yes or y. No answer is no.
func (o *Options) Confirm(ctx context.Context, question string) bool {
	answer, err := o.Ask(ctx, question+" (yes/no) ", false)
	return err == nil && (answer == "yes" || answer == "y")
}

// AskTwice asks for a new secret and its confirmation, and shows neither while it is typed.
func (o *Options) AskTwice(ctx context.Context, question string) (string, error) {
	text, err := o.Ask(ctx, question, true)
	if err != nil {
		return "", err
	}
	again, err := o.Ask(ctx, "Repeat to confirm: ", true)
	if err == nil && text != again {
		err = Usagef("the entries do not match: try again")
	}
	return text, err
}

// FormatTime formats a time for people, in a form that every flag and the API accept too.
func (r *Remote) FormatTime(t time.Time) string {
	switch {
	case t.IsZero():
		return ""
	case r.UTC:
		return t.UTC().Format(time.RFC3339)
	}
	return t.Local().Format(time.RFC3339) //nolint:gosmopolitan // it is for whoever sits at this terminal
}

// StderrIsTerminal reports whether standard error is a terminal.
func (o *Options) StderrIsTerminal() bool { return IsTerminal(o.Stderr) }

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	st, err := f.Stat()
	return err == nil && st.Mode()&os.ModeCharDevice != 0
}

// Note prints a line on standard error that is no part of the result.
func (o *Options) Note(format string, args ...any) error {
	_, err := fmt.Fprintf(o.Stderr, format+"\n", args...)
	return err
}

// Warn tells the user about input that is valid, but probably not what they meant.
func (o *Options) Warn(text string) { fmt.Fprintln(o.Stderr, "belfry: warning: "+Escape(text)) }
