package openapi

import (
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/tidwall/gjson"
)

// documentURL is the address of the document, against which references and ids are resolved.
const documentURL = "openapi:///"

// resource is a schema resource in the sense of JSON Schema: the document, or a schema in it that has
// an $id.
type resource struct {
	root *node
	// id is the resource's absolute $id. url is the same address, made unique if an earlier resource
	// has that id.
	id  string
	url *url.URL
	// place is the JSON pointer of the resource's entry in the outline (see resolver), and defs is the
	// $defs object of that entry.
	place string
	defs  map[string]any
	// anchors and dynamic map each anchor and dynamic anchor to the schemas that declare it.
	// $recursiveAnchor is the dynamic anchor "".
	anchors, dynamic map[string][]*node
	// ambiguous means that a different schema has the same id.
	ambiguous bool
}

// resolver asks the schema library where references lead.
//
// The library refuses a whole document for one wrong keyword or one reference that it cannot
// load. So it is given an outline, which has only the ids and anchors, and is asked about one
// reference at a time.
type resolver struct {
	document *resource
	byURL    map[string]*resource
	// entries maps the name of each outline entry in $defs to the schema that it stands for.
	entries map[string]*node
	// dynamic has the dynamic anchors of all resources.
	dynamic map[string][]*node

	// library resolves the reference in asked, and its callback stores the target's location in
	// answer.
	library       *jsonschema.Compiler
	asked, answer string
	// targets caches the results of target.
	targets map[*node]*node
}

func newResolver(root *node) *resolver {
	r := &resolver{byURL: map[string]*resource{}, entries: map[string]*node{}, dynamic: map[string][]*node{}, targets: map[*node]*node{}}
	address, _ := url.Parse(documentURL) // a constant
	r.document = newResource(root, address)
	root.resource, r.byURL[documentURL] = r.document, r.document
	r.index(root)
	r.outlineAnchors(r.document)

	r.library = jsonschema.NewCompiler()
	r.library.DefaultDraft(jsonschema.Draft2020)
	// INV openapi-loads-nothing: the default loader reads files. This one knows no scheme.
	r.library.UseLoader(jsonschema.SchemeURLLoader{})
	r.library.AssertVocabs()
	// Only a vocabulary can ask for a reference without having its target compiled.
	r.library.RegisterVocabulary(&jsonschema.Vocabulary{URL: documentURL + "ask", Compile: func(ctx *jsonschema.CompilerContext, _ map[string]any) (jsonschema.SchemaExt, error) {
		if target, err := ctx.EnqueueRef(r.asked); err == nil && target != nil {
			r.answer = target.Location
		}
		return nil, errAnswered
	}})
	_ = r.library.AddResource(documentURL, map[string]any{"$defs": r.document.defs}) // the first, at a valid address
	return r
}

// errAnswered stops the library's compilation once it has resolved the reference.
var errAnswered = errors.New("answered")

func newResource(root *node, address *url.URL) *resource {
	return &resource{root: root, url: address, defs: map[string]any{}, anchors: map[string][]*node{}, dynamic: map[string][]*node{}}
}

// index records the dialects, ids and anchors in and below n. It descends only through keywords that
// hold schemas, because "$id" can also be the name of a field or part of an example.
func (r *resolver) index(n *node) {
	has := func(text string) bool { return strings.Contains(n.Raw, text) }
	if !n.IsObject() || !has(`"$schema"`) && !has(`"$id"`) && !has(`nchor"`) && (n.dialect != draft4 || !has(`"id"`)) {
		return
	}
	if n.top == nil {
		for _, m := range n.members() {
			r.index(m)
		}
		return
	}
	r.declare(n)
	for _, m := range n.members() {
		for _, sub := range subschemas(m) {
			r.index(sub)
		}
	}
	if n.resource.root == n {
		r.outlineAnchors(n.resource)
	}
}

// declare records the dialect, id and anchors of the schema n. It must run before n's members are
// parsed, because they inherit the dialect and the resource.
func (r *resolver) declare(n *node) {
	own := n.Map()
	n.dialect = n.dialect.with(own["$schema"].Str)
	id := own["$id"].Str
	if n.dialect == draft4 {
		id = own["id"].Str
	}
	if n.dialect <= draft7 && own["$ref"].Exists() && n != n.top {
		return
	}
	id, anchor, _ := strings.Cut(id, "#")
	if address, err := n.resource.url.Parse(id); err == nil && id != "" {
		r.identify(n, address)
	}
	names := []string{anchor, own["$anchor"].Str, own["$dynamicAnchor"].Str}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if anchorName.MatchString(name) {
			n.resource.anchors[name] = append(n.resource.anchors[name], n)
		}
	}
	name := own["$dynamicAnchor"].Str
	if name != "" || own["$recursiveAnchor"].Type == gjson.True && (n == n.top || n == n.resource.root) {
		n.resource.dynamic[name], r.dynamic[name] = append(n.resource.dynamic[name], n), append(r.dynamic[name], n)
	}
}

var anchorName = regexp.MustCompile(`^[A-Za-z_][-A-Za-z0-9._]*$`)

// identify makes the schema n a resource with this address.
func (r *resolver) identify(n *node, address *url.URL) {
	id := address.String()
	// Documents whose references were expanded have many copies of a schema, each with the id.
	for first := r.byURL[address.String()]; first != nil; first = r.byURL[address.String()] {
		first.ambiguous = first.ambiguous || compact(first.root.Result) != compact(n.Result)
		address.RawQuery += "&copy=" + strconv.Itoa(len(r.byURL))
	}
	n.resource = newResource(n, address)
	n.resource.id, r.byURL[address.String()] = id, n.resource
	n.resource.place = r.outline(r.document, n, map[string]any{"$id": address.String(), "$defs": n.resource.defs})
}

func (r *resolver) outlineAnchors(in *resource) {
	for name, declarations := range in.anchors {
		if n := unambiguous(declarations); n != nil {
			r.outline(in, n, map[string]any{"$anchor": name})
		}
	}
}

// outline adds an entry for the schema n to the outline of a resource, and returns the entry's JSON
// pointer.
func (r *resolver) outline(in *resource, n *node, entry map[string]any) string {
	name := "belfry-outline-" + strconv.Itoa(len(r.entries))
	in.defs[name], r.entries[name] = entry, n
	return in.place + "/$defs/" + name
}

// unambiguous returns the schema that an anchor means, given the schemas that declare the anchor. It
// returns nil if there are none or if they differ.
func unambiguous(declarations []*node) *node {
	if len(declarations) == 0 || slices.ContainsFunc(declarations[1:], func(n *node) bool { return compact(n.Result) != compact(declarations[0].Result) }) {
		return nil
	}
	return declarations[0]
}

// nearest is like unambiguous, but prefers the declarations in the same outermost schema as n. Schemas
// without an id share the anchors of the document, but their authors often count on having their own.
func nearest(declarations []*node, n *node) *node {
	if near := slices.DeleteFunc(slices.Clone(declarations), func(c *node) bool { return c.top != n.top }); len(near) > 0 {
		return unambiguous(near)
	}
	return unambiguous(declarations)
}

// target returns the schema that a reference keyword such as $ref points to, or nil if there is none.
func (r *resolver) target(ref *node) *node {
	if ref == nil || ref.Type != gjson.String {
		return nil
	}
	n, known := r.targets[ref]
	if known {
		return n
	}
	found := []*node{r.ask(ref.resource, ref.Str)}
	// By the specification, these lead nowhere. But schemas are pasted into documents, and given ids later.
	if fragment, local := strings.CutPrefix(ref.Str, "#"); local {
		found = append(found, r.document.root.at(fragment), ref.top.at(fragment), nearest(ref.resource.anchors[fragment], ref))
	}
	if i := slices.IndexFunc(found, func(n *node) bool { return n.isSchema() && n != r.document.root }); i >= 0 {
		n = found[i]
	}
	r.targets[ref] = n
	return n
}

// ask has the library resolve ref against the resource from. It returns the target, or nil if that is
// not in the document or is ambiguous.
func (r *resolver) ask(from *resource, ref string) *node {
	address, fragment, _ := strings.Cut(ref, "#")
	if own, err := from.url.Parse(address); err == nil && own.String() == from.id && from.url.Opaque == "" || address == from.id {
		address, ref = "", "#"+fragment // a schema means itself, whichever others have its id
	}
	if address != "" && from.url.Opaque != "" && !strings.Contains(address, ":") {
		return nil // the library takes every file name below a URN for the URN itself
	}
	r.asked, r.answer = ref, ""
	_, _ = r.library.Compile(documentURL + "#" + from.place) // always fails, if only with errAnswered
	pointer, inside := strings.CutPrefix(r.answer, documentURL+"#")
	if !inside {
		return nil
	}
	n := r.document.root
	for {
		name, _, _ := strings.Cut(strings.TrimPrefix(pointer, "/$defs/"), "/")
		if r.entries[name] == nil {
			break
		}
		n, pointer = r.entries[name], strings.TrimPrefix(pointer, "/$defs/"+name)
	}
	if address != "" && n.resource.ambiguous {
		return nil
	}
	return n.at(pointer)
}

// dynamicName returns the name of the dynamic anchor that a $dynamicRef or $recursiveRef points to. ok
// is false for a reference that resolves statically.
func (r *resolver) dynamicName(ref *node) (name string, ok bool) {
	target := r.target(ref)
	if ref.name == "$dynamicRef" {
		_, name, _ = strings.Cut(ref.Str, "#")
		return name, name != "" && target.value("$dynamicAnchor").Str == name
	}
	return "", ref.name == "$recursiveRef" && target.value("$recursiveAnchor").Type == gjson.True
}

// walk calls visit once for n and for each schema that n reaches through references and through the
// keywords for which follows returns true. It does not descend into a schema for which visit returns
// false.
func (r *resolver) walk(n *node, follows func(keyword string) bool, visit func(*node) bool) {
	seen := map[*node]bool{}
	for queue := []*node{n}; len(queue) > 0; queue = queue[1:] {
		if n = queue[0]; n == nil || seen[n] {
			continue
		}
		seen[n] = true
		if !visit(n) {
			continue
		}
		for _, m := range n.members() {
			if keywords[m.name].holds == aReference {
				queue = append(queue, r.target(m))
				if name, ok := r.dynamicName(m); ok {
					queue = append(queue, r.dynamic[name]...)
				}
			} else if follows(m.name) {
				queue = append(queue, subschemas(m)...)
			}
		}
	}
}

func inPlace(keyword string) bool { return keywords[keyword].inPlace }

func allOf(keyword string) bool { return keyword == "allOf" }

// allowed returns the values to which a schema restricts a field with enum or const. The result is
// empty if there is no such restriction.
func (r *resolver) allowed(schema *node, field string) (values []gjson.Result) {
	r.walk(schema, allOf, func(part *node) bool {
		r.walk(part.get("properties", field), allOf, func(of *node) bool {
			own := of.value("enum").Array()
			if c := of.value("const"); c.Exists() {
				own = []gjson.Result{c}
			}
			if len(own) > 0 && (len(values) == 0 || len(own) < len(values)) {
				values = own
			}
			return true
		})
		return true
	})
	return values
}
