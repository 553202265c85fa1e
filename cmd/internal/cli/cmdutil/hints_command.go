package cmdutil

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// hintTimeout limits the requests that the hints of one command make.
const hintTimeout = 3 * time.Second

var (
	// noHintOnSuccess lists the commands that need no hint when they succeed, because they have found the
	// objects that they were given.
	noHintOnSuccess = []string{"create", "update", "delete", "renew", "apply", "send", "test", "event"}
	// ownAccountOnly lists the commands that work in an account although they have no --account.
	ownAccountOnly = []string{"listen", "test"}
)

// For returns the lines that explain the result of cmd. notFound says that it has failed because
// something does not exist.
func (q *hintQuery) For(cmd *cobra.Command, notFound bool) (lines []string) {
	words, args := strings.Fields(cmd.CommandPath()), cmd.Flags().Args()
	verb := words[1]
	ownOnly := slices.Contains(ownAccountOnly, verb) && cmd.Flag("account") == nil
	switch {
	case verb == "api", cmd.Flag("account") == nil && !ownOnly && verb != "search":
		return nil
	case !notFound && (slices.Contains(noHintOnSuccess, verb) || verb == "get" && len(args) > 0):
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
		q.missingID = args[0]
	}
	q.Empty = q.Empty || notFound
	ctx, cancel := context.WithTimeout(cmd.Context(), hintTimeout)
	defer cancel()
	if !notFound && !ownOnly {
		for _, text := range q.unknownNameWarnings(ctx) {
			lines = append(lines, "belfry: warning: "+text)
		}
	}
	if text := q.accountHint(ctx, cmd, ownOnly); text != "" {
		lines = append(lines, text)
	}
	return lines
}

// accountHint returns a line that says which account the command has read and how to choose another. It
// returns "" if a flag has chosen the account. ownOnly says that the command has no --account.
func (q *hintQuery) accountHint(ctx context.Context, cmd *cobra.Command, ownOnly bool) string {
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
	if text := q.describeAccounts(ctx); text != "" {
		return text + remedy
	}
	return ""
}
