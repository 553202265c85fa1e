package cli

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

func count(n int, what string) string {
	if n != 1 {
		what += "s"
	}
	return fmt.Sprint(n, " ", what)
}

// shellWord quotes an id unless every shell takes it as it is.
func shellWord(id string) string {
	if strings.Trim(id, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") == "" {
		return id
	}
	return "'" + strings.ReplaceAll(harmless(id), "'", `'\''`) + "'"
}

// statusOf is the status of a delivery for people.
func statusOf(status event.Status, outcomeUnknown bool) string {
	if outcomeUnknown {
		return "UNKNOWN"
	}
	return string(status)
}

func writeNodeWarnings(w *tabwriter.Writer, h client.ClusterHealth) {
	for _, n := range h.Nodes {
		for _, warning := range n.Warnings {
			fmt.Fprintf(w, "Warning: node %s: %s\n", n.NodeID, harmless(warning))
		}
	}
}
