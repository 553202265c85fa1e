package catalogue

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxSchemaFields is how many fields a table has.
	maxSchemaFields = 2000
	// maxSchemaDepth is how many levels it has.
	maxSchemaDepth = 8
	// maxParts is how many schemas one field can be made of through $ref, allOf, anyOf and oneOf.
	maxParts = 200
	// valuesMost is how many values of an enum are named.
	valuesMost = 20
)

// schemaField is a property of an object, or of the objects in an array.
type schemaField struct {
	Name, Type, Description string
	// Values are the permitted ones, in JSON; empty: any.
	Values   string
	Required bool
	Fields   []schemaField
}

// schemaDoc is a JSON Schema as a table that people can read: the fields of a payload, in alphabetical order.
type schemaDoc struct {
	Fields []schemaField
	// Cut says that fields beyond maxSchemaFields or maxSchemaDepth are missing.
	Cut bool
}

// schemaDocOf reads a schema. It follows references within the schema and no others, and omits what it does not understand.
func schemaDocOf(schema json.RawMessage) schemaDoc {
	r := schemaReader{left: maxSchemaFields}
	d := json.NewDecoder(bytes.NewReader(schema))
	d.UseNumber()
	if d.Decode(&r.root) != nil {
		return schemaDoc{}
	}
	fields := r.field([]any{r.root}, []string{"#"}, 0).Fields
	return schemaDoc{fields, r.cut}
}

type schemaReader struct {
	root any
	left int
	cut  bool
}

// shape is what all parts of a field's schema say together.
type shape struct {
	types, values, required []string
	description             string
	properties              map[string][]any
	items                   []any
	// refs are those that lead here, which a recursive schema meets again.
	refs  []string
	parts int
}

func (r *schemaReader) field(schemas []any, refs []string, depth int) schemaField {
	s := r.shapeOf(schemas, refs)
	f := schemaField{Type: strings.Join(s.types, " or "), Description: s.description}
	if len(s.items) > 0 {
		if s = r.shapeOf(s.items, s.refs); len(s.types) > 0 {
			f.Type = strings.Replace(cmp.Or(f.Type, "array"), "array", "array of "+strings.Join(s.types, " or "), 1)
		}
	}
	if len(s.values) > valuesMost {
		s.values = append(s.values[:valuesMost], "…")
	}
	f.Values = strings.Join(s.values, ", ")
	names := slices.Sorted(maps.Keys(s.properties))
	if len(names) > 0 && depth == maxSchemaDepth {
		names, r.cut = nil, true
	}
	if len(names) > r.left {
		names, r.cut = names[:r.left], true
	}
	r.left -= len(names) // before the deeper ones, so that they take no place from these
	for _, name := range names {
		child := r.field(s.properties[name], s.refs, depth+1)
		child.Name, child.Required = name, slices.Contains(s.required, name)
		f.Fields = append(f.Fields, child)
	}
	return f
}

func (r *schemaReader) shapeOf(schemas []any, refs []string) *shape {
	s := &shape{properties: map[string][]any{}, refs: slices.Clone(refs)}
	for _, schema := range schemas {
		r.add(s, schema)
	}
	return s
}

// add merges a schema into s.
func (r *schemaReader) add(s *shape, schema any) {
	o, ok := schema.(map[string]any)
	if s.parts++; !ok || s.parts > maxParts {
		return
	}
	description, _ := o["description"].(string)
	s.description = cmp.Or(s.description, description)
	format, _ := o["format"].(string)
	for _, t := range asTexts(o["type"]) {
		if format != "" && t != "null" {
			t += " (" + format + ")"
		}
		s.types = appendOnce(s.types, t)
	}
	values := asList(o["enum"])
	if c, ok := o["const"]; ok {
		values = []any{c}
	}
	for _, value := range values[:min(len(values), valuesMost+1)] {
		b, _ := json.Marshal(value) // it was JSON
		s.values = appendOnce(s.values, string(b))
	}
	s.required = append(s.required, asTexts(o["required"])...)
	properties, _ := o["properties"].(map[string]any)
	for name, p := range properties {
		s.properties[name] = append(s.properties[name], p)
	}
	s.items = append(append(s.items, asList(o["prefixItems"])...), asList(o["items"])...) // a tuple
	if items, ok := o["items"].(map[string]any); ok {
		s.items = append(s.items, items)
	}
	if ref, ok := o["$ref"].(string); ok {
		r.follow(s, ref)
	}
	for _, part := range asList(o["allOf"]) {
		r.add(s, part)
	}
	r.addEither(s, asList(o["anyOf"]))
	r.addEither(s, asList(o["oneOf"]))
}

// addEither merges alternatives into s. A field is required if all of them require it, null aside.
func (r *schemaReader) addEither(s *shape, alternatives []any) {
	outer, first := s.required, true
	var common []string
	for _, alternative := range alternatives {
		s.required = nil
		r.add(s, alternative)
		if o, _ := alternative.(map[string]any); o["type"] == "null" {
			continue
		}
		if first {
			common, first = s.required, false
		}
		common = slices.DeleteFunc(slices.Clone(common), func(name string) bool { return !slices.Contains(s.required, name) })
	}
	s.required = slices.Concat(outer, common)
}

// follow adds what a reference points to; of one that recurs, the type alone.
func (r *schemaReader) follow(s *shape, ref string) {
	pointer, local := strings.CutPrefix(ref, "#")
	pointer, err := url.PathUnescape(pointer)
	if !local || err != nil || pointer != "" && pointer[0] != '/' {
		return
	}
	target := r.root
	for _, token := range strings.Split(pointer, "/")[1:] {
		if o, ok := target.(map[string]any); ok {
			target = o[strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")]
		} else if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(asList(target)) {
			target = asList(target)[i]
		} else {
			return
		}
	}
	o, _ := target.(map[string]any)
	if slices.Contains(s.refs, ref) {
		target = map[string]any{"type": o["type"]}
	}
	s.refs = append(s.refs, ref)
	r.add(s, target)
}

func appendOnce(all []string, s string) []string {
	if slices.Contains(all, s) {
		return all
	}
	return append(all, s)
}

func asList(v any) []any {
	l, _ := v.([]any)
	return l
}

// asTexts reads a string, or an array of them.
func asTexts(v any) (out []string) {
	for _, x := range append([]any{v}, asList(v)...) {
		if s, ok := x.(string); ok {
			out = append(out, s)
		}
	}
	return out
}
