package openapi

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"example.com/belfry/api/internal/payloadschema"
)

var documents = flag.Int("documents", 300, "how many random documents are imported")

type obj = map[string]any

// drawer makes random schemas, each as a document writes it and as plain JSON Schema.
type drawer struct {
	*rand.Rand
	is30, lossy bool
}

func pick[T any](d drawer, of ...T) T { return of[d.IntN(len(of))] }

func (d drawer) value(depth int) any {
	switch n := d.IntN(4); {
	case depth > 0 && n < 2:
		o := obj{}
		for range d.IntN(3) {
			o[pick(d, "a", "b", "c")] = d.value(depth - 1)
		}
		return o
	case depth > 0 && n == 2:
		return []any{d.value(depth - 1), d.value(depth - 1), d.value(0)}[:d.IntN(4)]
	}
	return pick[any](d, nil, true, 1, 2, "a", "b")
}

func (d drawer) schema(depth int) (written, plain obj) {
	written, plain = obj{}, obj{}
	set := func(k string, v any) { written[k], plain[k] = v, v }
	for range 1 + d.IntN(3) {
		k := pick(d, "type", "enum", "required", "pattern", "$ref")
		if depth > 0 && d.IntN(4) > 0 {
			k = pick(d, "allOf", "anyOf", "oneOf", "oneOf", "not", "if", "if", "contains", "properties", "properties", "patternProperties", "additionalProperties",
				"items", "prefixItems", "dependentSchemas", "unevaluatedProperties", "unevaluatedItems")
		}
		switch k {
		case "type":
			set(k, pick(d, "object", "array", "string", "integer"))
		case "enum":
			set(k, []any{d.value(0), d.value(1)})
		case "required":
			set(k, []any{pick(d, "a", "b")})
		case "pattern":
			set(k, d.pattern())
		case "$ref":
			set(k, pick(d, "#/components/schemas/A", "#/components/schemas/B"))
			if d.lossy && d.IntN(2) == 0 {
				set(k, "far.json")
			}
		case "allOf", "anyOf", "oneOf", "prefixItems":
			w1, p1 := d.schema(depth - 1)
			w2, p2 := d.schema(depth - 1)
			written[k], plain[k] = []any{w1, w2}, []any{p1, p2}
		case "properties", "patternProperties", "dependentSchemas":
			key := pick(d, "a", "b")
			if k == "patternProperties" {
				key = d.pattern()
			}
			w, p := d.schema(depth - 1)
			written[k], plain[k] = obj{key: w}, obj{key: p}
		case "if":
			for _, k := range pick(d, []string{k, "then"}, []string{k, "else"}, []string{k, "then", "else"}) {
				written[k], plain[k] = d.schema(depth - 1)
			}
		default:
			written[k], plain[k] = d.schema(depth - 1)
			if k == "contains" {
				set(pick(d, "maxContains", "minContains"), d.IntN(3))
			} else if d.IntN(2) == 0 {
				set(k, false)
			}
		}
	}
	switch {
	case d.is30 && written["$ref"] != nil:
		plain = obj{"$ref": written["$ref"]}
	case d.is30 && len(written) == 1 && written["type"] != nil:
		written["nullable"], plain["type"] = true, []any{written["type"], "null"}
	case d.is30 && written["properties"] != nil:
		written["properties"].(obj)["id"], plain["properties"].(obj)["id"] = obj{"readOnly": true}, obj{}
		written["required"], plain["required"] = []any{"id"}, []any{}
	}
	return written, plain
}

func (d drawer) pattern() string {
	if d.lossy {
		return pick(d, "^a", "^(?!a)")
	}
	return "^a"
}

// The library judges each value by the whole document, with the other file and with lookahead.
//
// INV openapi-never-tightens: what it accepts, the import accepts. Without a warning, both agree.
func TestRead_randomDocuments(t *testing.T) {
	t.Parallel()
	text := func(v any) []byte {
		b, _ := json.Marshal(v)
		return b
	}
	parsed := func(v any) any {
		v, _ = jsonschema.UnmarshalJSON(bytes.NewReader(text(v)))
		return v
	}
	seen := map[string]int{}
	for seed := range uint64(*documents) {
		d := drawer{rand.New(rand.NewPCG(seed, 0)), seed%3 == 0, seed%2 == 0}
		written, plain := obj{}, obj{}
		for _, name := range []string{"A", "B", "Root"} {
			written[name], plain[name] = d.schema(1 + d.IntN(2))
		}
		doc := text(obj{"openapi": map[bool]string{true: "3.0.3", false: "3.1.0"}[d.is30], "components": obj{"schemas": written}, "webhooks": obj{
			"paid": obj{"post": obj{"requestBody": obj{"content": obj{"application/json": obj{"schema": obj{"$ref": "#/components/schemas/Root"}}}}}},
		}})
		schema, warnings := converted(t, doc)
		if again, _ := converted(t, doc); !bytes.Equal(again, schema) || strings.Contains(warnings, "because it") {
			t.Fatalf("seed %d: %s, then %s, with warnings %q", seed, schema, again, warnings)
		}
		got, err := payloadschema.Compile(schema)
		if err != nil {
			t.Fatal(err)
		}

		c := jsonschema.NewCompiler()
		c.UseRegexpEngine(func(p string) (jsonschema.Regexp, error) {
			return regexp.Compile(strings.Replace(p, "(?!a)", "([^a]|$)", 1))
		})
		c.AddResource("test:///far.json", parsed(pick(d, obj{"type": "string"}, obj{"properties": obj{"a": obj{"type": "integer"}}, "prefixItems": []any{true}}, obj{"required": []any{"b"}})))
		c.AddResource("test:///doc.json", parsed(obj{"components": obj{"schemas": plain}}))
		want := c.MustCompile("test:///doc.json#/components/schemas/Root")
		for range 40 {
			v := d.value(2)
			valid, err := want.Validate(parsed(v)) == nil, got.Check(text(v))
			if valid && err != nil || !valid && err == nil && len(warnings) == 0 {
				t.Fatalf("seed %d: %s is valid: %v, but the import says %v\n%s\n%s\n%q", seed, text(v), valid, err, text(written), schema, warnings)
			}
			seen[fmt.Sprint("valid ", valid, ", accepted ", err == nil, ", warned ", len(warnings) > 0)]++
		}
	}
	for count := range maps.Values(seen) {
		if len(seen) != 5 || count < *documents/2 {
			t.Fatalf("some outcomes are too rare to prove anything: %v", seen)
		}
	}
	t.Log(seen)
}
