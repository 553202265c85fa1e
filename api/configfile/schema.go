package configfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Schema makes the JSON schema of files, for editors, of the API's document. Files have the
// same members, and may have references where a member is text.
func Schema(openapi []byte) ([]byte, error) {
	var doc struct {
		Components struct {
			Schemas map[string]any `yaml:"schemas"`
		} `yaml:"components"`
	}
	if err := yaml.Unmarshal(openapi, &doc); err != nil {
		return nil, err
	}
	m := maker{from: doc.Components.Schemas, definitions: map[string]any{refDefinition: map[string]any{
		"description": "A reference to an external value: {env: NAME}, or {file: path} relative to this file.", "type": "object",
		"properties": map[string]any{refEnv: map[string]any{"type": "string"}, refFile: map[string]any{"type": "string"}}, "additionalProperties": false, "minProperties": 1, "maxProperties": 1,
	}}}
	top, ok := m.object(m.named("Configuration")).(map[string]any)
	if !ok {
		return nil, fmt.Errorf("the document has no schema Configuration")
	}
	members, _ := top["properties"].(map[string]any)
	delete(members, "prune") // is a flag of the commands
	members["$schema"] = map[string]any{"type": "string"}
	top["patternProperties"] = map[string]any{"^" + extension: true}
	top["$schema"], top["title"], top["definitions"] = "http://json-schema.org/draft-07/schema#", "belfry configuration", m.definitions
	delete(m.definitions, "ConfigurationKind")
	// In the API's document this condition would turn profiles into unions in generated clients.
	if profile, ok := m.definitions["ConfigurationProfile"].(map[string]any); ok {
		profile["if"] = json.RawMessage(`{"required":["delivery"],"properties":{"delivery":{"const":"PULL"}}}`)
		profile["else"] = json.RawMessage(`{"required":["webhook"]}`)
	}
	m.channelForms()
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	err := enc.Encode(top)
	return b.Bytes(), err
}

// channelForms adds what only files can say of a channel.
func (m *maker) channelForms() {
	channel, _ := m.definitions["ConfigurationChannel"].(map[string]any)
	members, _ := channel["properties"].(map[string]any)
	events, ok := members["events"].(map[string]any)
	if !ok {
		return
	}
	events["items"] = map[string]any{"anyOf": []any{map[string]any{"type": "string"}, events["items"]}}
	members[memberOpenAPI] = m.text(map[string]any{"type": "string", "description": "The path of an OpenAPI document, relative to this file. Its webhooks become event types."})
	members[memberOpenAPINames] = map[string]any{"type": "string", "description": "Where their names come from: key, operationId, github or field:NAME."}
}

const refDefinition = "Reference"

type maker struct {
	from, definitions map[string]any
}

func (m *maker) named(name string) map[string]any {
	s, _ := m.from[name].(map[string]any)
	return s
}

// resolved is a schema, or the one that it refers to.
func (m *maker) resolved(s map[string]any) map[string]any {
	if ref, ok := s["$ref"].(string); ok {
		return m.named(ref[strings.LastIndexByte(ref, '/')+1:])
	}
	return s
}

// any converts whatever is in a schema.
func (m *maker) any(v any) any {
	switch x := v.(type) {
	case map[string]any:
		if ref, ok := x["$ref"].(string); ok {
			name := ref[strings.LastIndexByte(ref, '/')+1:]
			if _, done := m.definitions[name]; !done {
				m.definitions[name] = true // may refer to itself
				m.definitions[name] = m.object(m.named(name))
			}
			return map[string]any{"$ref": "#/definitions/" + name}
		}
		return m.object(x)
	case []any:
		out := make([]any, len(x))
		for i := range x {
			out[i] = m.any(x[i])
		}
		return out
	}
	return v
}

// onlyOpenAPI are keywords that JSON Schema does not have, and formats that say nothing here.
var onlyOpenAPI = map[string]bool{"nullable": true, "example": true, "examples": true, "xml": true, "format": true, "discriminator": true, "default": true}

func (m *maker) object(s map[string]any) any {
	if parts, ok := s["allOf"].([]any); ok {
		s = m.merged(s, parts)
	}
	out := map[string]any{}
	for k, v := range s {
		switch {
		case onlyOpenAPI[k] || strings.HasPrefix(k, "x-"):
		case k == "properties":
			out[k] = m.properties(v)
		case k == "additionalProperties":
			out[k] = m.text(v)
		case k == "enum", k == "required":
			out[k] = v
		default:
			out[k] = m.any(v)
		}
	}
	if _, says := out["additionalProperties"]; !says && out["properties"] != nil {
		out["additionalProperties"] = false // a member with a typo
	}
	if s["nullable"] == true {
		return map[string]any{"anyOf": []any{out, map[string]any{"type": "null"}}}
	}
	return out
}

func (m *maker) properties(v any) any {
	members, _ := v.(map[string]any)
	out := map[string]any{}
	for name, of := range members {
		out[name] = m.text(of)
	}
	return out
}

// text lets a member that is text be a reference.
func (m *maker) text(v any) any {
	s, ok := v.(map[string]any)
	if !ok {
		return v
	}
	if of := m.resolved(s); of["type"] == "string" && of["enum"] == nil {
		return map[string]any{"anyOf": []any{m.any(v), map[string]any{"$ref": "#/definitions/" + refDefinition}}}
	}
	return m.any(v)
}

// merged is one object of all parts; of two members with a name the later one counts.
func (m *maker) merged(s map[string]any, parts []any) map[string]any {
	out, members, required := maps.Clone(s), map[string]any{}, []any{}
	delete(out, "allOf")
	for _, p := range parts {
		part, _ := p.(map[string]any)
		part = m.resolved(part)
		if inner, ok := part["allOf"].([]any); ok {
			part = m.merged(part, inner)
		}
		for k, v := range part {
			switch k {
			case "properties":
				of, _ := v.(map[string]any)
				maps.Copy(members, of)
			case "required":
				of, _ := v.([]any)
				required = append(required, of...)
			default:
				out[k] = v
			}
		}
	}
	out["properties"], out["required"] = members, required
	return out
}
