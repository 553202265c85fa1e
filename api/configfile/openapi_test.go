package configfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

const shopDocument = `openapi: 3.1.0
webhooks:
  invoice-paid:
    post:
      operationId: invoice-item/marked-paid
      summary: Paid
      description: |
        An invoice was paid.
      requestBody: {$ref: '#/components/requestBodies/Paid'}
  ping: {$ref: '#/components/pathItems/Ping'}
components:
  pathItems:
    Ping:
      post:
        operationId: ping
        summary: A test.
        requestBody:
          content:
            application/json:
              example: {z: 1.50, a: true, zip: "012", at: 2026-01-01, env: X}
              schema: {allOf: [{properties: {type: {const: test.ping}}}, {$ref: 'https://example.com/other.json'}]}
  requestBodies:
    Paid:
      content:
        text/plain: {example: no}
        application/json:
          schema: {$ref: '#/components/schemas/Paid'}
          examples:
            far: {externalValue: 'https://example.com/paid.json'}
            near: {$ref: '#/components/examples/paid'}
  examples:
    paid: {value: {type: invoice.paid, item: {amount: 1, parent: null}}}
  schemas:
    Unused: {type: string}
    Paid:
      $id: https://example.com/paid
      required: [type]
      properties:
        type: {enum: [invoice.paid]}
        item: {$ref: '#/components/schemas/Item'}
        $ref: {type: string, nullable: true, default: {$ref: data}}
    Item:
      type: object
      properties:
        amount: {type: integer, minimum: 0, exclusiveMinimum: true}
        same: {$ref: '#/components/schemas/Item/properties/amount'}
        parent: {$ref: '#/components/schemas/Item', nullable: true}
`

func TestOpenAPIEvents(t *testing.T) {
	t.Parallel()
	want := []string{
		`invoice-paid|An invoice was paid.|{"type":"invoice.paid","item":{"amount":1,"parent":null}}|{"required":["type"],"properties":{"type":{"enum":["invoice.paid"]},` +
			`"item":{"$ref":"#/$defs/Item"},"$ref":{"type":["string","null"],"default":{"$ref":"data"}}},"$defs":{"Item":{"type":"object","properties":{` +
			`"amount":{"type":"integer","exclusiveMinimum":0},"same":{"$ref":"#/$defs/Item!!properties!!amount"},"parent":{"anyOf":[{"$ref":"#/$defs/Item"},{"type":"null"}]}}},` +
			`"Item!!properties!!amount":{"type":"integer","exclusiveMinimum":0}}}`,
		`ping|A test.|{"z":1.50,"a":true,"zip":"012","at":"2026-01-01","env":"X"}|{"allOf":[{"properties":{"type":{"const":"test.ping"}}},{}]}`,
	}
	src, err := parse("", []byte(shopDocument))
	if err != nil {
		t.Fatal(err)
	}
	compact, err := (&reader{s: &Set{}, file: src}).payload(src.documents[0])
	var indented bytes.Buffer
	if err != nil || json.Indent(&indented, compact, "", "\t") != nil {
		t.Fatal(err)
	}
	for form, doc := range map[string]string{
		"YAML": shopDocument, "JSON": indented.String(), "x-webhooks": strings.Replace(shopDocument, "webhooks:", "x-webhooks:", 1),
		"YAML from Windows": "\ufeff" + strings.ReplaceAll(shopDocument, "\n", "\r\n"), "JSON from Windows": "\ufeff" + strings.ReplaceAll(indented.String(), "\n", "\r\n"),
	} {
		events, warnings, err := OpenAPIEvents("shop", []byte(doc), "")
		if err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		var got []string
		for _, e := range events {
			got = append(got, fmt.Sprintf("%s|%s|%s|%s", e.Name, e.Description, e.Example, e.Schema))
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", form, diff)
		}
		if len(warnings) != 2 || !strings.Contains(warnings[0], "example.com/paid.json") || !strings.Contains(warnings[1], "other.json is outside the document") {
			t.Errorf("%s: warnings %q", form, warnings)
		}
	}
}

func TestOpenAPIEvents_schemaStandsAlone(t *testing.T) {
	t.Parallel()
	events, _, err := OpenAPIEvents("shop", []byte(shopDocument), "")
	if err != nil {
		t.Fatal(err)
	}
	value := func(text string) any {
		v, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("paid.json", value(string(events[0].Schema))); err != nil {
		t.Fatal(err)
	}
	schema, err := c.Compile("paid.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := schema.Validate(value(string(events[0].Example))); err != nil {
		t.Error(err)
	}
	if schema.Validate(value(`{"type":"invoice.paid","item":{"parent":{"same":0}}}`)) == nil {
		t.Error("an amount of 0 is valid")
	}
}

func TestOpenAPIEvents_namesAndErrors(t *testing.T) {
	t.Parallel()
	const none, remedy = "doc: has no webhooks that can be imported: event ", ": add one, or take the names from elsewhere (at #/webhooks/"
	bomb := "a0: &a0 " + strings.Repeat("x", 1<<16) + "\n"
	for i := range 4 {
		bomb += fmt.Sprintf("a%d: &a%d [%s]\n", i+1, i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 10))
	}
	for _, c := range []struct{ doc, names, want string }{
		{shopDocument, "key", "invoice-paid ping"},
		{shopDocument, "operationId", "invoice-item/marked-paid ping"},
		{shopDocument, "github", "invoice_item.marked_paid ping"},
		{shopDocument, "field:type", "invoice.paid test.ping"},
		{shopDocument, "field:item", none + `types "invoice-paid", "ping": the webhook was skipped, because its payload has no field item with a single allowed value` + remedy + "invoice-paid, #/webhooks/ping)"},
		{shopDocument, "title", "doc: names must be key, operationId, github or field:NAME"},
		{"webhooks: {a: {post: {}}}", "github", none + `type "a": the webhook was skipped, because it has no operationId` + remedy + "a)"},
		{"webhooks: {a: {post: {operationId: x}}, b: {put: {operationId: x}}}", "operationId", "x"},
		{"webhooks: {a: {$ref: '#/webhooks/a'}, b: {post: {}}}", "", "b"},
		{"openapi: 3.1.0\npaths: {}", "", `doc: has no webhooks: expected an OpenAPI document with "webhooks" or "x-webhooks"`},
		{"", "", `doc: has no webhooks: expected an OpenAPI document with "webhooks" or "x-webhooks"`},
		{"webhooks: &a {a: *a}", "", "doc:1: is nested deeper than 1000 levels"},
		{bomb, "", "doc:5: the examples and schemas take more than 128 MiB"},
	} {
		events, _, err := OpenAPIEvents("doc", []byte(c.doc), c.names)
		var names []string
		for _, e := range events {
			names = append(names, e.Name)
		}
		got := strings.Join(names, " ")
		if err != nil {
			got = err.Error()
		}
		if c.doc == bomb { // at whichever line the limit is reached
			got, c.want = got[len("doc:1"):], c.want[len("doc:1"):]
		}
		if got != c.want {
			t.Errorf("%.40q with names %q: got %q, want %q", c.doc, c.names, got, c.want)
		}
	}
}

func TestOpenAPIEvents_exampleThatIsNoJSON(t *testing.T) {
	t.Parallel()
	const doc = `webhooks: {a: {post: {requestBody: {content: {application/json: {
  example: {id: 1, id: 2},
  examples: {template: {value: {value: {{id}}}}, good: {value: {id: 3}}}}}}}}}`
	events, warnings, err := OpenAPIEvents("doc", []byte(doc), "")
	if err != nil || string(events[0].Example) != `{"id":3}` || len(warnings) != 1 || !strings.HasSuffix(warnings[0], "examples/template)") {
		t.Errorf("events %v, warnings %q, error %v", events, warnings, err)
	}
}

func TestOpenAPIEvents_numbersOfYAML(t *testing.T) {
	t.Parallel()
	const doc = `webhooks: {a: {post: {requestBody: {content: {json: {example: {to: +4915550100}, schema: {properties: {n: {enum: [+1, .5, -2., 0xFF, 007, '+1', 1e3]}}}}}}}}}`
	events, _, err := OpenAPIEvents("doc", []byte(doc), "")
	if err != nil || string(events[0].Schema) != `{"properties":{"n":{"enum":[1,0.5,-2,255,"007","+1",1e3]}}}` || string(events[0].Example) != `{"to":"+4915550100"}` {
		t.Errorf("events %+v, error %v", events, err)
	}
}

func FuzzOpenAPIEvents(f *testing.F) {
	f.Add(shopDocument, "field:type")
	f.Add(`{"webhooks":{"a":{"post":{"requestBody":{"content":{"x":{"schema":{"$ref":"#/webhooks","type":1,"nullable":true,"properties":[1]}}}}}}}}`, "")
	f.Fuzz(func(t *testing.T, doc, names string) {
		events, _, _ := OpenAPIEvents("doc", []byte(doc), names)
		if _, err := json.Marshal(events); err != nil {
			t.Fatal(err)
		}
	})
}
