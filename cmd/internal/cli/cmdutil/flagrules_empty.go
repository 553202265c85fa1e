package cmdutil

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// emptyAnnotation marks a flag for which an empty value has a meaning.
const emptyAnnotation = "belfry_empty"

// ownEmpty lists the commands, by their first word, whose empty values are not checked here. A node
// validates its own settings, where an empty flag overrides a file, and a shell completes an empty word.
var ownEmpty = []string{"serve", "config", cobra.ShellCompRequestCmd}

// AllowEmpty declares that an empty value of a flag clears a field. It is not for flags that select or
// restrict something.
func AllowEmpty(flags *pflag.FlagSet, name string) {
	_ = flags.SetAnnotation(name, emptyAnnotation, []string{"true"}) // the flag exists
}

// Blank reports whether a value is empty or only white space, as a variable that was not set leaves it.
func Blank(value string) bool { return strings.TrimSpace(value) == "" }

// listValue wraps a flag that takes a list, and records an empty value, which adds no item.
type listValue struct {
	pflag.Value
	pflag.SliceValue
	blank bool
}

func (v *listValue) Set(text string) error {
	v.blank = v.blank || Blank(text)
	return v.Value.Set(text)
}

// checkEmpty refuses empty arguments, and empty values of the flags that [AllowEmpty] has not marked.
//
// INV cli-empty-selects-nothing: an empty value never stands for the default, which may be the key's own
// account or all events.
func checkEmpty(cmd *cobra.Command, args []string) (err error) {
	if slices.Contains(ownEmpty, topName(cmd)) {
		return nil
	}
	if i := slices.IndexFunc(args, Blank); i >= 0 {
		return fmt.Errorf("argument %d is empty: give it a value", i+1)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if err != nil || f.Annotations[emptyAnnotation] != nil || !givenEmpty(f) {
			return
		}
		err = fmt.Errorf("--%s is empty or has an empty item: give it a value, or omit the flag", f.Name)
		if topName(cmd) == "update" {
			err = fmt.Errorf("%w; to clear a field, set it to null with --file", err)
		}
	})
	return err
}

func givenEmpty(f *pflag.Flag) bool {
	switch v := f.Value.(type) {
	case *singleValue:
		return slices.ContainsFunc(v.given, Blank)
	case *listValue:
		return v.blank || slices.ContainsFunc(v.GetSlice(), Blank)
	}
	return false
}
