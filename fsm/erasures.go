package fsm

import (
	"context"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Erasures reads the erasures of the cluster as this node has them, and changes them.
type Erasures struct{ Writer *Writer }

// Start creates the job of an account. Its terms are sealed first.
func (e Erasures) Start(ctx context.Context, by model.Actor, a model.Account, id string, d model.ErasureDraft) (x model.Erasure, err error) {
	x = model.Erasure{Account: a.ID, ID: id, Kind: d.Kind(), Of: a.EventName(), EventID: d.EventID, Terms: d.Terms, Before: d.Before.UTC()}
	if x.Kind == model.ErasureOfSearch {
		if x.Search, err = e.Writer.o.Sealer.Seal(a.ID, model.EntityErasure, id, model.FieldSearch, d.Search); err != nil {
			return x, sealError(err)
		}
	}
	return ask[model.Erasure](ctx, e.Writer, StartErasure{Header: e.Writer.head(by), Erasure: x})
}

// Term decrypts the search term of a job, or its list of terms.
func (e Erasures) Term(x model.Erasure) (model.Secret, error) {
	return e.Writer.o.Sealer.Open(x.Account, model.EntityErasure, x.ID, model.FieldSearch, x.Search)
}

// Get returns one job of an account.
func (e Erasures) Get(account, id string) (model.Erasure, error) {
	return one(e.Writer.o.Store, erasures, "erasure", account, id)
}

// List returns an account's jobs, from the newest to the oldest.
func (e Erasures) List(account string, page, size int) (model.Page[model.Erasure], error) {
	return newest(e.Writer.o.Store, erasures, erasuresOf(account), page, size)
}

// ListBefore goes on with List at a place; 0 is the beginning.
func (e Erasures) ListBefore(account string, before uint64, size int) (model.Part[model.Erasure], error) {
	return olderOf(e.Writer.o.Store, erasures, erasuresOf(account), before, size)
}

// ErasureState is what a node needs to know to see whether there is work.
type ErasureState struct {
	// Newest is the Order of the last job that the cluster has started; zero: none.
	Newest time.Time
	// Erased is the Order up to which all members have erased the events of all jobs.
	Erased time.Time
	// Unfinished counts the jobs that are not done.
	Unfinished int
	// Retention says that an account has a payload retention.
	Retention bool
}

// State reads a few rows.
func (e Erasures) State() (ErasureState, error) { return read(e.Writer.o.Store, erasureState) }

func erasureState(tx *bbolt.Tx) ErasureState {
	return ErasureState{orderAt(tx, kErasureOrder), orderAt(tx, kErasedOrder), counter(tx, countUnfinished, nil), counter(tx, countRetaining, nil) > 0}
}

// ErasureWork describes the unfinished erasures, for the workers of the members.
type ErasureWork struct {
	ErasureState
	// Ahead has, by Of, the Order up to which all members have erased an account's events, where
	// that is later than Erased.
	Ahead map[string]time.Time
	// Orders has the Order of every unfinished job, ascending. New has the jobs that the caller does
	// not know yet.
	Orders []time.Time
	New    []model.Erasure
}

// Work returns the unfinished erasures for a caller that already has the jobs up to the Order known.
// It does not read those jobs again.
func (e Erasures) Work(known time.Time) (ErasureWork, error) {
	return read(e.Writer.o.Store, func(tx *bbolt.Tx) ErasureWork {
		w := ErasureWork{ErasureState: erasureState(tx), Ahead: erasedAhead(tx)}
		for k, row := range scan(tx, bCluster, unfinishedJobs) {
			order := time.UnixMilli(int64(readUint(k[len(k)-8:]))).UTC() //nolint:gosec // a time
			w.Orders = append(w.Orders, order)
			if order.After(known) {
				x, _ := erasures.get(tx, row)
				w.New = append(w.New, x)
			}
		}
		return w
	})
}

// Index returns a number that changes whenever the result of Work may have changed. It reads no file.
func (e Erasures) Index() uint64 { return e.Writer.o.Store.AppliedIndex() }

// Progress returns what the leader has last recorded of the members, while jobs are unfinished.
func (e Erasures) Progress() ([]model.ErasureProgress, error) {
	return read(e.Writer.o.Store, func(tx *bbolt.Tx) []model.ErasureProgress {
		members, _ := rowAt[[]model.ErasureProgress](tx, bCluster, kErasureMembers)
		return members
	})
}

// Advance proposes AdvanceErasures. members must be all of the cluster.
func (e Erasures) Advance(ctx context.Context, members []model.ErasureProgress, outcomes map[int64]model.ErasureOutcome) error {
	return e.Writer.propose(ctx, AdvanceErasures{e.Writer.head(model.Actor{Name: model.SystemActor}), members, outcomes}, nil)
}

// HasErasures reports whether an account has any erasure in its list. It returns true if the read
// fails.
func (s Shared) HasErasures(id string) bool {
	p, err := newest(s.Store, erasures, erasuresOf(id), 0, 1)
	return len(p.Items) > 0 || err != nil
}

// HadNamesake reports whether an account with this id was deleted. It returns true if the read fails.
func (s Shared) HadNamesake(id string) bool {
	had, err := read(s.Store, func(tx *bbolt.Tx) bool { return closedEnd(tx, id) != 0 })
	return had || err != nil
}
