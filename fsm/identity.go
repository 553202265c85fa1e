package fsm

import (
	"errors"
	"fmt"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Identity distinguishes a cluster from others, and from the copies that are restored from its
// backups.
type Identity struct {
	// ID is empty until the node has its cluster's first account. After that, no field changes.
	ID string
	// RestoredAt is zero unless the cluster was restored from a backup.
	RestoredAt time.Time
	// Drill reports whether it was restored for practice, and must send nothing.
	Drill bool
}

// Identity returns the cluster's identity.
func (s Shared) Identity() (id Identity, err error) {
	err = s.view(func(tx *bbolt.Tx) error { id = view{tx: tx}.Identity(); return nil })
	return id, err
}

// Identity returns the cluster's identity. The ID of a cluster that was never restored is the time of
// its creation.
func (v view) Identity() Identity {
	at, name := readTimedRow(v.tx, kRestored)
	id := Identity{ID: string(name), RestoredAt: at, Drill: isDrill(v.tx)}
	if first, ok := accounts.get(v.tx, key(model.DefaultAccount)); ok && id.ID == "" {
		id.ID = fmt.Sprintf("%x", first.CreatedAt.UnixMilli())
	}
	return id
}

// MarkRestored gives a new identity to a state that was just restored and belongs to no raft group
// yet. The state of a drill stays a drill.
func MarkRestored(s *Store, id Identity) (err error) {
	f, err := s.acquire()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.release(f)) }()
	return f.db.Update(func(tx *bbolt.Tx) error {
		rows := tx.Bucket(bCluster)
		err := errors.Join(rows.Delete(kTaken), rows.Put(kRestored, timedRow(id.RestoredAt, []byte(id.ID))))
		if err == nil && id.Drill {
			err = rows.Put(kDrill, []byte{1})
		}
		return errors.Join(err, putDrillFormat(tx), putSum(tx, allRowsSum(tx), s.AppliedIndex()))
	})
}

func isDrill(tx *bbolt.Tx) bool { return tx.Bucket(bCluster).Get(kDrill) != nil }

// putDrillFormat sets the file's format number to drillFormat if the state is that of a drill.
func putDrillFormat(tx *bbolt.Tx) error {
	if !isDrill(tx) {
		return nil
	}
	return tx.Bucket(bMeta).Put(kFormat, be64(drillFormat))
}
