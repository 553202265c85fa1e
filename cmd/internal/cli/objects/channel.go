package objects

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

func getChannelCommand(x *objects) *cobra.Command {
	var events []string
	cmd := &cobra.Command{
		Use: "channel [NAME]", Short: "List channels, or the event types of one", Args: x.atMostOne, ValidArgsFunction: completeIDs(x.o, x.r, x.k),
		Example: "  belfry get channel BILLING\n  belfry get channel BILLING --event invoice.paid",
	}
	cmd.Flags().StringSliceVar(&events, "event", nil, "show this event type with its example and schema; can be repeated")
	cmd.RunE = x.opened(func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 1:
			return x.showChannel(cmd.Context(), args[0], events)
		case len(events) > 0:
			return cmdutil.Usagef("--event requires a channel name")
		}
		channels, err := x.client.Catalogue().Channels(cmd.Context(), client.Read{})
		if err != nil {
			return err
		}
		l := x.r.NewList(x.o, "channels", "CHANNEL", "EVENTS", "STATUS", "DESCRIPTION")
		for _, builtIn := range []bool{false, true} { // the platform's own first
			for _, c := range channels {
				if c.BuiltIn == builtIn {
					status := labels(map[string]bool{"built-in": c.BuiltIn, "hidden": c.Hidden, "archived": c.Archived})
					err = errors.Join(err, l.Add(c, c.Name, strconv.Itoa(len(c.Events)), status, firstLine(c.Description)))
				}
			}
		}
		return errors.Join(err, l.End())
	})
	return cmd
}

func (x *objects) showChannel(ctx context.Context, name string, events []string) error {
	c, err := x.client.Catalogue().Channel(ctx, name, client.Read{}, events...)
	if err != nil {
		return err
	}
	for _, e := range events {
		if !slices.ContainsFunc(c.Events, func(t client.EventType) bool { return t.Name == e }) {
			return model.Errorf(model.CodeNotFound, "channel %s has no event type %s", name, e)
		}
	}
	if x.r.Output != cmdutil.OutputTable || len(events) > 0 {
		return x.printObject(c)
	}
	l := x.r.NewList(x.o, "event types", "EVENT", "STATUS", "DESCRIPTION")
	for _, t := range c.Events {
		status := labels(map[string]bool{"built-in": t.BuiltIn, "archived": t.Archived || c.Archived, "batched": t.Batched, "validated": t.Validate})
		err = errors.Join(err, l.Add(t, t.Name, status, firstLine(t.Description)))
	}
	return errors.Join(err, l.End())
}

// isBuiltInChannel reports whether a channel is built in. It asks the node only if the name was free before
// release 0.4, so that the platform may have declared a channel with it.
func (x *objects) isBuiltInChannel(ctx context.Context, name string) bool {
	if !model.AddedAtLevelFour(name, "") {
		return !model.MayBeOwn(name)
	}
	c, err := x.client.Catalogue().Channel(ctx, name, client.Read{})
	return err == nil && c.BuiltIn
}

// labels is a cell with the words that apply.
func labels(words map[string]bool) string {
	var out []string
	for word, applies := range words {
		if applies {
			out = append(out, word)
		}
	}
	slices.Sort(out)
	return firstLine(strings.Join(out, ", "))
}

func firstLine(text string) string {
	if line, _, _ := strings.Cut(text, "\n"); line != "" {
		return line
	}
	return "-"
}

// channelFlags are what create and update say about a channel.
type channelFlags struct {
	*objects
	cmd                                *cobra.Command
	file, openAPI, names               string
	events, remove, archive, unarchive []string
}

func (f *channelFlags) register() {
	s := f.cmd.Flags()
	s.String("description", "", "description for the console and the portal")
	cmdutil.AllowEmpty(s, "description")
	s.StringSliceVar(&f.events, "event", nil, "`NAME` of an event type to add, such as invoice.paid; can be repeated")
	s.StringVar(&f.openAPI, "openapi", "", "OpenAPI `FILE` whose webhooks are added as event types; - for standard input")
	s.StringVar(&f.names, "names", "", "`SOURCE` of the names with --openapi: key (default), operationId, github, or field:NAME for a payload field")
	s.Bool("batched", false, "send the given event types in batches, in a results array")
	s.Bool("validate", false, "reject events of the given types whose payload does not match the schema")
	s.Bool("hidden", false, "hide the channel in the console and the portal; undo with --hidden=false")
	s.StringVar(&f.file, "file", "", objectFileHelp)
	_ = f.cmd.RegisterFlagCompletionFunc("names", cobra.FixedCompletions(configfile.OpenAPINames(), cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}

// optional sets a member if its flag was given.
func optional[T any](cmd *cobra.Command, flag string, get func(string) (T, error), to *model.Opt[T]) {
	if v, err := get(flag); err == nil && cmd.Flags().Changed(flag) {
		*to = model.Some(v)
	}
}

// change reads the file and the flags that do not depend on what is stored.
func (f *channelFlags) change() (name string, u client.ChannelUpdate, imported []client.EventType, err error) {
	object, err := f.read(f.cmd, f.file, true)
	if err != nil {
		return "", u, nil, err
	}
	name, _ = object["name"].(string)
	delete(object, "name")
	if u, err = f.files.ChannelUpdate(f.file, object); err != nil {
		return "", u, nil, cmdutil.UsageError{Err: err}
	}
	s := f.cmd.Flags()
	optional(f.cmd, "description", s.GetString, &u.Description)
	optional(f.cmd, "hidden", s.GetBool, &u.Hidden)
	optional(f.cmd, "archived", s.GetBool, &u.Archived)
	u.Remove = append(u.Remove, f.remove...)
	if f.openAPI == "" {
		if f.names != "" {
			err = cmdutil.Usagef("--names requires --openapi")
		}
		return name, u, nil, err
	}
	b, err := cmdutil.ReadLimited(f.o, f.openAPI, configfile.MaxOpenAPI)
	if err != nil {
		return "", u, nil, cmdutil.Usagef("--openapi: %w", err)
	}
	imported, warnings, err := configfile.OpenAPIEvents(f.openAPI, b, f.names)
	if err != nil {
		return "", u, nil, cmdutil.UsageError{Err: err}
	}
	for _, w := range warnings {
		err = errors.Join(err, f.o.Note("warning: %s", cmdutil.Escape(w)))
	}
	return name, u, imported, err
}

// withEvents adds the event types of the flags to a change of the stored channel.
func (f *channelFlags) withEvents(ctx context.Context, stored model.Channel, u client.ChannelUpdate, imported []client.EventType) (client.ChannelUpdate, error) {
	place := map[string]int{}
	for i, t := range u.Events {
		place[t.Name] = i
	}
	add := func(t client.EventType) {
		if _, has := place[t.Name]; !has {
			place[t.Name], u.Events = len(u.Events), append(u.Events, t)
		}
	}
	for _, t := range imported {
		add(client.Reimported(t, stored))
	}
	given := len(u.Events)
	// A type is replaced as a whole, so one that is only named is sent as it is stored.
	named := slices.Concat(f.events, f.archive, f.unarchive)
	if slices.ContainsFunc(named, stored.Has) {
		c, err := f.client.Catalogue().Channel(ctx, stored.Name, client.Read{})
		if err != nil {
			return u, err
		}
		for _, t := range c.Events {
			if slices.Contains(named, t.Name) && !t.BuiltIn {
				add(t)
			}
		}
	}
	for _, name := range f.events {
		add(client.EventType{EventType: model.EventType{Name: name}})
	}
	for _, name := range slices.Concat(f.archive, f.unarchive) {
		i, ok := place[name]
		if !ok {
			return u, cmdutil.Usagef("channel %s has no declared event type %s", stored.Name, name)
		}
		u.Events[i].Archived = slices.Contains(f.archive, name)
	}
	for _, name := range f.remove {
		if !stored.Has(name) {
			f.o.Warn("channel " + stored.Name + " has no event type " + name + " to remove")
		}
	}
	var batched, validate model.Opt[bool]
	optional(f.cmd, "batched", f.cmd.Flags().GetBool, &batched)
	optional(f.cmd, "validate", f.cmd.Flags().GetBool, &validate)
	if (batched.Set || validate.Set) && given+len(f.events) == 0 {
		return u, cmdutil.Usagef("--batched and --validate require --event, --openapi or --file")
	}
	for i := range u.Events {
		t := &u.Events[i]
		if i >= given && !slices.Contains(f.events, t.Name) {
			continue
		}
		if batched.Set {
			t.Batched = batched.Value
		}
		if validate.Set && (t.Schema != nil || i >= given) { // a document may lack some schemas
			t.Validate = validate.Value
		}
	}
	return u, nil
}

func createChannelCommand(x *objects) *cobra.Command {
	f := channelFlags{objects: x, cmd: &cobra.Command{
		Use: "channel [NAME]", Short: "Create a channel with its event types", Args: x.atMostOne, ValidArgsFunction: cobra.NoFileCompletions,
		Example: "  belfry create channel BILLING --event invoice.paid,invoice.voided\n" +
			"  belfry create channel GITHUB --openapi api.github.com.json --names github",
	}}
	f.register()
	f.cmd.RunE = x.opened(func(cmd *cobra.Command, args []string) error {
		ctx := cmd.Context()
		name, u, imported, err := f.change()
		if len(args) == 1 {
			name = args[0]
		}
		if err != nil {
			return err
		}
		if name == "" {
			return cmdutil.Usagef("a channel name is required, such as BILLING")
		}
		all, err := x.client.Catalogue().Load(ctx, client.Read{})
		if err != nil {
			return err
		}
		if stored, exists := all.Channel(name); stored.Replaceable() && len(stored.Declared.Events) == 0 {
			u.BuiltIn = model.Some(false)
		} else if exists {
			return model.Errorf(model.CodeExists, "channel %s already exists: use \"belfry update channel\" to change it", name)
		}
		if u, err = f.withEvents(ctx, model.Channel{Name: name}, u, imported); err != nil {
			return err
		}
		if err := f.save(ctx, name, u); err != nil {
			return err
		}
		return x.r.PrintMessage(x.o, "channel %s was created with %s", cmdutil.Escape(name), cmdutil.Plural(len(u.Events), "event type"))
	})
	return f.cmd
}

func (f *channelFlags) save(ctx context.Context, name string, u client.ChannelUpdate) error {
	return withoutReferences(f.files, f.client.Catalogue().UpdateInParts(ctx, name, u))
}

func updateChannelCommand(x *objects) *cobra.Command {
	f := channelFlags{objects: x, cmd: &cobra.Command{
		Use: "channel NAME...", Short: "Update a channel, or add, archive or remove its event types", ValidArgsFunction: completeIDs(x.o, x.r, x.k),
		Example: "  belfry update channel BILLING --event invoice.overdue --archive-event invoice.voided\n" +
			"  belfry update channel --built-in --hidden",
	}}
	f.register()
	s := f.cmd.Flags()
	s.StringSliceVar(&f.archive, "archive-event", nil, "`NAME` of an event type to archive; can be repeated")
	s.StringSliceVar(&f.unarchive, "unarchive-event", nil, "`NAME` of an archived event type to restore; can be repeated")
	s.StringSliceVar(&f.remove, "remove-event", nil, "`NAME` of an event type to delete, unless it is in use; can be repeated")
	s.Bool("archived", false, "archive the channel with all its event types; undo with --archived=false")
	builtIn := s.Bool("built-in", false, "update all built-in channels, such as with --hidden")
	f.cmd.RunE = x.opened(func(cmd *cobra.Command, names []string) error {
		ctx := cmd.Context()
		if len(names) == 0 && !*builtIn {
			return cmdutil.Usagef("%q takes at least one channel name, or --built-in", cmd.CommandPath())
		}
		_, change, imported, err := f.change()
		if err != nil {
			return err
		}
		all, err := x.client.Catalogue().Load(ctx, client.Read{})
		if err != nil {
			return err
		}
		for _, c := range all.Channels() {
			if keepsNotices := c.Reserved && change.Hidden.Value; *builtIn && !c.Own && !keepsNotices {
				names = append(names, c.Name)
			}
		}
		atOnce := *builtIn && change.Hidden.Set // also the channels of later releases
		if atOnce {
			if _, err := x.client.Catalogue().HideBuiltIn(ctx, change.Hidden.Value); err != nil {
				return err
			}
		}
		for _, name := range names {
			stored, ok := all.Channel(name)
			if !ok {
				return model.Errorf(model.CodeNotFound, "channel %s not found: use \"belfry create channel\" to create it", name)
			}
			u, err := f.withEvents(ctx, stored, change, imported)
			if err != nil {
				return err
			}
			switch more := u.Description.Set || u.Archived.Set || len(u.Events)+len(u.Remove) > 0; {
			case !more && !u.Hidden.Set:
				return cmdutil.Usagef("nothing to update: set fields with flags or --file")
			case !more && atOnce && !stored.Own && !stored.Reserved:
				continue
			}
			u.BuiltIn = stored.Extension()
			if err := f.save(ctx, name, u); err != nil {
				return err
			}
		}
		if len(names) > 1 {
			return x.r.PrintMessage(x.o, "%d channels were changed", len(names))
		}
		return x.r.PrintMessage(x.o, "channel %s was changed", cmdutil.Escape(names[0]))
	})
	return f.cmd
}
