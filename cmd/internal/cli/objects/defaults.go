package objects

import (
	"bytes"
	"encoding/json"
	"net/http"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func getDefaultsCommand(x *objects) *cobra.Command {
	return &cobra.Command{Use: "defaults", Short: "Show the defaults of new profiles", Args: cmdutil.NoArgs, RunE: x.opened(func(cmd *cobra.Command, _ []string) error {
		var raw json.RawMessage
		if err := x.client.Do(cmd.Context(), http.MethodGet, x.k.path, nil, &raw); err != nil {
			return err
		}
		if x.r.Output == cmdutil.OutputTable && bytes.Equal(bytes.TrimSpace(raw), []byte("{}")) {
			return x.o.Note("no defaults are set")
		}
		return x.printObject(raw)
	})}
}

func updateDefaultsCommand(x *objects) *cobra.Command {
	cmd := &cobra.Command{
		Use: "defaults", Short: "Update the defaults of new profiles", Args: cmdutil.NoArgs,
		Long:    "Update the defaults of new profiles in all accounts. Existing profiles are unchanged. An empty value\nremoves a default.",
		Example: "  belfry update defaults --signing-scheme stripe --user-agent Acme-Webhooks/1.0 --header-prefix NONE",
	}
	RegisterOptions(x.o, x.r, cmd, x.k.members)
	file := cmd.Flags().String("file", "", objectFileHelp)
	cmd.RunE = x.opened(func(cmd *cobra.Command, _ []string) error {
		change, err := x.read(cmd, *file, true)
		if err != nil {
			return err
		}
		if len(change) == 0 {
			return cmdutil.Usagef("nothing to update: set fields with flags or --file")
		}
		stored, tag := map[string]any{}, ""
		if err := x.client.Do(client.KeepETag(cmd.Context(), &tag), http.MethodGet, x.k.path, nil, &stored); err != nil {
			return err
		}
		if change["headerPrefix"] == "" {
			change["headerPrefix"] = nil
		}
		// The other fields of these objects belong to the scheme or the policy.
		for object, main := range map[string]string{"signing": "signing.scheme", "retry": "retry.policy"} {
			switch now := configfile.FieldAt(change, main); {
			case now == "":
				change[object] = nil
			case now != nil && now != configfile.FieldAt(stored, main):
				delete(stored, object)
			}
		}
		if err := x.send(client.IfMatch(cmd.Context(), tag), http.MethodPut, x.k.path, configfile.MergePatch(stored, change), nil); err != nil {
			return withoutReferences(x.files, err)
		}
		return x.r.PrintMessage(x.o, "the defaults of new profiles were changed")
	})
	return cmd
}
