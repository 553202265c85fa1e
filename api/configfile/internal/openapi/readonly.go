package openapi

import (
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// OpenAPI 3.0 requires a readOnly property only of responses, and a webhook is a request. The
// property can be declared in one schema and required in another that describes the same value:
// a peer. Only documents of 3.0 that mention readOnly have peers.

// combines reports whether a keyword is allOf, anyOf or oneOf.
func combines(keyword string) bool { return strings.HasSuffix(keyword, "Of") }

// combinedSchemas returns n and the schemas that it includes through references, allOf, anyOf and
// oneOf. It leaves out, and does not descend into, the schemas for which skipped returns true.
func (d *document) combinedSchemas(n *node, skipped func(*node) bool) (all []*node) {
	if !d.hasReadOnly {
		return nil
	}
	d.refs.walk(n, combines, func(part *node) bool {
		if skipped != nil && skipped(part) {
			return false
		}
		all = append(all, part)
		return true
	})
	d.workLeft -= len(all)
	return all
}

// childSchemas returns the schemas that peers apply to one child of their value: to the property name
// if keyword is "properties", or else to the items or the additional properties.
func (d *document) childSchemas(peers []*node, keyword, name string) (all []*node) {
	d.workLeft -= len(peers)
	for _, peer := range peers {
		var part *node
		switch keyword {
		case "items", "additionalProperties":
			part = peer.get(keyword)
		case "properties":
			if part = peer.get(keyword, name); part == nil {
				part = peer.get("additionalProperties")
			}
		}
		if part != nil {
			all = append(all, d.combinedSchemas(part, nil)...)
		}
	}
	return all
}

// readOnly reports whether one of the schemas of a value declares the property readOnly.
func (d *document) readOnly(schemas []*node, property string) bool {
	return slices.ContainsFunc(d.childSchemas(schemas, "properties", property), func(n *node) bool { return n.value("readOnly").Type == gjson.True })
}

// peersIn returns a function that gives the peers of each subschema of the keyword m. outer are the
// peers of the schema that contains m.
func (d *document) peersIn(m *node, outer []*node) func(sub *node) []*node {
	with := func(skipped func(*node) bool) []*node {
		return slices.Concat(outer, d.combinedSchemas(m.parent, skipped))
	}
	var peers []*node
	switch {
	case !d.hasReadOnly, d.workLeft < 0, m.name == "not", m.name == "if": // in these, required asks and does not demand
	case m.name == "allOf", keywords[m.name].holds == aReference:
		return func(sub *node) []*node {
			if d.workLeft < 0 {
				return nil
			}
			return with(func(n *node) bool { return n == sub })
		}
	case inPlace(m.name): // alternatives are no peers of each other
		peers = with(func(n *node) bool { return n.parent == m })
	default:
		others := slices.DeleteFunc(with(nil), func(n *node) bool { return n == m.parent })
		return func(sub *node) []*node {
			if d.workLeft < 0 {
				return nil
			}
			return d.childSchemas(others, m.name, sub.name)
		}
	}
	return func(*node) []*node { return peers }
}

// makesOptional reports whether peer declares a property readOnly that n requires, at any depth.
func (d *document) makesOptional(peer, n *node, seen map[[2]*node]bool) (found bool) {
	d.refs.walk(n, allOf, func(part *node) bool {
		found = found || part == peer
		return !found
	})
	if found { // n knows that by itself
		return false
	}
	d.refs.walk(n, inPlace, func(part *node) bool {
		if d.workLeft--; found || d.workLeft < 0 || seen[[2]*node{peer, part}] {
			return false
		}
		seen[[2]*node{peer, part}] = true
		found = slices.ContainsFunc(part.get("required").members(), func(name *node) bool { return d.readOnly([]*node{peer}, name.Str) })
		for _, keyword := range []string{"properties", "items", "additionalProperties"} {
			for _, sub := range subschemas(part.get(keyword)) {
				found = found || slices.ContainsFunc(d.childSchemas([]*node{peer}, keyword, sub.name), func(p *node) bool { return d.makesOptional(p, sub, seen) })
			}
		}
		return true
	})
	return found
}
