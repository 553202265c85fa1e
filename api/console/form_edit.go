package console

import (
	"cmp"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// edited gives what a form makes of a stored object, and notes whether that is a change. fill
// sets fields to the object, as when the form was opened, and read turns fields into a request.
// Members that come out of both forms alike are those of base: the object itself for a request
// that replaces it, and the zero value for one that names only what changes.
//
// INV console-untouched-stays: a member whose fields nobody has touched stays as it is stored,
// even if the form has no field for it or cannot show it faithfully.
func edited[T any](f *form, base T, fill func(*form), read func(*form) T) T {
	opened := newForm()
	fill(opened)
	opened.opened, f.opened = opened, opened
	before, after := reflect.ValueOf(read(opened)), reflect.ValueOf(read(f))
	f.same = !takeChanged(reflect.ValueOf(&base).Elem(), before, after)
	return base
}

// takeChanged sets the members of a struct in which after differs from before, and reports
// whether there are any. It looks into members with the tag edit:"members".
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

func newForm() *form {
	return &form{values: url.Values{}, errors: map[string][]string{}, stored: map[string][]entry{}}
}

// asShown is a text as it comes back from a page, with line feeds for its line ends.
func asShown(s string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x00", "\uFFFD").Replace(s)
}

// untouched reports whether a field has what the form was opened with.
func (f *form) untouched(name string) bool {
	return f.opened != nil && asShown(f.Value(name)) == asShown(f.opened.Value(name))
}

// verbatim is the text of a field in which space and line ends count.
func (f *form) verbatim(name string) string {
	if f.untouched(name) {
		return f.opened.Value(name)
	}
	return strings.ReplaceAll(f.Value(name), "\r\n", "\n")
}

// entry is one line of a field that lists something, and what the line stands for.
type entry struct{ line, name, value string }

// setEntries fills a field with lines.
func (f *form) setEntries(name string, entries []entry) {
	lines := make([]string, len(entries))
	for i, e := range entries {
		lines[i] = e.line
	}
	f.set(name, strings.Join(lines, "\n"))
	f.stored[name] = entries
}

// entries reads the lines of a field. One that the form was opened with stands for what is
// stored. Of the others, parse reads those that are not blank, without the space around them,
// or says what is wrong.
func (f *form) entries(name string, parse func(line string) (e entry, problem string)) (out []entry) {
	var stored []entry
	if f.opened != nil {
		stored = slices.Clone(f.opened.stored[name])
	}
	for line := range strings.SplitSeq(asShown(f.Value(name)), "\n") {
		if i := slices.IndexFunc(stored, func(e entry) bool { return e.line == line }); i >= 0 {
			out, stored = append(out, stored[i]), slices.Delete(stored, i, i+1)
			continue
		}
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		e, problem := parse(line)
		if problem != "" {
			f.bad(name, problem)
			break
		}
		out = append(out, e)
	}
	return out
}

// setLines fills a field with one value a line. The empty value is shown as "".
func (f *form) setLines(name string, values []string) {
	var entries []entry
	for _, s := range values {
		entries = append(entries, entry{line: cmp.Or(s, `""`), value: s})
	}
	f.setEntries(name, entries)
}

// Lines are the values of a field with one a line.
func (f *form) Lines(name string) (out []string) {
	for _, e := range f.entries(name, func(line string) (entry, string) { return entry{value: line}, "" }) {
		out = append(out, e.value)
	}
	return out
}

// setPairs fills a field with lines of the form Name: value.
func (f *form) setPairs(name string, pairs map[string]string) {
	var entries []entry
	for _, key := range sortedKeys(pairs) {
		entries = append(entries, entry{key + ": " + strings.ReplaceAll(asShown(pairs[key]), "\n", " "), key, pairs[key]})
	}
	f.setEntries(name, entries)
}

// pairs reads such a field; kind is what a line is.
func (f *form) pairs(name, kind string, parse func(string) (entry, string)) (out map[string]string) {
	for _, e := range f.entries(name, parse) {
		if _, twice := out[e.name]; twice {
			f.bad(name, "The "+kind+" "+e.name+" is listed more than once.")
		}
		if out == nil {
			out = map[string]string{}
		}
		out[e.name] = e.value
	}
	return out
}

// headers reads lines whose names end at the first colon.
func (f *form) headers(name string) map[string]string {
	return f.pairs(name, "header", func(line string) (entry, string) { return pairOf(line, ":", "header") })
}

// parameters reads lines whose names can have colons, as urn:example:tenant does.
func (f *form) parameters(name string) map[string]string {
	return f.pairs(name, "parameter", func(line string) (entry, string) {
		switch line += " "; {
		case strings.Contains(line, ": "):
			return pairOf(line, ": ", "parameter")
		case strings.Count(line, ":") > 1:
			return entry{}, "Add a space after the colon that follows the name, as in urn:example:tenant: 7."
		}
		return pairOf(line, ":", "parameter")
	})
}

func pairOf(line, separator, kind string) (entry, string) {
	name, value, ok := strings.Cut(line, separator)
	if name = strings.TrimSpace(name); !ok || name == "" {
		return entry{}, "Enter one " + kind + " per line, as Name: value."
	}
	return entry{name: name, value: strings.TrimSpace(value)}, ""
}
