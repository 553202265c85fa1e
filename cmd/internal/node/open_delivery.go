package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/cmd/internal/node/identity"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/keyring"
	"example.com/belfry/fsm/model"
)

const (
	// handOverTimeout bounds moving partitions and leadership away at the stop.
	handOverTimeout = 3 * time.Second
	// inFlightShare of the drain timeout is for requests in flight; the rest is
	// for settling, handing over and closing.
	inFlightShare = 3
)

// openDelivery starts what takes events in and what delivers them.
func (n *Node) openDelivery() (err error) {
	allow, err := n.cfg.AllowedNetworks()
	if err != nil {
		return err
	}
	var own []netip.AddrPort
	for _, a := range []string{n.apiAddr, n.cluster.PeerAddr(), n.adminAddr} {
		if p, err := netip.ParseAddrPort(a); err == nil {
			own = append(own, p)
		}
	}
	names := webhook.NewOwnAddresses(n.members.advertised, n.log)
	if n.guard, err = webhook.NewGuard(webhook.GuardOptions{AllowPrivate: n.cfg.Dev, Allow: allow, Ports: n.cfg.EgressPorts, Deny: own, Own: names.List, OwnName: names.HasName, RequireHTTPS: n.cfg.RequireHTTPS}); err != nil {
		return err
	}
	n.run("names of the nodes", names.Run)
	renewals := destination.NewRenewals(destination.RenewalsOptions{
		NodeID: n.cfg.NodeID, Partitions: n.ownership.Holders, Config: n.store, Writer: n.writer, Sealer: n.keys.Sealer(), CatchUp: n.members.Linearize, Caller: n.cluster.Caller(),
	})
	updater := destination.Updater{Writer: n.writer, Logger: n.log}
	seen := job.Checksum(n.cfg.WebhookCA)
	roots, err := trustedCAs(n.cfg.WebhookCA)
	if err != nil {
		return fmt.Errorf("--webhook-ca: %w", err)
	}
	proxySeen := job.Checksum(proxyFiles(n.cfg)...)
	proxy, err := readProxy(n.cfg)
	if err != nil {
		return err
	}
	proxy.AskPeers = n.members.askToMakeWay
	if n.sender, err = webhook.NewSender(webhook.SenderOptions{
		RootCAs: roots, Proxy: proxy, DialContext: n.machine.dial, MaxConnections: n.sizes.Connections, MaxSessions: n.sizes.Sessions,
		Guard: n.guard, Drill: n.identity.Drill, HMACHeader: n.cfg.HMACHeader, HMACEncoding: n.cfg.HMACEncoding, UserAgent: "belfry/" + n.version,
		Renewals: renewals, Now: signingTime(n.cluster), Registerer: n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	if n.cfg.WebhookCA != "" {
		n.reloader.AddSince(seen, "webhook authorities", func(context.Context) error {
			roots, err := trustedCAs(n.cfg.WebhookCA)
			if err == nil {
				n.sender.UseAuthorities(roots)
			}
			return err
		}, n.cfg.WebhookCA)
	}
	n.closers.add("webhook connections", func(context.Context) error { return n.sender.Close() })
	if files := proxyFiles(n.cfg); len(files) > 0 {
		n.reloader.AddSince(proxySeen, "egress proxy", func(context.Context) error {
			next, err := readProxy(n.cfg)
			if err == nil {
				n.sender.UseProxyAccess(next.Credentials, next.RootCAs)
			}
			return err
		}, files...)
	}
	if proxy.URL != "" && !n.identity.Drill() {
		n.log.Info("webhooks are sent through the egress proxy", "proxy", proxy.URL, "exceptions", n.cfg.EgressProxyExcept, "resolves", proxy.Resolves)
		n.run("egress proxy", n.identity.UnlessDrill(n.sender.WatchProxy))
		n.cluster.Handle(methodMakeWay, makeWay(n.sender))
	}
	n.cluster.Handle(destination.MethodToken, renewals.Handler(n.sender))

	if n.dispatcher, err = dispatch.NewDispatcher(dispatch.DispatcherOptions{
		NodeID: n.cfg.NodeID, Now: n.cluster.Now, Groups: n.outboxes, Attempts: n.attempts, Sender: n.sender, Resolver: n.resolver,
		Subscriptions: n.index, Lease: n.drainer.Guard(keyring.Lease{Next: identity.Lease{Next: n.cluster, Cluster: n.identity}, Keys: n.keys}), Ownership: n.ownership, OnWebhookGone: updater.DisableGone,
		Figures: n.stats, Tail: n.tail, Tracer: n.tracer, Processors: n.processors, Catalogue: n.store.Catalogue, NoticeSample: n.platform.Sample,
		OnAbandoned: updater.DisableAbandoned, CheckProxy: n.sender.CheckProxy, PlainHTTP: n.plainHTTP.Has,
		MaxInFlight: n.sizes.Slots, MaxInFlightBytes: n.sizes.BodyBytes, MaxIdleBytes: n.sizes.IdleBytes,
		DrainTimeout: n.cfg.DrainTimeout / inFlightShare,
		Registerer:   n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	n.waker.Attach(n.dispatcher)
	n.run("names in http URLs", func(ctx context.Context) error {
		return n.plainHTTP.Run(ctx, n.sender.AllowsPlain, func() { n.dispatcher.Committed(model.ChangeSet{}) })
	})
	limits := publish.Admission{AccountRate: n.cfg.AccountEventRate, MaxAccountBacklog: n.cfg.MaxAccountBacklog, MaxBacklog: n.cfg.MaxBacklog, DeadLetters: n.deadLimit(), Disk: n.disk.Admit}
	n.openQueries(limits)
	if n.publisher, err = publish.New(publish.Options{
		NodeID: n.cfg.NodeID, Now: n.cluster.Now, Index: n.index, Groups: n.outboxes, IdempotencyWindow: n.cfg.IdempotencyWindow,
		Staleness: n.cluster.Staleness, Refresh: refreshOnce(n.cluster), Tail: n.tail, History: n.attempts, Figures: n.stats, First: n.questions.Event, Unmatched: n.keepUnmatched,
		Censors: n.attempts.Censors, Profile: n.resolver.Profile, StopKeeping: n.writer.StopKeeping, Processors: n.processors, Admission: limits, Registerer: n.reg, Logger: n.log,
	}); err != nil {
		return err
	}
	n.closers.add("last statistics", func(ctx context.Context) error { n.questions.LeaveFigures(ctx); return nil })
	n.run("publisher", n.publisher.Run)
	n.run("last records of the previous process", n.recoverHistory)
	n.platform.Connect(n.publisher, n.questions.Event)
	n.closers.add("partitions and leadership", n.handOver)
	n.run("dispatcher", n.dispatcher.Run)
	return nil
}

// deadLimit is the limit on the dead letters of all accounts.
func (n *Node) deadLimit() outbox.Load {
	return outbox.Load{Count: int64(n.cfg.MaxDeadLetters), Bytes: int64(n.cfg.DeadLetterBytes)}
}

// signingTime returns the clock for webhook signatures, which receivers compare with their own clocks. That is the
// machine's clock unless two other nodes can outvote it, because a jump that the cluster still ignores may have
// been a correction.
func signingTime(c *cluster.Node) func() time.Time {
	return func() time.Time {
		if ahead, _ := c.ClockAhead(); ahead.Abs() > cluster.MaxClockSkew && len(c.Members()) > 2 {
			return c.Now()
		}
		return time.Now()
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
	for err == nil && n.ownership.Owned(n.cfg.NodeID) > 0 {
		select {
		case <-n.ownership.Changed():
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	if err = errors.Join(err, n.cluster.HandOver(ctx)); err != nil {
		n.log.Warn("cannot hand over all partitions and leadership in time; the other nodes take over when this node's lease expires", "error", err)
	}
	return nil
}

// keepUnmatched stores an event that has no deliveries, unless the node keeps none.
func (n *Node) keepUnmatched(e *event.Event) {
	if n.cfg.UnmatchedBytes == 0 {
		n.unmatched.Discard(e)
		return
	}
	n.unmatched.Keep(e)
}

// servePulls makes what answers the receivers of pull profiles, and the nodes that pass on
// their confirmations.
func (n *Node) servePulls() api.Puller {
	puller := dispatch.NewPuller(dispatch.PullerOptions{
		Dispatcher: n.dispatcher, Caller: n.cluster.Caller(), OnPoll: n.temporaries.Polled, CatchUp: n.members.catchUpEvents,
	})
	n.handle(puller.Handlers())
	return puller
}

// handle serves the calls of other nodes.
func (n *Node) handle(handlers map[string]peercall.Handler) {
	for method, h := range handlers {
		n.cluster.Handle(method, h)
	}
}
