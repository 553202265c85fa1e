package event

import "time"

// GapReason says why the history lacks events.
type GapReason string

// The reasons for a Gap.
const (
	GapExpired   GapReason = "EXPIRED"   // they are older than the age limit
	GapNoRoom    GapReason = "NO_ROOM"   // they were removed early, for space
	GapDropped   GapReason = "DROPPED"   // they were never written: the buffer or the disk was full
	GapDamaged   GapReason = "DAMAGED"   // their file cannot be read
	GapMigrating GapReason = "MIGRATING" // they are still being read from the file of an earlier release
	GapRestored  GapReason = "RESTORED"  // the cluster was restored from a backup, which has no history
	GapLost      GapReason = "LOST"      // every node that had them is gone
)

// Gap says that events accepted from From up to and including To may be missing from the
// history, or some of their attempts. A zero From stands for the beginning.
type Gap struct {
	Reason GapReason `json:"reason"`
	From   time.Time `json:"from,omitzero"`
	To     time.Time `json:"to"`
}
