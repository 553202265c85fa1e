package openapi

import "strings"

// dialect is a version of JSON Schema, which determines the meaning of keywords. Later versions have
// more keywords.
type dialect int

const (
	unknownDialect dialect = iota
	draft4
	draft6
	draft7
	draft2019
	draft2020
	// openAPI30 sorts last and so has every keyword, because 3.0 documents use keywords that OpenAPI
	// 3.0 does not define.
	openAPI30
)

// with returns the dialect that uri, the value of $schema, names. It returns d if uri is empty.
func (d dialect) with(uri string) dialect {
	_, name, _ := strings.Cut(strings.TrimSuffix(uri, "#"), "://")
	switch {
	case uri == "":
		return d
	case strings.HasPrefix(name, "spec.openapis.org/oas/3.") && strings.Contains(name, "/dialect/"):
		return draft2020
	}
	return map[string]dialect{
		"json-schema.org/draft-04/schema": draft4, "json-schema.org/draft-06/schema": draft6, "json-schema.org/draft-07/schema": draft7,
		"json-schema.org/draft/2019-09/schema": draft2019, "json-schema.org/draft/2020-12/schema": draft2020, "json-schema.org/schema": draft2020,
	}[name]
}

// valueKind is the kind of value that a keyword holds.
type valueKind int

const (
	anAnnotation valueKind = iota // also of all keywords that are not listed
	aRule
	aReference
	aSchema
	aList // of schemas
	aMap  // of schemas
)

// keyword describes a keyword of JSON Schema.
type keyword struct {
	holds valueKind
	// since is the first dialect that has the keyword. The keywords without it are kept even in an
	// unknown dialect, where they only describe fields.
	since dialect
	// inPlace means that the keyword's subschemas apply to the value itself, not to a property or
	// item.
	inPlace bool
	// omitted means that the keyword is not copied to the output, because it describes the document or
	// is expressed by other keywords.
	omitted bool
}

var keywords = func() map[string]keyword {
	all := map[string]keyword{}
	for k, names := range map[keyword]string{
		{omitted: true}:              "$id $schema $anchor $dynamicAnchor $recursiveAnchor $vocabulary discriminator nullable",
		{holds: aMap, omitted: true}: "$defs definitions",

		{holds: aReference, inPlace: true}:                   "$ref",
		{holds: aReference, inPlace: true, since: draft2019}: "$recursiveRef",
		{holds: aReference, inPlace: true, since: draft2020}: "$dynamicRef",
		{holds: aList, inPlace: true}:                        "allOf",
		{holds: aList, inPlace: true, since: draft4}:         "anyOf oneOf",
		{holds: aSchema, inPlace: true, since: draft4}:       "not",
		{holds: aSchema, inPlace: true, since: draft7}:       "if then else",
		{holds: aMap, inPlace: true, since: draft4}:          "dependencies",
		{holds: aMap, inPlace: true, since: draft2019}:       "dependentSchemas",

		{holds: aMap}:                      "properties",
		{holds: aMap, since: draft4}:       "patternProperties",
		{holds: aSchema, since: draft4}:    "additionalProperties items additionalItems",
		{holds: aSchema, since: draft6}:    "contains propertyNames",
		{holds: aSchema, since: draft2019}: "unevaluatedProperties unevaluatedItems contentSchema",
		{holds: aList, since: draft2020}:   "prefixItems",

		{holds: aRule, since: draft4}: "type enum multipleOf minimum maximum exclusiveMinimum exclusiveMaximum minLength maxLength pattern " +
			"minItems maxItems uniqueItems minProperties maxProperties required",
		{holds: aRule, since: draft6}:    "const",
		{holds: aRule, since: draft2019}: "minContains maxContains dependentRequired",
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = k
		}
	}
	return all
}()

// subschemas returns the schemas in the value of the keyword m. m may be nil.
func subschemas(m *node) []*node {
	if m == nil {
		return nil
	}
	switch holds := keywords[m.name].holds; {
	case holds == aList, holds == aMap, m.name == "items" && m.IsArray():
		return m.members()
	case holds == aSchema:
		return []*node{m}
	}
	return nil
}
