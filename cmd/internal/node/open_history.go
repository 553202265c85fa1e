package node

import (
	"context"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/capacity"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/history/repair"
	"example.com/belfry/dispatch/observe"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm"
)

// openHistory opens the logs of attempts and of unmatched events, unless they are open.
func (n *Node) openHistory() (err error) {
	if n.attempts != nil {
		return nil
	}
	if n.attempts, err = history.Open(history.Options{
		Path: filepath.Join(n.cfg.DataDir, datadir.AttemptsFile), MaxAge: n.cfg.AttemptLogAge, MaxBytes: int64(n.cfg.AttemptLogBytes), Check: boltfile.Check,
		NodeID: n.cfg.NodeID, Retention: fsm.Shared{Store: n.store}.PayloadRetention, Logger: n.log.Named("attempts"), Reg: n.reg,
		GoneBy: fsm.Shared{Store: n.store}.PayloadsGoneBy, Held: n.outboxes.Held, Now: n.time.Now, Agreed: n.time.Agreed,
	}); err != nil {
		return err
	}
	n.historyClosers.add("history", func(context.Context) error { return n.attempts.Close() })

	// It is opened even if no events are to be kept, so that earlier ones are removed.
	if n.unmatched, err = history.OpenUnmatched(history.Options{
		Path: filepath.Join(n.cfg.DataDir, datadir.UnmatchedFile), MaxBytes: max(1, int64(n.cfg.UnmatchedBytes)), Check: boltfile.Check,
		NodeID: n.cfg.NodeID, Retention: fsm.Shared{Store: n.store}.PayloadRetention, Logger: n.log.Named("unmatched"), Reg: n.reg,
		GoneBy: fsm.Shared{Store: n.store}.PayloadsGoneBy, Now: n.time.Now, Agreed: n.time.Agreed,
	}); err != nil {
		return err
	}
	if n.cfg.UnmatchedBytes > 0 {
		n.repair.Attach(n.cfg.NodeID, n.unmatched)
	}
	n.historyClosers.add("unmatched events", func(context.Context) error {
		n.repair.SaveUnmatched() // the outbox's last flush comes later
		return n.unmatched.Close()
	})
	return nil
}

// openQueries starts what reads, repairs and erases the history.
func (n *Node) openQueries(limits publish.Admission) {
	settled := settledHistory{n.attempts, n.dispatcher}
	querying := query.Options{
		NodeID: n.cfg.NodeID, Now: n.cluster.Now, Caller: n.cluster.Caller(), Peers: n.members.others, Down: n.members.down, Whole: n.members.copies.Whole, CatchUp: n.members.catchUpEvents, Recall: n.repair.Repair, Recovered: n.repair.Recovered,
		Deliveries: n.dispatcher, Attempts: settled, LookupHistory: settled.Lookup, Outbox: n.outboxes, Serves: n.servesHistory,
		Stats: n.stats, Tail: n.tail, Index: n.index, Config: n.store, Profile: n.resolver.Profile, Room: admitResend(n.outboxes, limits), EndIncident: n.dispatcher.EndIncident,
		Unmatched: n.unmatched, Subscription: n.store.Subscription, ListProfiles: n.store.ListProfiles, Processors: n.processors, Account: n.store.Account, PlainHTTP: n.plainHTTP,
		MaxBacklog: limits.MaxBacklog, IdempotencyWindow: n.cfg.IdempotencyWindow, HadNamesake: fsm.Shared{Store: n.store}.HadNamesake, HasErasures: fsm.Shared{Store: n.store}.HasErasures,
	}
	n.questions = query.New(querying)
	n.reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_outbox_dead_letter_limit_ratio", Help: "Used part of --max-dead-letters or of --dead-letter-bytes, whichever is larger. At 1, accounts above their share get 429.",
	}, func() float64 { return n.outboxes.DeadLoad().Part(limits.DeadLetters) }))
	n.repair.Connect(repair.Options{NodeID: n.cfg.NodeID, Peers: n.members.others, History: n.attempts, Recorded: n.questions.Recorded, Logger: n.log.Named("attempts")})
	n.run("recall", n.repair.Run)
	n.openErasures()
}

// newStats makes what counts the figures.
func (n *Node) newStats() *stats.Recorder {
	return stats.New(stats.Options{Now: n.time.Now, Agreed: n.time.Agreed, Registerer: n.reg, MaxBytes: capacity.StatsBytes(capacity.Memory()), Created: func(account, id string) uint64 {
		return observe.Created(n.store.AppliedIndex, n.resolver.Profile, account, id)
	}, FailingSince: func(account, id string) time.Time {
		return observe.FailingSince(n.outboxes, n.resolver.Profile, account, id, n.time.Now())
	}})
}
