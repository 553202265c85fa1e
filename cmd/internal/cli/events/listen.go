package events

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

const (
	// listenPage events are forwarded before their signatures are too old, even if each
	// takes forwardTimeout.
	listenPage = 8
	// listenPause is the wait after a failure of the node or of the application.
	listenPause = 2 * time.Second
	// listenFarewell bounds a confirmation and the cleanup, which Ctrl-C does not interrupt.
	listenFarewell = 15 * time.Second
)

// listener is one run of "belfry listen".
type listener struct {
	cmdutil.Remote
	o   *cmdutil.Options
	api *client.Client

	profileID        string
	channels, events []string
	forward          string
	attempts         int

	signing    model.SigningScheme
	secretFile string

	secret model.Secret  // zero: the key may not see it
	scheme scheme.Scheme // that it is for
	// handled are the deliveries of the current page that need not be forwarded again, and
	// refusals how often the application has refused the next one.
	handled  []string
	refusals int
	trouble  string // the last one that was reported
}

// ListenCommand returns the command "belfry listen".
func ListenCommand(o *cmdutil.Options) *cobra.Command {
	l := listener{o: o}
	cmd := &cobra.Command{
		Use:   "listen",
		Short: "Receive events on this machine and forward them to a local webhook",
		Long: "Subscribe to events, then verify, print and forward each one to --forward exactly as a webhook would\n" +
			"receive it. The command polls, so the nodes do not need to reach this machine. Events stay pending\n" +
			"while --forward is unreachable.\n\n" +
			"Ctrl-C deletes the temporary profile and its subscriptions. If the command is killed, the cluster\n" +
			"deletes them after about 5 minutes.\n\n" +
			"Requires the subscriptions:manage and events:read scopes, and signing:reveal to show the signing\n" +
			"secret.",
		Example: "  belfry listen --forward http://localhost:3000/hook\n  belfry listen --channel SMS --event DELIVERY --output json",
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if l.profileID != "" && !cmd.Flags().Changed("attempts") {
				l.attempts = 0 // these events are not copies
			}
			return l.run(cmd.Context(), cmd)
		},
	}
	f := cmd.Flags()
	f.StringVar(&l.forward, "forward", "", "`URL` to post the events to (default: only print them)")
	f.StringSliceVar(&l.channels, "channel", nil, "channel, such as SMS; can be repeated (default: all)")
	f.StringSliceVar(&l.events, "event", nil, "event, such as DELIVERY or invoice.*; can be repeated (default: all)")
	f.StringVar(&l.profileID, "profile", "", "`ID` of an existing pull profile to poll and confirm; its secret and pending events persist between runs")
	f.IntVar(&l.attempts, "attempts", 5, "skip an event after this many non-2xx responses; 0, the default with --profile, never skips")
	registerScheme(cmd, &l.signing, "(default: the platform's)")
	f.StringVar(&l.secretFile, "secret-file", "", "`FILE` with the signing secret that the application has (default: a generated one)")
	l.Register(f)
	return cmd
}

func (l *listener) run(ctx context.Context, cmd *cobra.Command) (err error) {
	switch wrong := model.CheckURL(l.forward, model.MaxURLLength); {
	case l.forward != "" && wrong != "":
		return cmdutil.Usagef("--forward %s", wrong)
	case l.attempts < 0:
		return cmdutil.Usagef("--attempts must not be negative")
	case l.profileID != "" && len(l.channels)+len(l.events) > 0:
		return cmdutil.Usagef("--profile cannot be combined with --channel or --event: the profile's subscriptions select the events")
	case l.profileID != "" && (l.signing != model.SigningScheme{} || l.secretFile != ""):
		return cmdutil.Usagef("--profile cannot be combined with --signing-scheme, --signing-header or --secret-file: the profile has its own")
	}
	if _, err := schemeRow(l.signing); err != nil {
		return err
	}
	if l.secretFile != "" {
		if l.secret, err = cmdutil.ReadSecret(l.o, envSecret, "secret-file", l.secretFile); err != nil {
			return err
		}
	}
	if l.api, err = l.Client(l.o); err != nil {
		return err
	}
	if l.profileID == "" {
		var subscriptions []client.ChannelSubscription
		if subscriptions, err = l.subscribe(ctx); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, l.unsubscribe(ctx, subscriptions)) }()
	}
	if err = l.greet(ctx); err == nil {
		l.o.PrintHints(cmd)
		err = l.listen(ctx)
	}
	if ctx.Err() != nil {
		return nil // ended as asked
	}
	return err
}

// subscribe creates a temporary profile with its subscriptions, all or nothing.
func (l *listener) subscribe(ctx context.Context) ([]client.ChannelSubscription, error) {
	l.profileID = "listen-" + strings.ToLower(rand.Text()[:8])
	all, err := l.api.Catalogue().Load(ctx, client.Read{})
	if err != nil {
		return nil, err
	}
	subscriptions, err := l.wanted(all)
	for i := range subscriptions {
		// Listening takes no events from the real receivers, whatever routing the account gets.
		subscriptions[i].SubscriptionGroupID = l.profileID
	}
	p := client.Profile{ProfileID: l.profileID, Delivery: model.DeliveryPull, Temporary: true}
	if signing := (client.ProfileSigning{Scheme: l.signing.Scheme, Header: l.signing.Header, Secret: l.secret.Reveal()}); signing != (client.ProfileSigning{}) {
		p.Signing = &signing
	}
	if err == nil {
		_, err = l.api.ApplyConfiguration(ctx, client.Configuration{Profiles: []client.Profile{p}, Subscriptions: subscriptions})
	}
	return subscriptions, err
}

// wanted has a subscription for each of the channels that has any of the events.
func (l *listener) wanted(all *model.Catalogue) (subscriptions []client.ChannelSubscription, _ error) {
	for _, name := range l.channels {
		switch c, ok := all.Channel(name); {
		case !ok:
			return nil, cmdutil.Usagef("unknown --channel %q; channel names are uppercase, such as SMS", name)
		case c.Declared.Archived:
			return nil, cmdutil.Usagef("--channel %q is archived", name)
		}
	}
	found := map[string]bool{}
	for _, c := range all.Channels() {
		if c.Declared.Archived || len(l.channels) > 0 && !slices.Contains(l.channels, c.Name) {
			continue
		}
		s := client.Subscription{SubscriptionID: l.profileID, Name: "belfry listen", Events: []client.EventName{}, Profile: client.Profile{ProfileID: l.profileID}}
		for _, name := range l.events {
			if (c.Own || c.Has(name)) && slices.ContainsFunc(c.Events, func(e string) bool { return c.Shares(name, e) && !c.Archived(e) }) {
				s.Events, found[name] = append(s.Events, client.EventName{Event: name}), true
			}
		}
		if len(l.events) == 0 || len(s.Events) > 0 {
			subscriptions = append(subscriptions, client.ChannelSubscription{Channel: c.Name, Subscription: s})
		}
	}
	for _, name := range l.events {
		if !found[name] {
			return nil, cmdutil.Usagef("unknown --event %q for these channels; names are case-sensitive, and \"belfry get channel NAME\" lists them", name)
		}
	}
	return subscriptions, nil
}

func (l *listener) unsubscribe(ctx context.Context, subscriptions []client.ChannelSubscription) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), listenFarewell)
	defer cancel()
	gone := func() bool { return err == nil || model.CodeOf(err) == model.CodeNotFound }
	for i := 0; i < len(subscriptions) && gone(); i++ {
		err = l.api.DeleteSubscription(ctx, subscriptions[i].Channel, l.profileID)
	}
	if gone() {
		err = l.api.DeleteProfile(ctx, l.profileID)
	}
	if gone() {
		return nil
	}
	return fmt.Errorf("cannot delete profile %s (the cluster will delete it in about 5 minutes): %w", l.profileID, err)
}

// greet checks that the profile can be polled, and shows its signing secret.
func (l *listener) greet(ctx context.Context) error {
	if _, err := l.api.Poll(ctx, l.profileID, event.Poll{Limit: 1}); err != nil {
		return err
	}
	supplied := !l.secret.IsZero()
	s, err := l.api.SigningSecret(ctx, l.profileID)
	if model.CodeOf(err) == model.CodeForbidden {
		var p client.Profile
		p, err = l.api.Profile(ctx, l.profileID, client.Read{})
		s.SecretKey = l.secret
		if p.Signing != nil {
			s.Scheme, s.Header = p.Signing.Scheme, p.Signing.Header
		}
		if model.CodeOf(err) == model.CodeForbidden { // it may only poll
			err = nil
		}
	}
	if err != nil {
		return err
	}
	if l.scheme, err = schemeRow(model.SigningScheme{Scheme: s.Scheme, Header: s.Header}); err != nil {
		return fmt.Errorf("this version does not know the signing scheme %q: upgrade it", s.Scheme)
	}
	switch l.secret = s.SecretKey; {
	case l.secret.IsZero() && l.scheme.SignsURL() && l.forward != "":
		return fmt.Errorf("the %s scheme signs the URL, so forwarding needs the secret: use --secret-file, or an API key with the signing:reveal scope", l.scheme.Name)
	case l.secret.IsZero():
		fmt.Fprintln(l.o.Stderr, "Signatures are not verified because the API key lacks the signing:reveal scope.")
	case !supplied:
		fmt.Fprintln(l.o.Stderr, "Signing secret:", cmdutil.Escape(l.secret.Reveal()))
	}
	fmt.Fprintf(l.o.Stderr, "Listening with profile %s. Press Ctrl-C to stop.\n", l.profileID)
	return nil
}

// listen handles page after page, and outlasts restarts of the node and the application.
func (l *listener) listen(ctx context.Context) error {
	for ctx.Err() == nil {
		err := l.nextPage(ctx)
		switch code := model.CodeOf(err); {
		case err == nil, ctx.Err() != nil:
			l.trouble = ""
			continue
		case code == model.CodeNotFound:
			return fmt.Errorf("profile %s was deleted (temporary profiles expire after 5 minutes without a poll): run the command again", l.profileID)
		case errors.Is(err, errRefused): // its line says so
		case code != model.CodeUnavailable && code != model.CodeUnknownOutcome && code != model.CodeLimit:
			return err
		case err.Error() != l.trouble:
			l.trouble = err.Error()
			fmt.Fprintf(l.o.Stderr, "%s; retrying every %s\n", cmdutil.Escape(l.trouble), listenPause)
		}
		job.Sleep(ctx, listenPause) // the next round checks ctx
	}
	return nil
}

// nextPage polls, handles and confirms. After a failure the page is polled again, which
// renews its signatures and keeps the profile alive.
func (l *listener) nextPage(ctx context.Context) error {
	page, err := l.api.Poll(ctx, l.profileID, event.Poll{Limit: listenPage, Wait: event.DefaultPollWait, Signed: true})
	if err != nil || len(page.Events) == 0 {
		return err
	}
	for i := range page.Events {
		if e := &page.Events[i]; !slices.Contains(l.handled, e.DeliveryID) {
			if err := l.handle(ctx, e); err != nil {
				return err
			}
			l.handled, l.refusals = append(l.handled, e.DeliveryID), 0
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), listenFarewell)
	defer cancel()
	if _, err = l.api.Confirm(ctx, l.profileID, page.Cursor); err == nil {
		l.handled = nil
	}
	return err
}
