package node

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/belfry/api"
	"example.com/belfry/api/console"
	"example.com/belfry/api/forwarded"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/destination"
	"example.com/belfry/cmd/internal/node/lifecycle"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch/capacity"
	"example.com/belfry/dispatch/history/room"
	"example.com/belfry/dispatch/intake"
	"example.com/belfry/dispatch/tenant"
	"example.com/belfry/fsm"
)

// adminHeaderTimeout is for the admin address, which only the operator
// reaches.
const adminHeaderTimeout = 5 * time.Second

// finder implements the API's Finder: the store finds objects, and the queries find events.
type finder struct {
	*fsm.Store
	tenant.Queries
}

// openAPI binds the API's address, unless it is already bound, and answers health probes there.
func (n *Node) openAPI(ctx context.Context) error {
	if n.apiServer != nil {
		return nil
	}
	l, err := n.machine.listen(ctx, "--api-addr", n.cfg.APIAddr)
	if err != nil {
		return err
	}
	n.closers.add("API listener", closeListener(l))
	server := api.StartingServer(n.cfg.NodeID, n.cfg.APIIdleTimeout, n.log, n.startup.Reason)
	server.Handler, server.TLSConfig = n.startup.Handler(server.Handler), n.apiTLS.config(n.cfg)
	n.apiServer, n.apiAddr = server, l.Addr().String()
	n.serve("API", server, func() error {
		if server.TLSConfig != nil {
			return server.ServeTLS(l, "", "")
		}
		return server.Serve(l)
	})
	return nil
}

// serveHTTP starts the API and, where one is configured, the admin address.
func (n *Node) serveHTTP() error {
	n.intake = intake.New(intake.Options{Outcomes: n.dispatcher.Outcomes, Registerer: n.reg})
	n.run("intake", n.intake.Run)
	limits := capacity.NewWatch(capacity.WatchOptions{
		Sizes: n.sizes, Dispatcher: n.dispatcher.Pressure, Sender: n.sender.Pressure, Intake: n.intake.Overloaded, Registerer: n.reg, Logger: n.log,
	})
	n.run("limits", limits.Run)
	n.handle(n.erasures.Guard(n.questions.Handlers()))
	ready := []api.Check{
		{Name: "cluster", Run: n.cluster.Ready},
		{Name: "config", Run: func(context.Context) error { return n.publisher.Current() }},
		{Name: "master key file", Run: n.keys.Ready},
		{Name: "drained", Run: n.checkDrained},
		{Name: "first account", Run: n.bootstrapped},
	}
	warnings := []api.Check{
		{Name: "disk", Run: func(context.Context) error { return n.disk.Check() }},
		{Name: "file descriptors", Run: func(context.Context) error { return n.descriptors.Check() }},
		{Name: "limits", Run: limits.Check},
		{Name: "settings", Run: n.compareSettings().Check},
		{Name: "sending", Run: n.identity.Check},
	}
	if n.cfg.EgressProxy != "" {
		warnings = append(warnings, api.Check{Name: "egress proxy", Run: n.sender.CheckProxy})
	}
	if n.archive != nil {
		warnings = append(warnings, api.Check{Name: "history archive", Run: n.archive.Check})
	}
	if n.backups != nil {
		warnings = append(warnings, api.Check{Name: "backups", Run: n.backups.Check})
	}
	all := n.serveFleet(ready, warnings)
	queries := tenant.Queries{Config: fsm.Shared{Store: n.store}, Service: n.questions}
	proxies := make(forwarded.Proxies, len(n.cfg.TrustedProxy))
	for i, s := range n.cfg.TrustedProxy {
		p, err := netip.ParsePrefix(s)
		if err != nil {
			return fmt.Errorf("--trusted-proxy: %w", err)
		}
		proxies[i] = p
	}
	signOn, err := n.openSSO()
	if err != nil {
		return err
	}
	srv, err := api.New(api.Options{
		Reader:         fsm.Shared{Store: n.store},
		Writer:         n.writer,
		Opener:         n.keys.Sealer(),
		Catalogue:      n.store.Catalogue,
		Channels:       fsm.Channels{Writer: n.writer},
		Defaults:       fsm.Defaults{Writer: n.writer},
		SigningSecrets: signingSecrets{n.writer, n.store, n.keys.Sealer()},
		Drops:          tenant.Drops{Config: queries.Config, Outboxes: n.outboxes, Subscriptions: n.index, Processors: n.processors, CatchUp: n.members.catchUpEvents},
		Tester:         destination.Tester{Resolver: n.resolver, Sender: n.sender},
		StoredURLs:     n.sender,
		Processors:     n.processors,

		Events:  tenant.Events{Queries: queries, Publisher: n.publisher, Recorder: n.stats, MatchedAt: n.index.ConfigIndex},
		Archive: queries, Watcher: queries, Destinations: queries, Resender: queries, Room: room.Room{Parts: n.questions.Parts(), DeadLimit: n.deadLimit()},
		URLs: n.guard, Intake: n.intake, Tracer: n.tracer, Erasures: n.erasures, Memory: capacity.Memory(),
		EventHealth: tenant.Health{Queries: queries, Recorder: n.stats},
		Finder:      finder{n.store, queries},
		Puller:      tenant.Puller{Config: queries.Config, Next: n.servePulls()},

		PortalLinks: portalLinks{n.writer, n.store}, PortalOrigin: n.cfg.PortalURL,
		SingleSignOn: signOn, SignOuts: api.SignOutsIn(n.cfg.DataDir), DeletedAuditAge: n.cfg.DeletedAuditAge,
		TokenKeys: func() [][]byte { return n.keys.TokenKeys(n.cluster.Now()) },

		Cluster: currentCluster{Members: n.members, Node: n.cluster, Config: queries.Config, Current: n.publisher.Current},
		Backup:  datadir.Backups{Store: n.store, Outbox: n.outboxes, Now: n.cluster.Now},
		Fleet:   all, EventGroups: n.eventGroups(), JoinTokens: n.joinTokens(), MasterKeys: n.serveMasterKeys(), Drill: n.identity.Drill,

		Ready: ready, Warnings: warnings, Balancer: []api.Check{{Name: "room for events", Run: all.CheckDiskSpace}}, Alive: n.Alive,
		Gatherer: n.reg, Registerer: n.reg, Metrics: api.MetricsAccess(n.cfg.Metrics),
		TrustedProxies: proxies, Origins: n.cfg.CORSOrigin, Logger: n.log, Now: n.cluster.Now, Version: n.version,
		Limits: api.Limits{EventBytes: int(n.cfg.MaxEventBytes), EventBody: int64(n.cfg.MaxBodyBytes), BatchEvents: n.cfg.MaxBatchEvents, KeyRequests: n.cfg.KeyRequestRate},
	})
	if err != nil {
		return err
	}
	n.serveAdmin()
	n.run("sign-outs without a quorum", srv.FinishSignOuts)
	n.run("views of accounts without a quorum", srv.FinishViews)
	n.run("count of refused requests", srv.CountLeftOut)
	n.run("statistics of other nodes", func(ctx context.Context) error {
		<-n.statsFile.Loaded() // or they would send what it holds
		return n.questions.Follow(ctx)
	})
	n.run("memory of deleted objects", func(ctx context.Context) error {
		return n.sweeper.Run(ctx, n.resolver.Config, n.cluster.StateAge, func(live upkeep.Live) {
			n.stats.Retain(live.Webhook)
			n.sender.Retain(live.Object)
			n.keys.Sealer().Forget()
		})
	})
	n.run("reload of changed files", func(ctx context.Context) error { return n.reloader.Watch(ctx, n.log) })
	portal, err := portalOf(n.cfg)
	if err != nil {
		return err
	}
	pages, err := console.New(console.Options{
		API: srv, Now: n.cluster.Now, Logger: n.log, Version: n.version, TrustedProxies: proxies, Portal: portal, Drill: n.identity.Drill,
		SingleSignOn: console.SingleSignOn{Origin: n.cfg.OIDCConsoleURL, Only: n.cfg.OIDCOnly},
	})
	if err != nil {
		return err
	}
	shutdown := &lifecycle.ShutdownDelay{Delay: n.cfg.ShutdownDelay, DrainTimeout: n.cfg.DrainTimeout}
	handler := api.WithHSTS(shutdown.Handler(withConsole(srv, pages)), n.cfg.HSTSMaxAge, proxies)
	n.watchdog.Add("the API", func(ctx context.Context) { lifecycle.ProbeAPI(ctx, handler) })
	n.watchdog.Add("the cluster", func(context.Context) { n.cluster.Health() })
	n.watchdog.Add("the dispatcher", func(ctx context.Context) { _, _ = n.dispatcher.Busy(ctx) })
	n.startup.Finish(handler)
	n.closers.add("API requests", finishRequests(n.apiServer)) // before the parts that they use
	n.run("watchdog", n.watchdog.Run)
	n.closers.add("readiness", func(ctx context.Context) error {
		srv.SetDraining(true)
		if n.begun.Load() && n.failure.Err() == nil { // else it is of no use to anybody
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

// urlCredentials finds those of --egress-proxy in an argument.
var urlCredentials = regexp.MustCompile(`://[^\x00]*@`)

// commandLine is that of pprof, without the credentials in URLs.
func commandLine(args []string) string {
	return urlCredentials.ReplaceAllLiteralString(strings.Join(args, "\x00"), "://[redacted]@")
}

// serveAdmin starts the address of profiles and metrics.
func (n *Node) serveAdmin() {
	if n.adminListener == nil {
		return
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(n.reg, promhttp.HandlerOpts{}))
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, commandLine(os.Args)) //nolint:gosec // plain text
	})
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: adminHeaderTimeout}
	n.serve("admin", server, func() error { return server.Serve(n.adminListener) })
}
