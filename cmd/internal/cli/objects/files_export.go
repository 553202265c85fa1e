package objects

import (
	"context"
	"io/fs"
	"slices"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// ExportCommand returns the command "belfry export".
func ExportCommand(o *cmdutil.Options) *cobra.Command {
	var r cmdutil.Remote
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export the account's configuration as YAML",
		Long: "Print the account's authentication settings, certificates, profiles and subscriptions as YAML, for\n" +
			"use with \"belfry diff\" and \"belfry apply\". Secrets are exported as references, such as {env:\n" +
			"SHOP_SECRET_KEY}. If the variable is not set when you apply the file, the stored secret is kept.\n" +
			"A new object needs the value, so use --signing-secrets to move profiles to another cluster.\n\n" +
			"With the admin:accounts scope and without --account, the platform's channels and defaults are\n" +
			"included.",
		Example: "  belfry export > shop.yaml",
		Args:    cmdutil.NoArgs,
	}
	catalogue := cmd.Flags().Bool("catalogue", false, "include the platform's channels and defaults, or with --catalogue=false omit them")
	values := cmd.Flags().Bool("signing-secrets", false, "print the values of signing secrets, to move them to another cluster; requires security:reveal and is audited")
	r.RegisterWithAccount(cmd, model.ScopeAdminAccounts)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := r.AccountClient(o)
		if err != nil {
			return err
		}
		objects, err := exported(cmd.Context(), c)
		if err != nil {
			return err
		}
		me, err := c.Session(cmd.Context())
		if err != nil {
			return err
		}
		objects.Routing = me.Routing
		if r.Account != "" && r.Account != me.AccountID {
			a, err := c.Account(cmd.Context(), r.Account, client.Read{})
			if err != nil {
				return err
			}
			objects.Routing = a.Routing
		}
		// A customer cannot apply a file whose catalogue has changed since, so theirs has none.
		if !cmd.Flags().Changed("catalogue") && r.Account == "" {
			*catalogue = model.ScopeAdminAccounts.Allows(me.Scopes)
		}
		if err := exportPlatform(cmd.Context(), c, &objects, *catalogue); err != nil {
			return err
		}
		objects = withoutTemporary(objects)
		if err := exportSigning(cmd.Context(), o, c, &objects, *values); err != nil {
			return err
		}
		b, err := objects.YAML()
		if err != nil {
			return err
		}
		if r.Output == cmdutil.OutputJSON {
			set := configfile.Set{Env: func(string) (string, bool) { return "", false }, ReadFile: noFile}
			if err := set.Add("export", b); err != nil {
				return err
			}
			return r.Print(o, set.Body(false), nil)
		}
		_, err = o.Stdout.Write(b)
		return err
	}
	return cmd
}

// withoutTemporary leaves out the objects of a running "belfry listen".
func withoutTemporary(o configfile.Objects) configfile.Objects {
	temporary := map[string]bool{}
	for _, p := range o.Profiles {
		temporary[p.ProfileID] = p.Temporary
	}
	o.Profiles = slices.DeleteFunc(o.Profiles, func(p client.Profile) bool { return p.Temporary })
	o.Subscriptions = slices.DeleteFunc(o.Subscriptions, func(s client.ChannelSubscription) bool { return temporary[s.Profile.ProfileID] })
	return o
}

func noFile(string, string) ([]byte, error) { return nil, fs.ErrNotExist }

func exported(ctx context.Context, c *client.Client) (out configfile.Objects, err error) {
	if out.Security, err = collect(ctx, c.SecuritySettings, client.SecurityFilter{}); err != nil {
		return out, err
	}
	if out.Certificates, err = collect(ctx, c.Certificates, nil); err != nil {
		return out, err
	}
	if out.Profiles, err = collect(ctx, c.Profiles, client.ProfileFilter{}); err != nil {
		return out, err
	}
	out.Subscriptions, err = collect(ctx, c.AllSubscriptions, client.Filter{})
	return out, err
}

// exportPlatform makes the profiles independent of the defaults, and with catalogue adds the
// channels and the defaults.
func exportPlatform(ctx context.Context, c *client.Client, to *configfile.Objects, catalogue bool) error {
	defaults, err := c.Catalogue().Defaults(ctx, client.Read{})
	if err != nil {
		return err
	}
	if defaults != (client.ProfileDefaults{Routing: defaults.Routing, DisableAfterDays: defaults.DisableAfterDays, NeverDisable: defaults.NeverDisable}) {
		// Else a profile that is older than the defaults would take them on another cluster.
		for i, p := range to.Profiles {
			to.Profiles[i] = p.Explicit()
		}
	}
	to.Catalogue, err = c.Catalogue().Load(ctx, client.Read{})
	if err != nil || !catalogue {
		return err
	}
	to.Defaults = defaults
	to.Channels, err = c.Catalogue().Channels(ctx, client.Read{})
	for i := 0; i < len(to.Channels) && err == nil; i++ {
		if len(to.Channels[i].Spec().Events) > 0 { // the list has no examples and schemas
			to.Channels[i], err = c.Catalogue().Channel(ctx, to.Channels[i].Name, client.Read{})
		}
	}
	return err
}

// collect reads all pages of a list.
func collect[T, F any](ctx context.Context, list func(context.Context, F, client.Read) (client.Page[T], error), filter F) (out []T, err error) {
	page := func(ctx context.Context, r client.Read) (client.Page[T], error) { return list(ctx, filter, r) }
	for it, err := range client.All(ctx, page) {
		if err != nil {
			return nil, err
		}
		out = append(out, it)
	}
	return out, nil
}
