package api

import (
	"encoding/json"
	"net/http"
	"strings"

	"go.yaml.in/yaml/v3"
)

// lineLength is how long the lines of an example get.
const lineLength = 80

type (
	docMedia struct {
		Schema   docSchema               `yaml:"schema"`
		Example  yaml.Node               `yaml:"example"`
		Examples ordered[docExampleNode] `yaml:"examples"`
	}
	docExampleNode struct {
		Summary string    `yaml:"summary"`
		Value   yaml.Node `yaml:"value"`
	}
	// docExample is a command to copy, or a body, with what it is for.
	docExample struct{ Summary, Text string }
)

// all are the examples of a body, or nothing.
func (m *docMedia) all() ordered[docExampleNode] {
	if m.Example.IsZero() {
		return m.Examples
	}
	return ordered[docExampleNode]{{Value: docExampleNode{Value: m.Example}}}
}

// curls are commands that work: one for each example body, or one without a body.
func curls(r *docRoute, params []docParam, body docBody) []docExample {
	var out []docExample
	for _, form := range body.forms() {
		media := body.Content[form]
		for _, e := range media.all() {
			out = append(out, docExample{e.Value.Summary, curl(r, params, form, &e.Value.Value)})
		}
	}
	if len(out) == 0 {
		return []docExample{{"", curl(r, params, "", nil)}}
	}
	return out
}

func curl(r *docRoute, params []docParam, form string, body *yaml.Node) string {
	var b strings.Builder
	b.WriteString("curl")
	if r.Method != http.MethodGet && (body == nil || r.Method != http.MethodPost) {
		b.WriteString(" -X " + r.Method)
	}
	switch {
	case r.Public:
	case strings.HasPrefix(r.Path, "/auth/1/session") && r.Method != http.MethodGet:
		b.WriteString(` -H "Authorization: IBSSO $TOKEN"`) // only a session can be renewed or ended
	default:
		b.WriteString(` -H "Authorization: App $KEY"`)
	}
	path := r.Path
	for _, p := range params {
		value := p.Example.Value
		if len(p.Example.Content) > 0 {
			value = p.Example.Content[0].Value
		}
		switch {
		case p.In == "path" && value != "":
			path = strings.ReplaceAll(path, "{"+p.Name+"}", value)
		case p.In == "query" && value != "": // one at most has an example
			path += "?" + p.Name + "=" + value
		}
	}
	b.WriteString(` "$API` + path + `"`)
	switch {
	case body == nil:
	case form == "application/x-www-form-urlencoded":
		for i := 0; i+1 < len(body.Content); i += 2 {
			b.WriteString(` --data-urlencode "` + body.Content[i].Value + "=" + body.Content[i+1].Value + `"`)
		}
	default:
		text := body.Value
		if strings.HasSuffix(form, "json") && form != "application/x-ndjson" {
			text = jsonOf(body)
		}
		b.WriteString(" \\\n  -H 'Content-Type: " + form + "' --data-binary '" + strings.ReplaceAll(text, "'", `'\''`) + "'")
	}
	return b.String()
}

// jsonOf writes a value of the document as JSON, with its fields in their order. What
// fits into a line stands in one.
func jsonOf(n *yaml.Node) string {
	var b strings.Builder
	writeJSON(&b, n, "")
	return b.String()
}

func writeJSON(b *strings.Builder, n *yaml.Node, indent string) {
	if line := jsonLine(n); len(indent)+len(line) <= lineLength || len(n.Content) == 0 {
		b.WriteString(line)
		return
	}
	open, end, step := "[", "]", 1
	if n.Kind == yaml.MappingNode {
		open, end, step = "{", "}", 2
	}
	for i := 0; i < len(n.Content); i += step {
		b.WriteString(open + "\n  " + indent)
		if step == 2 {
			b.WriteString(jsonLine(n.Content[i]) + ": ")
		}
		writeJSON(b, n.Content[i+step-1], indent+"  ")
		open = ","
	}
	b.WriteString("\n" + indent + end)
}

func jsonLine(n *yaml.Node) string {
	parts := make([]string, 0, len(n.Content))
	if n.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(n.Content); i += 2 {
			parts = append(parts, jsonLine(n.Content[i])+": "+jsonLine(n.Content[i+1]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	if n.Kind == yaml.SequenceNode {
		for _, one := range n.Content {
			parts = append(parts, jsonLine(one))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	switch n.ShortTag() {
	case "!!int", "!!float", "!!bool", "!!null":
		return n.Value
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(n.Value) // text always has a form, and a builder takes it
	return strings.TrimSuffix(b.String(), "\n")
}
