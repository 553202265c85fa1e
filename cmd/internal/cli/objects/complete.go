package objects

import (
	"context"
	"encoding/json"
	"io"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// maxCompletions is how many ids are offered.
const maxCompletions = 100

// completeChannels offers the cluster's channels, or the built-in ones if no node answers.
func completeChannels(o *cmdutil.Options, r *cmdutil.Remote) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) (names []string, _ cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), cmdutil.CompletionTimeout)
		defer cancel()
		var all *model.Catalogue
		if c, err := r.Client(o); err == nil {
			all, _ = c.Catalogue().Load(ctx, client.Read{}) // nil has the built-in ones
		}
		for _, c := range all.Channels() {
			names = append(names, c.Name)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteIDs offers the IDs of the objects of the kind with this name, such as "profile".
func CompleteIDs(o *cmdutil.Options, r *cmdutil.Remote, kindName string) cobra.CompletionFunc {
	return completeIDs(o, r, kindByName(kindName))
}

// completeIDs offers the ids that the node has. Without an answer there are none: a
// message would end up in the command line.
func completeIDs(o *cmdutil.Options, r *cmdutil.Remote, k *kind) cobra.CompletionFunc {
	if k.name == "channel" {
		return completeChannels(o, r)
	}
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), cmdutil.CompletionTimeout)
		defer cancel()
		quiet := *o
		quiet.Stderr = io.Discard
		x := &objects{o: &quiet, r: r, k: k}
		if x.open() != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		path, err := x.list(ctx)
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		q := url.Values{}
		if len(k.filters) > 0 && k.filters[0].Flag == "search" && begun != "" {
			q.Set("search", begun)
		}
		var ids []string
		seen := 0
		for raw, err := range x.all(ctx, path, q) {
			object := map[string]any{}
			if err != nil || json.Unmarshal(raw, &object) != nil {
				break
			}
			if id, _ := object[k.id].(string); strings.HasPrefix(id, begun) {
				ids = append(ids, id)
			}
			if seen++; len(ids) == maxCompletions || seen == 10*maxCompletions {
				break
			}
		}
		return ids, cobra.ShellCompDirectiveNoFileComp
	}
}
