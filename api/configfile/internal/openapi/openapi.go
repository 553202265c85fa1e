// Package openapi reads event types from the webhooks of an OpenAPI document; see [Read].
//
// It keeps the order of fields and the digits of numbers, which users see in examples and
// schemas, and it never fetches anything.
package openapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/tidwall/gjson"

	"example.com/belfry/api/internal/payloadschema"
	"example.com/belfry/fsm/model"
)

// The sources of event names.
const (
	NamesKey         = "key"
	NamesOperationID = "operationId"
	NamesGitHub      = "github"
	// NamesField is followed by the name of a payload field that has a single allowed value.
	NamesField = "field:"
)

const (
	// MaxSize bounds all examples and schemas together, in bytes. Every schema has its own copy
	// of the components that it uses, so they can be far larger than their document.
	MaxSize = 128 << 20
	// maxHops bounds a chain of references.
	maxHops = 32
)

// Read returns the event types of a document, which must be valid JSON, in the document's order. names
// selects the source of the event names. The warnings say what was left out or loosened, in which
// event types, and at which places.
func Read(doc []byte, names string) (events []model.EventType, warnings []string, err error) {
	if !slices.Contains([]string{"", NamesKey, NamesOperationID, NamesGitHub}, names) && (!strings.HasPrefix(names, NamesField) || names == NamesField) {
		return nil, nil, fmt.Errorf("names must be %s, %s, %s or %sNAME", NamesKey, NamesOperationID, NamesGitHub, NamesField)
	}
	d, err := newDocument(doc)
	if err != nil {
		return nil, nil, err
	}
	hooks := d.root.get("webhooks")
	if !d.root.value("webhooks").IsObject() {
		hooks = d.root.get("x-webhooks")
	}
	var all report
	naming, size := newNamer(d, names, hooks.members()), 0
	for _, item := range hooks.members() {
		d.losses = nil
		op := d.operation(item)
		if op == nil {
			if len(d.losses) == 0 {
				d.warn(item, "the webhook has no operation and was skipped")
			}
			all.add(item.name, d.losses)
			continue
		}
		name := naming.name(item, op)
		if name == "" {
			all.add(strconv.Quote(item.name), d.losses)
			continue
		}
		t := d.event(op)
		t.Name = name
		if size += len(t.Example) + len(t.Schema); size > MaxSize {
			return nil, nil, fmt.Errorf("its examples and schemas take more than %d MiB", MaxSize>>20)
		}
		if names == "" && len(events) == 0 && op.get("x-github") != nil {
			warnings = append(warnings, "GitHub's receivers expect names such as issues.opened, not issues-opened: set names to "+NamesGitHub)
		}
		all.add(t.Name, d.losses)
		events = append(events, t)
	}
	switch warnings = append(warnings, all.lines()...); {
	case len(events) > 0:
		return events, warnings, nil
	case len(warnings) > 0:
		return nil, nil, fmt.Errorf("has no webhooks that can be imported: %s", warnings[0])
	}
	return nil, nil, errors.New(`has no webhooks: expected an OpenAPI document with "webhooks" or "x-webhooks"`)
}

// document is an OpenAPI document that is being imported.
type document struct {
	root *node
	refs *resolver
	// whole converts schemas without leaving anything out to save space.
	whole *converter
	// hasReadOnly is set for an OpenAPI 3.0 document that mentions readOnly.
	hasReadOnly bool
	// workLeft is the remaining budget for schema variants; see baseWork.
	workLeft int
	// metaschema validates the values of keywords, and validCache holds its results.
	metaschema *payloadschema.Schema
	validCache map[string]bool
	// losses collects the losses of the webhook that is being read.
	losses []loss
}

// metaschema returns the compiled metaschema of JSON Schema 2020-12. The library has it built in, so
// nothing is fetched.
var metaschema = sync.OnceValues(func() (*payloadschema.Schema, error) {
	return payloadschema.Compile([]byte(`{"$ref":"https://json-schema.org/draft/2020-12/schema"}`))
})

func newDocument(doc []byte) (*document, error) {
	root := &node{Result: gjson.ParseBytes(doc)}
	root.dialect = draft2020.with(root.Get("jsonSchemaDialect").Str)
	if root.Get("swagger").Exists() || strings.HasPrefix(strings.Trim(root.Get("openapi").Raw, `"`), "3.0") {
		root.dialect = openAPI30
	}
	meta, err := metaschema()
	d := &document{
		root: root, refs: newResolver(root), hasReadOnly: root.dialect == openAPI30 && strings.Contains(root.Raw, `"readOnly"`), workLeft: baseWork + workPerByte*len(doc),
		metaschema: meta, validCache: map[string]bool{},
	}
	d.whole = &converter{document: d, definitions: map[string]*convertedSchema{}}
	return d, err
}

func (d *document) warn(at *node, format string, args ...any) {
	d.losses = append(d.losses, lost(at, format, args...))
}

// valid reports whether a keyword without subschemas can have this value.
func (d *document) valid(keyword, value string) bool {
	schema := "{" + quote(keyword) + ":" + value + "}"
	verdict, known := d.validCache[schema]
	if !known {
		verdict = d.metaschema.Check([]byte(schema)) == nil
		d.validCache[schema] = verdict
	}
	return verdict
}

const bundleAdvice = "bundle the document to include it"

// missing returns the loss for a $ref that cannot be resolved. effect says what follows from that.
func missing(ref *node, effect string) loss {
	if ref.Type == gjson.String && !strings.HasPrefix(ref.Str, "#") {
		return lost(ref.parent, "$ref %s is outside the document and was not fetched, so "+effect+": "+bundleAdvice, ref.Str)
	}
	return lost(ref.parent, "$ref %s was not found in the document, or not only once, so "+effect, ref.String())
}

// resolved follows the $ref chain of an object that is not a schema, and returns its target. If there
// is no target, it returns nil and adds a warning that ends with effect.
func (d *document) resolved(n *node, effect string) *node {
	for range maxHops {
		ref := n.get("$ref")
		if ref == nil || ref.Type != gjson.String {
			return n
		}
		fragment, local := strings.CutPrefix(ref.Str, "#")
		if n = d.root.at(fragment); !local || n == nil {
			d.losses = append(d.losses, missing(ref, effect))
			return nil
		}
	}
	d.warn(n, "more than %d references follow each other, so %s", maxHops, effect)
	return nil
}

func (d *document) operation(item *node) *node {
	item = d.resolved(item, "the webhook was skipped")
	for _, method := range []string{"post", "put", "patch", "delete", "get"} {
		if item.value(method).IsObject() {
			return item.get(method)
		}
	}
	return nil
}

const noBody = "there is no schema or example"

// content returns the media type object of an operation's request body. Of several, it prefers the one
// for JSON.
func (d *document) content(op *node) *node {
	all := d.resolved(op.get("requestBody"), noBody).get("content").members()
	if len(all) == 0 {
		return nil
	}
	return d.resolved(all[max(0, slices.IndexFunc(all, func(media *node) bool { return strings.Contains(media.name, "json") }))], noBody)
}

func (d *document) event(op *node) model.EventType {
	t := model.EventType{Description: d.description(op)}
	media := d.content(op)
	if media != nil && strings.HasPrefix(media.name, "multipart/") {
		d.warn(media, "multipart bodies are not sent, so the schema describes the event's JSON payload")
	}
	if schema := media.get("schema"); schema != nil {
		t.Schema = d.payloadSchema(schema)
	}
	t.Example = d.example(media, t.Schema)
	return t
}

// payloadSchema returns the schema of one event, given the schema of a request body. If the body is a
// list, that is the schema of its items: a payload is an object, so the list's schema would reject
// every event.
func (d *document) payloadSchema(body *node) json.RawMessage {
	var other, items *node
	d.refs.walk(body, allOf, func(n *node) bool {
		if n.overridden() {
			return true
		}
		types := n.value("type").Array()
		if len(types) > 0 && !slices.ContainsFunc(types, func(t gjson.Result) bool { return t.Str == "object" }) && d.valid("type", n.value("type").Raw) {
			other = n
		}
		if n.value("items").IsObject() && n.get("prefixItems") == nil {
			items = cmp.Or(items, n.get("items"))
		}
		return true
	})
	switch {
	case other == nil:
		return d.schema(body)
	case !slices.ContainsFunc(other.value("type").Array(), func(t gjson.Result) bool { return t.Str == "array" }):
		d.warn(other, "the body is not a JSON object as payloads are, so validate would reject every event")
		return d.schema(body)
	}
	d.warn(other, "the body is a list, so the schema describes one of its items: post each as an event")
	if items == nil {
		return anyPayload
	}
	return d.schema(items)
}

func (d *document) description(op *node) string {
	text := func(n *node) string {
		if n = d.resolved(n, "a description was left out"); n == nil {
			return ""
		}
		return strings.TrimSpace(strings.Map(func(r rune) rune {
			if unicode.IsControl(r) && !strings.ContainsRune("\n\r\t", r) {
				return ' '
			}
			return r
		}, strings.ReplaceAll(n.Str, "\r\n", "\n")))
	}
	s := []rune(cmp.Or(text(op.get("description")), text(op.get("summary")), text(d.resolved(op.get("requestBody"), noBody).get("description"))))
	if len(s) > model.MaxDescription {
		d.warn(op, "the description was cut to %d characters", model.MaxDescription)
		s = s[:model.MaxDescription]
	}
	return string(s)
}
