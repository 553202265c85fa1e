package openapi

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// baseWork, plus workPerByte for each byte of the document, is the budget for variants, in bytes read
// and schemas visited. A variant is a copy of a schema whose meaning depends on the scope in which it
// is used. Cycles and dynamic anchors can make the number of variants exponential.
const baseWork, workPerByte = 1_000_000, 4

// convertedSchema is a schema of the document, translated to JSON Schema 2020-12 for one scope.
type convertedSchema struct {
	at      *node
	members []member
	// literal, if it is not empty, is the JSON text to write in place of the members.
	literal string
	// orNull means that null is allowed whatever the members say.
	orNull bool
	// loose means that this schema, or one that it uses, may accept more than the original does.
	loose bool
	// underEvaluates means that this schema may evaluate fewer properties or items than the original
	// does, which would make unevaluatedProperties and unevaluatedItems stricter.
	underEvaluates bool
	// users are the schemas that contain this one or refer to it.
	users []user
	// losses are the losses of this schema itself, without those of its subschemas.
	losses []loss

	// The target of a reference is written only once. name is its name in $defs, text its cached JSON,
	// and uses lists the definitions that text refers to.
	name, text string
	uses       []*convertedSchema
}

// user is a schema that uses another one. inPlace means that both apply to the same value.
type user struct {
	*convertedSchema
	inPlace bool
}

// member is a keyword of a converted schema. Its value is either text, or the subschemas in parts. For
// a map of subschemas, keys has their names.
type member struct {
	name, text string
	holds      valueKind
	parts      []*convertedSchema
	keys       []string
}

// loosen marks r and every schema that uses it as loose. underEvaluates spreads only to the schemas
// that apply to the same value.
func (r *convertedSchema) loosen(underEvaluates bool) {
	if r.loose && (r.underEvaluates || !underEvaluates) {
		return
	}
	r.loose, r.underEvaluates = true, r.underEvaluates || underEvaluates
	for _, u := range r.users {
		u.loosen(underEvaluates && u.inPlace)
	}
}

// lose records that a rule of the original is not kept, and marks r as loose.
func (r *convertedSchema) lose(l loss, underEvaluates bool) {
	r.losses = append(r.losses, l)
	r.loosen(underEvaluates)
}

// allLosses returns the losses of r and of every schema that r uses, directly or indirectly.
func (r *convertedSchema) allLosses() (all []loss) {
	seen := map[*convertedSchema]bool{}
	for queue := []*convertedSchema{r}; len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; next.loose && !seen[next] {
			seen[next], all = true, append(all, next.losses...)
			for _, m := range next.members {
				queue = append(queue, m.parts...)
			}
		}
	}
	return all
}

// use records that r uses part, and returns part. In a cycle, part may not be fully converted yet, and
// may loosen r later.
func (r *convertedSchema) use(part *convertedSchema, inPlace bool) *convertedSchema {
	part.users = append(part.users, user{r, inPlace})
	if part.loose {
		r.loosen(part.underEvaluates && inPlace)
	}
	return part
}

// scope is the context in which a schema is used, as far as it affects the schema's meaning.
type scope struct {
	// peers are other schemas of the same value, which may declare properties readOnly.
	peers []*node
	// open are the targets of the references that were followed to get here and that apply to the same
	// value. Reaching one of them again is a cycle.
	open []*node
	// dynamic maps each dynamic anchor to the outermost schema that declares it, or to nil if
	// different schemas do.
	dynamic map[string]*node
}

// entering returns s with the dynamic anchors of n's resource added.
func (s scope) entering(n *node) scope {
	for name, declarations := range n.resource.dynamic {
		if _, bound := s.dynamic[name]; !bound {
			wider := map[string]*node{name: nearest(declarations, n)}
			maps.Copy(wider, s.dynamic)
			s.dynamic = wider
		}
	}
	return s
}

// suffix returns a hash of the scope, which distinguishes the names of a schema's variants and is the
// same in every import. It is "" for an empty scope.
func (s scope) suffix() string {
	var facts []string
	for _, n := range s.peers {
		facts = append(facts, n.pointer())
	}
	for _, n := range s.open {
		facts = append(facts, "\x00"+n.pointer())
	}
	for name, n := range s.dynamic {
		if n != nil {
			name += "\x00" + n.pointer()
		}
		facts = append(facts, "\x01"+name)
	}
	if len(facts) == 0 {
		return ""
	}
	slices.Sort(facts)
	h := fnv.New64a()
	_, _ = fmt.Fprintf(h, "%q", slices.Compact(facts)) // a hash takes everything
	return "!v" + strconv.FormatUint(h.Sum64(), 36)
}

// converter translates the schemas of a document to JSON Schema 2020-12.
type converter struct {
	*document
	definitions map[string]*convertedSchema // by name
	// bare omits examples and extensions, to make a schema smaller.
	bare bool
	// only, unless it is nil, limits the schemas to which references are followed. Other references
	// accept any value.
	only map[*node]bool
}

func (c *converter) read(n *node, s scope) *convertedSchema {
	r := &convertedSchema{at: n}
	c.fill(r, s)
	return r
}

func (c *converter) fill(r *convertedSchema, s scope) {
	n := r.at
	if !n.IsObject() {
		r.literal = strconv.FormatBool(n.Type != gjson.False)
		if !n.IsBool() {
			r.lose(lost(n, "a schema is neither an object nor a boolean, so any value is accepted there"), true)
		}
		return
	}
	if n.dialect == unknownDialect {
		r.lose(lost(cmp.Or(n.top, n), "$schema or jsonSchemaDialect is not a known draft, so only the names and descriptions of fields were kept"), true)
	}
	s = s.entering(n)
	for _, m := range n.members() {
		switch k := keywords[m.name]; {
		case k.omitted, m.name == "id" && n.dialect == draft4:
		case k.holds == anAnnotation:
			c.annotation(r, m)
		case n.dialect < k.since, n.overridden() && m.name != "$ref":
			r.loosen(false) // it has no effect, but its author may think so
		case k.holds == aRule:
			c.rule(r, m, s)
		case k.holds == aReference:
			c.reference(r, m, s)
		default:
			c.applicator(r, m, s)
		}
	}
	c.dependent(r)
	r.nullable()
}

func (c *converter) annotation(r *convertedSchema, m *node) {
	if m.name == "format" && m.dialect <= draft7 {
		r.lose(lost(m, "format is not checked, also in schemas of draft 4, 6 or 7"), false)
	}
	describes := m.Type == gjson.String && slices.Contains([]string{"description", "title", "format"}, m.name)
	if text := compact(m.Result); describes || !c.bare && c.valid(m.name, text) {
		r.members = append(r.members, member{name: m.name, text: text})
	}
}

func (c *converter) rule(r *convertedSchema, m *node, s scope) {
	name, text := m.name, compact(m.Result)
	switch name {
	case "minimum", "maximum":
		if exclusive := "exclusiveM" + name[1:]; r.at.value(exclusive).Type == gjson.True {
			name = exclusive
		}
	case "exclusiveMinimum", "exclusiveMaximum":
		if m.IsBool() {
			return
		}
	case "maxLength", "maxItems", "maxProperties", "maxContains":
		if m.Num >= 1<<62 {
			return // no limit, and the library's integers would overflow
		}
	case "required":
		if m.Type == gjson.False {
			return
		}
		if m.IsArray() {
			text = c.required(r, m, s)
		}
	case "pattern":
		pattern, ok := goPattern(m.Str)
		if !ok {
			r.lose(lost(m, "a pattern cannot be written in RE2 syntax and is not checked"), false)
			return
		}
		if pattern != m.Str {
			text = quote(pattern)
		}
	}
	if !c.valid(name, text) {
		r.lose(lost(m, invalidKeyword, m.name), false)
		return
	}
	r.members = append(r.members, member{name: name, text: text})
}

const invalidKeyword = "the value of %s is not valid in JSON Schema and is not checked"

// required returns the JSON list of the required keyword m without the readOnly properties. OpenAPI
// 3.0 requires these only of responses, and a webhook is a request.
func (c *converter) required(r *convertedSchema, m *node, s scope) string {
	schemas := slices.Concat(s.peers, c.combinedSchemas(r.at, nil))
	if c.hasReadOnly && c.workLeft < 0 { // peers may be missing
		r.lose(lost(m, "the schemas refer to each other in too many ways, so required is not checked"), false)
		return list(nil)
	}
	var names []string
	seen := map[string]bool{}
	for _, name := range m.Array() {
		if c.readOnly(schemas, name.Str) {
			r.loosen(false)
		} else if !seen[name.String()] {
			seen[name.String()], names = true, append(names, compact(name))
		}
	}
	return list(names)
}

func (c *converter) reference(r *convertedSchema, m *node, s scope) {
	target := c.refs.target(m)
	if name, ok := c.refs.dynamicName(m); ok {
		if outermost, bound := s.dynamic[name]; bound {
			target = outermost
		}
	}
	switch {
	case target == nil:
		r.lose(missing(m, "any value is accepted there"), true)
	case slices.Contains(s.open, target):
		r.lose(lost(m, "a reference leads back to itself for the same value and is not followed again"), true)
	case c.only != nil && !c.only[target]:
		r.loosen(true)
	default:
		s.peers = c.peersIn(m, s.peers)(target)
		if def := c.definition(target, s); def != nil {
			r.members = append(r.members, member{name: "$ref", holds: aReference, parts: []*convertedSchema{r.use(def, true)}})
		} else {
			r.lose(lost(m, "the schemas refer to each other in too many ways, so a reference accepts any value"), true)
		}
	}
}

// definition converts the target of a reference. Scopes that do not differ in anything that affects
// the target share one result. It returns nil if a variant is needed and the work budget is used up.
func (c *converter) definition(n *node, outer scope) *convertedSchema {
	s := scope{dynamic: outer.dynamic}
	for _, peer := range outer.peers {
		if !slices.Contains(s.peers, peer) && (c.makesOptional(peer, n, map[[2]*node]bool{}) || c.workLeft < 0) {
			s.peers = append(s.peers, peer)
		}
	}
	if len(outer.open) > 0 {
		visited := 0
		c.refs.walk(n, inPlace, func(part *node) bool {
			visited++
			if len(s.open) > 0 && c.workLeft < 0 {
				return false
			}
			if slices.Contains(outer.open, part) {
				s.open = append(s.open, part)
				return false
			}
			return true
		})
		if len(s.open) > 0 {
			c.workLeft -= visited
		}
	}
	suffix := s.suffix()
	if suffix != "" && c.workLeft < 0 {
		return nil
	}
	name := definitionName(n.pointer()) + suffix
	if r := c.definitions[name]; r != nil {
		return r
	}
	if suffix != "" {
		c.workLeft -= len(n.Raw)
	}
	r := &convertedSchema{at: n, name: name}
	c.definitions[name], s.open = r, append(s.open, n)
	c.fill(r, s)
	return r
}

var oddCharacter = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// definitionName returns the name in $defs for the schema at a JSON pointer. The name needs no escapes
// in a reference. Components keep their names, which cannot contain the ! that marks a replaced
// character.
func definitionName(pointer string) string {
	return oddCharacter.ReplaceAllStringFunc(strings.TrimPrefix(pointer, "/components/schemas/"), func(s string) string {
		if s == "/" {
			return "!!"
		}
		return "!" + strconv.Itoa(int([]rune(s)[0])) + "!"
	})
}

// applicator converts a keyword that holds subschemas, and adds it to r.
func (c *converter) applicator(r *convertedSchema, m *node, s scope) {
	out := member{name: m.name, holds: keywords[m.name].holds}
	// Before 2020-12, a list in items is a tuple, and additionalItems is for what follows it.
	tuple := r.at.value("items").IsArray() && (m.dialect < draft2020 || r.at.get("prefixItems") == nil)
	switch {
	case m.name == "items" && tuple:
		out.name, out.holds = "prefixItems", aList
	case m.name == "additionalItems" && tuple:
		out.name = "items"
	case m.name == "additionalItems":
		return
	}
	switch {
	case out.name == "prefixItems" && m.IsArray() && len(m.members()) == 0:
		return
	case out.holds == aSchema && !m.isSchema(), out.holds == aList && (!m.IsArray() || len(m.members()) == 0),
		out.holds == aMap && (!m.IsObject() || m.value("$ref").Type == gjson.String):
		r.lose(lost(m, invalidKeyword, m.name), true)
		return
	}
	peersOf := c.peersIn(m, s.peers)
	if !inPlace(m.name) {
		s.open = nil
	}
	for _, sub := range subschemas(m) {
		key, ok := sub.name, true
		if m.name == "patternProperties" {
			key, ok = goPattern(key)
		}
		switch {
		case !ok:
			r.lose(lost(sub, "a pattern of properties cannot be written in RE2 syntax, so they are not checked, and other properties are accepted"), true)
		case m.name == "dependencies" && sub.IsArray() && c.valid("required", sub.Raw):
			out.keys, out.parts = append(out.keys, key), append(out.parts, &convertedSchema{literal: compact(sub.Result)})
		default:
			s.peers = peersOf(sub)
			out.keys, out.parts = append(out.keys, key), append(out.parts, r.use(c.read(sub, s), inPlace(m.name)))
		}
	}
	if m.name == "oneOf" && c.overlaps(m) {
		out.name = "anyOf"
		r.lose(lost(m, "oneOf is decided by a discriminator, which is not checked, so a value may match several alternatives"), false)
	}
	r.members = append(r.members, out)
}

// overlaps reports whether a oneOf relies on its discriminator: its alternatives do not restrict the
// discriminator's field to distinct values, so a value may match several.
func (c *converter) overlaps(oneOf *node) bool {
	field := oneOf.parent.get("discriminator", "propertyName")
	if field == nil || len(oneOf.members()) == 1 {
		return false
	}
	taken := map[string]bool{}
	return slices.ContainsFunc(oneOf.members(), func(alternative *node) bool {
		values := c.refs.allowed(alternative, field.Str)
		return len(values) == 0 || slices.ContainsFunc(values, func(v gjson.Result) bool {
			twice := taken[v.String()]
			taken[v.String()] = true
			return twice
		})
	})
}

// dependent handles the keywords that apply to the properties or items that other keywords do not
// cover. It drops additionalProperties or items if part of such another keyword was lost, and records
// a loss where unevaluatedItems has changed its meaning since draft 2019-09.
func (c *converter) dependent(r *convertedSchema) {
	for first, rest := range map[string]string{"properties": "additionalProperties", "patternProperties": "additionalProperties", "prefixItems": "items"} {
		m := r.at.get(first)
		if m != nil && m.dialect >= keywords[first].since && len(r.member(first).parts) < len(m.members()) {
			r.members = slices.DeleteFunc(r.members, func(m member) bool { return m.name == rest })
		}
	}
	if m := r.at.get("unevaluatedItems"); m != nil && m.dialect >= draft2019 {
		c.refs.walk(r.at, inPlace, func(part *node) bool {
			if part.dialect < draft2020 && part.get("contains") != nil {
				r.lose(lost(m, "unevaluatedItems does not apply to the items that match contains"), false)
			}
			return true
		})
	}
}

// nullable makes r accept null if the original has nullable: true. By the specification that works
// only in OpenAPI 3.0, with a type beside it and no other rule against null, but documents mean it
// everywhere.
func (r *convertedSchema) nullable() {
	if r.at.value("nullable").Type != gjson.True {
		return
	}
	r.orNull = slices.ContainsFunc([]string{"$ref", "allOf", "anyOf", "oneOf", "const"}, func(k string) bool { return r.member(k).name != "" })
	if r.orNull {
		r.loosen(false)
		return
	}
	for i, m := range r.members {
		null := map[string]string{"type": `"null"`, "enum": "null"}[m.name]
		if null == "" {
			continue
		}
		var items []string
		for _, item := range gjson.Parse(m.text).Array() {
			items = append(items, item.Raw)
		}
		if !slices.Contains(items, null) {
			items = append(items, null)
			if m.name == "enum" || r.at.dialect != openAPI30 {
				r.loosen(false)
			}
		}
		r.members[i].text = list(items)
	}
}

// member returns the keyword with this name, or the zero member.
func (r *convertedSchema) member(name string) member {
	if i := slices.IndexFunc(r.members, func(m member) bool { return m.name == name }); i >= 0 {
		return r.members[i]
	}
	return member{}
}

func (m member) loose() bool {
	return slices.ContainsFunc(m.parts, func(r *convertedSchema) bool { return r.loose })
}
