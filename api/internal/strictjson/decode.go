// Package strictjson decodes request bodies. Unlike encoding/json, [Decode] matches names exactly, rejects
// duplicate fields, limits depth and size, and reports the exact path of an error but never a value.
package strictjson

import (
	"encoding/json"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// Unmarshaler is a type with more than one JSON form.
type Unmarshaler interface {
	// UnmarshalNode fills the receiver from a node of the tree, and adds errors at path to v.
	UnmarshalNode(node any, path string, v *model.Violations)
}

// ReadOnly is a field that responses have and requests cannot change. It takes any value, so that
// a response can be sent back.
type ReadOnly struct{}

// UnmarshalNode ignores the value.
func (*ReadOnly) UnmarshalNode(any, string, *model.Violations) {}

// Ignored is a field that is taken with any value, and returned among the unknown ones.
type Ignored struct{}

// Closed makes Decode strict for the struct that embeds it and all that is in it, except for the fields
// with the option "open".
type Closed struct{}

// Unknown is a field of the input that the target does not have.
type Unknown struct {
	Path, Name string
	Value      any
}

// Decode fills the value that dst points to from a tree, by its json tags. The error names every
// wrong type and missing required field. Unknown fields are returned, and are errors too if strict.
//
// The tag "api" has the options of a field, separated by commas:
//   - required: it must be there, and not null.
//   - selector: it narrows what a request acts on, so it may be absent but not empty. Of an object,
//     each field is a selector.
//   - open: see Closed.
func Decode(tree, dst any, strict bool) ([]Unknown, error) {
	d := decoder{strict: strict}
	d.into(reflect.ValueOf(dst).Elem(), tree, "")
	return d.unknown, d.v.Err()
}

// Unmarshal is Parse with MaxValues, followed by Decode.
func Unmarshal(b []byte, dst any, strict bool) ([]Unknown, error) {
	tree, err := Parse(b, MaxValues)
	if err != nil {
		return nil, err
	}
	return Decode(tree, dst, strict)
}

type decoder struct {
	strict  bool
	unknown []Unknown
	refused int // how many of them are errors
	v       model.Violations
}

var (
	typeTime    = reflect.TypeFor[time.Time]()
	typeSecret  = reflect.TypeFor[model.Secret]()
	typeRaw     = reflect.TypeFor[json.RawMessage]()
	typeClosed  = reflect.TypeFor[Closed]()
	typeIgnored = reflect.TypeFor[Ignored]()
)

// into fills dst from node. null leaves dst as it is, but for Opt.
func (d *decoder) into(dst reflect.Value, node any, path string) {
	if isOpt(dst.Type()) {
		dst.FieldByName("Set").SetBool(true)
		if node == nil {
			dst.FieldByName("Null").SetBool(true)
			return
		}
		d.into(dst.FieldByName("Value"), node, path)
		return
	}
	if nd, ok := reflect.TypeAssert[Unmarshaler](dst.Addr()); ok {
		if node != nil {
			nd.UnmarshalNode(node, path, &d.v)
		}
		return
	}
	if dst.Type() == typeRaw {
		dst.SetBytes(Encode(node))
		return
	}
	if node == nil {
		if path == "" {
			d.v.Add("body", "must not be null")
		}
		return
	}
	switch {
	case dst.Type() == typeSecret:
		if s, ok := d.text(node, path); ok {
			dst.Set(reflect.ValueOf(model.NewSecret(s)))
		}
	case dst.Type() == typeTime:
		d.time(dst, node, path)
	default:
		d.kind(dst, node, path)
	}
}

func (d *decoder) kind(dst reflect.Value, node any, path string) {
	switch dst.Kind() { //nolint:exhaustive // wire types use these kinds only; the default is a programming error
	case reflect.Pointer:
		v := reflect.New(dst.Type().Elem())
		d.into(v.Elem(), node, path)
		dst.Set(v)
	case reflect.String:
		if s, ok := d.text(node, path); ok {
			dst.SetString(s)
		}
	case reflect.Bool:
		if b, ok := node.(bool); ok {
			dst.SetBool(b)
		} else {
			d.wrong(path, "true or false")
		}
	case reflect.Int, reflect.Int32, reflect.Int64:
		if n, ok := node.(json.Number); !ok {
			d.wrong(path, "a whole number")
		} else if i, ok := wholeNumber(n); !ok || dst.OverflowInt(i) {
			d.wrong(path, "a whole number")
		} else {
			dst.SetInt(i)
		}
	case reflect.Float64:
		n, ok := node.(json.Number)
		f, err := strconv.ParseFloat(string(n), 64)
		if !ok || err != nil {
			d.wrong(path, "a number")
			return
		}
		dst.SetFloat(f)
	case reflect.Slice:
		d.slice(dst, node, path)
	case reflect.Map:
		d.mapping(dst, node, path)
	case reflect.Struct:
		d.structure(dst, node, path)
	default:
		panic("strictjson: cannot decode into kind " + dst.Kind().String())
	}
}

func (d *decoder) text(node any, path string) (string, bool) {
	s, ok := node.(string)
	if !ok {
		d.wrong(path, "a string")
	}
	return s, ok
}

func (d *decoder) time(dst reflect.Value, node any, path string) {
	s, ok := node.(string)
	if ok {
		// RFC 3339 allows a space for the T, and Python writes one.
		if t, err := time.Parse(time.RFC3339Nano, strings.Replace(s, " ", "T", 1)); err == nil {
			dst.Set(reflect.ValueOf(t))
			return
		}
	}
	d.wrong(path, "a time such as 2026-01-31T12:00:00Z")
}

func (d *decoder) slice(dst reflect.Value, node any, path string) {
	list, ok := node.([]any)
	if !ok {
		d.wrong(path, "an array")
		return
	}
	out := reflect.MakeSlice(dst.Type(), len(list), len(list))
	for i, n := range list {
		at := path + "[" + strconv.Itoa(i) + "]"
		if n == nil {
			d.v.Add(at, "must not be null")
			continue
		}
		d.into(out.Index(i), n, at)
	}
	dst.Set(out)
}

func (d *decoder) mapping(dst reflect.Value, node any, path string) {
	o, ok := node.(*Object)
	if !ok {
		d.wrong(path, "an object")
		return
	}
	out := reflect.MakeMapWithSize(dst.Type(), len(o.Names))
	for _, name := range o.Names {
		v := reflect.New(dst.Type().Elem()).Elem()
		at := Join(path, name)
		if o.Values[name] == nil && !isOpt(v.Type()) {
			d.v.Add(at, "must not be null")
			continue
		}
		d.into(v, o.Values[name], at)
		out.SetMapIndex(reflect.ValueOf(name).Convert(dst.Type().Key()), v)
	}
	dst.Set(out)
}

func (d *decoder) structure(dst reflect.Value, node any, path string) {
	o, ok := node.(*Object)
	if !ok {
		d.wrong(path, "an object")
		return
	}
	defer func(was bool) { d.strict = was }(d.strict)
	if f, has := dst.Type().FieldByName(typeClosed.Name()); has && f.Type == typeClosed {
		d.strict = true
	}
	var known []string
	d.fields(dst, o, path, &known)
	for _, name := range o.Names {
		if slices.Contains(known, name) {
			continue
		}
		d.unknown = append(d.unknown, Unknown{Join(path, name), name, o.Values[name]})
		if d.strict && d.refused < model.MaxViolations { // no more are shown, and each costs a search
			d.refused++
			d.v.Add(Join(path, name), "%s", NotKnown(name, known))
		}
	}
}

func (d *decoder) fields(dst reflect.Value, o *Object, path string, known *[]string) {
	t := dst.Type()
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Anonymous && f.Type.Kind() == reflect.Struct {
			d.fields(dst.Field(i), o, path, known)
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" || name == "-" || slices.Contains(*known, name) { // a field hides an embedded one that follows it
			continue
		}
		*known = append(*known, name)
		node, present := o.Values[name]
		switch options := strings.Split(f.Tag.Get("api"), ","); {
		case node == nil && slices.Contains(options, "required"):
			d.v.Add(Join(path, name), "must not be null or absent")
		case !present:
		case f.Type == typeIgnored:
			d.unknown = append(d.unknown, Unknown{Join(path, name), name, node})
		case slices.Contains(options, "selector") && d.refuseEmpty(node, Join(path, name)):
		default:
			was := d.strict
			d.strict = was && !slices.Contains(options, "open")
			d.into(dst.Field(i), node, Join(path, name))
			d.strict = was
		}
	}
}

// refuseEmpty reports whether a selector is empty, or has a field that is, and adds the errors.
//
// INV api-empty-selects-nothing: a value that was lost on the way must not select everything.
func (d *decoder) refuseEmpty(node any, path string) (empty bool) {
	switch n := node.(type) {
	case *Object:
		for _, name := range n.Names {
			empty = d.refuseEmpty(n.Values[name], Join(path, name)) || empty
		}
		return empty
	case []any:
		empty = len(n) == 0
	default:
		empty = n == nil || n == ""
	}
	if empty {
		d.v.Add(path, "must not be empty or null: give it a value, or leave it out")
	}
	return empty
}

func (d *decoder) wrong(path, want string) {
	if path == "" {
		path = "body"
	}
	d.v.Add(path, "must be %s", want)
}

// isOpt recognises model.Opt[T] of any T.
func isOpt(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.PkgPath() == typeSecret.PkgPath() && strings.HasPrefix(t.Name(), "Opt[")
}

// wholeNumber takes 20, 2e1 and 20.0 alike: JSON does not tell them apart.
func wholeNumber(n json.Number) (int64, bool) {
	if i, err := strconv.ParseInt(string(n), 10, 64); err == nil {
		return i, true
	}
	f, err := strconv.ParseFloat(string(n), 64)
	if err != nil || f != math.Trunc(f) || math.Abs(f) > 1<<53 {
		return 0, false
	}
	return int64(f), true
}

// Encode turns a node of the tree back into JSON.
func Encode(node any) []byte {
	switch n := node.(type) {
	case *Object:
		out := []byte{'{'}
		for i, name := range n.Names {
			if i > 0 {
				out = append(out, ',')
			}
			out = append(append(append(out, Encode(name)...), ':'), Encode(n.Values[name])...)
		}
		return append(out, '}')
	case []any:
		out := []byte{'['}
		for i, v := range n {
			if i > 0 {
				out = append(out, ',')
			}
			out = append(out, Encode(v)...)
		}
		return append(out, ']')
	default:
		b, _ := json.Marshal(n) // nil, bool, string, json.Number: cannot fail
		return b
	}
}
