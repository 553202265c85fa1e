package openapi

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// node is a JSON value of the document, with its position. Its members are parsed on first use.
type node struct {
	gjson.Result
	name   string
	parent *node
	list   []*node
	byName map[string]*node

	// top is the outermost schema around the node, such as a component, or nil if there is none.
	top *node
	// resource is the nearest schema with an $id, or else the document.
	resource *resource
	dialect  dialect
}

// members returns the members of an object or the items of an array. If an object repeats a name, the
// last value counts.
func (n *node) members() []*node {
	if n == nil || !n.IsObject() && !n.IsArray() {
		return nil
	}
	if n.byName != nil {
		return n.list
	}
	n.byName = map[string]*node{}
	for key, v := range n.ForEach {
		if n.IsArray() {
			key.Str = strconv.Itoa(len(n.list))
		}
		if earlier := n.byName[key.Str]; earlier != nil {
			earlier.Result = v
			continue
		}
		m := &node{Result: v, name: key.Str, parent: n, top: n.top, resource: n.resource, dialect: n.dialect}
		if m.top == nil && n.holdsSchema(m.name) {
			m.top = m
		}
		n.list, n.byName[m.name] = append(n.list, m), m
	}
	return n.list
}

// holdsSchema reports whether the member name of n is a schema. n itself must be outside any schema.
func (n *node) holdsSchema(name string) bool {
	return name == "schema" && n.parent != nil && n.parent.name == "content" ||
		slices.Contains([]string{"/components/schemas", "/definitions", "/$defs"}, n.pointer())
}

// get returns the descendant at this path of member names, or nil if there is none.
func (n *node) get(names ...string) *node {
	for _, name := range names {
		if n.members() == nil {
			return nil
		}
		n = n.byName[name]
	}
	return n
}

// value returns the value of a member, or the zero Result if there is no such member.
func (n *node) value(name string) gjson.Result {
	if m := n.get(name); m != nil {
		return m.Result
	}
	return gjson.Result{}
}

func (n *node) isSchema() bool { return n != nil && (n.IsObject() || n.IsBool()) }

// overridden reports whether a schema's $ref takes the place of the keywords beside it.
func (n *node) overridden() bool {
	return (n.dialect <= draft7 || n.dialect == openAPI30) && n.value("$ref").Type == gjson.String
}

var (
	escape   = strings.NewReplacer("~", "~0", "/", "~1")
	unescape = strings.NewReplacer("~1", "/", "~0", "~")
)

func (n *node) pointer() string {
	var steps []string
	for ; n.parent != nil; n = n.parent {
		steps = append(steps, "/"+escape.Replace(n.name))
	}
	slices.Reverse(steps)
	return strings.Join(steps, "")
}

// at returns the node that a JSON pointer in a URL fragment leads to from n, or nil if there is none.
func (n *node) at(fragment string) *node {
	if plain, err := url.PathUnescape(fragment); err == nil {
		fragment = plain
	}
	steps := strings.Split(fragment, "/")
	if steps[0] != "" {
		return nil
	}
	for _, step := range steps[1:] {
		n = n.get(unescape.Replace(step))
	}
	return n
}

func compact(v gjson.Result) string { return gjson.Get(v.Raw, "@ugly").Raw }

func quote(s string) string {
	b, _ := json.Marshal(s) // a string
	return string(b)
}
