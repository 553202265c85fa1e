// Package erasure runs the jobs that erase events. [New] returns the [Service] that starts
// them. Each node's [Worker] erases its own files, and [Leader] collects the progress of all
// members. See DESIGN.md.
package erasure

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// The calls between nodes.
const (
	methodProgress = "erasure.progress"
	methodNewest   = "erasure.newest"
	methodCount    = "erasure.count"
)

const (
	// previewTimeout bounds a dry run, with the wait for its turn.
	previewTimeout = 25 * time.Second
	// maxPreviews is how many dry runs read a node's history at a time.
	maxPreviews = 2
)

// History is a log of attempts or of unmatched events; see history.Log.
type History interface {
	Accounts() []string
	Gaps(account string) []event.Gap
	CoveredBy(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error
	Hide(upto time.Time, xs []*event.Erasure)
	Erase(ctx context.Context, upto time.Time, xs []*event.Erasure, found func(x int, ref event.Ref)) error
	Erased(upto time.Time, ahead map[string]time.Time) error
	DropMissed(erased time.Time, ahead map[string]time.Time) error
}

// Replicas are a node's replicated states with their raft logs; see the scrubber in cmd/internal/node.
type Replicas interface {
	CoveredBy(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error
	Erase(ctx context.Context, xs []*event.Erasure, found func(x int, ref event.Ref)) error
	Forget(ctx context.Context, account string) error
	CleanEvents(ctx context.Context) error
	CleanConfig(ctx context.Context) error
	LogTime() time.Time
	Reach(ctx context.Context, account string, before time.Time) error
}

// Cluster is what the package needs of cluster.Node.
type Cluster interface {
	NodeID() string
	Now() time.Time
	Fresh() bool
	Unchanging(ctx context.Context, f func() error) error
}

// Options configures a Service.
type Options struct {
	Jobs    Jobs
	Account func(id string) (model.Account, error)
	Cluster Cluster
	// Peers returns the ids of the other members, and of those of them that are live.
	Peers  func() (all, live []string)
	Caller peercall.Caller
	// CatchUpEvents returns when this node has applied what the event groups have committed.
	CatchUpEvents func(context.Context) error
	// KeysReady returns nil when the node has the master keys of the cluster.
	KeysReady func(context.Context) error
	Histories []History
	Replicas  Replicas
	Held      event.Held
	// RemoveOldFiles deletes the copies of data files that the node has set aside.
	RemoveOldFiles func() error
	Logger         hclog.Logger
	Registerer     prometheus.Registerer
}

// Service implements api.Erasures for one node. It has three parts: Worker, Gate and Leader.
type Service struct {
	Jobs
	*Gate
	Worker *Worker
	Leader Leader

	o        *Options
	previews *model.Turns
}

// New returns the Service of a node.
func New(o Options) *Service {
	promauto.With(o.Registerer).NewGaugeFunc(prometheus.GaugeOpts{Name: "belfry_erasures_running", Help: "Erasures of the cluster that are not done."}, func() float64 {
		state, _ := o.Jobs.State() // none while the node stops
		return float64(state.Unfinished)
	})
	w := newWorker(&o)
	return &Service{Jobs: o.Jobs, Gate: &Gate{o: &o, worker: w, began: time.Now(), asking: make(chan struct{}, 1)}, Worker: w, Leader: Leader{&o, w}, o: &o, previews: model.NewTurns(maxPreviews)}
}

// Handlers serve the calls of other nodes, by method.
func (s *Service) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{
		methodProgress: peercall.Answer(func(_ context.Context, heard map[string]time.Time) (report, error) {
			return s.Worker.report(heard), nil
		}),
		methodNewest: peercall.Answer(func(context.Context, struct{}) (time.Time, error) {
			state, err := s.State()
			return state.Newest, err
		}),
		methodCount: peercall.Answer(func(ctx context.Context, q selection) (encodedSample, error) {
			xs, err := q.erasures()
			if err != nil {
				return encodedSample{}, err
			}
			found := newSample(len(xs))
			err = s.count(ctx, xs, found)
			return found.encoded(), err
		}),
	}
}

// prepare finds the account of a request, and limits it to the events accepted until now.
// Those have the log time of their group, which may be ahead of this node's clock.
func (s *Service) prepare(ctx context.Context, d *model.ErasureDraft) (model.Account, error) {
	if err := s.o.CatchUpEvents(ctx); err != nil {
		return model.Account{}, err
	}
	now := s.o.Cluster.Now().UTC()
	if logged := s.o.Replicas.LogTime(); logged.After(now) {
		now = logged
	}
	if d.Before.IsZero() || d.Before.After(now) {
		d.Before = now
	}
	return s.o.Account(d.Account)
}

var errNotReached = &model.Error{Code: model.CodeUnavailable, Message: "the erasure was not started, because an event group is not ready: try again", RetryAfter: 1}

// Start implements api.Erasures.
func (s *Service) Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error) {
	a, err := s.prepare(ctx, &d)
	if err != nil {
		return model.Erasure{}, err
	}
	if err := s.o.Replicas.Reach(ctx, a.EventName(), d.Before); model.CodeOf(err) == model.CodeUnavailable {
		return model.Erasure{}, err
	} else if err != nil { // its outcome is unknown, or it was just added and lacks the feature level
		return model.Erasure{}, errNotReached.WithCause(err)
	}
	return s.Jobs.Start(ctx, by, a, id, d)
}

// selection is a dry run on its way to other nodes.
type selection struct {
	Account string    `json:"account"` // its EventName
	Before  time.Time `json:"before"`
	EventID string    `json:"eventId,omitempty"`
	Search  string    `json:"search,omitempty"`
	// Newest is always set. Without it, a node of release 0.5 responds with a bare tally.
	Newest bool `json:"newest,omitempty"`
}

// erasures returns one erasure for each search term of q, so that one pass over the events counts the matches of
// every term.
func (q selection) erasures() ([]*event.Erasure, error) {
	x, err := event.NewErasure(q.Account, q.Before, q.EventID, q.Search)
	if err != nil {
		return nil, err
	}
	return x.ByTerm(), nil
}

// Preview implements api.Erasures.
func (s *Service) Preview(ctx context.Context, d model.ErasureDraft) (p model.ErasurePreview, err error) {
	ctx, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	a, err := s.prepare(ctx, &d)
	if err != nil {
		return p, err
	}
	q := selection{a.EventName(), d.Before, d.EventID, d.Search.Reveal(), true}
	xs, err := q.erasures()
	if err != nil {
		return p, err
	}
	own, theirs := newSample(len(xs)), newSample(len(xs))
	// The outboxes come first, because an event that leaves them meanwhile is then in a history.
	if err = s.o.Replicas.CoveredBy(ctx, xs, own.add); err == nil {
		all, live := s.o.Peers()
		var asking sync.WaitGroup
		asking.Go(func() {
			silent := peercall.Gather(ctx, s.o.Caller, live, methodCount, q, theirs.join)
			p.Unreachable = without(all, without(live, silent))
		})
		err = s.count(ctx, xs, own)
		asking.Wait()
	}
	if err != nil && ctx.Err() != nil {
		return p, model.Errorf(model.CodeUnavailable, "the dry run did not finish within %s: try again later; an erasure itself has no time limit", previewTimeout)
	}
	own.join(theirs.encoded())
	for _, ref := range own.newest {
		p.Newest = append(p.Newest, ref.EventID)
	}
	p.Before, p.ErasureOutcome = d.Before, own.outcome()
	if q.Search != "" {
		p.Terms = own.outcomes()
	}
	return p, err
}

// count adds the events of this node's history that a dry run covers.
func (s *Service) count(ctx context.Context, xs []*event.Erasure, found *sample) error {
	ctx, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	if err := s.previews.Take(ctx, xs[0].Account); err != nil {
		return err
	}
	defer s.previews.Give()
	for _, h := range s.o.Histories {
		if slices.ContainsFunc(h.Gaps(xs[0].Account), func(g event.Gap) bool { return g.Reason == event.GapMigrating }) {
			return model.Errorf(model.CodeUnavailable, "the history is still being migrated, so a dry run would miss events: try again later; an erasure itself covers them")
		}
		if err := h.CoveredBy(ctx, xs, found.add); err != nil {
			return err
		}
	}
	return nil
}

func without(ids, others []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return slices.Contains(others, id) })
}
