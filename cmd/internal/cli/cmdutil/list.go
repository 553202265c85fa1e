package cmdutil

import (
	"encoding/json"
	"io"
)

// List prints objects one after the other in the format of --output, however many there are.
type List struct {
	// Noun names the objects, in the plural, in the note that there are none.
	Noun string

	o    *Options
	form string
	rows *Table
	n    int
}

// NewList returns a list with these column headings. what names the objects, in the plural.
func (r *Remote) NewList(o *Options, what string, headings ...string) *List {
	return &List{o: o, form: r.Output, Noun: what, rows: NewTable(o.Stdout, o.TerminalWidth(), headings...)}
}

// Add prints an object. A table shows only its cells.
func (l *List) Add(object any, cells ...string) error {
	l.n++
	switch l.form {
	case OutputJSON:
		b, err := json.MarshalIndent(object, "  ", "  ")
		if err != nil {
			return err
		}
		before := ",\n  "
		if l.n == 1 {
			before = "[\n  "
		}
		_, err = l.o.Stdout.Write(append([]byte(before), ReadableJSON(b)...))
		return err
	case OutputYAML:
		return WriteYAML(l.o.Stdout, []any{object})
	}
	return l.rows.Row(cells...)
}

// End completes the list. An empty table is a message on standard error, and no output.
func (l *List) End() error {
	l.o.query.Empty = l.n == 0
	var err error
	switch {
	case l.form == OutputJSON && l.n > 0:
		_, err = io.WriteString(l.o.Stdout, "\n]\n")
	case l.form == OutputJSON, l.form == OutputYAML && l.n == 0:
		_, err = io.WriteString(l.o.Stdout, "[]\n")
	case l.form == OutputYAML:
	case l.n == 0:
		return l.o.Note("no %s", l.Noun)
	default:
		return l.rows.Flush()
	}
	return err
}
