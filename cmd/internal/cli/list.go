package cli

import (
	"encoding/json"
	"io"
)

// list prints objects one after the other in the form of --output, however many
// there are.
type list struct {
	o    *Options
	form string
	what string // in plural
	rows *table
	n    int
}

func (r *remote) list(o *Options, what string, headings ...string) *list {
	return &list{o: o, form: r.output, what: what, rows: newTable(o.Stdout, o.width(), headings...)}
}

// add prints an object; cells are what a table shows of it.
func (l *list) add(object any, cells ...string) error {
	l.n++
	switch l.form {
	case outputJSON:
		b, err := json.MarshalIndent(object, "  ", "  ")
		if err != nil {
			return err
		}
		before := ",\n  "
		if l.n == 1 {
			before = "[\n  "
		}
		_, err = l.o.Stdout.Write(append([]byte(before), readableJSON(b)...))
		return err
	case outputYAML:
		return writeYAML(l.o.Stdout, []any{object})
	}
	return l.rows.row(cells...)
}

// end completes the list. An empty table is a message, and no output.
func (l *list) end() error {
	l.o.query.Empty = l.n == 0
	var err error
	switch {
	case l.form == outputJSON && l.n > 0:
		_, err = io.WriteString(l.o.Stdout, "\n]\n")
	case l.form == outputJSON, l.form == outputYAML && l.n == 0:
		_, err = io.WriteString(l.o.Stdout, "[]\n")
	case l.form == outputYAML:
	case l.n == 0:
		return l.o.note("no %s", l.what)
	default:
		return l.rows.flush()
	}
	return err
}
