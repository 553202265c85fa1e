// Package objects implements the commands for configuration: get, create, update and delete for every kind
// of object; export, diff and apply for files; and import, renew, portal, test and api. See DESIGN.md.
package objects

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// objects are those of a kind, as one command works with them.
type objects struct {
	o       *cmdutil.Options
	r       *cmdutil.Remote
	k       *kind
	channel string // of a subscription
	sort    sortFlag
	client  *client.Client
	files   *configfile.Set      // has read --file
	lack    cmdutil.Completeness // of the list that was read
}

// kindCommand makes the command of a verb, with one below it for every kind that has it.
func kindCommand(o *cmdutil.Options, verb, short, long string, sub func(*objects) *cobra.Command) *cobra.Command {
	cmd := cmdutil.Group(&cobra.Command{Use: verb, Short: short, Long: long, Example: exampleOf(verb)})
	for _, k := range kinds() {
		x := &objects{o: o, r: &cmdutil.Remote{}, k: k}
		build, special := k.own[verb]
		if !special {
			build = sub
		}
		if build == nil {
			continue
		}
		c := build(x)
		if c == nil {
			continue
		}
		c.Example = cmp.Or(c.Example, exampleOf(verb+" "+k.name))
		c.Aliases = append([]string{k.plural}, k.aliases...)
		if strings.HasSuffix(k.path, "{channel}") {
			c.Flags().StringVar(&x.channel, "channel", "", "channel of the subscription, such as SMS")
			_ = c.RegisterFlagCompletionFunc("channel", completeChannels(o, x.r)) // the flag exists
		}
		switch {
		case strings.Contains(k.path, "{account}"), strings.HasPrefix(k.path, "/subscriptions/"):
			x.r.RegisterAccount(c.Flags(), model.ScopeAdminAccounts)
		case strings.HasPrefix(k.path, "/events/"):
			x.r.RegisterAccount(c.Flags(), model.ScopeAdminEvents)
		}
		x.r.Register(c.Flags())
		cmdutil.Add(cmd, c)
	}
	return cmd
}

// open connects to the node, as the account that is meant.
func (x *objects) open() (err error) {
	x.client, err = x.r.ClientFor(x.o, x.k.path)
	return err
}

// opened makes the RunE of a command that begins with open.
func (x *objects) opened(run func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := x.open(); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// list is the path of the list.
func (x *objects) list(ctx context.Context) (string, error) {
	path := strings.TrimSuffix(x.k.path, "/{channel}")
	if path != x.k.path && x.channel != "" {
		path += "/" + url.PathEscape(x.channel)
	}
	if !strings.Contains(path, "{account}") {
		return path, nil
	}
	account := x.r.Account
	if account == "" {
		me, err := x.client.Session(ctx)
		if err != nil {
			return "", err
		}
		account = me.AccountID
	}
	return strings.Replace(path, "{account}", url.PathEscape(account), 1), nil
}

// one is the path of an object. The channel of a subscription is looked up, unless it
// was given.
func (x *objects) one(ctx context.Context, id string) (string, error) {
	path, err := x.list(ctx)
	if err != nil || !strings.HasSuffix(x.k.path, "{channel}") || x.channel != "" {
		return path + "/" + url.PathEscape(id), err
	}
	channel, err := x.channelOf(ctx, id)
	return path + "/" + url.PathEscape(channel) + "/" + url.PathEscape(id), err
}

// SubscriptionChannel connects to the node and returns the channel of the subscription with this ID.
func SubscriptionChannel(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, id string) (string, error) {
	x := &objects{o: o, r: r, k: kindByName("subscription")}
	if err := x.open(); err != nil {
		return "", err
	}
	return x.channelOf(ctx, id)
}

// channelOf looks up the channel of a subscription.
func (x *objects) channelOf(ctx context.Context, id string) (string, error) {
	var in []string
	for raw, err := range x.all(ctx, strings.TrimSuffix(x.k.path, "/{channel}"), url.Values{"search": {id}}) {
		if err != nil {
			return "", err
		}
		var s client.ChannelSubscription
		if err := json.Unmarshal(raw, &s); err != nil {
			return "", err
		}
		if s.SubscriptionID == id {
			in = append(in, s.Channel)
		}
	}
	switch len(in) {
	case 0:
		return "", model.Errorf(model.CodeNotFound, "subscription %s not found", id)
	case 1:
		return in[0], nil
	}
	return "", cmdutil.Usagef("the channels %s each have a subscription %s: choose one with --channel", strings.Join(in, ", "), id)
}

// all runs over the whole list, newest first.
func (x *objects) all(ctx context.Context, path string, q url.Values) iter.Seq2[json.RawMessage, error] {
	if x.k.rows != "" {
		return x.parts(ctx, path, q)
	}
	return client.All(ctx, func(ctx context.Context, r client.Read) (client.Page[json.RawMessage], error) {
		r.SortBy, r.Descending = x.sort.by, x.sort.descending
		p, err := x.client.List(ctx, path, q, r)
		if x.channel != "" {
			for i, raw := range p.Results { // the list of a channel does not repeat its name
				p.Results[i] = withChannel(raw, x.channel)
			}
		}
		return p, err
	})
}

func withChannel(raw json.RawMessage, channel string) json.RawMessage {
	name, _ := json.Marshal(channel) // a string
	return json.RawMessage(`{"channel":` + string(name) + "," + strings.TrimPrefix(strings.TrimSpace(string(raw)), "{"))
}

// parts is all for lists of events.
func (x *objects) parts(ctx context.Context, path string, q url.Values) iter.Seq2[json.RawMessage, error] {
	return func(yield func(json.RawMessage, error) bool) {
		for {
			answer := map[string]json.RawMessage{}
			var (
				rows   []json.RawMessage
				cursor string
				page   cmdutil.Completeness
			)
			err := x.client.Do(ctx, "GET", path+"?"+q.Encode(), nil, &answer)
			for member, to := range map[string]any{
				x.k.rows: &rows, "nextCursor": &cursor, "unreachableNodes": &page.Unreachable, "gaps": &page.Gaps, "historyFrom": &page.HistoryFrom,
			} {
				if raw, ok := answer[member]; ok {
					err = errors.Join(err, json.Unmarshal(raw, to))
				}
			}
			if err != nil {
				yield(nil, err)
				return
			}
			x.lack = x.lack.Merge(page)
			for _, row := range rows {
				if !yield(row, nil) {
					return
				}
			}
			if cursor == "" {
				return
			}
			q.Set("cursor", cursor)
		}
	}
}
