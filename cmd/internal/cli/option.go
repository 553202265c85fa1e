package cli

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/cmd/internal/apiobject"
	"example.com/belfry/config"
)

// form is how the value of an option is written.
type form int

const (
	formText form = iota
	formTexts
	formPairs // NAME=VALUE, for the members of an object
	formNumber
	formBool
	formTime // or a duration from now on
	formPast // or a duration until now
	formRetention
)

// option is a flag that stands for a member of an object or a parameter of a list.
type option struct {
	flag, at, help string
	form           form
	ids            string          // kind whose ids it takes
	values         func() []string // that it can have
}

func registerOptions(o *Options, r *remote, cmd *cobra.Command, options []option) {
	f := cmd.Flags()
	for _, x := range options {
		switch x.form { //nolint:exhaustive // the others are text
		case formTexts:
			f.StringSlice(x.flag, nil, x.help)
		case formPairs:
			f.StringArray(x.flag, nil, x.help)
		case formNumber:
			f.Int(x.flag, 0, x.help)
		case formBool:
			f.Bool(x.flag, false, x.help)
		default:
			f.String(x.flag, "", x.help)
		}
		complete := cobra.NoFileCompletions
		switch {
		case x.ids != "":
			complete = completeKind(o, r, x.ids)
		case x.values != nil:
			complete = cobra.FixedCompletions(x.values(), cobra.ShellCompDirectiveNoFileComp)
		}
		_ = cmd.RegisterFlagCompletionFunc(x.flag, complete) // the flag exists
	}
}

// value is what somebody gave; nil: nothing.
func (x option) value(f *pflag.FlagSet) (any, error) {
	if !f.Changed(x.flag) {
		return nil, nil //nolint:nilnil // as documented
	}
	switch x.form { //nolint:exhaustive // the others are text
	case formTexts:
		return f.GetStringSlice(x.flag)
	case formPairs:
		return x.pairs(f)
	case formNumber:
		return f.GetInt(x.flag)
	case formBool:
		return f.GetBool(x.flag)
	}
	text, err := f.GetString(x.flag)
	if err != nil {
		return nil, err
	}
	if x.form == formRetention {
		return readRetention(text)
	}
	if x.form == formTime || x.form == formPast {
		t, err := readTime(text, time.Now(), x.form == formPast)
		if err != nil {
			return nil, usage("--%s %w", x.flag, err)
		}
		return t.UTC().Format(time.RFC3339Nano), nil
	}
	return text, nil
}

// pairs is the object of a flag of formPairs. An empty value is null.
func (x option) pairs(f *pflag.FlagSet) (map[string]any, error) {
	list, err := f.GetStringArray(x.flag)
	object := map[string]any{}
	for _, pair := range list {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, usage("--%s must be NAME=VALUE", x.flag)
		}
		if before, ok := object[name].(string); ok && before != value {
			return nil, usage("--%s has two values for %s: keep one", x.flag, name)
		}
		if object[name] = value; value == "" {
			object[name] = nil
		}
	}
	return object, err
}

// readTime reads a time, or how far away it is from now.
func readTime(text string, now time.Time, past bool) (time.Time, error) {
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
func members(f *pflag.FlagSet, options []option, into map[string]any) error {
	for _, x := range options {
		v, err := x.value(f)
		if err != nil {
			return err
		}
		if v != nil {
			apiobject.Set(into, x.at, v)
		}
	}
	return nil
}

// parameters are the options that were given, for the query of a list.
func parameters(f *pflag.FlagSet, options []option) (url.Values, error) {
	q := url.Values{}
	for _, x := range options {
		v, err := x.value(f)
		if err != nil {
			return nil, err
		}
		switch v := v.(type) {
		case nil:
		case []string:
			q[x.at] = v
		default:
			q.Set(x.at, fmt.Sprint(v))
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
		return nil, usage("--payload-retention must be whole seconds such as 90s, 24h or 7d, until-delivered or default, got %q", text)
	}
	return int64(d / time.Second), nil
}

// givenAs are the members that flags name, in a type of the client.
func givenAs[T any](cmd *cobra.Command, options []option) (out T, err error) {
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
