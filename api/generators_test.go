package api_test

import (
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"example.com/belfry/api"
)

// The document has none of the valid constructs that openapi-python-client fails on, or the manual's
// settings for it take them out. TestInterop_generatedPython runs the generator, which needs PyPI.
func TestOpenAPI_suitsPythonGenerator(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../docs/reference/api.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "```yaml\n")
	block, _, _ = strings.Cut(block, "```")
	var settings struct {
		Skipped map[string]string `yaml:"content_type_overrides"`
	}
	if err := yaml.Unmarshal([]byte(block), &settings); err != nil {
		t.Fatal(err)
	}
	var tree yaml.Node
	if err := yaml.Unmarshal(api.OpenAPI(), &tree); err != nil {
		t.Fatal(err)
	}
	for _, n := range colonsInFlow(&tree) {
		t.Errorf("line %d: put quotes around %q", n.Line, n.Value)
	}
	var doc struct {
		Paths map[string]struct {
			Post struct {
				Body struct {
					Content map[string]struct{ Schema struct{ Type string } }
				} `yaml:"requestBody"`
			}
		}
		Components struct {
			Schemas map[string]struct {
				Type     string
				Required []string
				AllOf    []map[string]any `yaml:"allOf"`
			}
		}
	}
	if err := tree.Decode(&doc); err != nil {
		t.Fatal(err)
	}
	for name, s := range doc.Components.Schemas {
		if s.Type == "object" && s.Required == nil && len(s.AllOf) == 1 && s.AllOf[0]["$ref"] != nil {
			t.Errorf("%s is only another name for a schema: write it as a $ref, without allOf", name)
		}
	}
	var left []string
	for media, body := range doc.Paths["/events/1/events"].Post.Body.Content {
		if body.Schema.Type == "array" {
			t.Errorf("%s is an array, so each post raises TypeError: put it into an allOf", media)
		}
		if (media == "application/json" || strings.HasSuffix(media, "+json")) && settings.Skipped[media] == "" {
			left = append(left, media)
		}
	}
	if len(left) != 1 || left[0] != "application/json" {
		t.Errorf("the manual's settings leave %v for a post of events; with several, posting a list raises TypeError", left)
	}
}

// colonsInFlow returns the texts inside {…} and […] that have a colon and no quotes.
func colonsInFlow(parent *yaml.Node) (found []*yaml.Node) {
	for _, n := range parent.Content {
		if parent.Style == yaml.FlowStyle && n.Kind == yaml.ScalarNode && n.Style == 0 && strings.Contains(n.Value, ":") {
			found = append(found, n)
		}
		found = append(found, colonsInFlow(n)...)
	}
	return found
}
