package cmdutil

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// maxTypos is how many letters of a name may be wrong for it to be suggested.
const maxTypos = 2

// Suggest returns "; did you mean …?" with the names that are closest to typed, or "". It borrows
// cobra's comparison, which works only on commands.
func Suggest(typed string, names []string) string {
	all := &cobra.Command{}
	for _, name := range names {
		if strings.EqualFold(name, typed) {
			return "; did you mean " + name + "?"
		}
		all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	for typos := range maxTypos + 1 {
		all.SuggestionsMinimumDistance = typos
		if near := slices.Compact(slices.Sorted(slices.Values(all.SuggestionsFor(typed)))); len(near) > 0 {
			return "; did you mean " + strings.Join(near[:min(len(near), maxNamed)], " or ") + "?"
		}
	}
	return ""
}

// unknownNameWarnings returns a warning for each filter flag that names an object, channel or event type
// that does not exist. That is no error, because the events of a deleted profile can still be asked for.
func (q *hintQuery) unknownNameWarnings(ctx context.Context) (warnings []string) {
	for _, kind := range objectKinds {
		id := q.filters[kind]
		if id == "" {
			continue
		}
		switch code := model.CodeOf(q.lookUp(ctx, kind, id)); {
		case code == model.CodeNotFound, code == model.CodeInvalid:
			warnings = append(warnings, fmt.Sprintf("there is no %s %q in this account: check the spelling", kind, id))
		case code == model.CodeForbidden && q.Empty:
			warnings = append(warnings, fmt.Sprintf("this key cannot check whether the %s %q exists", kind, id))
		}
	}
	if text := q.unknownTypeWarning(ctx); text != "" {
		warnings = append(warnings, text)
	}
	return warnings
}

// objectKinds are the flags that name an object of an account.
var objectKinds = []string{"profile", "subscription", "security", "certificate"}

func (q *hintQuery) lookUp(ctx context.Context, kind, id string) (err error) {
	c := q.Client
	if q.Account != "" {
		c = c.AsAccount(q.Account)
	}
	switch kind {
	case "profile":
		_, err = c.Profile(ctx, id, client.Read{})
	case "security":
		_, err = c.Security(ctx, id, client.Read{})
	case "certificate":
		_, err = c.CertificateStatus(ctx, id, client.Read{})
	default:
		for s, err := range client.All(ctx, func(ctx context.Context, r client.Read) (client.Page[client.ChannelSubscription], error) {
			return c.AllSubscriptions(ctx, client.Filter{Search: id}, r)
		}) {
			if err != nil || s.SubscriptionID == id {
				return err
			}
		}
		return model.Errorf(model.CodeNotFound, "there is no such subscription")
	}
	return err
}

// unknownTypeWarning returns a warning if the result is empty and --channel or --event is not in the
// catalogue. Not every API route checks these names itself.
func (q *hintQuery) unknownTypeWarning(ctx context.Context) string {
	channel, name := q.filters["channel"], q.filters["event"]
	if !q.Empty || channel+name == "" {
		return ""
	}
	all, err := q.Client.Catalogue().Load(ctx, client.Read{})
	if err != nil {
		return ""
	}
	var channels, events []string
	for _, c := range all.Channels() {
		channels = append(channels, c.Name)
		if channel == "" || channel == c.Name {
			events = append(events, c.Events...)
		}
	}
	switch {
	case channel != "" && !slices.Contains(channels, channel):
		return fmt.Sprintf("there is no channel %q%s", channel, Suggest(channel, channels))
	case name != "" && !slices.Contains(events, name):
		return fmt.Sprintf("there is no event type %q in %s%s", name, cmp.Or(channel, "any channel"), Suggest(name, events))
	}
	return ""
}
