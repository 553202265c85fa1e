package fsm

import (
	"bytes"
	"io"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// restoredFrom returns a store with a backup of s, which is dated unless at is zero.
func restoredFrom(t *testing.T, s *Store, at time.Time) (next *Store, format byte, taken time.Time) {
	t.Helper()
	var b bytes.Buffer
	var err error
	if at.IsZero() {
		_, err = s.Backup(t.Context(), &b)
	} else {
		_, err = DatedBackup(t.Context(), s, at, &b)
	}
	must(err)
	next, format = newStore(t), b.Bytes()[len(snapshotMagic)]
	must(next.Restore(io.NopCloser(&b)))
	must(next.View(func(v model.View) error { taken = v.(view).Taken(); return nil }))
	return next, format, taken
}

// INV fsm-drill-for-good.
func TestMarkRestored(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	if id, err := (Shared{s}).Identity(); err != nil || id != (Identity{}) {
		t.Errorf("an empty state is %+v, %v", id, err)
	}
	mustDo(t, s, bootstrap())
	if id, err := (Shared{s}).Identity(); err != nil || id.ID == "" || id != (Identity{ID: id.ID}) {
		t.Errorf("a new cluster is %+v, %v", id, err)
	}
	for _, step := range []struct {
		id           string
		asked, want  bool
		stream, file byte // formats
	}{{"copy", false, false, levelFormat, storeFormat}, {"drill", true, true, drillFormat, drillFormat}, {"copy of the drill", false, true, drillFormat, drillFormat}} {
		must(MarkRestored(s, Identity{step.id, epoch, step.asked}))
		joined, format, _ := restoredFrom(t, s, time.Time{})
		for _, s := range []*Store{s, joined} {
			must(s.view(func(tx *bbolt.Tx) error {
				id, file := view{tx: tx}.Identity(), readUint(tx.Bucket(bMeta).Get(kFormat))
				if id.ID != step.id || !id.RestoredAt.Equal(epoch) || id.Drill != step.want || format != step.stream || file != uint64(step.file) {
					t.Errorf("%s: %+v in a stream of format %d and a file of format %d", step.id, id, format, file)
				}
				return checkSum(tx)
			}))
		}
		s = joined
	}
}
