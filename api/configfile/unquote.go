package configfile

import (
	"strings"

	"go.yaml.in/yaml/v3"
)

// Unquote leaves the style of a node that [Node] has made to the encoder, unless the encoder
// would write something that reads back differently: a merge key for <<, or a block whose
// indentation or line ends cannot be told from its text.
func Unquote(n *yaml.Node) {
	indented := strings.Contains(n.Value, "\n") && strings.IndexAny(n.Value, " \t\n") == 0
	if n.Value != "<<" && !indented && !strings.ContainsAny(n.Value, "\u0085\u2028\u2029") {
		n.Style = 0
	}
}
