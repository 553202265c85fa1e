package catalogue

import (
	"fmt"
	"strings"
	"testing"
)

func drawn(fields []schemaField) (s string) {
	for _, f := range fields {
		s += fmt.Sprintf("(%s)", strings.Join(strings.Fields(fmt.Sprint(f.Name, map[bool]string{true: "!"}[f.Required], " ", f.Type, " ", f.Description, " ", f.Values, " ", drawn(f.Fields))), " "))
	}
	return s
}

var examples = map[string]string{
	`{"required":["b"],"properties":{"b":{"type":["string","null"],"format":"uri","description":"Where."},"a":{"enum":["x",12345678901234567890]}}}`: `(a "x", 12345678901234567890)(b! string (uri) or null Where.)`,

	`{"properties":{"l":{"type":"array","items":{"$ref":"#/$defs/a~1b"}}},"$defs":{"a/b":{"type":"object","properties":{"n":{"const":1}}}}}`:         `(l array of object (n 1))`,
	`{"allOf":[{"required":["a"]}],"oneOf":[{"properties":{"a":{"type":"string"}}},{"required":["b"],"properties":{"a":{"type":"null"},"b":true}}]}`: `(a! string or null)(b)`,

	`{"type":"object","properties":{"next":{"$ref":"#"},"far":{"$ref":"other.json#"}}}`: `(far)(next object)`,

	`{"properties":{"at":{"prefixItems":[{"type":"number"},{"type":"string"}],"items":false},"old":{"items":[{"type":"null"}]}}}`: `(at array of number or string)(old array of null)`,

	`{"properties":{"o":{"anyOf":[{"$ref":"#/$defs/o"},{"type":"null"}]}},"$defs":{"o":{"type":"object","required":["a"],"properties":{"a":{}}}}}`: `(o object or null (a!))`,
	`{"properties":{"a":{},"b":{},"c":{}},"required":["c"],"oneOf":[{"required":["a","b"]},{"required":["a"]}]}`:                                   `(a!)(b)(c!)`,

	`true`: ``, `{`: ``,
}

func TestSchemaDocOf(t *testing.T) {
	t.Parallel()
	for schema, want := range examples {
		if doc := schemaDocOf([]byte(schema)); drawn(doc.Fields) != want || doc.Cut {
			t.Errorf("%s\ngot  %s (cut: %v)\nwant %s", schema, drawn(doc.Fields), doc.Cut, want)
		}
	}
}

func TestSchemaDocOf_limits(t *testing.T) {
	t.Parallel()
	for over := range 2 {
		var wide []string
		for i := range maxSchemaFields + over {
			wide = append(wide, fmt.Sprintf(`"f%d":{}`, i))
		}
		if doc := schemaDocOf([]byte(`{"properties":{` + strings.Join(wide, ",") + `}}`)); len(doc.Fields) != maxSchemaFields || doc.Cut != (over > 0) {
			t.Errorf("%d fields: %d shown, cut: %v", len(wide), len(doc.Fields), doc.Cut)
		}
		deep := strings.Repeat(`{"properties":{"a":`, maxSchemaDepth+over) + "{}" + strings.Repeat("}}", maxSchemaDepth+over)
		if doc := schemaDocOf([]byte(deep)); strings.Count(drawn(doc.Fields), "a") != maxSchemaDepth || doc.Cut != (over > 0) {
			t.Errorf("%d levels: %s, cut: %v", maxSchemaDepth+over, drawn(doc.Fields), doc.Cut)
		}
	}
}

func FuzzSchemaDocOf(f *testing.F) {
	for schema := range examples {
		f.Add(schema)
	}
	f.Fuzz(func(t *testing.T, schema string) {
		n := 0
		for fields := schemaDocOf([]byte(schema)).Fields; len(fields) > 0; n++ {
			fields = append(fields[1:], fields[0].Fields...)
		}
		if n > maxSchemaFields {
			t.Errorf("%d fields", n)
		}
	})
}
