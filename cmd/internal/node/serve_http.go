package node

import (
	"context"
	"fmt"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/belfry/api"
	"example.com/belfry/api/console"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/internal/keyring"
	"example.com/belfry/cmd/internal/node/internal/lifecycle"
	"example.com/belfry/cmd/internal/node/internal/signouts"
	"example.com/belfry/dispatch/query"
	"example.com/belfry/fsm"
)

// adminHeaderTimeout is for the admin address, which only the operator
// reaches.
const adminHeaderTimeout = 5 * time.Second

// eventPlane takes events in here and knows those of all nodes.
type eventPlane struct {
	publisher
	*query.Service
}

// serveHTTP starts the API and, where one is configured, the admin address.
func (n *Node) serveHTTP() error {
	for method, answer := range n.questions.Handlers() {
		n.cluster.Handle(method, answer)
	}
	ready := []api.Check{
		{Name: "cluster", Run: n.cluster.Ready},
		{Name: "config", Run: func(context.Context) error { return n.publisher.Current() }},
		{Name: "master key file", Run: n.keys.Ready},
		{Name: "drained", Run: n.undrained},
		{Name: "first account", Run: n.bootstrapped},
		{Name: "feature level", Run: levelReached(n.levelInForce, n.outboxes)},
	}
	warnings := []api.Check{
		{Name: "disk", Run: func(context.Context) error { return n.disk.state() }},
		{Name: "file descriptors", Run: func(context.Context) error { return n.descriptors.state() }},
	}
	all := n.newFleet(ready, warnings)
	n.cluster.Handle(methodHealth, query.Answer(all.serveHealth))
	n.cluster.Handle(methodDigest, query.Answer(all.serveDigest))
	rotator := keyring.Rotator{
		NodeID: n.cfg.NodeID, Keys: n.keys, Writer: n.writer, CatchUp: n.members.Linearize, Caller: n.cluster.Caller(), Peers: n.members.others, Now: n.cluster.Now,
	}
	n.cluster.Handle(keyring.MethodStatus, query.Answer(rotator.Status))
	of := tenants{fsm.Shared{Store: n.store}, n.index.ConfigIndex}
	proxies := make(forwarded.Proxies, len(n.cfg.TrustedProxy))
	for i, s := range n.cfg.TrustedProxy {
		p, err := netip.ParsePrefix(s)
		if err != nil {
			return fmt.Errorf("--trusted-proxy: %w", err)
		}
		proxies[i] = p
	}
	backups := datadir.Backups{Store: n.store, Outbox: n.outboxes}
	srv, err := api.New(api.Options{
		Sorted: n.store, Activities: tenantActivities{n.questions, of},
		Reader: fsm.Shared{Store: n.store}, Older: n.store, Writer: n.writer, ReplayAudit: n.writer, Opener: n.keys.Sealer(), Cluster: founded{n.members, n.cluster, of.config, n.publisher.Current}, Fleet: all, EventGroups: n.eventGroups(), Backup: backups, EventsBackup: backups,
		Events: tenantEvents{eventPlane{n.publisher, n.questions}, of}, Archive: tenantArchive{n.questions, of}, Watcher: tenantWatcher{n.questions, of}, Destinations: tenantDestinations{n.questions, of},
		Resender: tenantResender{n.questions, of}, SentBodies: tenantBodies{n.questions, of},
		Tester: tester{n.store, n.keys.Sealer(), n.sender}, URLs: n.guard, SignOuts: signouts.In(n.cfg.DataDir),
		Ready: ready, Warnings: warnings, Alive: n.Alive, Gatherer: n.reg, Registerer: n.reg, TokenKey: n.keys.DerivedTokenKey(),
		TokenKeys: func() [][]byte { return n.keys.TokenKeys(n.cluster.Now()) }, MasterKeys: rotator, JoinTokens: n.joinTokens(), Quotas: quotas{n.store, n.writer}, Changes: n.writer, SigningSecrets: signingSecrets{n.writer, n.store, n.keys.Sealer()},
		Puller: n.servePulls(of), EventHealth: tenantHealth{n.questions, n.stats, of},
		Logger: n.log, Version: n.version, Now: n.cluster.Now, Tracer: n.tracer,
		Limits:         api.Limits{EventBytes: int(n.cfg.MaxEventBytes), EventBody: int64(n.cfg.MaxBodyBytes), BatchEvents: n.cfg.MaxBatchEvents, KeyRequests: n.cfg.KeyRequestRate, IdleTimeout: n.cfg.APIIdleTimeout},
		TrustedProxies: proxies, Origins: n.cfg.CORSOrigin, Metrics: api.MetricsAccess(n.cfg.Metrics),
		Finder: finder{n.store, n.questions, of}, AuditPeriods: n.store, Drops: tenantDrops{n.outboxes, n.index, of}, Processors: n.processors, FeatureLevel: n.levelInForce,
		DeletedAccounts: n.store, DeletedAuditAge: n.cfg.DeletedAuditAge,
		PortalLinks: portalLinks{n.writer, n.store}, PortalOrigin: n.cfg.PortalURL,
	})
	if err != nil {
		return err
	}
	n.api = srv
	n.serveAdmin()
	n.run("sign-outs without a quorum", srv.FinishSignOuts)
	n.run("views of accounts without a quorum", srv.FinishViews)
	n.run("figures of the other nodes", n.questions.Follow)
	n.run("memory of deleted objects", func(ctx context.Context) error {
		return n.sweeper.run(ctx, n.resolver.config, n.cluster.StateAge, func(exists existence) {
			n.stats.Retain(exists.ofWebhook)
			n.sender.Retain(exists.of)
			n.keys.Sealer().Forget()
		})
	})
	n.run("reload of changed files", func(ctx context.Context) error { return n.reloader.Watch(ctx, n.log) })
	portal, err := portalOf(n.cfg)
	if err != nil {
		return err
	}
	pages, err := console.New(console.Options{API: srv, Logger: n.log, Version: n.version, TrustedProxies: proxies, Portal: portal})
	if err != nil {
		return err
	}
	shutdown := &lifecycle.ShutdownDelay{Delay: n.cfg.ShutdownDelay, DrainTimeout: n.cfg.DrainTimeout}
	server := srv.HTTPServer(n.apiAddr)
	server.Handler, server.TLSConfig = shutdown.Handler(withConsole(srv, pages)), n.certificates.ServerTLS()
	n.serve("API", server, func() error {
		if server.TLSConfig != nil {
			return server.ServeTLS(n.apiListener, "", "")
		}
		return server.Serve(n.apiListener)
	})
	n.watchdog.Add("the API", func(ctx context.Context) { lifecycle.ProbeAPI(ctx, server.Handler) })
	n.watchdog.Add("the cluster", func(context.Context) { n.cluster.Health() })
	n.watchdog.Add("the dispatcher", func(ctx context.Context) { _, _ = n.dispatcher.Busy(ctx) })
	n.run("watchdog", n.watchdog.Run)
	n.closers.add("readiness", func(ctx context.Context) error {
		srv.SetDraining(true)
		if n.begun.Load() && !n.failed.Load() { // else it is of no use to anybody
			shutdown.Wait(ctx)
		}
		return nil
	})
	return nil
}

// withConsole gives the console its part of the API's address.
func withConsole(srv, pages http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p := r.URL.Path; p == console.Prefix || strings.HasPrefix(p, console.Prefix+"/") || strings.HasPrefix(p, console.PortalPrefix+"/") {
			pages.ServeHTTP(w, r)
			return
		}
		srv.ServeHTTP(w, r)
	})
}

// serveAdmin starts the address of profiles and metrics.
func (n *Node) serveAdmin() {
	if n.adminListener == nil {
		return
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(n.reg, promhttp.HandlerOpts{}))
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: adminHeaderTimeout}
	n.serve("admin", server, func() error { return server.Serve(n.adminListener) })
}
