package openapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/tidwall/gjson"

	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/fsm/model"
)

// example returns the first example of a request body that is a valid payload, and warns of each
// example that it skips. media is the body's media type object. schema may be empty.
func (d *document) example(media *node, schema json.RawMessage) json.RawMessage {
	compiled := sync.OnceValue(func() *payloadschema.Schema { // takes long, and many webhooks have no example
		s, _ := payloadschema.Compile(schema) // without a schema, any example fits
		return s
	})
	candidates := slices.Concat([]*node{media.get("example")}, media.get("examples").members())
	if all := media.get("examples"); all != nil && all.Type == gjson.String {
		candidates = append(candidates, all)
	}
	hasRefField := false
	d.refs.walk(media.get("schema"), func(string) bool { return false }, func(n *node) bool {
		candidates = slices.Concat(candidates, n.get("examples").members(), []*node{n.get("example")})
		hasRefField = hasRefField || n.get("properties", "$ref") != nil
		return true
	})
	for _, n := range candidates {
		if n == nil {
			continue
		}
		// In a map of examples, each has its value inside.
		v, err := d.exampleValue(n, n.parent.name == "examples" && n.parent.IsObject(), hasRefField)
		if err == nil {
			err = checkPayload(v, compiled(), bytes.Contains(schema, []byte(`"$ref":{`)))
		}
		if err == nil {
			return json.RawMessage(compact(v))
		}
		d.warn(n, "an example was left out, because it %s", err)
	}
	return nil
}

// exampleValue returns the value of the example n. wrapped means that n is an Example Object, with the
// value in a field. References are followed, also a $ref in place of the value itself, unless
// hasRefField says that it may be data. The specification does not allow such a $ref, but tools that
// bundle documents do.
func (d *document) exampleValue(n *node, wrapped, hasRefField bool) (gjson.Result, error) {
	for range maxHops {
		ref := n.value("$ref")
		switch {
		case wrapped && ref.Type == gjson.String, !hasRefField && isReference(n.Result):
			fragment, local := strings.CutPrefix(ref.Str, "#")
			if !local {
				return gjson.Result{}, fmt.Errorf("refers to %s, which is outside the document: %s", ref.Str, bundleAdvice)
			}
			if n = d.root.at(fragment); n == nil || n == d.root {
				return gjson.Result{}, fmt.Errorf("refers to %s, which is not in the document", ref.Str)
			}
			wrapped = wrapped || n.parent.name == "examples" && (n.get("value") != nil || n.get("externalValue") != nil)
		case !wrapped:
			return n.Result, nil
		case n.get("dataValue") != nil:
			n, wrapped = n.get("dataValue"), false
		case n.get("value") != nil:
			n, wrapped = n.get("value"), false
		case n.get("externalValue") != nil:
			return gjson.Result{}, fmt.Errorf("is at %s, which is outside the document: %s", n.value("externalValue").Str, bundleAdvice)
		default:
			return gjson.Result{}, errors.New("has no value")
		}
	}
	return gjson.Result{}, fmt.Errorf("is behind more than %d references", maxHops)
}

// isReference reports whether a value has a $ref and no data beside it.
func isReference(v gjson.Result) bool {
	if !v.IsObject() || v.Get("$ref").Type != gjson.String {
		return false
	}
	for name := range v.ForEach {
		if name.Str != "$ref" && name.Str != "summary" && name.Str != "description" {
			return false
		}
	}
	return true
}

// innerReference returns an error that names the first $ref inside a payload, if there is one. Test
// events would send that $ref in place of its target.
func innerReference(v gjson.Result) error {
	if v.Type != gjson.JSON || !strings.Contains(v.Raw, `"$ref"`) {
		return nil
	}
	for _, part := range v.ForEach {
		if isReference(part) {
			return fmt.Errorf("has a reference to %s in place of a value", part.Get("$ref").Str)
		}
		if err := innerReference(part); err != nil {
			return err
		}
	}
	return nil
}

// checkPayload returns why v cannot be an example payload, or nil. hasRefField means that the schema
// has a field called $ref somewhere, so that an object with $ref may be data.
func checkPayload(v gjson.Result, schema *payloadschema.Schema, hasRefField bool) error {
	switch {
	case v.IsArray():
		return errors.New("is a list, not a JSON object")
	case v.Type == gjson.String:
		return errors.New("is a text, not a JSON object")
	case !v.IsObject():
		return errors.New("is not a JSON object, or has keys that JSON does not allow")
	}
	payload := json.RawMessage(compact(v))
	if err := checkStorable(payload, model.MaxExampleSize); err != nil {
		return err
	}
	if err := innerReference(v); err != nil && !hasRefField {
		return err
	}
	if schema != nil {
		if err := schema.Check(payload); err != nil {
			return fmt.Errorf("would be rejected as a payload: %w", err)
		}
	}
	return nil
}
