package configfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile/internal/openapi"
	"example.com/belfry/fsm/model"
)

// MaxOpenAPI is the largest OpenAPI document that is read, in bytes.
const MaxOpenAPI = 128 << 20

// OpenAPINames lists where OpenAPIEvents can take names from: the keys of the webhooks, which is
// the default, their operationId, or GitHub's event and action as in issues.opened. Besides
// these, "field:NAME" takes the only value that the payload's field NAME may have.
func OpenAPINames() []string {
	return []string{openapi.NamesKey, openapi.NamesOperationID, openapi.NamesGitHub}
}

// OpenAPIEvents reads event types from the webhooks of an OpenAPI document in JSON or YAML. Each
// has a schema that needs no other file. Nothing is fetched: warnings name what was left out
// or loosened. A schema or an example that a node would refuse is no error.
func OpenAPIEvents(file string, b []byte, names string) (events []client.EventType, warnings []string, err error) {
	if len(b) > MaxOpenAPI {
		return nil, nil, fmt.Errorf("%s is larger than %d MiB", file, MaxOpenAPI>>20)
	}
	if b = model.PlainText(b); !json.Valid(b) {
		// Other tools have accepted the document, so the rules for configuration files do not hold.
		src := &source{name: file, lenient: true}
		if err := src.parse(b); err != nil {
			return nil, nil, err
		}
		b = []byte("{}")
		if len(src.documents) > 0 {
			r := reader{s: &Set{}, file: src}
			if b, err = r.payload(src.documents[0]); err != nil {
				return nil, nil, err
			}
		}
	}
	types, warnings, err := openapi.Read(b, names)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", file, err)
	}
	for _, t := range types {
		events = append(events, client.EventType{EventType: t})
	}
	for i, w := range warnings {
		warnings[i] = file + ": " + w
	}
	return events, warnings, nil
}

// payload reads a node that may be any JSON value, and keeps the order of its members. Payloads
// are bounded by their size, not by MaxValues.
func (r *reader) payload(n *yaml.Node) (json.RawMessage, error) {
	var b bytes.Buffer
	err := r.writePayload(&b, n, 0, r.file.lenient)
	r.s.payloads += b.Len()
	return b.Bytes(), err
}

// writePayload writes a node as JSON. hasExamples says that it is a part of an OpenAPI document
// that is in no example.
func (r *reader) writePayload(b *bytes.Buffer, n *yaml.Node, depth int, hasExamples bool) error {
	switch {
	case r.s.payloads+b.Len() > MaxOpenAPI:
		return r.file.at(n, "the examples and schemas take more than %d MiB", MaxOpenAPI>>20)
	case depth > maxPayloadDepth:
		return r.file.at(n, "is nested deeper than %d levels", maxPayloadDepth)
	}
	path := []string{"payload"}
	switch n.Kind { //nolint:exhaustive // a document is in no other node
	case yaml.AliasNode:
		return r.writePayload(b, n.Alias, depth+1, hasExamples)
	case yaml.SequenceNode:
		b.WriteByte('[')
		for i, item := range n.Content {
			if i > 0 {
				b.WriteByte(',')
			}
			if err := r.writePayload(b, item, depth+1, hasExamples); err != nil {
				return err
			}
		}
		return b.WriteByte(']')
	case yaml.MappingNode:
		members, err := r.members(n, path, depth)
		if err != nil {
			return err
		}
		b.WriteByte('{')
		for i, m := range members {
			if i > 0 {
				b.WriteByte(',')
			}
			writeScalar(b, m.name.Value)
			b.WriteByte(':')
			start, isExample := b.Len(), hasExamples && (m.name.Value == "example" || m.name.Value == "examples" || m.name.Value == "value")
			if m.name.Value == "examples" && m.value.Kind == yaml.MappingNode {
				isExample = false // each has its value inside
			}
			if err := r.writePayload(b, m.value, depth+1, hasExamples && !isExample); err != nil {
				if !isExample || r.s.payloads+b.Len() > MaxOpenAPI {
					return err
				}
				// YAML that JSON cannot express, such as a repeated key, costs only the example.
				r.s.payloads += b.Len() - start
				b.Truncate(start)
				b.WriteString("null")
			}
		}
		return b.WriteByte('}')
	}
	if number, ok := yamlNumber(n); ok && hasExamples {
		writeScalar(b, number)
		return nil
	}
	v, err := r.scalar(n, path, false)
	writeScalar(b, v)
	return err
}

// otherNumber matches what only YAML writes so, such as +1, .5 and 0xFF, but no code such as 007.
var otherNumber = regexp.MustCompile(`^(\+[1-9]\d*(\.\d*)?|[-+]?(\.\d+|\d+\.)|\+0(\.\d+)?|0x[[:xdigit:]]+|0o[0-7]+)$`)

// yamlNumber reads such a number in a schema, where a text in its place would reject it in a payload.
func yamlNumber(n *yaml.Node) (v any, ok bool) {
	ok = (n.Tag == "!!int" || n.Tag == "!!float") && otherNumber.MatchString(n.Value) && n.Decode(&v) == nil
	return v, ok
}

func writeScalar(b *bytes.Buffer, v any) {
	text, _ := json.Marshal(v) // nil, a bool, a string or a valid number
	b.Write(text)
}
