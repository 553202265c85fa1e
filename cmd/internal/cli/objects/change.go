package objects

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// maxUpdates is how often an update is tried while others change the same object.
const maxUpdates = 5

const objectFileHelp = "`FILE` with the object's API fields in YAML or JSON; - for standard input. Flags take precedence"

// CreateCommand returns the command "belfry create".
func CreateCommand(o *cmdutil.Options) *cobra.Command {
	return kindCommand(o, "create", "Create a profile, subscription, API key or other object",
		"Create an object from flags, a file or both. Secrets come from "+envNewSecret+", a file or a prompt.",
		func(x *objects) *cobra.Command {
			if x.k.members == nil {
				return nil
			}
			var file string
			var secret newSecret
			var files certificateFiles
			arg := strings.ToUpper(cmp.Or(x.k.arg, "id"))
			cmd := &cobra.Command{
				Use: x.k.name + " [" + arg + "]", Short: "Create " + article(x.k),
				Args: x.atMostOne, ValidArgsFunction: cobra.NoFileCompletions,
			}
			RegisterOptions(x.o, x.r, cmd, x.k.members)
			if x.k.uploaded {
				files.register(cmd)
			}
			cmd.Flags().StringVar(&file, "file", "", objectFileHelp)
			if x.k.secret != nil {
				secret.register(cmd, false)
			}
			cmd.RunE = func(cmd *cobra.Command, args []string) error {
				object, err := x.read(cmd, file, false)
				if err != nil {
					return err
				}
				if len(args) == 1 {
					object[cmp.Or(x.k.arg, x.k.id)] = args[0]
				}
				if err := secret.add(cmd.Context(), x.o, x.k, object, object); err != nil {
					return err
				}
				if x.k.uploaded {
					if err := files.add(cmd.Context(), x.o, object); err != nil {
						return err
					}
				}
				return files.refusal(withoutReferences(x.files, x.create(cmd.Context(), object)))
			}
			return cmd
		})
}

func article(k *kind) string {
	words := map[string]string{"account": "an account", "key": "an API key", "security": "authentication settings", "certificate": "a client certificate"}
	return cmp.Or(words[k.name], "a "+k.name)
}

// read makes an object of a file and of flags; stored says that the node has it already.
func (x *objects) read(cmd *cobra.Command, file string, stored bool) (map[string]any, error) {
	x.files = newFileSet(x.o)
	object := map[string]any{}
	if file != "" {
		b, err := cmdutil.ReadLimited(x.o, file, cmdutil.MaxRequestBytes)
		if err != nil {
			return nil, cmdutil.Usagef("--file: %w", err)
		}
		if object, err = x.files.Object(file, b); err != nil {
			return nil, cmdutil.UsageError{Err: err}
		}
		if err := noteReading(x.o, x.files, stored); err != nil {
			return nil, err
		}
	}
	// A key or user is of the account that its file names, unless --account puts it into another.
	if account, ok := object["accountId"]; ok && x.r.Account == "" && strings.Contains(x.k.path, "{account}") {
		if x.r.Account, _ = account.(string); cmdutil.Blank(x.r.Account) {
			return nil, cmdutil.Usagef("--file: accountId is empty: give it a value, or omit it for the API key's own account")
		}
	}
	for _, name := range append([]string{"createdAt", "updatedAt"}, x.k.fixed...) {
		delete(object, name)
	}
	if channel, ok := object["channel"].(string); ok && strings.HasSuffix(x.k.path, "{channel}") {
		x.channel = cmp.Or(x.channel, channel)
		delete(object, "channel")
	}
	return object, members(cmd.Flags(), x.k.members, object)
}

func (x *objects) create(ctx context.Context, object map[string]any) error {
	if strings.HasSuffix(x.k.path, "{channel}") {
		if x.channel == "" {
			return cmdutil.Usagef("--channel is required, such as SMS")
		}
		if object["events"] == nil {
			object["events"] = []string{} // all of the channel
		}
	}
	if err := x.open(); err != nil {
		return err
	}
	path, err := x.list(ctx)
	if err != nil {
		return err
	}
	var raw json.RawMessage
	if err := x.send(ctx, "POST", path, object, &raw); err != nil {
		return err
	}
	if x.r.Output != cmdutil.OutputTable {
		return x.r.Print(x.o, raw, nil)
	}
	answer := map[string]any{}
	if err := json.Unmarshal(raw, &answer); err != nil {
		return err
	}
	done := fmt.Sprintf("%s %s was created", x.k.name, cmdutil.Escape(x.files.Conceal("", fmt.Sprint(answer[x.k.id]))))
	if key, ok := answer["key"].(string); ok {
		// Alone on the output, so that it can go into a file.
		_, err := fmt.Fprintln(x.o.Stdout, key)
		return errors.Join(err, x.o.Note("%s; save it now, it will not be shown again", done))
	}
	return x.r.PrintMessage(x.o, "%s", done)
}

// send makes a change, and says what the node did not understand of it.
func (x *objects) send(ctx context.Context, method, path string, object map[string]any, answer any) error {
	var ignored []string
	if err := x.client.Do(client.KeepIgnored(ctx, &ignored), method, path, object, answer); err != nil {
		return err
	}
	return noteIgnored(x.o, x.files, ignored)
}

func noteIgnored(o *cmdutil.Options, files *configfile.Set, names []string) error {
	if len(names) == 0 {
		return nil
	}
	return o.Note("ignored unknown fields or events: %s", cmdutil.Escape(files.Conceal("", strings.Join(names, ", "))))
}

// UpdateCommand returns the command "belfry update".
func UpdateCommand(o *cmdutil.Options) *cobra.Command {
	return kindCommand(o, "update", "Update an object",
		"Update the fields given by flags or in a file. Other fields are unchanged. In a file, null clears a\n"+
			"field.",
		func(x *objects) *cobra.Command {
			if x.k.members == nil || x.k.once {
				return nil
			}
			var file string
			var secret newSecret
			cmd := &cobra.Command{
				Use: x.k.name + " ID", Short: "Update " + article(x.k), Args: cmdutil.ExactArgs(1, "one ID"), ValidArgsFunction: completeIDs(x.o, x.r, x.k),
			}
			if x.k.name == "security" {
				cmd.Long = cmd.Short + ". For OAUTH, this also discards cached access tokens on all nodes, even if no flag is given."
			}
			RegisterOptions(x.o, x.r, cmd, x.k.members)
			cmd.Flags().StringVar(&file, "file", "", objectFileHelp)
			if x.k.secret != nil {
				secret.register(cmd, true)
			}
			cmd.RunE = func(cmd *cobra.Command, args []string) error {
				change, err := x.read(cmd, file, true)
				if err != nil {
					return err
				}
				delete(change, x.k.id)
				return withoutReferences(x.files, x.update(cmd.Context(), args[0], change, &secret))
			}
			return cmd
		})
}

func (x *objects) update(ctx context.Context, id string, change map[string]any, secret *newSecret) error {
	if len(change) == 0 && !secret.wanted() && x.k.name != "security" { // saving that discards its access tokens
		return cmdutil.Usagef("nothing to update: set fields with flags or --file")
	}
	if err := x.open(); err != nil {
		return err
	}
	path, err := x.one(ctx, id)
	if err != nil {
		return err
	}
	for range maxUpdates {
		// What others change meanwhile is kept: the change is made to their object then.
		if err = x.updateOnce(ctx, path, change, secret); model.CodeOf(err) != model.CodeChanged {
			break
		}
	}
	if err != nil {
		return err
	}
	if enabled, ok := change["enabled"]; ok && x.k.name == "profile" {
		defer noteSwitch(ctx, x.o, x.r, x.client, id, enabled != false)
	}
	return x.r.PrintMessage(x.o, "%s %s was changed", x.k.name, cmdutil.Escape(id))
}

// updateOnce reads an object if the change depends on it, and changes that version.
func (x *objects) updateOnce(ctx context.Context, path string, change map[string]any, secret *newSecret) error {
	if !x.k.replaced && !secret.wanted() && !configfile.NeedsStored(change) {
		return x.send(ctx, "PUT", path, change, nil)
	}
	var tag string
	current := map[string]any{}
	if err := x.client.Do(client.KeepETag(ctx, &tag), "GET", path, nil, &current); err != nil {
		return err
	}
	if secret.wanted() {
		if err := secret.add(ctx, x.o, x.k, change, configfile.MergePatch(current, change)); err != nil {
			return err
		}
	}
	if x.k.replaced {
		change = configfile.MergePatch(current, change)
		delete(change, x.k.id)
		if p, ok := change["profile"].(map[string]any); ok {
			change["profile"] = map[string]any{"profileId": p["profileId"]}
		}
	} else {
		change = configfile.CompletePatch(change, current)
	}
	return x.send(client.IfMatch(ctx, tag), "PUT", path, change, nil)
}

// DeleteCommand returns the command "belfry delete".
func DeleteCommand(o *cmdutil.Options) *cobra.Command {
	return kindCommand(o, "delete", "Delete objects",
		"Delete objects by ID. An object that is still in use is not deleted; the error lists what uses it.",
		func(x *objects) *cobra.Command {
			if x.k.members == nil {
				return nil
			}
			var yes bool
			cmd := &cobra.Command{
				Use: x.k.name + " ID...", Short: "Delete " + x.k.many(), ValidArgsFunction: completeIDs(x.o, x.r, x.k),
				Args: func(cmd *cobra.Command, args []string) error {
					if len(args) == 0 {
						return cmdutil.Usagef("%q takes at least one ID", cmd.CommandPath())
					}
					return nil
				},
			}
			cmd.Flags().BoolVar(&yes, "yes", false, "skip the confirmation prompt")
			cmd.RunE = x.opened(func(cmd *cobra.Command, args []string) error {
				if !yes {
					if err := x.confirm(cmd.Context(), args); err != nil {
						return err
					}
				}
				for _, id := range args {
					path, err := x.one(cmd.Context(), id)
					if err != nil {
						return err
					}
					done := "%s %s was deleted"
					if x.k.name == "channel" && x.isBuiltInChannel(cmd.Context(), id) {
						done = "%s %s is built in, so only your changes to it were deleted"
					}
					if err := x.client.Do(cmd.Context(), "DELETE", path, nil, nil); err != nil {
						return err
					}
					if err := x.r.PrintMessage(x.o, done, x.k.name, cmdutil.Escape(id)); err != nil {
						return err
					}
				}
				return nil
			})
			return cmd
		})
}

// confirm asks before something is deleted.
func (x *objects) confirm(ctx context.Context, ids []string) error {
	if !x.o.Terminal {
		return cmdutil.Usagef("cannot prompt for confirmation without a terminal: use --yes")
	}
	if !x.o.Confirm(ctx, fmt.Sprintf("Delete %s %s at %s?", x.k.name, cmdutil.Escape(strings.Join(ids, ", ")), x.r.NodeURL(x.o))) {
		return errors.New("nothing was deleted")
	}
	return nil
}
