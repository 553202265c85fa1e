package hint

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// patience is how long the hints of a command may take.
const patience = 3 * time.Second

var (
	// conclusive lists the commands whose success hides nothing: they have found what they were given.
	conclusive = []string{"create", "update", "delete", "renew", "apply", "send", "test", "event"}
	// ownAccountOnly lists the commands that work in an account although they have no --account.
	ownAccountOnly = []string{"listen", "test"}
)

// For returns the lines that explain the result of cmd. notFound says that it has failed because
// something does not exist.
func (q *Query) For(cmd *cobra.Command, notFound bool) (lines []string) {
	words, args := strings.Fields(cmd.CommandPath()), cmd.Flags().Args()
	verb := words[1]
	ownOnly := slices.Contains(ownAccountOnly, verb)
	switch {
	case verb == "api", cmd.Flag("account") == nil && !ownOnly && verb != "search":
		return nil
	case !notFound && (slices.Contains(conclusive, verb) || verb == "get" && len(args) > 0):
		return nil
	}
	q.topic, q.filters = verb, map[string]string{}
	if verb == "get" {
		q.topic = cmd.Name()
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if _, list := f.Value.(pflag.SliceValue); !list {
			q.filters[f.Name] = f.Value.String()
		}
	})
	if notFound && len(args) == 1 {
		q.missing = args[0]
	}
	q.Empty = q.Empty || notFound
	ctx, cancel := context.WithTimeout(cmd.Context(), patience)
	defer cancel()
	if !notFound && !ownOnly {
		for _, text := range q.names(ctx) {
			lines = append(lines, "belfry: warning: "+text)
		}
	}
	if text := q.scope(ctx, cmd, ownOnly); text != "" {
		lines = append(lines, text)
	}
	return lines
}

// scope says which account the command has read and how to choose another, unless a flag has chosen it.
func (q *Query) scope(ctx context.Context, cmd *cobra.Command, ownOnly bool) string {
	remedy := ": use --account ID"
	switch {
	case q.filters["account"] != "", q.filters["all-accounts"] == "true":
		return ""
	case ownOnly:
		remedy = "; for another account, use one of its keys"
	case q.Account != "" && (q.Empty || q.topic == "health"):
		return "this covers only the account " + q.Account + ", which the context selects"
	case q.Account != "", q.topic == "search": // a search covers all accounts that the key sees
		return ""
	case cmd.Flag("all-accounts") != nil && cmd.Parent() == cmd.Root():
		remedy += " or --all-accounts"
	}
	if text := q.accounts(ctx); text != "" {
		return text + remedy
	}
	return ""
}
