package fsm

import (
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// ListAudit lists the records of the account that has the id now, from the newest to the oldest.
func (s *Store) ListAudit(account string, page, size int) (model.Page[model.AuditRecord], error) {
	return s.QueryAudit(model.AuditQuery{Account: account}, page, size)
}

// AuditBefore goes on with ListAudit at a place; 0 is the beginning. That is not
// the number that the record has in its account.
func (s *Store) AuditBefore(account string, before uint64, size int) (model.Part[model.AuditRecord], error) {
	return s.QueryAuditBefore(model.AuditQuery{Account: account}, before, size)
}

// ListAuditIn is ListAudit for the records of a period.
func (s *Store) ListAuditIn(account string, in model.Period, page, size int) (model.Page[model.AuditRecord], error) {
	return s.QueryAudit(model.AuditQuery{Account: account, In: in}, page, size)
}

// AuditInBefore is AuditBefore for the records of a period.
func (s *Store) AuditInBefore(account string, in model.Period, before uint64, size int) (model.Part[model.AuditRecord], error) {
	return s.QueryAuditBefore(model.AuditQuery{Account: account, In: in}, before, size)
}

// Unfinished returns the jobs that are not done, in their Order, and the state that they belong to.
func (e Erasures) Unfinished() (jobs []model.Erasure, state ErasureState, err error) {
	err = e.Writer.o.Store.view(func(tx *bbolt.Tx) error {
		for _, k := range scan(tx, bCluster, unfinishedJobs) {
			x, _ := erasures.get(tx, k)
			jobs = append(jobs, x)
		}
		state = erasureState(tx)
		return nil
	})
	return jobs, state, err
}
