package released

import (
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// document reads an API document and puts what a $ref leads to in its place.
func document(tb testing.TB, path string) map[string]any {
	tb.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	var doc map[string]any
	if err := yaml.Unmarshal(b, &doc); err != nil {
		tb.Fatal(err)
	}
	return doc
}

// comparison is of two documents; where both have a schema it was looked at
// once is enough.
type comparison struct {
	old, new map[string]any
	seen     map[string]bool
	lost     []string
}

func (c *comparison) say(at, format string, args ...any) {
	c.lost = append(c.lost, at+": "+fmt.Sprintf(format, args...))
}

func resolve(doc map[string]any, v any) (any, string) {
	name := ""
	for {
		m, ok := v.(map[string]any)
		ref, isRef := m["$ref"].(string)
		if !ok || !isRef {
			return v, name
		}
		name = ref
		v = doc
		for part := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
			m, _ := v.(map[string]any)
			v = m[part]
		}
	}
}

func (c *comparison) pair(at string, o, n any) (om, nm map[string]any, again bool) {
	ov, oname := resolve(c.old, o)
	nv, nname := resolve(c.new, n)
	om, _ = ov.(map[string]any)
	nm, _ = nv.(map[string]any)
	if oname != "" {
		key := oname + " " + nname + at[:strings.IndexByte(at+" ", ' ')]
		again = c.seen[key]
		c.seen[key] = true
	}
	return om, nm, again
}

// paths compares all operations.
func (c *comparison) paths() {
	oldPaths, newPaths := members(c.old, "paths"), members(c.new, "paths")
	for _, path := range slices.Sorted(maps.Keys(oldPaths)) {
		for method, o := range inOrder(members(oldPaths, path)) {
			n, ok := members(newPaths, path)[method]
			if !ok {
				c.say(path, "%s is gone", method)
				continue
			}
			if method != "parameters" {
				c.operation(strings.ToUpper(method)+path, o, n)
			}
		}
	}
}

func (c *comparison) operation(at string, o, n any) {
	om, nm, _ := c.pair(at, o, n)
	if om["operationId"] != nm["operationId"] {
		c.say(at, "the operation was called %v", om["operationId"])
	}
	oldParams, newParams := c.parameters(c.old, om), c.parameters(c.new, nm)
	for name, p := range inOrder(oldParams) {
		q, ok := newParams[name]
		if !ok {
			c.say(at, "the parameter %s is gone", name)
			continue
		}
		c.schema("> "+at+" "+name, p["schema"], q["schema"])
	}
	for name, q := range newParams {
		if was := oldParams[name]["required"] == true; q["required"] == true && !was {
			c.say(at, "the parameter %s is required", name)
		}
	}
	ob, nb, _ := c.pair(at, om["requestBody"], nm["requestBody"])
	if nb["required"] == true && ob["required"] != true {
		c.say(at, "a body is required")
	}
	c.content("> "+at, ob, nb)
	for status, or := range inOrder(members(om, "responses")) {
		nr, ok := members(nm, "responses")[status]
		if !ok {
			c.say(at, "the answer %s is gone", status)
			continue
		}
		orm, nrm, _ := c.pair("< "+at, or, nr)
		c.content("< "+at+" "+status, orm, nrm)
		for h := range members(orm, "headers") {
			if _, ok := members(nrm, "headers")[h]; !ok {
				c.say(at, "the header %s of the answer %s is gone", h, status)
			}
		}
	}
}

func (c *comparison) parameters(doc, op map[string]any) map[string]map[string]any {
	out := map[string]map[string]any{}
	list, _ := op["parameters"].([]any)
	for _, p := range list {
		v, _ := resolve(doc, p)
		if m, ok := v.(map[string]any); ok {
			out[fmt.Sprint(m["in"], " ", m["name"])] = m
		}
	}
	return out
}

func (c *comparison) content(at string, o, n map[string]any) {
	for form, om := range inOrder(members(o, "content")) {
		nm, ok := members(n, "content")[form]
		if !ok {
			c.say(at, "the form %s is gone", form)
			continue
		}
		os, _ := om.(map[string]any)
		ns, _ := nm.(map[string]any)
		c.schema(at, os["schema"], ns["schema"])
	}
}

// schema compares what may be sent (at begins with >) or is answered (<).
func (c *comparison) schema(at string, o, n any) {
	om, nm, again := c.pair(at, o, n)
	if om == nil || again {
		return
	}
	if nm == nil {
		c.say(at, "the schema is gone")
		return
	}
	if nm["format"] == "binary" {
		return // the bytes of a form that is not JSON
	}
	om, nm = whole(c.old, om), whole(c.new, nm)
	ol, oc := alternatives(c.old, om)
	nl, nc := alternatives(c.new, nm)
	if oc != nc || len(ol) != len(nl) {
		c.choices(at, ol, nl)
		return
	}
	sent := at[0] == '>'
	for name, p := range inOrder(members(om, "properties")) {
		q, ok := members(nm, "properties")[name]
		if !ok {
			c.say(at, "the member %s is gone", name)
			continue
		}
		c.schema(at+"."+name, p, q)
	}
	for _, part := range []string{"items", "additionalProperties"} {
		if _, ok := om[part].(map[string]any); ok {
			c.schema(at+"."+part, om[part], nm[part])
		}
	}
	for _, many := range []string{"anyOf", "oneOf"} {
		ol, _ := om[many].([]any)
		nl, _ := nm[many].([]any)
		for i := range min(len(ol), len(nl)) {
			c.schema(fmt.Sprintf("%s.%s%d", at, many, i), ol[i], nl[i])
		}
	}
	// What is sent may be less demanding, what is answered may not be less.
	more, less, what := nm, om, "is required"
	if !sent {
		more, less, what = om, nm, "is not promised any more"
	}
	for _, name := range strs(more["required"]) {
		if !slices.Contains(strs(less["required"]), name) {
			c.say(at, "the member %s %s", name, what)
		}
	}
	for _, list := range []string{"enum", "type"} {
		if om[list] == nil || nm[list] == nil {
			if sent && om[list] == nil && nm[list] != nil {
				c.say(at, "there is an %s", list)
			}
			continue
		}
		for _, v := range strs(om[list]) {
			if !slices.Contains(strs(nm[list]), v) && (v != "integer" || !slices.Contains(strs(nm[list]), "number")) {
				c.say(at, "%s lacks %s", list, v)
			}
		}
	}
	if sent {
		c.bounds(at, om, nm)
	}
}

// choices compares schemas of which one leaves a choice that the other has not, or
// another one: each alternative that there was must be one of today's.
func (c *comparison) choices(at string, was, are []map[string]any) {
	for _, o := range was {
		var least []string
		for i, n := range are {
			if slices.Equal(strs(o["type"]), []string{"null"}) && (n["type"] == nil || slices.Contains(strs(n["type"]), "null")) {
				least = nil
				break
			}
			one := comparison{old: c.old, new: c.new, seen: map[string]bool{}}
			one.schema(at, o, n)
			if i == 0 || len(one.lost) < len(least) {
				least = one.lost
			}
		}
		c.lost = append(c.lost, least...)
	}
}

// alternatives are the parts of a choice, the schema once for each of its types, or
// the schema itself; and whether there is a choice of parts.
func alternatives(doc, m map[string]any) (list []map[string]any, choice bool) {
	for _, many := range []string{"anyOf", "oneOf"} {
		if parts, ok := m[many].([]any); ok {
			out := make([]map[string]any, len(parts))
			for i, part := range parts {
				v, _ := resolve(doc, part)
				p, _ := v.(map[string]any)
				out[i] = whole(doc, p)
			}
			return out, true
		}
	}
	out := []map[string]any{}
	for _, t := range strs(m["type"]) {
		one := maps.Clone(m)
		one["type"] = t
		out = append(out, one)
	}
	if len(out) < 2 {
		return []map[string]any{m}, false
	}
	return out, false
}

// whole writes a schema as one object without allOf, and what versions 3.0 and 3.1
// of OpenAPI write differently as 3.1 does.
func whole(doc, m map[string]any) map[string]any {
	out := maps.Clone(m)
	if v, ok := out["const"]; ok {
		out["enum"] = []any{v}
	}
	if out["nullable"] == true {
		out["type"] = append(slices.Clone(strs(out["type"])), "null")
	}
	delete(out, "nullable")
	delete(out, "allOf")
	list, _ := m["allOf"].([]any)
	for _, part := range list {
		v, _ := resolve(doc, part)
		p, _ := v.(map[string]any)
		for name, v := range whole(doc, p) {
			switch name {
			case "properties":
				all := maps.Clone(members(out, name))
				if all == nil {
					all = map[string]any{}
				}
				if ps, ok := v.(map[string]any); ok {
					maps.Copy(all, ps)
				}
				out[name] = all
			case "required":
				out[name] = append(strs(out[name]), strs(v)...)
			default:
				if out[name] == nil {
					out[name] = v
				}
			}
		}
	}
	return out
}

func (c *comparison) bounds(at string, o, n map[string]any) {
	for bound, sign := range map[string]float64{
		"maximum": 1, "maxLength": 1, "maxItems": 1, "maxProperties": 1, "minimum": -1, "minLength": -1, "minItems": -1, "minProperties": -1,
	} {
		nb, ok := number(n[bound])
		ob, had := number(o[bound])
		if ok && (!had || sign*nb < sign*ob) {
			c.say(at, "%s is %v and was %v", bound, n[bound], o[bound])
		}
	}
	if n["pattern"] != nil && n["pattern"] != o["pattern"] {
		c.say(at, "pattern is %v and was %v: see whether all that fitted fits", n["pattern"], o["pattern"])
	}
	if n["additionalProperties"] == false && o["additionalProperties"] != false {
		c.say(at, "other members are refused")
	}
}

func members(m map[string]any, name string) map[string]any {
	out, _ := m[name].(map[string]any)
	return out
}

// inOrder yields a map by its keys. A shared schema is reported only where it is met first.
func inOrder[V any](m map[string]V) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		for _, key := range slices.Sorted(maps.Keys(m)) {
			if !yield(key, m[key]) {
				return
			}
		}
	}
}

func strs(v any) []string {
	if list, ok := v.([]string); ok {
		return list
	}
	list, ok := v.([]any)
	if !ok && v != nil {
		list = []any{v}
	}
	out := make([]string, 0, len(list))
	for _, x := range list {
		out = append(out, fmt.Sprint(x))
	}
	return out
}

func number(v any) (float64, bool) {
	switch x := v.(type) {
	case int:
		return float64(x), true
	case float64:
		return x, true
	}
	return 0, false
}

// narrowed fits what release 0.6 refuses on purpose, with an upgrade step in the changelog: empty
// selectors and short passwords.
var narrowed = regexp.MustCompile(`(/replays( 200\.replays\.items)?|/missed 200)\.filter(\.\w+)?: (type lacks null|minLength is 1 |pattern is|other members)` +
	`|/recover\.to: type lacks null|/portal-links\.profileId: minLength is 1 |[pP]assword: minLength is 15 `)

// TestDocument: every request that the baseline understood is understood, and every
// answer has what it had.
func TestDocument(t *testing.T) {
	t.Parallel()
	now := document(t, filepath.Join("..", "..", "..", "api", "openapi.yaml"))
	c := comparison{old: document(t, filepath.Join(baseline, "openapi.yaml")), new: now, seen: map[string]bool{}}
	c.paths()
	for _, l := range slices.DeleteFunc(c.lost, narrowed.MatchString) {
		t.Error(l)
	}
}

// TestDocument_finds: the comparison finds what is missing or narrower, and only
// that.
func TestDocument_finds(t *testing.T) {
	t.Parallel()
	const doc = `
paths:
  /a:
    post:
      operationId: make
      parameters: [{in: query, name: q, schema: {type: string, enum: [x, y]}}]
      requestBody: {content: {application/json: {schema: {$ref: "#/components/schemas/A"}}}}
      responses: {"200": {content: {application/json: {schema: {$ref: "#/components/schemas/A"}}}}}
components: {schemas: {A: {type: object, required: [n], properties: {n: {type: string, maxLength: 5}, m: {type: integer}}}}}`
	for _, tc := range []struct{ from, to, want string }{
		{"", "", ""},
		{"maxLength: 5", "maxLength: 6", ""},
		{"[x, y]", "[x, y, z]", ""},
		{"m: {type: integer}", "m: {type: integer}, o: {type: string}", ""},
		{"maxLength: 5", "maxLength: 4", "maxLength"},
		{"[x, y]", "[y]", "lacks x"},
		{"/a:", "/b:", "post is gone"},
		{"name: q", "name: r", "is gone"},
		{"name: q", "name: q, required: true", "is required"},
		{"m: {type: integer}", "o: {type: integer}", "member m is gone"},
		{"required: [n]", "required: [n, m]", "member m is required"},
		{"required: [n]", "required: []", "not promised"},
		{`"200"`, `"201"`, "answer 200 is gone"},
		{"operationId: make", "operationId: do", "was called make"},
		{"{type: string, maxLength: 5}", "{type: string, nullable: true, maxLength: 5}", ""},
		{"{type: string, maxLength: 5}", "{anyOf: [{type: integer}, {type: string}]}", ""},
		{"{type: string, maxLength: 5}", "{anyOf: [{type: string, maxLength: 4}, {type: integer}]}", "maxLength"},
		{"{type: string, maxLength: 5}", "{type: string, allOf: [{maxLength: 5}]}", ""},
		{"{type: string, maxLength: 5}", "{type: string, allOf: [{maxLength: 4}]}", "maxLength"},
	} {
		c := comparison{seen: map[string]bool{}}
		if err := yaml.Unmarshal([]byte(doc), &c.old); err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal([]byte(strings.Replace(doc, tc.from, tc.to, 1)), &c.new); err != nil {
			t.Fatal(err)
		}
		c.paths()
		got := strings.Join(c.lost, "\n")
		if tc.want == "" && got != "" || !strings.Contains(got, tc.want) {
			t.Errorf("%s to %s: %q, want %q", tc.from, tc.to, got, tc.want)
		}
	}
}
