package openapi

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// converted is a schema in JSON Schema 2020-12, with the pointers of those that it refers to.
type converted struct {
	text string
	uses []string
}

// standalone makes a schema that needs no document: all that it refers to is in its $defs.
func (d *document) standalone(schema gjson.Result) json.RawMessage {
	var root converted
	// Readers are to see the fields of the payload first, not a reference.
	if ref := schema.Get("$ref"); ref.Type == gjson.String && len(schema.Map()) == 1 {
		if target, _, ok := d.find(ref.Str); ok && target.IsObject() {
			schema = target
		}
	}
	root.text = d.convert(schema, &root.uses)
	var defs object
	seen := map[string]bool{}
	for queue := root.uses; len(queue) > 0; queue = queue[1:] {
		if pointer := queue[0]; !seen[pointer] {
			seen[pointer] = true
			c := d.definition(pointer)
			defs.add(definitionName(pointer), c.text)
			queue = append(queue, c.uses...)
		}
	}
	if len(defs) == 0 {
		return json.RawMessage(root.text)
	}
	// It refers to something, so it is an object with members.
	return json.RawMessage(strings.TrimSuffix(root.text, "}") + `,"$defs":` + defs.String() + "}")
}

func (d *document) definition(pointer string) converted {
	c, ok := d.converted[pointer]
	if !ok {
		parent := pointer[:strings.LastIndexByte(pointer, '/')]
		c.text = d.convert(d.children[parent][unescape.Replace(pointer[len(parent)+1:])], &c.uses)
		d.converted[pointer] = c
	}
	return c
}

var oddCharacter = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// definitionName is a name in $defs that needs no escapes in a reference. Components keep
// theirs, which cannot have the ! that marks a replaced character.
func definitionName(pointer string) string {
	return oddCharacter.ReplaceAllStringFunc(strings.TrimPrefix(pointer, "/components/schemas/"), func(s string) string {
		if s == "/" {
			return "!!"
		}
		return "!" + strconv.Itoa(int([]rune(s)[0])) + "!"
	})
}

// convert writes a schema with references into $defs, and adds their pointers to uses. It goes
// by keywords, because "$ref" can also be the name of a field or part of an example.
func (d *document) convert(schema gjson.Result, uses *[]string) string {
	if !schema.IsObject() {
		return strconv.FormatBool(schema.Type != gjson.False)
	}
	var out object
	members := schema.Map()
	// OpenAPI 3.0 says in its own ways that null is allowed, and that a bound is exclusive.
	nullable := members["nullable"].Type == gjson.True
	composed := slices.ContainsFunc([]string{"$ref", "allOf", "anyOf", "oneOf", "const"}, func(k string) bool { return members[k].Exists() })
	for key, v := range schema.ForEach {
		name := key.Str
		var text string
		switch name {
		case "$ref":
			_, pointer, ok := d.find(v.Str)
			if !ok {
				continue
			}
			*uses, text = append(*uses, pointer), `"#/$defs/`+definitionName(pointer)+`"`
		case "$id", "$schema", "$anchor", "$defs", "definitions", "discriminator", "nullable":
			continue // they speak of the document
		case "items", "additionalItems", "unevaluatedItems", "contains", "additionalProperties", "unevaluatedProperties", "propertyNames", "not", "if", "then", "else", "contentSchema":
			text = d.convert(v, uses)
		case "allOf", "anyOf", "oneOf", "prefixItems":
			var parts []string
			for _, part := range v.Array() {
				parts = append(parts, d.convert(part, uses))
			}
			text = "[" + strings.Join(parts, ",") + "]"
		case "properties", "patternProperties", "dependentSchemas":
			var fields object
			for field, of := range v.ForEach {
				fields.add(field.Str, d.convert(of, uses))
			}
			text = fields.String()
		case "type", "enum":
			if text = string(compact(v)); nullable && !composed {
				text = withNull(v, map[string]string{"type": `"null"`, "enum": "null"}[name])
			}
		case "minimum", "maximum":
			if exclusive := "exclusiveM" + name[1:]; members[exclusive].Type == gjson.True {
				name = exclusive
			}
			text = string(compact(v))
		case "exclusiveMinimum", "exclusiveMaximum", "required":
			if v.IsBool() {
				continue
			}
			text = string(compact(v))
		default:
			text = string(compact(v))
		}
		out.add(name, text)
	}
	if nullable && composed {
		return `{"anyOf":[` + out.String() + `,{"type":"null"}]}`
	}
	return out.String()
}

// withNull is a value or a list of values as a list that has null.
func withNull(v gjson.Result, null string) string {
	var items []string
	for _, item := range v.Array() {
		items = append(items, string(compact(item)))
	}
	if !slices.Contains(items, null) {
		items = append(items, null)
	}
	return "[" + strings.Join(items, ",") + "]"
}

// object is a JSON object that is being written.
type object []string

func (o *object) add(name, value string) {
	quoted, _ := json.Marshal(name) // a string
	*o = append(*o, string(quoted)+":"+value)
}

func (o *object) String() string { return "{" + strings.Join(*o, ",") + "}" }
