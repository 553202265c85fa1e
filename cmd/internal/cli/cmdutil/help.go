package cmdutil

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// positionKey is the annotation that holds a command's place in the help of its parent.
const positionKey = "belfry-position"

// Examples formats command lines as the Example of a command.
func Examples(lines ...string) string { return "  " + strings.Join(lines, "\n  ") }

// Add adds subs to cmd. Its help lists them in this order, after those that it has.
func Add(cmd *cobra.Command, subs ...*cobra.Command) {
	for _, sub := range subs {
		sub.Annotations = map[string]string{positionKey: strconv.Itoa(len(cmd.Commands()))}
		cmd.AddCommand(sub)
	}
}

// Usage prints cobra's usage text, with the commands in the order of [Add]. cobra can leave out its sorting
// by name only for the whole process, so this reorders the list that cobra has sorted and keeps.
func Usage(cmd *cobra.Command) error {
	slices.SortStableFunc(cmd.Commands(), func(a, b *cobra.Command) int { return cmp.Compare(position(a), position(b)) })
	return new(cobra.Command).UsageFunc()(cmd)
}

func position(cmd *cobra.Command) int {
	n, _ := strconv.Atoi(cmd.Annotations[positionKey]) // commands without one stay sorted by name
	return n
}
