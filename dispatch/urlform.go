package dispatch

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/tidwall/gjson"

	"example.com/belfry/fsm/model/scheme"
)

const (
	// maxFormBytes limits a body. Every field repeats the names above it, so a form can be
	// many times as large as its JSON.
	maxFormBytes = 4 << 20
	// maxFormDepth limits the nesting. It is twice what a posted payload may have.
	maxFormDepth = 64
)

var (
	errNoObject     = errors.New("it must be a JSON object")
	errFormTooLarge = fmt.Errorf("it would be larger than %d bytes", maxFormBytes)
	errFormTooDeep  = fmt.Errorf("it is nested more than %d levels deep", maxFormDepth)
)

// encodeForm returns the form of payload, which must be valid JSON, with the fields in its order.
// Numbers keep their text, null is an empty value, and an empty list has no field. The empty style
// is scheme.FormBrackets.
func encodeForm(payload []byte, style string) ([]byte, error) {
	top := gjson.ParseBytes(payload)
	f := formWriter{out: make([]byte, 0, len(payload))}
	var err error
	switch {
	case style == scheme.FormJSON:
		err = f.field([]byte("payload"), gjson.Result{Type: gjson.JSON, Raw: string(payload)})
	case !top.IsObject():
		err = errNoObject
	default:
		err = f.members(top, style)
	}
	if err != nil {
		return nil, err
	}
	return f.out, nil
}

type formWriter struct {
	out  []byte
	name [256]byte // room for the usual names
}

func nested(v gjson.Result) bool { return v.Type == gjson.JSON }

// below is name[key], escaped. It reuses the memory of name, so one is in use at a time.
func below(name []byte, key string) []byte {
	return append(append(append(name, "%5B"...), url.QueryEscape(key)...), "%5D"...)
}

// members writes the fields of the top-level object in the given style.
func (f *formWriter) members(object gjson.Result, style string) (err error) {
	for member, value := range object.ForEach {
		name := append(f.name[:0], url.QueryEscape(member.Str)...)
		if style == scheme.FormRepeated {
			err = f.repeat(name, value)
		} else {
			err = f.add(name, value, 1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// repeat writes a=1&a=2 for a list of plain values, and JSON for any other list or object.
func (f *formWriter) repeat(name []byte, v gjson.Result) error {
	values := []gjson.Result{v}
	if v.IsArray() {
		if items := v.Array(); !slices.ContainsFunc(items, nested) {
			values = items
		}
	}
	for _, value := range values {
		if err := f.field(name, value); err != nil {
			return err
		}
	}
	return nil
}

// add writes a=1, a[b]=1 for an object, a[]=1 for a list of plain values and a[0][b]=1 for any other list.
func (f *formWriter) add(name []byte, v gjson.Result, depth int) error {
	switch {
	case !nested(v):
		return f.field(name, v)
	case depth == maxFormDepth:
		return errFormTooDeep
	}
	// Rails reads numbered fields as an object, and qs too beyond its limit: so only the lists
	// that cannot do without have numbers.
	list, i := v.IsArray(), 0
	numbered := list && slices.ContainsFunc(v.Array(), nested)
	for member, value := range v.ForEach {
		key := member.Str
		if numbered {
			key, i = strconv.Itoa(i), i+1
		}
		if err := f.add(below(name, key), value, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (f *formWriter) field(name []byte, v gjson.Result) error {
	text := v.Raw
	if v.Type == gjson.String || v.Type == gjson.Null {
		text = v.Str
	}
	if len(f.out) > 0 {
		f.out = append(f.out, '&')
	}
	if f.out = append(append(append(f.out, name...), '='), url.QueryEscape(text)...); len(f.out) > maxFormBytes {
		return errFormTooLarge
	}
	return nil
}
