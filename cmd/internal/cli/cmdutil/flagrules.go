package cmdutil

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/config"
)

// These rules apply to the flags of every command: durations take days, and an empty value, a repeated
// flag, a comma or "-" as a file is never silently taken for something else.

var (
	// onlyOnce lists, by the first word of a command, the flags that select what it acts on. Whoever
	// repeats one means both values, so taking the last would leave half of the work undone.
	onlyOnce = map[string][]string{
		"create": {"file", "channel", "profile"}, "update": {"file", "channel"}, "delete": {"channel"},
		"send": {"file"}, "erase": {"event-id"}, "replay": replayFilters, "resend": replayFilters, "catch-up": replayFilters,
	}
	replayFilters = []string{"profile", "channel", "event", "event-id", "status"}
	// freeText lists the flags in whose values commas are usual.
	freeText = []string{"computed-header", "description", "filter", "header", "name", "transform", "user-agent"}
	// readsStdin lists the flags that read standard input for "-" although their help does not say so.
	readsStdin = []string{
		"ca", "cert", "chain", "from-ca", "from-key-file", "key-file", "pem", "private-key", "secret-file", "secrets",
	}
)

// PrepareFlags wraps the flags of cmd and of all commands below it, so that durations accept days and [CheckFlagRules]
// and [checkEmpty] can detect repeated flags and empty values.
func PrepareFlags(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		PrepareFlags(sub)
	}
	cmd.Flags().VisitAll(prepareFlag)
	cmd.PersistentFlags().VisitAll(prepareFlag)
}

func prepareFlag(f *pflag.Flag) {
	items, list := f.Value.(pflag.SliceValue)
	if strings.HasPrefix(f.Value.Type(), "duration") {
		f.Value = durationValue{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // or the help would show it as a default
		}
	}
	switch {
	case list:
		f.Value = &listValue{Value: f.Value, SliceValue: items}
		if f.DefValue == "[]" {
			f.DefValue = "" // or the help would show it as a default
		}
	case f.Annotations[config.ListAnnotation] == nil:
		f.Value = &singleValue{Value: f.Value}
	}
}

// durationValue wraps a flag with one or several durations, so that it also accepts days, such as "7d".
type durationValue struct{ pflag.Value }

func (v durationValue) Set(text string) error {
	parts := strings.Split(text, ",")
	for i, part := range parts {
		d, err := config.ParseDuration(part)
		if err != nil {
			return err
		}
		parts[i] = d.String()
	}
	return v.Value.Set(strings.Join(parts, ","))
}

// singleValue wraps a flag that takes one value, and records the distinct values that it was given.
type singleValue struct {
	pflag.Value
	given []string
}

func (v *singleValue) Set(text string) error {
	if !slices.Contains(v.given, text) {
		v.given = append(v.given, text)
	}
	return v.Value.Set(text)
}

// CheckFlagRules validates the parsed flags of a command that [PrepareFlags] has wrapped. Usage that a script may intend
// causes only a warning. No message contains a flag's value, which may be a secret.
func CheckFlagRules(cmd *cobra.Command) (warnings []string, _ error) {
	var flags []*pflag.Flag
	cmd.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
	for _, f := range flags {
		if v, ok := f.Value.(*singleValue); ok && len(v.given) > 1 {
			if slices.Contains(onlyOnce[topName(cmd)], f.Name) {
				return nil, fmt.Errorf("--%s was given more than once, but takes one value: run the command once for each", f.Name)
			}
			warnings = append(warnings, "--"+f.Name+" was given more than once: only the last value is used")
		}
		if text := commaWarning(f); text != "" {
			warnings = append(warnings, "--"+f.Name+" "+text)
		}
	}
	return warnings, checkDashes(flags, topName(cmd) == "context")
}

// topName returns the first word of a command.
func topName(cmd *cobra.Command) string {
	for cmd.HasParent() && cmd.Parent().HasParent() {
		cmd = cmd.Parent()
	}
	return cmd.Name()
}

func commaWarning(f *pflag.Flag) string {
	for i, value := range flagValues(f) {
		comma := strings.Contains(value, ",") && !slices.Contains(freeText, f.Name)
		switch kind := f.Value.Type(); {
		case kind == "string" && comma:
			return "takes one value, so the comma is part of it: for a list, run the command once for each value"
		case kind == "stringArray" && comma:
			return "is not split at commas: for a list, repeat the flag"
		case kind == "stringSlice" && i > 0 && strings.HasPrefix(value, " "):
			return `is split at commas, and a value now begins with a space: write a,b for a list, or '"a, b"' for one value`
		}
	}
	return ""
}

// checkDashes refuses "-" where it would be the name of a file, and where standard input would be
// read twice. saved says that the command stores its file names for later.
func checkDashes(flags []*pflag.Flag, saved bool) error {
	var readers []string
	for _, f := range flags {
		arg, help := pflag.UnquoteUsage(f)
		for _, value := range flagValues(f) {
			switch {
			case value != "-", strings.Contains(help, "standard output"):
			case strings.Contains(help, "standard input"), slices.Contains(readsStdin, f.Name) && !saved:
				readers = append(readers, "--"+f.Name)
			case arg == "FILE", strings.HasPrefix(arg, "DIR"):
				return fmt.Errorf("--%s cannot use standard input or output: specify a path, or ./- for one named -", f.Name)
			}
		}
	}
	if len(readers) > 1 {
		return fmt.Errorf("%s cannot share standard input, which can be read only once: use - for one, and files for the others", strings.Join(readers, " and "))
	}
	return nil
}

func flagValues(f *pflag.Flag) []string {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{f.Value.String()}
}
