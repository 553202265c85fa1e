package config

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// sampleWidth is how long a comment line of the sample gets.
const sampleWidth = 110

// WriteSample writes a configuration file to begin with: every setting with its
// meaning, commented out with its default. Only dataDir is in force.
func WriteSample(w io.Writer, dataDir string) error {
	b := bufio.NewWriter(w)
	fmt.Fprint(b, `# Configuration of "belfry serve". Settings that are commented out show their defaults.
# Flags and environment variables (BELFRY_NODE_ID for nodeId, and so on) take precedence.
# Check this file with "belfry config check --config FILE".
`)
	section := ""
	c := unset()
	c.DataDir = dataDir
	for _, f := range table {
		if f.section != section {
			section = f.section
			fmt.Fprintf(b, "\n\n### %s\n", section)
		}
		fmt.Fprintln(b)
		for _, line := range wrap(docsMeaning(f), sampleWidth) {
			fmt.Fprintln(b, "# "+line)
		}
		if f.flag != "data-dir" {
			fmt.Fprint(b, "#")
		}
		fmt.Fprintf(b, "%s: %s\n", f.key, yamlValue(f, &c))
	}
	return b.Flush()
}

// wrap parts text into lines of at most width characters, at spaces.
func wrap(text string, width int) []string {
	var lines []string
	line := ""
	for word := range strings.FieldsSeq(text) {
		if line != "" && len(line)+1+len(word) > width {
			lines, line = append(lines, line), ""
		}
		if line != "" {
			line += " "
		}
		line += word
	}
	return append(lines, line)
}
