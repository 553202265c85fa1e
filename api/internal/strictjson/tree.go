package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"unicode/utf8"

	"example.com/belfry/fsm/model"
)

// These are the limits of a body.
const (
	MaxDepth  = 32
	MaxValues = 20_000
	// MaxSchemaDepth is the depth of a body with JSON Schemas, which nest twice as deep as payloads.
	MaxSchemaDepth = 128
)

// Object is a JSON object that keeps the order of its fields, so that
// errors come in the order of the body.
type Object struct {
	Names  []string
	Values map[string]any
}

// treeReader builds a bounded tree of nil, bool, string, json.Number, []any
// and *Object.
type treeReader struct {
	dec                  *json.Decoder
	count, most, deepest int
}

// Parse reads exactly one JSON value with at most so many values in it. Errors name positions and
// paths, never values.
func Parse(b []byte, most int) (any, error) { return parse(b, most, MaxDepth) }

// ParseDeep is Parse with MaxSchemaDepth.
func ParseDeep(b []byte, most int) (any, error) { return parse(b, most, MaxSchemaDepth) }

func parse(b []byte, most, deepest int) (any, error) {
	if len(bytes.TrimSpace(b)) == 0 {
		return nil, model.Errorf(model.CodeInvalid, "the body is empty: send a JSON value")
	}
	if !utf8.Valid(b) {
		return nil, model.Errorf(model.CodeInvalid, "the body is not valid UTF-8")
	}
	t := treeReader{dec: json.NewDecoder(bytes.NewReader(b)), most: most, deepest: deepest}
	t.dec.UseNumber()
	v, err := t.value("", 0)
	if err != nil {
		return nil, err
	}
	if _, err := t.dec.Token(); !errors.Is(err, io.EOF) {
		return nil, model.Errorf(model.CodeInvalid, "the body has more data after its JSON value")
	}
	return v, nil
}

func (t *treeReader) syntax() error {
	return model.Errorf(model.CodeInvalid, "the body is not valid JSON near byte %d", t.dec.InputOffset())
}

func (t *treeReader) value(path string, depth int) (any, error) {
	tok, err := t.dec.Token()
	if err != nil {
		return nil, t.syntax()
	}
	if t.count++; t.count > t.most {
		return nil, model.Errorf(model.CodeInvalid, "the body has more than %d values", t.most)
	}
	d, ok := tok.(json.Delim)
	if !ok {
		return tok, nil
	}
	if depth >= t.deepest {
		return nil, model.Errorf(model.CodeInvalid, "the body is nested deeper than %d levels", t.deepest)
	}
	switch d {
	case '{':
		return t.object(path, depth)
	case '[':
		list := []any{}
		for t.dec.More() {
			v, err := t.value(path+"["+strconv.Itoa(len(list))+"]", depth+1)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		if _, err := t.dec.Token(); err != nil {
			return nil, t.syntax()
		}
		return list, nil
	default:
		return nil, t.syntax()
	}
}

func (t *treeReader) object(path string, depth int) (any, error) {
	o := &Object{Values: map[string]any{}}
	for t.dec.More() {
		tok, err := t.dec.Token()
		if err != nil {
			return nil, t.syntax()
		}
		name, ok := tok.(string)
		if !ok {
			return nil, t.syntax()
		}
		at := Join(path, name)
		if _, dup := o.Values[name]; dup {
			return nil, model.Invalid(at, "is given twice")
		}
		v, err := t.value(at, depth+1)
		if err != nil {
			return nil, err
		}
		o.Names = append(o.Names, name)
		o.Values[name] = v
	}
	if _, err := t.dec.Token(); err != nil {
		return nil, t.syntax()
	}
	return o, nil
}

// Join appends a field to a path. Names come from the client and end up in responses, so they
// pass through SafeName.
func Join(path, name string) string {
	if path == "" {
		return SafeName(name)
	}
	return path + "." + SafeName(name)
}

// SafeName cuts a name to 64 bytes and replaces all but printable ASCII.
func SafeName(s string) string {
	b := []byte(s[:min(len(s), 64)])
	for i, c := range b {
		if c < 0x20 || c >= 0x7f {
			b[i] = '?'
		}
	}
	return string(b)
}
