package cmdutil

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// Plural returns a number with its noun, such as "1 file" or "2 files".
func Plural(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprint(n, " ", what)
}

// ShellQuote quotes an ID unless every shell takes it as it is.
func ShellQuote(id string) string {
	if strings.Trim(id, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") == "" {
		return id
	}
	return "'" + strings.ReplaceAll(Escape(id), "'", `'\''`) + "'"
}

// DeliveryStatus returns the status of a delivery as tables show it.
func DeliveryStatus(status event.Status, outcomeUnknown bool) string {
	if outcomeUnknown {
		return "UNKNOWN"
	}
	return string(status)
}

// WriteNodeWarnings writes a line for each warning of each node.
func WriteNodeWarnings(w *tabwriter.Writer, h client.ClusterHealth) {
	for _, n := range h.Nodes {
		for _, warning := range n.Warnings {
			fmt.Fprintf(w, "Warning: node %s: %s\n", n.NodeID, Escape(warning))
		}
	}
}
