package objects

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
)

// Form says how the value of an [Option] is written.
type Form int

// The forms of a value.
const (
	FormText Form = iota
	FormTexts
	FormPairs // NAME=VALUE, for the members of an object
	FormNumber
	FormBool
	FormTime // or a duration from now on
	FormPast // or a duration until now
	FormRetention
)

// Option is a flag that stands for a field of an object or a parameter of a list.
type Option struct {
	// Flag is the name of the flag, and Help its description.
	Flag, Help string
	// Field is the path of the field in the JSON object, or the name of the query parameter.
	Field string
	// Form says how the value is written.
	Form Form
	// Clears says that an empty value clears the field. Otherwise it is refused.
	Clears bool
	// IDsOf names the kind of objects whose IDs the flag takes, for completion.
	IDsOf string
	// Values returns the values that the flag can have, for completion.
	Values func() []string
}

// RegisterOptions adds a flag with its completion to cmd for each option.
func RegisterOptions(o *cmdutil.Options, r *cmdutil.Remote, cmd *cobra.Command, options []Option) {
	f := cmd.Flags()
	for _, x := range options {
		switch x.Form { //nolint:exhaustive // the others are text
		case FormTexts:
			f.StringSlice(x.Flag, nil, x.Help)
		case FormPairs:
			f.StringArray(x.Flag, nil, x.Help)
		case FormNumber:
			f.Int(x.Flag, 0, x.Help)
		case FormBool:
			f.Bool(x.Flag, false, x.Help)
		default:
			f.String(x.Flag, "", x.Help)
		}
		if x.Clears {
			cmdutil.AllowEmpty(f, x.Flag)
		}
		complete := cobra.NoFileCompletions
		switch {
		case x.IDsOf != "":
			complete = CompleteIDs(o, r, x.IDsOf)
		case x.Values != nil:
			complete = cobra.FixedCompletions(x.Values(), cobra.ShellCompDirectiveNoFileComp)
		}
		_ = cmd.RegisterFlagCompletionFunc(x.Flag, complete) // the flag exists
	}
}

// value is what somebody gave; nil: nothing.
func (x Option) value(f *pflag.FlagSet) (any, error) {
	if !f.Changed(x.Flag) {
		return nil, nil //nolint:nilnil // as documented
	}
	switch x.Form { //nolint:exhaustive // the others are text
	case FormTexts:
		return f.GetStringSlice(x.Flag)
	case FormPairs:
		return x.pairs(f)
	case FormNumber:
		return f.GetInt(x.Flag)
	case FormBool:
		return f.GetBool(x.Flag)
	}
	text, err := f.GetString(x.Flag)
	if err != nil {
		return nil, err
	}
	if x.Form == FormRetention {
		return readRetention(text)
	}
	if x.Form == FormTime || x.Form == FormPast {
		t, err := ParseTime(text, time.Now(), x.Form == FormPast)
		if err != nil {
			return nil, cmdutil.Usagef("--%s %w", x.Flag, err)
		}
		return t.UTC().Format(time.RFC3339Nano), nil
	}
	return text, nil
}

// pairs is the object of a flag of FormPairs. An empty value is null.
func (x Option) pairs(f *pflag.FlagSet) (map[string]any, error) {
	list, err := f.GetStringArray(x.Flag)
	object := map[string]any{}
	for _, pair := range list {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, cmdutil.Usagef("--%s must be NAME=VALUE", x.Flag)
		}
		if before, ok := object[name].(string); ok && before != value {
			return nil, cmdutil.Usagef("--%s has two values for %s: keep one", x.Flag, name)
		}
		object[name] = value
		if value == "" {
			object[name] = nil
		}
	}
	return object, err
}

// ParseTime parses a time, or a duration that counts from now: backwards if past is set.
func ParseTime(text string, now time.Time, past bool) (time.Time, error) {
	if d, err := config.ParseDuration(text); err == nil {
		if past && d < 0 {
			return now, fmt.Errorf("counts back from now, so %s would be in the future: omit the minus sign", text)
		}
		if past {
			d = -d
		}
		return now.Add(d), nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return t, fmt.Errorf("must be a time such as 2026-12-31T00:00:00Z or a duration such as 2h or 3d, got %q", text)
	}
	return t, nil
}

// members are the objects of the options that were given.
func members(f *pflag.FlagSet, options []Option, into map[string]any) error {
	for _, x := range options {
		v, err := x.value(f)
		if err != nil {
			return err
		}
		if v != nil {
			configfile.SetField(into, x.Field, v)
		}
	}
	return nil
}

// parameters are the options that were given, for the query of a list.
func parameters(f *pflag.FlagSet, options []Option) (url.Values, error) {
	q := url.Values{}
	for _, x := range options {
		v, err := x.value(f)
		if err != nil {
			return nil, err
		}
		switch v := v.(type) {
		case nil:
		case []string:
			q[x.Field] = v
		default:
			q.Set(x.Field, fmt.Sprint(v))
		}
	}
	return q, nil
}

// readRetention returns the seconds of a payload retention, or JSON's null for none.
func readRetention(text string) (any, error) {
	switch text {
	case "default":
		return json.RawMessage("null"), nil
	case "until-delivered":
		return 0, nil
	}
	d, err := config.ParseDuration(text)
	if err != nil || d < 0 || d%time.Second != 0 {
		return nil, cmdutil.Usagef("--payload-retention must be whole seconds such as 90s, 24h or 7d, until-delivered or default, got %q", text)
	}
	return int64(d / time.Second), nil
}

// DecodeOptions returns a T, a type of the client, with the fields whose flags were given.
func DecodeOptions[T any](cmd *cobra.Command, options []Option) (out T, err error) {
	given := map[string]any{}
	if err := members(cmd.Flags(), options, given); err != nil {
		return out, err
	}
	b, err := json.Marshal(given)
	if err != nil {
		return out, err
	}
	return out, json.Unmarshal(b, &out)
}
