package configfile

import (
	"encoding/json"
	"testing"

	"go.yaml.in/yaml/v3"
)

// Texts read back as they were, and keep their quotes only if they need them.
func TestUnquote(t *testing.T) {
	t.Parallel()
	for text, quoted := range map[string]bool{"a": false, "a\n  b\n": false, "<<": true, "\ta\nb": true, "\na": true, " a\n": true, "a\u2028b": true, "a\u0085\n": true} {
		b, _ := json.Marshal([]map[string]string{{text: text}})
		n, err := Node(b)
		if err != nil {
			t.Fatal(err)
		}
		key, value := n.Content[0].Content[0], n.Content[0].Content[1]
		Unquote(key)
		Unquote(value)
		b, _ = yaml.Marshal(n)
		var back []map[string]string
		if err := yaml.Unmarshal(b, &back); err != nil || back[0][text] != text || (value.Style != 0) != quoted {
			t.Errorf("%q is written as\n%s\nand read as %q, %v", text, b, back, err)
		}
	}
}
