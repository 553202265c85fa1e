package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/cmd/internal/node/internal/keyring"
	"example.com/belfry/cmd/internal/node/internal/lifecycle"
	"example.com/belfry/cmd/internal/node/internal/nodetls"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const (
	// handOverTimeout bounds moving partitions and leadership away at the stop.
	handOverTimeout = 3 * time.Second
	// upkeepTimeout bounds a change of the config that the node makes by itself.
	upkeepTimeout = 10 * time.Second
	// inFlightShare of the drain timeout is for requests in flight; the rest is
	// for settling, handing over and closing.
	inFlightShare = 3
)

// system is the actor of what the node does by itself.
var system = model.Actor{Name: model.SystemActor}

// openDelivery starts what takes events in and what delivers them.
func (n *Node) openDelivery() (err error) {
	allow := make([]netip.Prefix, len(n.cfg.EgressAllow))
	for i, s := range n.cfg.EgressAllow {
		if allow[i], err = netip.ParsePrefix(s); err != nil {
			return fmt.Errorf("--egress-allow: %w", err)
		}
	}
	var own []netip.AddrPort
	for _, a := range []string{n.apiAddr, n.cluster.PeerAddr(), n.adminAddr} {
		if p, err := netip.ParseAddrPort(a); err == nil {
			own = append(own, p)
		}
	}
	names := webhook.NewOwnAddresses(n.members.advertised, n.log)
	if n.guard, err = webhook.NewGuard(webhook.GuardOptions{AllowPrivate: n.cfg.Dev, Allow: allow, Ports: n.cfg.EgressPorts, Deny: own, Own: names.List}); err != nil {
		return err
	}
	n.run("names of the nodes", names.Run)
	shared := n.newRenewals()
	seen := lifecycle.Checksum(n.cfg.WebhookCA)
	roots, err := nodetls.WebhookCAs(n.cfg.WebhookCA)
	if err != nil {
		return fmt.Errorf("--webhook-ca: %w", err)
	}
	if n.sender, err = webhook.NewSender(webhook.SenderOptions{
		RootCAs: roots,
		Guard:   n.guard, HMACHeader: n.cfg.HMACHeader, HMACEncoding: n.cfg.HMACEncoding, UserAgent: "belfry/" + n.version,
		OnNewRefreshToken: n.keepRefreshToken, Renewals: shared, Registerer: n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	if n.cfg.WebhookCA != "" {
		n.reloader.AddSince(seen, "webhook authorities", func(context.Context) error {
			roots, err := nodetls.WebhookCAs(n.cfg.WebhookCA)
			if err == nil {
				n.sender.UseAuthorities(roots)
			}
			return err
		}, n.cfg.WebhookCA)
	}
	n.closers.add("webhook connections", func(context.Context) error { return n.sender.Close() })
	n.cluster.Handle(methodToken, query.Answer(shared.serve(n.sender)))

	if n.dispatcher, err = dispatch.NewDispatcher(dispatch.DispatcherOptions{
		NodeID: n.cfg.NodeID, Now: n.cluster.Now, Groups: n.outboxes, Attempts: n.attempts, Sender: n.sender, Resolver: n.resolver,
		Subscriptions: n.index, Lease: gate{keyring.Lease{Next: n.cluster, Keys: n.keys}, n.drainer}, Ownership: n.ownership, OnWebhookGone: n.disableGone,
		OnNotice: n.notices.tell, Figures: n.stats, Tail: n.tail, Tracer: n.tracer, Processors: n.processors,
		MaxInFlight: n.cfg.DeliverySlots, SettleSpacing: dispatch.SettleSpacing, DrainTimeout: n.cfg.DrainTimeout / inFlightShare,
		Registerer: n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	n.waker.attach(n.dispatcher)
	n.questions = query.New(query.Options{
		NodeID: n.cfg.NodeID, Caller: n.cluster.Caller(), Peers: n.members.others,
		Deliveries: n.dispatcher, Attempts: n.attempts, Outbox: n.outboxes,
		Stats: n.stats, Tail: n.tail, Index: n.index, Config: n.store, Profile: n.resolver.Profile, Room: n.roomToResend, EndIncident: n.dispatcher.EndIncident,
		Attempted: n.attempts, Unmatched: n.unmatched, Subscription: n.store.Subscription, ListProfiles: n.store.ListProfiles, Processors: n.processors, Account: n.store.Account,
	})
	close(n.canAsk)
	if n.publisher, err = publish.New(publish.Options{
		NodeID: n.cfg.NodeID, Now: n.cluster.Now, Index: n.index, Groups: n.outboxes, IdempotencyWindow: n.cfg.IdempotencyWindow, Accepted: n.stats.Accepted,
		Staleness: n.cluster.StateAge, Refresh: refreshOnce(n.cluster), Tail: n.tail, Figures: n.stats, OnNotice: n.notices.tell, First: n.questions.Event, Unmatched: n.keepUnmatched,
		Processors: n.processors,
		Admission: publish.Admission{
			AccountRate: n.cfg.AccountEventRate, MaxAccountBacklog: n.cfg.MaxAccountBacklog, MaxBacklog: n.cfg.MaxBacklog,
			Disk: n.disk.room,
		},
		Registerer: n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	n.run("publisher", n.publisher.Run)
	n.run("notices", func(ctx context.Context) error { return n.notices.run(ctx, n.publisher) })
	n.closers.add("partitions and leadership", n.handOver)
	n.run("dispatcher", n.dispatcher.Run)
	return nil
}

// disableGone disables a profile whose webhook answered 410, and tells its account once.
func (n *Node) disableGone(account, profileID string, createdIndex uint64, url string) {
	ctx, cancel := context.WithTimeout(context.Background(), upkeepTimeout)
	defer cancel()
	disabled, err := n.writer.DisableGone(ctx, model.AccountOf(account), profileID, createdIndex, url)
	if disabled {
		n.notices.tell(report.Notice{
			Account: account, Name: event.NoticeDisabled, ProfileID: profileID, ID: "disabled-" + uuid.Must(uuid.NewV7()).String(),
			Fields: map[string]any{"profileId": profileID, "reason": model.ReasonGone},
		})
	}
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		n.log.Warn("cannot disable a profile whose webhook answered 410 Gone, will retry with the next answer",
			"account", account, "profile", profileID, "error", err)
	}
}

// keepRefreshToken stores a refresh token that the authorization server has
// replaced: the old one may not work again, on this node or another. Another
// setting that the profile has by now is left alone. From feature level two on
// renewals do it.
func (n *Node) keepRefreshToken(account, profileID string, authIndex uint64, token model.Secret) {
	ctx, cancel := context.WithTimeout(context.Background(), upkeepTimeout)
	defer cancel()
	p, err := n.store.Profile(account, profileID)
	var s model.Security
	if err == nil {
		s, err = n.store.Security(account, p.SecurityID)
	}
	if err == nil && s.CreatedIndex == authIndex {
		_, err = n.writer.UpdateSecurity(ctx, system, account, p.SecurityID, model.SecurityPatch{
			Clear: map[model.SecretField]model.Opt[model.Secret]{model.FieldRefreshToken: model.Some(token)},
		})
	}
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		n.log.Error("cannot store a new refresh token; after a restart this node uses the old one, which the authorization server may reject",
			"account", account, "profile", profileID, "error", err)
	}
}

// handOver moves partitions and leadership to other nodes, where there are
// any. It comes after the dispatcher has settled what it sent: the epoch of
// the next owner would refuse those settlements, and the deliveries would be
// sent twice. What does not work out in time is left to the leases.
func (n *Node) handOver(ctx context.Context) error {
	if !n.members.hasSuccessor() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	err := n.cluster.Drain(ctx)
	for err == nil && n.ownership.owned(n.cfg.NodeID) > 0 {
		select {
		case <-n.ownership.Changed():
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if err = errors.Join(err, n.cluster.HandOver(ctx)); err != nil {
		n.log.Warn("cannot hand over all partitions and leadership in time; the other nodes take over when this node's lease has expired", "error", err)
	}
	return nil
}
