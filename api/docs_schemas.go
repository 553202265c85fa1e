package api

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// longEnum is the most values that a field lists inline. Longer enums are listed under Types.
const longEnum = 8

const schemaRefs = "#/components/schemas/"

// The parts of a schema that the page shows.
type (
	docSchema struct {
		Ref         string              `yaml:"$ref"`
		Type        string              `yaml:"type"`
		Format      string              `yaml:"format"`
		Description string              `yaml:"description"`
		Nullable    bool                `yaml:"nullable"`
		Enum        []any               `yaml:"enum"`
		Default     any                 `yaml:"default"`
		Required    []string            `yaml:"required"`
		Properties  ordered[docSchema]  `yaml:"properties"`
		Items       *docSchema          `yaml:"items"`
		Values      docValues           `yaml:"additionalProperties"`
		AllOf       []docSchema         `yaml:"allOf"`
		OneOf       []docSchema         `yaml:"oneOf"`
		Minimum     *float64            `yaml:"minimum"`
		Maximum     *float64            `yaml:"maximum"`
		MinLength   int                 `yaml:"minLength"`
		MaxLength   int                 `yaml:"maxLength"`
		MinItems    int                 `yaml:"minItems"`
		MaxItems    int                 `yaml:"maxItems"`
		MaxFields   int                 `yaml:"maxProperties"`
		Channels    ordered[docChannel] `yaml:"x-channels"`
	}
	// docValues is the schema of fields with any name; in the document it may also be
	// true or false.
	docValues  struct{ Schema *docSchema }
	docChannel struct {
		Formats bool     `yaml:"formats"`
		Events  []string `yaml:"events"`
	}
)

// ordered is a YAML mapping that keeps the order of the document.
type ordered[T any] []entry[T]

type entry[T any] struct {
	Name  string
	Value T
}

// UnmarshalYAML appends the entries in order.
func (o *ordered[T]) UnmarshalYAML(n *yaml.Node) error {
	for i := 0; i+1 < len(n.Content); i += 2 {
		e := entry[T]{Name: n.Content[i].Value}
		if err := n.Content[i+1].Decode(&e.Value); err != nil {
			return err
		}
		*o = append(*o, e)
	}
	return nil
}

// UnmarshalYAML leaves out true and false.
func (v *docValues) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return nil
	}
	return n.Decode(&v.Schema)
}

// What the template gets of schemas.
type (
	// docRow is one field.
	docRow struct {
		Name         string
		Type         []docTypePart
		Limits, Text string
		Required     bool
	}
	// docTypePart is a piece of a type's name: plain text or a link to a type.
	docTypePart struct {
		Text string
		Link bool
	}
	// docType is a schema that others link to.
	docType struct {
		Name, Text string
		Rows       []docRow
		Values     []string
		Channels   ordered[docChannel]
	}
)

// docTypes writes schemas as rows, and remembers to which types they link.
type docTypes struct {
	schemas map[string]docSchema
	linked  []string
}

// all are the types that rows link to, in alphabetical order, with those that these
// link to.
func (d *docTypes) all() []docType {
	var out []docType
	for i := 0; i < len(d.linked); i++ {
		name := d.linked[i]
		s := d.resolve(d.schemas[name])
		t := docType{Name: name, Text: s.Description, Channels: s.Channels}
		if len(s.Enum) > 0 {
			t.Values = texts(s.Enum)
		} else {
			t.Rows = d.rows(s)
		}
		out = append(out, t)
	}
	slices.SortFunc(out, func(a, b docType) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// resolve inlines a schema's $ref and allOf.
func (d *docTypes) resolve(s docSchema) docSchema {
	if name, ok := strings.CutPrefix(s.Ref, schemaRefs); ok {
		return d.resolve(d.schemas[name])
	}
	for _, part := range s.AllOf {
		p := d.resolve(part)
		p.Required = append(slices.Clone(p.Required), s.Required...)
		more := slices.DeleteFunc(slices.Clone(p.Properties), func(m entry[docSchema]) bool {
			return slices.ContainsFunc(s.Properties, func(had entry[docSchema]) bool { return had.Name == m.Name })
		})
		p.Properties = append(slices.Clone(s.Properties), more...)
		p.Nullable = s.Nullable || p.Nullable
		if s.Description != "" {
			p.Description = s.Description
		}
		s = p
	}
	s.AllOf = nil
	return s
}

// rows are the fields of an object, or of the objects in an array, and one row without
// a name for everything else.
func (d *docTypes) rows(s docSchema) []docRow {
	s = d.resolve(s)
	switch {
	case len(s.Properties) > 0:
		return d.fields("", s)
	case s.Type == "array" && s.Items != nil && len(d.resolve(*s.Items).Properties) > 0:
		return d.fields("[].", d.resolve(*s.Items))
	case s.Type == "object" && s.Values.Schema == nil:
		return nil
	}
	return []docRow{d.row("", s)}
}

func (d *docTypes) fields(prefix string, s docSchema) []docRow {
	var out []docRow
	for _, m := range s.Properties {
		row := d.row(prefix+m.Name, m.Value)
		row.Required = slices.Contains(s.Required, m.Name)
		out = append(out, row)
		if row.linked() {
			continue
		}
		inner := d.resolve(m.Value)
		if inner.Type == "array" && inner.Items != nil {
			out = append(out, d.fields(prefix+m.Name+"[].", d.resolve(*inner.Items))...)
		} else {
			out = append(out, d.fields(prefix+m.Name+".", inner)...)
		}
	}
	return out
}

func (r docRow) linked() bool {
	return slices.ContainsFunc(r.Type, func(w docTypePart) bool { return w.Link })
}

func (d *docTypes) row(name string, s docSchema) docRow {
	w := d.resolve(s)
	row := docRow{Name: name, Text: w.Description, Limits: limits(w), Type: d.typeOf(s)}
	if w.Items != nil && !row.linked() {
		row.Limits = strings.Trim(row.Limits+"; each "+limits(d.resolve(*w.Items)), "; ")
		row.Limits = strings.TrimSuffix(strings.TrimSuffix(row.Limits, "each"), "; ")
	}
	if w.Nullable {
		row.Limits = strings.TrimPrefix(row.Limits+", or null", ", ")
	}
	if len(row.Type) == 1 && row.Type[0].Link && s.Description == "" {
		row.Text = "" // shown under Types
	}
	return row
}

// typeOf names the type of a schema, and links to what needs more than a name.
func (d *docTypes) typeOf(s docSchema) []docTypePart {
	ref := s.Ref
	if len(s.AllOf) == 1 && len(s.Properties) == 0 {
		ref = s.AllOf[0].Ref
	}
	w := d.resolve(s)
	if name, ok := strings.CutPrefix(ref, schemaRefs); ok && (len(w.Properties) > 0 || len(w.Enum) > longEnum) {
		if !slices.Contains(d.linked, name) {
			d.linked = append(d.linked, name)
		}
		return []docTypePart{{name, true}}
	}
	words := func(text string) []docTypePart { return []docTypePart{{Text: text}} }
	switch {
	case len(w.OneOf) > 0:
		out := d.typeOf(w.OneOf[0])
		for _, one := range w.OneOf[1:] {
			out = append(append(out, docTypePart{Text: " or "}), d.typeOf(one)...)
		}
		return out
	case w.Type == "array" && w.Items != nil:
		return append(words("list of "), d.typeOf(*w.Items)...)
	case w.Type == "object" && w.Values.Schema != nil:
		return append(words("object of "), d.typeOf(*w.Values.Schema)...)
	case w.Format == "date-time":
		return words("time (RFC 3339)")
	case w.Type == "":
		return words("any")
	}
	return words(w.Type)
}

// limits describes a schema's constraints.
func limits(s docSchema) string {
	var out []string
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if n := len(s.Enum); n > 0 && n <= longEnum {
		add("%s", strings.Join(texts(s.Enum), ", "))
	}
	switch {
	case s.Minimum != nil && s.Maximum != nil:
		add("%.0f to %.0f", *s.Minimum, *s.Maximum)
	case s.Minimum != nil && *s.Minimum > 0:
		add("at least %.0f", *s.Minimum)
	}
	span := func(least, most int, unit string) {
		switch {
		case least > 1 && most > 0:
			add("%d to %d %s", least, most, unit)
		case most > 0:
			add("up to %d %s", most, unit)
		}
	}
	span(s.MinLength, s.MaxLength, "characters")
	span(s.MinItems, s.MaxItems, "items")
	span(0, s.MaxFields, "fields")
	if s.Default != nil {
		add("default %v", s.Default)
	}
	return strings.Join(out, "; ")
}

func texts(values []any) []string {
	out := make([]string, 0, len(values))
	for _, v := range values {
		if t := fmt.Sprint(v); v != nil && t != "" {
			out = append(out, t)
		}
	}
	return out
}
