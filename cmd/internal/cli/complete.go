package cli

import (
	"context"
	"encoding/json"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// completionTime is how long a completion waits for the node.
	completionTime = 2 * time.Second
	// maxCompletions is how many ids are offered.
	maxCompletions = 100
)

// completeShared completes the flags that all commands have from remote.
func completeShared(o *Options, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		completeShared(o, sub)
	}
	for name, complete := range map[string]cobra.CompletionFunc{
		"context": completeContexts(o),
		"output":  cobra.FixedCompletions([]string{outputTable, outputJSON, outputYAML}, cobra.ShellCompDirectiveNoFileComp),
		"url":     cobra.NoFileCompletions,
	} {
		if cmd.Flags().Lookup(name) != nil || cmd.PersistentFlags().Lookup(name) != nil {
			_ = cmd.RegisterFlagCompletionFunc(name, complete) // the flag exists
		}
	}
}

// completeNodes offers the members of the cluster, and is as silent as completeIDs.
func completeNodes(o *Options, r *remote) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
		defer cancel()
		var ids []string
		if c, err := r.client(o); err == nil && len(args) == 0 {
			nodes, _ := c.Nodes(ctx) // as above
			for _, n := range nodes {
				ids = append(ids, n.NodeID)
			}
		}
		return ids, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeChannels offers the cluster's channels, or the built-in ones if no node answers.
func completeChannels(o *Options, r *remote) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) (names []string, _ cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
		defer cancel()
		var all *model.Catalogue
		if c, err := r.client(o); err == nil {
			all, _ = c.Catalogue().Load(ctx, client.Read{}) // nil has the built-in ones
		}
		for _, c := range all.Channels() {
			names = append(names, c.Name)
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeIDs offers the ids that the node has. Without an answer there are none: a
// message would end up in the command line.
func completeIDs(o *Options, r *remote, k *kind) cobra.CompletionFunc {
	if k.name == "channel" {
		return completeChannels(o, r)
	}
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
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
		if len(k.filters) > 0 && k.filters[0].flag == "search" && begun != "" {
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
