package openapi

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/fsm/model"
)

// schema converts n to a self-contained schema that a node can store and validate with. A schema that
// exceeds a node's limits first loses its examples, then the definitions that are farthest from its
// root, and at last is replaced by anyPayload.
func (d *document) schema(n *node) json.RawMessage {
	text, root, defs := d.whole.standalone(n)
	reason := checkUsable(text)
	if reason == nil {
		d.losses = append(d.losses, root.allLosses()...)
		return text
	}
	for keep := len(defs); ; keep /= 2 {
		c := &converter{document: d, definitions: map[string]*convertedSchema{}, bare: true, only: map[*node]bool{d.refs.target(n.get("$ref")): true}}
		for _, def := range defs[:keep] {
			c.only[def.at] = true
		}
		text, root, _ = c.standalone(n)
		switch err := checkUsable(text); {
		case err == nil && keep == len(defs):
			d.warn(n, "the schema was imported without examples, defaults and extensions, because it %s", reason)
		case err == nil:
			d.warn(n, "the schema accepts any value for %d of its %d components, because it %s", len(defs)-keep, len(defs), reason)
		case keep == 0:
			d.warn(n, "the schema was replaced by one that accepts any payload, because it %s", reason)
			return anyPayload
		default:
			continue
		}
		d.losses = append(d.losses, root.allLosses()...)
		return text
	}
}

// anyPayload replaces a schema that cannot be imported, since a node refuses validate for an event
// type without a schema.
var anyPayload = json.RawMessage("{}")

// checkUsable returns why a node could not store a schema or validate with it, or nil.
func checkUsable(schema json.RawMessage) error {
	if err := checkStorable(schema, model.MaxSchemaSize); err != nil {
		return err
	}
	if err := payloadschema.CheckLimits(schema); err != nil {
		return fmt.Errorf("cannot be used to validate: %w", err)
	}
	return nil
}

// checkStorable returns why a node would reject a request that contains this example or schema, or
// nil. most is the limit on its size in bytes.
func checkStorable(value json.RawMessage, most int) error {
	const levelsAround = 5 // in a configuration: its channels, one of them, its events, one of them
	sent, err := json.Marshal(value)
	if len(sent) > most {
		return fmt.Errorf("is larger than %d MiB", most>>20)
	}
	if err == nil {
		_, err = strictjson.ParseDeep([]byte(strings.Repeat("[", levelsAround)+string(sent)+strings.Repeat("]", levelsAround)), most)
	}
	if err != nil {
		return fmt.Errorf("repeats a name in an object, is not UTF-8, or is nested deeper than %d levels", strictjson.MaxSchemaDepth-levelsAround)
	}
	return nil
}

// standalone returns the JSON text of n, with every schema that n refers to in its $defs. It also
// returns the converted root and these definitions, the nearest to the root first.
func (c *converter) standalone(n *node) (schema json.RawMessage, root *convertedSchema, defs []*convertedSchema) {
	root = c.read(n, scope{})
	// Readers are to see the fields of the payload first, not a reference.
	if ref := root.member("$ref"); len(n.members()) == 1 && ref.parts != nil && ref.parts[0].literal == "" {
		root = ref.parts[0]
	}
	var queue []*convertedSchema
	text := c.write(root, &queue)
	var out object
	for seen := map[*convertedSchema]bool{}; len(queue) > 0; queue = queue[1:] {
		if def := queue[0]; !seen[def] {
			seen[def] = true
			if def.text == "" {
				def.text = c.write(def, &def.uses)
			}
			out.add(def.name, def.text)
			defs, queue = append(defs, def), append(queue, def.uses...)
		}
	}
	if len(defs) > 0 { // so it is an object with members
		text = strings.TrimSuffix(text, "}") + `,"$defs":` + out.String() + "}"
	}
	return json.RawMessage(text), root, defs
}

// write returns the JSON text of r, and appends the definitions that the text refers to to uses.
//
// INV openapi-never-tightens: under keywords such as not and oneOf, a match can reject a value, so a
// loose subschema would reject values that the document allows. These keywords are then left out, or
// rewritten so that an extra match rejects nothing.
func (c *converter) write(r *convertedSchema, uses *[]*convertedSchema) string {
	if r.literal != "" {
		return r.literal
	}
	var out object
	var all []string // for allOf: its own schemas, and keywords that out has already
	add := func(name, text string) {
		if out.has(name) {
			all = append(all, "{"+quote(name)+":"+text+"}")
		} else {
			out.add(name, text)
		}
	}
	of := func(name string) string { return c.writeMember(r.member(name), uses) }
	warnLoosened := func(m member, effect string) {
		l := lost(r.at.get(m.name), "%s depends on a schema that may accept more than the document does, so %s", m.name, effect)
		if !slices.Contains(r.losses, l) { // a root is written for each of its webhooks
			r.losses = append(r.losses, l)
		}
	}
	for _, m := range r.members {
		switch {
		case m.name == "not" && m.loose(), m.name == "maxContains" && r.member("contains").loose(), strings.HasPrefix(m.name, "unevaluated") && m.parts != nil && r.underEvaluates:
			warnLoosened(m, "it is not checked")
		case m.name == "oneOf" && m.loose():
			warnLoosened(m, "a value may match several alternatives")
			add("anyOf", of("oneOf"))
		case m.name == "if" && m.loose():
			warnLoosened(m, "a value may match either then or else")
			add("anyOf", `[{"allOf":[`+of("if")+","+of("then")+"]},"+of("else")+"]")
		case (m.name == "then" || m.name == "else") && r.member("if").loose():
		case m.name == "allOf":
			all = append(all, c.writeParts(m, uses)...)
			out.add("allOf", "") // keeps its place
		default:
			add(m.name, c.writeMember(m, uses))
		}
	}
	if len(all) > 0 {
		out.set("allOf", list(all))
	}
	if r.orNull {
		return `{"anyOf":[` + out.String() + `,{"type":"null"}]}`
	}
	return out.String()
}

// writeMember returns the JSON text of a keyword's value, or "true" for the zero member.
func (c *converter) writeMember(m member, uses *[]*convertedSchema) string {
	switch m.holds {
	case aReference:
		*uses = append(*uses, m.parts[0])
		return `"#/$defs/` + m.parts[0].name + `"`
	case aSchema:
		return c.write(m.parts[0], uses)
	case aList:
		return list(c.writeParts(m, uses))
	case aMap:
		var out object
		for i, text := range c.writeParts(m, uses) {
			out.add(m.keys[i], text)
		}
		return out.String()
	case anAnnotation, aRule:
	}
	if m.name == "" {
		return "true"
	}
	return m.text
}

func (c *converter) writeParts(m member, uses *[]*convertedSchema) (texts []string) {
	for _, part := range m.parts {
		texts = append(texts, c.write(part, uses))
	}
	return texts
}

func list(items []string) string { return "[" + strings.Join(items, ",") + "]" }

// object is a JSON object that is being written.
type object struct{ names, values []string }

func (o *object) add(name, value string) {
	o.names, o.values = append(o.names, name), append(o.values, value)
}

func (o *object) has(name string) bool { return slices.Contains(o.names, name) }

func (o *object) set(name, value string) {
	if i := slices.Index(o.names, name); i >= 0 {
		o.values[i] = value
	} else {
		o.add(name, value)
	}
}

func (o *object) String() string {
	members := make([]string, len(o.names))
	for i, name := range o.names {
		members[i] = quote(name) + ":" + o.values[i]
	}
	return "{" + strings.Join(members, ",") + "}"
}
