package objects

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// sortKeys are the values of --sort, by the name of the kind.
var sortKeys = map[string][]string{
	"subscription": {"name", "created", "channel", "url", "health", "last-delivery"},
	"profile":      {"name", "created", "url", "health", "last-delivery"},
	"security":     {"name", "created", "type"},
	"account":      {"name", "created"},
	"key":          {"name", "created"},
	"user":         {"name", "created"},
}

// sortFlag is the value of --sort.
type sortFlag struct {
	keys       []string
	by         model.SortKey
	descending bool
}

// register adds the flag if the kind can be sorted.
func (s *sortFlag) register(cmd *cobra.Command, k *kind) {
	if s.keys = sortKeys[k.name]; s.keys != nil {
		cmd.Flags().Func("sort", "sort by `KEY`, or in reverse by -KEY: "+strings.Join(s.keys, ", "), s.set)
	}
}

func (s *sortFlag) set(value string) error {
	if value, s.descending = strings.CutPrefix(value, "-"); !slices.Contains(s.keys, value) {
		return cmdutil.Usagef("must be one of %s", strings.Join(s.keys, ", "))
	}
	s.by = model.SortKey(strings.ToUpper(strings.ReplaceAll(value, "-", "_")))
	return nil
}
