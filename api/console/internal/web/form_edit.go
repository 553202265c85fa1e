package web

import (
	"cmp"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/fsm/model"
)

// Edited applies a submitted form to a stored object and returns the result. It also sets f.Opened and
// f.Unchanged. fill sets a form's fields from the object, as when the form was opened, and read turns
// a form into a request. Members that are equal in both forms are taken from base: pass the object
// itself for a request that replaces it, and the zero value for one that names only the changes.
//
// INV console-untouched-stays: a member whose fields nobody has touched stays as it is stored,
// even if the form has no field for it or cannot show it faithfully.
func Edited[T any](f *Form, base T, fill func(*Form), read func(*Form) T) T {
	opened := NewForm()
	fill(opened)
	opened.Opened, f.Opened = opened, opened
	before, after := reflect.ValueOf(read(opened)), reflect.ValueOf(read(f))
	f.Unchanged = !takeChanged(reflect.ValueOf(&base).Elem(), before, after)
	return base
}

// takeChanged sets each member of to in which after differs from before, and reports whether there are
// any. It recurses into members with the tag edit:"members".
func takeChanged(to, before, after reflect.Value) (changed bool) {
	for i := range to.NumField() {
		switch {
		case to.Type().Field(i).Tag.Get("edit") == "members":
			changed = takeChanged(to.Field(i), before.Field(i), after.Field(i)) || changed
		case !reflect.DeepEqual(before.Field(i).Interface(), after.Field(i).Interface()):
			to.Field(i).Set(after.Field(i))
			changed = true
		}
	}
	return changed
}

// NewForm returns an empty form.
func NewForm() *Form {
	return &Form{Fields: url.Values{}, errors: map[string][]string{}, stored: map[string][]Entry{}}
}

// AsShown returns s as it comes back from a page, with all line ends as line feeds.
func AsShown(s string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x00", "\uFFFD").Replace(s)
}

// Untouched reports whether a field still has the value that the form was opened with.
func (f *Form) Untouched(name string) bool {
	return f.Opened != nil && AsShown(f.Value(name)) == AsShown(f.Opened.Value(name))
}

// Verbatim returns the text of a field in which white space and line ends matter. An untouched field
// gives the stored value exactly; otherwise CRLF becomes LF.
func (f *Form) Verbatim(name string) string {
	if f.Untouched(name) {
		return f.Opened.Value(name)
	}
	return strings.ReplaceAll(f.Value(name), "\r\n", "\n")
}

// Entry is one line of a multi-line field, with the name and value that the line stands for.
type Entry struct{ Line, Name, Value string }

// SetEntries fills a field with one line for each entry.
func (f *Form) SetEntries(name string, entries []Entry) {
	lines := make([]string, len(entries))
	for i, e := range entries {
		lines[i] = e.Line
	}
	f.Set(name, strings.Join(lines, "\n"))
	f.stored[name] = entries
}

// Entries returns the entries of a multi-line field. A line that the form was opened with gives its
// stored entry. Other lines are trimmed and, unless blank, passed to parse. The first problem that
// parse returns becomes the field's error.
func (f *Form) Entries(name string, parse func(line string) (e Entry, problem string)) (out []Entry) {
	var stored []Entry
	if f.Opened != nil {
		stored = slices.Clone(f.Opened.stored[name])
	}
	for line := range strings.SplitSeq(AsShown(f.Value(name)), "\n") {
		if i := slices.IndexFunc(stored, func(e Entry) bool { return e.Line == line }); i >= 0 {
			out, stored = append(out, stored[i]), slices.Delete(stored, i, i+1)
			continue
		}
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		e, problem := parse(line)
		if problem != "" {
			f.AddError(name, problem)
			break
		}
		out = append(out, e)
	}
	return out
}

// SetLines fills a field with one value per line. The empty value is shown as "".
func (f *Form) SetLines(name string, values []string) {
	var entries []Entry
	for _, s := range values {
		entries = append(entries, Entry{Line: cmp.Or(s, `""`), Value: s})
	}
	f.SetEntries(name, entries)
}

// Lines returns the values of a field that has one per line.
func (f *Form) Lines(name string) (out []string) {
	for _, e := range f.Entries(name, func(line string) (Entry, string) { return Entry{Value: line}, "" }) {
		out = append(out, e.Value)
	}
	return out
}

// SetPairs fills a field with lines of the form Name: value.
func (f *Form) SetPairs(name string, pairs map[string]string) {
	var entries []Entry
	for _, key := range SortedKeys(pairs) {
		entries = append(entries, Entry{key + ": " + strings.ReplaceAll(AsShown(pairs[key]), "\n", " "), key, pairs[key]})
	}
	f.SetEntries(name, entries)
}

// pairs reads a field of Name: value lines. kind is the word for a line in error messages.
func (f *Form) pairs(name, kind string, parse func(string) (Entry, string)) (out map[string]string) {
	for _, e := range f.Entries(name, parse) {
		if _, twice := out[e.Name]; twice {
			f.AddError(name, "The "+kind+" "+e.Name+" is listed more than once.")
		}
		if out == nil {
			out = map[string]string{}
		}
		out[e.Name] = e.Value
	}
	return out
}

// Headers returns the Name: value lines of a field. A name ends at the first colon.
func (f *Form) Headers(name string) map[string]string {
	return f.pairs(name, "header", func(line string) (Entry, string) { return pairOf(line, ":", "header") })
}

// Parameters is like [Form.Headers], but names may contain colons, as urn:example:tenant does.
func (f *Form) Parameters(name string) map[string]string {
	return f.pairs(name, "parameter", func(line string) (Entry, string) {
		switch line += " "; {
		case strings.Contains(line, ": "):
			return pairOf(line, ": ", "parameter")
		case strings.Count(line, ":") > 1:
			return Entry{}, "Add a space after the colon that follows the name, as in urn:example:tenant: 7."
		}
		return pairOf(line, ":", "parameter")
	})
}

func pairOf(line, separator, kind string) (Entry, string) {
	name, value, ok := strings.Cut(line, separator)
	if name = strings.TrimSpace(name); !ok || name == "" {
		return Entry{}, "Enter one " + kind + " per line, as Name: value."
	}
	return Entry{Name: name, Value: strings.TrimSpace(value)}, ""
}

// Number returns a field's value as an integer, or 0 if the field is empty. It records an error if the
// input is 0 or not an integer.
func (f *Form) Number(name string) int {
	s := f.Text(name)
	if s == "" {
		return 0
	}
	n, err := strconv.Atoi(s)
	switch {
	case err != nil:
		f.AddError(name, "Enter a whole number.")
	case n == 0: // the API would read 0 as "not set"
		f.AddError(name, "Enter a number greater than 0, or leave empty for the default.")
	}
	return n
}

// SetNumber sets a field to n. For 0 the field is present but empty, so that a conflict shows a number
// that was cleared.
func (f *Form) SetNumber(name string, n int) {
	f.Set(name)
	if n != 0 {
		f.Set(name, strconv.Itoa(n))
	}
}

// OrNull returns v as an optional member. The zero value becomes null, which clears the member.
func OrNull[T comparable](v T) model.Opt[T] {
	var zero T
	if v == zero {
		return model.Null[T]()
	}
	return model.Some(v)
}

// SortedKeys returns the keys of m in ascending order.
func SortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

// Expression returns a field's text as [Form.Verbatim] does, or "" if it is blank.
func Expression(f *Form, name string) string {
	if f.Text(name) == "" {
		return ""
	}
	return f.Verbatim(name)
}
