package cmdutil

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// maxNamed is how many accounts or suggestions a hint names.
const maxNamed = 5

// hintQuery describes what a command has asked a node for, and whether it found anything. Its hints
// tell whether the result hides a mistyped name or the wrong account. They only add to a result, so one
// that a node cannot give is left out.
type hintQuery struct {
	// Client works in the key's own account.
	Client *client.Client
	// Account is the account that was chosen, if any.
	Account string
	// Empty reports whether nothing was found.
	Empty bool

	topic     string            // the name of the command, or of the kind that it lists
	filters   map[string]string // the values of its flags, by name
	missingID string            // the ID that was not found, if any
}

// describeAccounts says which account the command has read, and names other accounts that the user may have
// meant. It returns "" if the key sees no other account.
func (q *hintQuery) describeAccounts(ctx context.Context) string {
	me, err := q.Client.Session(ctx)
	if err != nil || !model.ScopeAdminEvents.Allows(me.Scopes) {
		return ""
	}
	text := "this covers only the account " + me.AccountID
	// A key with admin:events alone cannot count the accounts.
	if all, err := q.Client.Accounts(ctx, client.Read{Size: 1}); err == nil {
		if all.Paging.TotalResults < 2 {
			return ""
		}
		text += fmt.Sprintf(" (1 of %d)", all.Paging.TotalResults)
	}
	intro, accounts := q.relevantAccounts(ctx)
	var others []string
	for _, id := range accounts {
		if id == me.AccountID || id == "" || slices.Contains(others, id) {
			continue
		}
		if len(others) == maxNamed {
			others = append(others, "…")
			break
		}
		others = append(others, id)
	}
	if len(others) > 0 {
		text += "; " + intro + " " + strings.Join(others, ", ")
	}
	return text
}

// relevantAccounts returns the IDs of the accounts that may have what the command looked for, and the
// phrase to print before them.
func (q *hintQuery) relevantAccounts(ctx context.Context) (intro string, accounts []string) {
	id := cmp.Or(q.filters["event-id"], q.filters["search"], q.filters["profile"], q.filters["subscription"], q.missingID)
	switch {
	case id != "" && (q.Empty || q.filters["event-id"] != ""):
		return q.accountsMatching(ctx, id)
	case q.topic == "health":
		return q.accountsWithProblems(ctx)
	case id == "" && slices.Contains([]string{"stats", "usage", "tail", "event", "dead-letter", "dead-letters", "replay"}, q.topic):
		return q.accountsWithTraffic(ctx)
	}
	all, _ := q.Client.Accounts(ctx, client.Read{Size: maxNamed + 2}) // with the own one, and one that shows that there are more
	for _, a := range all.Results {
		accounts = append(accounts, a.AccountID)
	}
	return "others:", accounts
}

func (q *hintQuery) accountsMatching(ctx context.Context, id string) (intro string, accounts []string) {
	found, _ := q.Client.Search(ctx, client.Search{Text: id})
	for _, e := range found.Events {
		accounts = append(accounts, e.AccountID)
	}
	for _, o := range found.Objects {
		if o.ID == id || q.filters["search"] != "" {
			accounts = append(accounts, o.AccountID)
		}
	}
	return fmt.Sprintf("%q was found in", id), accounts
}

func (q *hintQuery) accountsWithProblems(ctx context.Context) (intro string, accounts []string) {
	h, _ := q.Client.EventHealth(ctx, client.HealthFilter{AllAccounts: true})
	for _, x := range h.Webhooks {
		accounts = append(accounts, x.Account)
	}
	for _, x := range h.Refusals {
		accounts = append(accounts, x.Account)
	}
	for _, x := range h.Rejections {
		accounts = append(accounts, x.Account)
	}
	for _, x := range h.Unmatched {
		accounts = append(accounts, x.Account)
	}
	return fmt.Sprintf("all accounts have %d failing, %d degraded and %d pending, with problems in", h.Failing, h.Degraded, h.Pending), accounts
}

func (q *hintQuery) accountsWithTraffic(ctx context.Context) (intro string, accounts []string) {
	st, _ := q.Client.Stats(ctx, 24*time.Hour, client.StatsFilter{AllAccounts: true, Sort: "failing", Size: model.MaxPageSize})
	for _, a := range st.Accounts {
		if t := a.Total; a.Accepted > 0 || t.Backlog+t.DeadLetters > 0 {
			accounts = append(accounts, a.Account)
		}
	}
	t := st.Total
	intro = fmt.Sprintf("all accounts have %d delivered in 24h, %d pending", t.Delivered, t.Backlog)
	if t.DeadLetters > 0 {
		intro += fmt.Sprintf(", %d dead", t.DeadLetters)
	}
	return intro + ", with events in", accounts
}
