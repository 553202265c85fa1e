package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

// contextCheck is how long "context add" waits for the node.
const contextCheck = 5 * time.Second

// ContextCommand returns the command "belfry context".
func ContextCommand(o *Options) *cobra.Command {
	return Group(&cobra.Command{
		Use:   "context",
		Short: "Save cluster URLs and API keys, and switch between them",
		Long: "A context stores a cluster's URL and an API key, and optionally an account and a CA certificate.\n" +
			"Commands use the current context, unless --context or " + envContext + " selects another one.\n\n" +
			"Other flags and BELFRY_* variables override the context. If they specify a different URL, the\n" +
			"context is used only if you select it explicitly.",
		Example: Examples("belfry context add local --url http://127.0.0.1:8600", "belfry context use production"),
	}, addContextCommand(o), useContextCommand(o), listContextsCommand(o), removeContextCommand(o))
}

func addContextCommand(o *Options) *cobra.Command {
	r := &Remote{}
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Save a context and make it the current one",
		Long: "Save a context, replacing any with the same name. With --key-file, the context refers to that file.\n" +
			"Otherwise the API key is read from " + EnvAPIKey + " or a prompt, and saved in a file that only you\n" +
			"can read.",
		Example: "  belfry context add production --url https://belfry.example:8600 --key-file ~/production.key",
		Args:    ExactArgs(1, "one name"),
	}
	f := cmd.Flags()
	f.SortFlags = false
	r.registerNode(f)
	f.StringVar(&r.Account, "account", "", "`ID` of the account to use instead of the API key's own")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name := args[0]
		if msg := model.CheckID(name); msg != "" {
			return Usagef("the context name %s", msg)
		}
		saved, err := loadContexts(o)
		if err != nil {
			return err
		}
		c := savedContext{URL: strings.TrimRight(r.NodeURL(o), "/"), Account: r.Account, KeyFile: r.keyFile, CA: cmp.Or(r.caFile, o.Getenv(EnvCA))}
		for _, file := range []*string{&c.KeyFile, &c.CA} {
			if *file == "" {
				continue
			}
			if *file, err = filepath.Abs(*file); err != nil {
				return err
			}
		}
		key := ""
		if c.KeyFile == "" {
			if key, err = newKey(cmd.Context(), o); err != nil {
				return err
			}
		}
		warning, err := c.check(cmd.Context(), o, key)
		if err != nil {
			return err
		}
		if key != "" {
			c.KeyFile = filepath.Join(o.ConfigDir, name+".key")
			if err := writePrivate(o, name+".key", []byte(key+"\n")); err != nil {
				return err
			}
		}
		saved.Contexts[name], saved.Current = c, name
		if err := saved.save(o); err != nil {
			return err
		}
		if err := r.PrintMessage(o, "context %s was saved and is now in use", name); err != nil || warning == nil {
			return err
		}
		return o.Note("could not verify the API key yet: %s", OneLine(warning.Error()))
	}
	return cmd
}

// newKey is the API key to save with a context.
func newKey(ctx context.Context, o *Options) (string, error) {
	text := o.Getenv(EnvAPIKey)
	if text == "" && o.Terminal {
		var err error
		if text, err = o.Ask(ctx, "API key: ", true); err != nil {
			return "", err
		}
	}
	if text == "" {
		return "", Usagef("set %s or use --key-file", EnvAPIKey)
	}
	key, err := config.Key([]byte(text))
	if err != nil {
		return "", Usagef("the API key %w", err)
	}
	return key, nil
}

// check asks the node whose key it is: that of the file, or key. A node that does not
// answer is only a warning.
func (c *savedContext) check(ctx context.Context, o *Options, key string) (warning, err error) {
	with := *o
	with.Environ = []string{EnvAPIKey + "=" + key, EnvTrustedURL + "=" + o.Getenv(EnvTrustedURL)}
	node, err := (&Remote{URL: c.URL, keyFile: c.KeyFile, caFile: c.CA, alone: true}).Client(&with)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, contextCheck)
	defer cancel()
	me, err := node.Session(ctx)
	if model.CodeOf(err) == model.CodeUnauthorized || errors.Is(err, client.ErrNotBelfry) {
		return nil, err
	}
	if me.AccountID == c.Account { // only keys with admin:events may name an account
		c.Account = ""
	}
	if err == nil && c.Account != "" {
		c.warnIfAccountUnusable(ctx, o, node, me.Scopes)
	}
	return WithCAAdvice(err), nil
}

// warnIfAccountUnusable warns if the context's account does not exist, or if its key may not act in other
// accounts. That is no error, because a script may create the account or grant the scope next.
func (c *savedContext) warnIfAccountUnusable(ctx context.Context, o *Options, node *client.Client, scopes []model.Scope) {
	if !model.ScopeAdminEvents.Allows(scopes) && !model.ScopeAdminCustomers.Allows(scopes) {
		o.Warn("this key works only in its own account: omit --account, or use a key of " + c.Account)
		return
	}
	if _, err := node.Account(ctx, c.Account, client.Read{}); model.CodeOf(err) == model.CodeNotFound {
		o.Warn("there is no account " + c.Account + ": check the spelling of --account")
	}
}

func useContextCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use: "use NAME", Short: "Switch to another context", Args: ExactArgs(1, "one name"), ValidArgsFunction: completeContexts(o),
		Example: "  belfry context use production",
		RunE: func(_ *cobra.Command, args []string) error {
			saved, err := loadContexts(o)
			if err != nil {
				return err
			}
			if _, ok := saved.Contexts[args[0]]; !ok {
				return unknownContext(args[0])
			}
			saved.Current = args[0]
			if err := saved.save(o); err != nil {
				return err
			}
			return (&Remote{}).PrintMessage(o, "context %s is in use", args[0])
		},
	}
}

func removeContextCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove a context and any API key saved with it", Args: ExactArgs(1, "one name"), ValidArgsFunction: completeContexts(o),
		Example: "  belfry context remove staging",
		RunE: func(_ *cobra.Command, args []string) error {
			saved, err := loadContexts(o)
			if err != nil {
				return err
			}
			c, ok := saved.Contexts[args[0]]
			if !ok {
				return unknownContext(args[0])
			}
			delete(saved.Contexts, args[0])
			if saved.Current == args[0] {
				saved.Current = ""
			}
			if err := saved.save(o); err != nil {
				return err
			}
			if c.KeyFile == filepath.Join(o.ConfigDir, args[0]+".key") {
				if err := os.Remove(c.KeyFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
					return err
				}
			}
			return (&Remote{}).PrintMessage(o, "context %s was removed", args[0])
		},
	}
}

func listContextsCommand(o *Options) *cobra.Command {
	r := &Remote{}
	cmd := &cobra.Command{
		Use: "list", Short: "List the contexts", Args: NoArgs,
		Example: "  belfry context list",
	}
	r.registerOutput(cmd.Flags())
	cmd.RunE = func(*cobra.Command, []string) error {
		saved, err := loadContexts(o)
		if err != nil {
			return err
		}
		type row struct {
			Name    string `json:"name"`
			Current bool   `json:"current"`
			savedContext
		}
		l := r.NewList(o, "contexts", "NAME", "CURRENT", "URL", "ACCOUNT", "KEY FILE", "CA")
		for _, name := range slices.Sorted(maps.Keys(saved.Contexts)) {
			c, mark := saved.Contexts[name], ""
			if name == saved.Current {
				mark = "*"
			}
			if err := l.Add(row{name, mark != "", c}, name, mark, c.URL, c.Account, c.KeyFile, c.CA); err != nil {
				return err
			}
		}
		return l.End()
	}
	return cmd
}

func completeContexts(o *Options) cobra.CompletionFunc {
	return func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		saved, err := loadContexts(o)
		if err != nil || len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return slices.Sorted(maps.Keys(saved.Contexts)), cobra.ShellCompDirectiveNoFileComp
	}
}
