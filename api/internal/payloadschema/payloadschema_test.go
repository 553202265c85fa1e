package payloadschema

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

const invoice = `{"type":"object","required":["id"],"additionalProperties":false,
	"properties":{"id":{"type":"string","pattern":"^in_"},"a/b":{"type":"null"},"parent":{"$ref":"#"},
		"lines":{"type":"array","items":{"$ref":"#/$defs/line"}}},
	"$defs":{"line":{"properties":{"amount":{"type":"integer","minimum":0}}}}}`

// outcome compiles a schema and checks a payload, and returns the text of the first error.
func outcome(schema, payload string) string {
	s, err := Compile(json.RawMessage(schema))
	if err == nil {
		err = s.Check([]byte(payload))
	}
	if err == nil {
		return "ok"
	}
	return err.Error()
}

func TestCheck(t *testing.T) {
	t.Parallel()
	objects := func(n int) string { return `{"examples":[` + strings.Repeat(`{},`, n-2) + `{}]}` }
	nested := func(n int) string { return strings.Repeat("[", n) + "1" + strings.Repeat("]", n) }
	for _, c := range []struct{ schema, payload, want string }{
		{invoice, `{"id":"in_1","lines":[{"amount":1}],"parent":{"id":"in_0"}}`, "ok"},
		{invoice, `{}`, "/id: is required"},
		{invoice, `[]`, "must be of type object, not array"},
		{invoice, `{"id":"x"}`, "/id: does not match the schema: 'x' does not match pattern '^in_'"},
		{invoice, `{"id":"in_1","z":1,"y":1}`, "/y: is not allowed by the schema"},
		{invoice, `{"id":"in_1","a/b":1}`, "/a~1b: must be of type null, not number"},
		{invoice, `{"id":"in_1","lines":[{},{"amount":"1"}]}`, "/lines/1/amount: must be of type integer, not string"},
		{invoice, `{"id":"in_1","parent":{"id":"in_1","parent":{}}}`, "/parent/parent/id: is required"},
		{invoice, `{"id":"in_1","lines":[{"amount":1e1000}]}`, "ok"},
		{invoice, `{"id":"in_1","lines":[{"amount":1e1001}]}`, "/lines/0/amount: must have at most 1000 digits"},
		{invoice, `{"id":"in_1","lines":[{"amount":1e-99999999999999999999}]}`, "/lines/0/amount: must have at most 1000 digits"},
		{`{"prefixItems":[{"type":"string"}]}`, `[1]`, "/0: must be of type string"},
		{`{"format":"email"}`, `"x"`, "ok"},
		{`{"$schema":"http://json-schema.org/draft-07/schema#","format":"email"}`, `"x"`, "is not valid email"},
		{`{"$ref":"#"}`, `1`, "cycle"},
		{`true`, nested(MaxDepth), "ok"},
		{`true`, nested(MaxDepth + 1), "at most 128 levels"},
		{objects(MaxObjects), `1`, "ok"},
		{objects(MaxObjects + 1), `1`, "must contain at most 10000 objects"},
		{`{"properties":{"a":{"type":"text"}}}`, `1`, "/properties/a/type: "},
		{`{"pattern":"(?!a)"}`, `1`, "/pattern: "},
		{`{"$ref":"#/$defs/none"}`, `1`, `must be a valid JSON Schema: json-pointer in "#/$defs/none" not found`},
		{`{`, `1`, "must be valid JSON"},
	} {
		if got := outcome(c.schema, c.payload); !strings.Contains(got, c.want) {
			t.Errorf("%.60s with %.60s: %s, want %s", c.schema, c.payload, got, c.want)
		}
	}
	long := strings.Repeat("é", 10_000)
	if got := outcome(`{"additionalProperties":{"pattern":"^a"}}`, `{"`+long+`":"`+long+`"}`); len(got) > 2*MaxErrorText+2 {
		t.Errorf("an error of %d bytes", len(got))
	}
}

// INV payloadschema-loads-nothing.
func TestCompile_loadsNothing(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a reference was fetched") }))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, ref := range []string{server.URL, "file://" + file, file, "payloadschema.go"} {
		for _, keyword := range []string{"$ref", "$dynamicRef", "$schema"} {
			if got := outcome(fmt.Sprintf(`{%q:%q}`, keyword, ref), `1`); !strings.Contains(got, "never loaded") {
				t.Errorf("%s to %s: %s", keyword, ref, got)
			}
		}
	}
}

func TestCheck_steps(t *testing.T) {
	t.Parallel()
	doubling := func(levels int, keyword string) string {
		defs := `"d0":{"type":"number"}`
		for i := 1; i <= levels; i++ {
			defs += fmt.Sprintf(`,"d%d":{"allOf":[{"$ref":"#/$defs/d%d"},{"$ref":"#/$defs/d%[2]d"}]}`, i, i-1)
		}
		return fmt.Sprintf(`{%s,"$defs":{%s}}`, fmt.Sprintf(keyword, fmt.Sprintf(`{"$ref":"#/$defs/d%d"}`, levels)), defs)
	}
	for _, c := range []struct{ schema, payload, want string }{
		{doubling(13, `"allOf":[%s]`), `1`, "ok"},
		{doubling(14, `"allOf":[%s]`), `1`, "too complex"},
		{doubling(60, `"not":%s`), `1`, "too complex"},
		{doubling(60, `"additionalProperties":%s`), `{"a":1}`, "too complex"},
		{strings.Replace(doubling(20, `"$ref":"inner","examples":[%s]`), `"$defs":{`, `"$defs":{"a/b c":{"$dynamicAnchor":"a","$ref":"#/$defs/d20"},`+
			`"inner":{"$id":"inner","$dynamicRef":"#a","$defs":{"a":{"$dynamicAnchor":"a"}}},`, 1), `1`, "too complex"},
		{doubling(1, `"items":%s`), "[" + strings.Repeat("100,", 60_000) + "1]", "ok"},
	} {
		if got := outcome(c.schema, c.payload); !strings.Contains(got, c.want) {
			t.Errorf("%.60s: %s, want %s", c.schema, got, c.want)
		}
	}
}

func TestCache(t *testing.T) {
	t.Parallel()
	c, text := &Cache{}, json.RawMessage(invoice)
	first, err := c.Compile(text)
	if err != nil {
		t.Fatal(err)
	}
	if other, _ := c.Compile(json.RawMessage(`{}`)); other == first {
		t.Error("another text gave the same schema")
	}
	var wg sync.WaitGroup
	for range 2 * maxIdle {
		wg.Go(func() {
			if s, _ := c.Compile(text); s != first || s.Check([]byte(`{"id":"in_1"}`)) != nil || s.Check([]byte(`{}`)) == nil {
				t.Error("the schema was compiled again, or checks differently")
			}
		})
	}
	wg.Wait()
}
