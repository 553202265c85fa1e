package configfile

import (
	"cmp"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	// typedElsewhere matches texts that some YAML library reads as another type if they have no
	// quotes. Many follow YAML 1.1, where NO is false, 12:30 is 750, and = and << are special keys.
	typedElsewhere = regexp.MustCompile(`(?i)^(y|n|yes|no|on|off|true|false|null|=|<<|:.*` +
		`|[-+]?(0[box][[:xdigit:]_]+|\d[\d_,:]*(\.[\d_]*)?|\.[\d_]+)(e[-+]?\d+)?` + // numbers
		`|\d{4}-\d\d?-\d\d?([t\s][-+:.\dz\s]+)?)$`) // dates and times
	// withExponent matches a JSON number that has one: whole part, fraction, minus and exponent.
	withExponent = regexp.MustCompile(`^(-?\d+)(\.\d+)?[eE]\+?(-?)(\d+)$`)
)

// Unquote leaves the style of a node that [Node] has made to the encoder, unless the encoder
// would write something that belfry or another library reads back differently: a value of another
// type, or a block whose indentation or line ends cannot be told from its text.
func Unquote(n *yaml.Node) {
	if n.Tag == "!!float" {
		if m := withExponent.FindStringSubmatch(n.Value); m != nil { // YAML 1.1 needs the dot and the sign
			n.Value = m[1] + cmp.Or(m[2], ".0") + "e" + cmp.Or(m[3], "+") + m[4]
		}
	}
	indented := strings.Contains(n.Value, "\n") && strings.IndexAny(n.Value, " \t\n") == 0
	if !typedElsewhere.MatchString(n.Value) && !indented && !strings.ContainsAny(n.Value, "\u0085\u2028\u2029") {
		n.Style = 0
	}
}
