package erasure

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// maxStep is how many jobs one command of the configuration advances; see fsm.MaxErasureStep.
const maxStep = 1_000

// Jobs are the erasures of the cluster, as this node's configuration has them; see fsm.Erasures.
type Jobs interface {
	Start(ctx context.Context, by model.Actor, a model.Account, id string, d model.ErasureDraft) (model.Erasure, error)
	Get(account, id string) (model.Erasure, error)
	List(account string, page, size int) (model.Page[model.Erasure], error)
	ListBefore(account string, before uint64, size int) (model.Part[model.Erasure], error)

	// Term decrypts the search term of a job. LacksKey reports whether its error means that the master key is missing.
	Term(x model.Erasure) (model.Secret, error)
	LacksKey(err error) bool

	State() (State, error)
	// Work is for a caller that has the jobs up to the Order known. Index changes whenever its result may have changed.
	Work(known time.Time) (Work, error)
	Index() uint64

	// Progress returns what Advance has last recorded of the members.
	Progress() ([]model.ErasureProgress, error)
	Advance(ctx context.Context, members []model.ErasureProgress, outcomes map[int64]model.ErasureOutcome) error

	// AnyDeleted reports whether an account was ever deleted. EraseDeleted starts the jobs that such accounts lack.
	AnyDeleted() bool
	EraseDeleted(ctx context.Context, eventNames []string) error
}

// State says whether there is work.
type State struct {
	Newest     time.Time // the Order of the last job that the cluster has started
	Erased     time.Time // the Order up to which all members have erased the events of all jobs
	Unfinished int       // the number of jobs that are not done
	Retention  bool      // an account has a payload retention
}

// Work describes the unfinished jobs.
type Work struct {
	State
	// Ahead has the Order up to which all members have erased an account's events, where that is later than Erased.
	Ahead map[string]time.Time
	// Orders has the Order of every unfinished job, ascending. New has the jobs that the caller does not know yet.
	Orders []time.Time
	New    []model.Erasure
}
