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
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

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
	// maxWarnings is how many warnings are spelled out.
	maxWarnings = 20
)

// Read returns the event types of a document, which must be valid JSON, in its order.
// Warnings name what was left out.
func Read(doc []byte, names string) (events []model.EventType, warnings []string, err error) {
	if !slices.Contains([]string{"", NamesKey, NamesOperationID, NamesGitHub}, names) && (!strings.HasPrefix(names, NamesField) || names == NamesField) {
		return nil, nil, fmt.Errorf("names must be %s, %s, %s or %sNAME", NamesKey, NamesOperationID, NamesGitHub, NamesField)
	}
	d := &document{root: gjson.ParseBytes(doc), children: map[string]map[string]gjson.Result{}, converted: map[string]converted{}}
	hooks := d.root.Get("webhooks")
	if !hooks.IsObject() {
		hooks = d.root.Get("x-webhooks")
	}
	keys, size := map[string]string{}, 0
	for k, item := range hooks.ForEach {
		op, ok := d.operation(item)
		if !ok {
			d.warn("webhook %s has no operation and was skipped", k.Str)
			continue
		}
		t := d.event(op)
		if t.Name, err = d.name(names, k.Str, op); err != nil {
			return nil, nil, err
		}
		if first, twice := keys[t.Name]; twice {
			return nil, nil, fmt.Errorf("webhooks %s and %s would both be named %s", first, k.Str, t.Name)
		}
		keys[t.Name] = k.Str
		if size += len(t.Example) + len(t.Schema); size > MaxSize {
			return nil, nil, fmt.Errorf("its examples and schemas take more than %d MiB", MaxSize>>20)
		}
		if names == "" && len(events) == 0 && op.Get("x-github").Exists() {
			d.warn("GitHub's receivers expect names such as issues.opened, not issues-opened: set names to %s", NamesGitHub)
		}
		events = append(events, t)
	}
	if len(events) == 0 {
		return nil, nil, errors.New(`has no webhooks: expected an OpenAPI document with "webhooks" or "x-webhooks"`)
	}
	if more := len(d.warnings) - maxWarnings; more > 0 {
		d.warnings = append(d.warnings[:maxWarnings], fmt.Sprintf("and %d more", more))
	}
	return events, d.warnings, nil
}

type document struct {
	root gjson.Result
	// children has the members of the values that references lead through, by their pointers.
	children  map[string]map[string]gjson.Result
	converted map[string]converted // by pointer
	warnings  []string
	warned    map[string]bool
}

func (d *document) warn(format string, args ...any) {
	if d.warned == nil {
		d.warned = map[string]bool{}
	}
	if text := fmt.Sprintf(format, args...); !d.warned[text] {
		d.warned[text], d.warnings = true, append(d.warnings, text)
	}
}

// find returns what a reference leads to, with its JSON pointer, or warns.
func (d *document) find(ref string) (v gjson.Result, pointer string, ok bool) {
	fragment, local := strings.CutPrefix(ref, "#")
	if !local {
		d.warn("$ref %s is outside the document and was not fetched: bundle the document to include it", ref)
		return v, "", false
	}
	if plain, err := url.PathUnescape(fragment); err == nil {
		fragment = plain
	}
	v = d.root
	steps, ok := strings.CutPrefix(fragment, "/")
	for step := range strings.SplitSeq(steps, "/") {
		if !ok {
			break
		}
		if d.children[pointer] == nil {
			d.children[pointer] = children(v)
		}
		v, ok = d.children[pointer][unescape.Replace(step)]
		pointer += "/" + step
	}
	if !ok {
		d.warn("$ref %s was not found in the document and was ignored", ref)
	}
	return v, pointer, ok
}

var unescape = strings.NewReplacer("~1", "/", "~0", "~")

func children(v gjson.Result) map[string]gjson.Result {
	if !v.IsArray() {
		return v.Map()
	}
	out := map[string]gjson.Result{}
	for i, item := range v.Array() {
		out[strconv.Itoa(i)] = item
	}
	return out
}

// resolved follows the references of an object. What they do not lead to does not exist.
func (d *document) resolved(v gjson.Result) gjson.Result {
	for range maxHops {
		ref := v.Get("$ref")
		if ref.Type != gjson.String {
			return v
		}
		v, _, _ = d.find(ref.Str)
	}
	return gjson.Result{}
}

func (d *document) operation(item gjson.Result) (gjson.Result, bool) {
	item = d.resolved(item)
	for _, method := range []string{"post", "put", "patch", "delete", "get"} {
		if op := item.Get(method); op.IsObject() {
			return op, true
		}
	}
	return gjson.Result{}, false
}

// content describes the body of an operation: the JSON one, if it has several.
func (d *document) content(op gjson.Result) (media gjson.Result) {
	for name, v := range d.resolved(op.Get("requestBody")).Get("content").ForEach {
		if strings.Contains(name.Str, "json") {
			return v
		}
		if !media.Exists() {
			media = v
		}
	}
	return media
}

func (d *document) event(op gjson.Result) model.EventType {
	media := d.content(op)
	text := func(v gjson.Result) string { return strings.TrimSpace(strings.ReplaceAll(v.Str, "\r\n", "\n")) }
	t := model.EventType{Description: cmp.Or(text(op.Get("description")), text(op.Get("summary")), text(d.resolved(op.Get("requestBody")).Get("description")))}
	if example := d.example(media); example.Exists() && example.Type != gjson.Null {
		t.Example = compact(example)
	}
	if schema := media.Get("schema"); schema.IsObject() {
		t.Schema = d.standalone(schema)
	}
	return t
}

func (d *document) example(media gjson.Result) gjson.Result {
	if v := media.Get("example"); v.Exists() {
		// Not in the specification, but common.
		if v.IsObject() && len(v.Map()) == 1 && strings.HasPrefix(v.Get("$ref").Str, "#/") {
			if v = d.resolved(v); v.Get("value").Exists() {
				return v.Get("value")
			}
		}
		return v
	}
	for _, v := range media.Get("examples").ForEach {
		if v = d.resolved(v); v.Get("value").Exists() {
			return v.Get("value")
		}
		if at := v.Get("externalValue"); at.Exists() {
			d.warn("the example at %s is outside the document and was not fetched", at.Str)
		}
	}
	for _, schema := range []gjson.Result{media.Get("schema"), d.resolved(media.Get("schema"))} {
		for _, at := range []string{"examples.0", "example"} {
			if v := schema.Get(at); v.Exists() {
				return v
			}
		}
	}
	return gjson.Result{}
}

func compact(v gjson.Result) json.RawMessage { return json.RawMessage(gjson.Get(v.Raw, "@ugly").Raw) }

func (d *document) name(names, key string, op gjson.Result) (string, error) {
	if field, ok := strings.CutPrefix(names, NamesField); ok {
		if name := d.fixedValue(d.content(op).Get("schema"), field, new(int)); name != "" {
			return name, nil
		}
		return "", fmt.Errorf("the payload of webhook %s has no field %s with a single allowed value", key, field)
	}
	id := op.Get("operationId").Str
	switch {
	case names == "" || names == NamesKey:
		return key, nil
	case id == "":
		return "", fmt.Errorf("webhook %s has no operationId", key)
	case names == NamesGitHub:
		// pull-request/review-requested is the event pull_request with the action review_requested.
		return strings.NewReplacer("-", "_", "/", ".").Replace(id), nil
	}
	return id, nil
}

// fixedValue is the only text that a schema allows in a field; empty: there is none.
func (d *document) fixedValue(schema gjson.Result, field string, hops *int) string {
	if *hops++; *hops > maxHops {
		return ""
	}
	schema = d.resolved(schema)
	of := d.resolved(schema.Get("properties").Map()[field])
	value := of.Get("const").Str
	if enum := of.Get("enum").Array(); len(enum) == 1 {
		value = enum[0].Str
	}
	for _, part := range schema.Get("allOf").Array() {
		if value == "" {
			value = d.fixedValue(part, field, hops)
		}
	}
	return value
}
