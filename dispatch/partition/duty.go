package partition

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/fsm/model"
)

const (
	checkInterval  = 200 * time.Millisecond // between two checks of the table
	proposeTimeout = 5 * time.Second
)

// Members lists the nodes as the leader sees them: every node that may still
// hold a lease, also if it left the cluster.
type Members interface {
	Members() []Member
}

// Tables is the partition table as this node has applied it.
type Tables interface {
	Table() model.PartitionTable
}

// Proposer writes the table to the config group. CodeConflict: the table is no
// longer at prevVersion.
type Proposer interface {
	SetPartitions(ctx context.Context, prevVersion uint64, t model.PartitionTable) error
}

// DutyOptions of NewDuty. Members, Tables and Proposer are required.
type DutyOptions struct {
	Members  Members
	Tables   Tables
	Proposer Proposer
	// Changed, if not nil, gets a value when looking before the next interval
	// is worthwhile.
	Changed <-chan struct{}
	// LeaseTTL is how long the leases of the nodes last. 0: partitions are not revoked
	// before they move, so two nodes may deliver one for a moment.
	LeaseTTL time.Duration
	// Holders asks the previous owners to confirm revocations. If it is nil, each revocation takes a lease
	// time.
	Holders Holders

	Logger     hclog.Logger          // nil: none
	Registerer prometheus.Registerer // nil: none
}

func (o *DutyOptions) validate() error {
	switch {
	case o.Members == nil, o.Tables == nil, o.Proposer == nil:
		return errors.New("partition: DutyOptions lacks a collaborator")
	case o.LeaseTTL < 0:
		return errors.New("partition: DutyOptions.LeaseTTL must not be negative")
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Duty keeps the partition table up to date while this node leads the config
// group.
type Duty struct {
	opts    DutyOptions
	log     hclog.Logger
	metrics *Metrics
}

// NewDuty checks the options. Nothing runs before Run.
func NewDuty(o DutyOptions) (*Duty, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	return &Duty{opts: o, log: o.Logger.Named("partition"), metrics: NewMetrics(o.Registerer)}, nil
}

// Name names the duty.
func (d *Duty) Name() string { return "partitions" }

// Run assigns partitions until ctx ends; then it returns nil. It must run on
// the leader only, after everything of previous terms has been applied. A
// proposal that fails or has an unknown outcome is not repeated: the next check
// starts from the table as it is then.
func (d *Duty) Run(ctx context.Context, term uint64) error {
	log := d.log.With("term", term)
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	h := newHandovers(d.opts.Holders, d.opts.LeaseTTL)
	defer h.askers.Wait()
	var failing model.Code
	for ctx.Err() == nil {
		prev := d.opts.Tables.Table()
		members := d.opts.Members.Members()
		err := d.propose(ctx, log, prev, h.step(ctx, prev, members))
		code := model.CodeOf(err)
		if err != nil && ctx.Err() == nil {
			d.metrics.failures.Inc()
			if code != failing { // logged once, not five times a second
				log.Warn("partitions could not be assigned, will retry", "code", code, "error", err)
			}
		}
		failing = code
		var soon <-chan time.Time
		if t := d.opts.Tables.Table(); err == nil && due(&t, members) {
			if t.Version != prev.Version {
				continue // what was revoked from a dead node waits for nothing
			}
			soon = time.After(handoverInterval)
		}
		select {
		case <-tick.C:
		case <-soon:
		case <-h.confirmed:
		case <-d.opts.Changed:
		case <-ctx.Done():
		}
	}
	return nil
}

// propose writes the next table, if it differs.
func (d *Duty) propose(ctx context.Context, log hclog.Logger, prev, next model.PartitionTable) error {
	if next == prev {
		return nil // INV partition-idle-writes-nothing: a cluster in which nothing changes writes nothing
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	if err := d.opts.Proposer.SetPartitions(ctx, prev.Version, next); err != nil {
		return err
	}
	moved, revoked := 0, 0
	owned := map[string]int{}
	for i, a := range next.Slots {
		if a.Owner == "" {
			revoked++
			continue
		}
		owned[a.Owner]++
		if a != prev.Slots[i] {
			moved++
		}
	}
	if moved == 0 {
		log.Debug("partitions revoked", "version", next.Version, "revoked", revoked)
		return nil
	}
	d.metrics.moves.Add(float64(moved))
	log.Info("partitions assigned", "version", next.Version, "moved", moved, "revoked", revoked, "owners", owned)
	return nil
}
