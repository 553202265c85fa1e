package objects

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// DiffCommand returns the command "belfry diff".
func DiffCommand(o *cmdutil.Options) *cobra.Command {
	var r cmdutil.Remote
	var f configurationFlags
	cmd := &cobra.Command{
		Use:   "diff",
		Short: "Show what applying configuration files would change",
		Long: "Show what \"belfry apply\" would create, update and delete.\n\n" +
			"Exits with 0 if there are no differences, 1 if there are, and 2 on error.",
		Example: "  belfry diff --file shop.yaml\n" +
			"  belfry diff --file profiles/ --file subscriptions/ --prune",
		Args: cmdutil.NoArgs,
	}
	r.RegisterWithAccount(cmd, model.ScopeAdminAccounts)
	f.register(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		set, err := f.read(o)
		if err != nil {
			return cmdutil.UsageError{Err: err}
		}
		r.OnWarning = newWarningPrinter(o, set)
		c, err := r.AccountClient(o)
		if err != nil {
			return cmdutil.UsageError{Err: err}
		}
		p, err := newPlan(cmd.Context(), c, set, f.prune)
		if err == nil {
			err = printChanges(o, &r, set, p.changes)
		}
		switch {
		case err != nil:
			return cmdutil.UsageError{Err: placed(set, err)}
		case len(p.changes) > 0:
			return cmdutil.ErrDifferent
		}
		return nil
	}
	return cmd
}

// ApplyCommand returns the command "belfry apply".
func ApplyCommand(o *cmdutil.Options) *cobra.Command {
	var r cmdutil.Remote
	var f configurationFlags
	var yes, schema bool
	cmd := &cobra.Command{
		Use:   "apply",
		Short: "Apply configuration files",
		Long: "Create and update authentication settings, certificates, profiles and subscriptions to match the\n" +
			"files. Either all changes are applied or none, unless they are too large for one request. Objects\n" +
			"that are not in the files are kept, unless you pass --prune. Use \"belfry export\" to create a first\n" +
			"file.\n\n" +
			"Files can also have the platform's channels and defaults. Changing them requires the admin:accounts\n" +
			"scope, and --prune never deletes a channel.",
		Example: "  belfry apply --file shop.yaml\n" +
			"  belfry apply --file shop.yaml --prune --yes",
		Args: cmdutil.NoArgs,
	}
	r.RegisterWithAccount(cmd, model.ScopeAdminAccounts)
	f.register(cmd)
	cmd.Flags().BoolVar(&yes, "yes", false, "delete without a confirmation prompt")
	cmd.Flags().BoolVar(&schema, "schema", false, "print the JSON schema of the files, for editors, and exit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if schema {
			b, err := o.ConfigurationSchema()
			if err == nil {
				_, err = o.Stdout.Write(b)
			}
			return err
		}
		set, err := f.read(o)
		if err != nil {
			return cmdutil.UsageError{Err: err}
		}
		r.OnWarning = newWarningPrinter(o, set)
		c, err := r.AccountClient(o)
		if err != nil {
			return err
		}
		return placed(set, applySet(cmd.Context(), o, &r, c, set, f.prune, yes))
	}
	return cmd
}

// newWarningPrinter returns a function that prints each distinct warning of a node once. It conceals the
// values that the files in set give by reference, which may be secrets.
func newWarningPrinter(o *cmdutil.Options, set *configfile.Set) func(string) {
	told := map[string]bool{}
	return func(text string) {
		if !told[text] {
			told[text] = true
			fmt.Fprintln(o.Stderr, "belfry: warning: "+cmdutil.Escape(set.Conceal("", text)))
		}
	}
}

// applySet shows what changes, asks whether to delete, and makes exactly those changes.
func applySet(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, c *client.Client, set *configfile.Set, prune, yes bool) error {
	p, err := newPlan(ctx, c, set, prune)
	if err != nil {
		return err
	}
	changes := p.changes
	if len(changes) == 0 {
		return printChanges(o, r, set, changes)
	}
	deleted := 0
	for _, x := range changes {
		if x.Action == "delete" {
			deleted++
		}
	}
	if deleted > 0 && !yes {
		if err := printChanges(o, &cmdutil.Remote{Output: r.Output}, set, changes); err != nil {
			return err
		}
		what := cmdutil.Plural(deleted, "object")
		if dropped := pendingText(configfile.Profiles, changes...); dropped != "" {
			what += " and " + dropped
		}
		if dead := pendingText(configfile.Subscriptions, changes...); dead != "" {
			what += ", and make dead letters of " + dead
		}
		if !o.Terminal {
			return cmdutil.Usagef("this would delete %s: run the command again with --yes to confirm", what)
		}
		answer, err := o.Ask(ctx, fmt.Sprintf("Delete %s? Type yes: ", what), false)
		if err != nil {
			return err
		}
		if strings.TrimSpace(answer) != "yes" {
			return cmdutil.ErrNotConfirmed
		}
	}
	if p.splitsObjects() {
		fmt.Fprintln(o.Stderr, "belfry: note: the files are too large for one change and are applied in parts: if a part fails, the earlier ones stay, and running the command again continues")
	}
	if changes, err = p.apply(ctx); err != nil {
		return err
	}
	defer noteSwitches(ctx, o, r, c, changes)
	if deleted > 0 && !yes {
		return nil // shown before
	}
	return printChanges(o, r, set, changes)
}

// printChanges shows changes with a sign for each, as diff does.
func printChanges(o *cmdutil.Options, r *cmdutil.Remote, set *configfile.Set, changes []client.ConfigurationChange) error {
	set.ConcealChanges(changes)
	if changes == nil {
		changes = []client.ConfigurationChange{}
	}
	return r.Print(o, map[string]any{"changes": changes}, func(w *tabwriter.Writer) {
		writeChanges(w, changes)
		numbers := map[string]int{}
		for _, c := range changes {
			numbers[c.Action]++
		}
		if len(changes) == 0 {
			fmt.Fprintln(w, "no differences")
			return
		}
		fmt.Fprintf(w, "%d to create, %d to update, %d to delete", numbers["create"], numbers["update"], numbers["delete"])
		if dropped := pendingText(configfile.Profiles, changes...); dropped != "" {
			fmt.Fprintf(w, ", %s to drop", dropped)
		}
		if dead := pendingText(configfile.Subscriptions, changes...); dead != "" {
			fmt.Fprintf(w, ", %s to keep as dead letters", dead)
		}
		fmt.Fprintln(w)
	})
}

// pendingText counts the pending deliveries that the deletions of one kind stop; empty: there are none.
func pendingText(kind string, changes ...client.ConfigurationChange) string {
	n, more := 0, false
	for _, c := range changes {
		if c.Kind == kind {
			n, more = n+c.DroppedDeliveries, more || c.DroppedMore
		}
	}
	switch {
	case more:
		return fmt.Sprint(n, " or more pending deliveries")
	case n == 0:
		return ""
	case n == 1:
		return "1 pending delivery"
	}
	return fmt.Sprint(n, " pending deliveries")
}

// shownValue is a value of JSON for people; none is a default.
func shownValue(v json.RawMessage) string {
	if v == nil {
		return "(none)"
	}
	var value any
	var b strings.Builder
	dec, enc := json.NewDecoder(bytes.NewReader(v)), json.NewEncoder(&b)
	dec.UseNumber()
	enc.SetEscapeHTML(false) // a filter is full of < and &
	if dec.Decode(&value) != nil || enc.Encode(value) != nil {
		return cmdutil.Escape(string(v))
	}
	return cmdutil.Escape(strings.TrimSpace(b.String()))
}

// placed gives the fields of an error their places in the files.
func placed(set *configfile.Set, err error) error {
	e, ok := errors.AsType[*model.Error](err)
	switch {
	case ok && e.Code == model.CodeTooLarge:
		return fmt.Errorf("%w; without --prune, large files are applied in parts", err)
	case !ok || len(e.Violations()) == 0:
		return withoutReferences(set, err)
	}
	lines := make([]string, 0, len(e.Fields))
	for _, v := range e.Violations() {
		lines = append(lines, set.Explain(v.Field, v.Message))
	}
	return errors.New(strings.Join(lines, "\n"))
}

// configurationFlags are those of the commands that read configuration files.
type configurationFlags struct {
	files []string
	prune bool
}

func (f *configurationFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&f.files, "file", "f", nil, "YAML `FILE` or directory; - for standard input; can be repeated")
	cmd.Flags().BoolVar(&f.prune, "prune", false, "delete objects that are not in the files, for each kind that the files list")
}

func (f *configurationFlags) read(o *cmdutil.Options) (*configfile.Set, error) {
	if len(f.files) == 0 {
		return nil, errors.New("--file is required; use \"belfry export\" to create one")
	}
	found := fileFinder{whole: f.prune}
	for _, path := range f.files {
		if err := found.add(path); err != nil {
			return nil, err
		}
	}
	set := newFileSet(o)
	for _, file := range found.files {
		b, err := cmdutil.ReadLimited(o, file, maxConfigurationFile)
		if err != nil {
			return nil, err
		}
		if err := set.Add(file, b); err != nil {
			return nil, err
		}
	}
	return set, noteReading(o, set, true)
}
