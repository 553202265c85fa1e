package backup

import (
	"fmt"
	"time"
)

// Contents says what a backup has, or a data directory that was made of another
// cluster's state.
type Contents struct {
	// ConfigIndex is the last entry of the configuration, and EventsIndex that of
	// the first event group; 0: there are no events in it.
	ConfigIndex uint64 `json:"configIndex"`
	EventsIndex uint64 `json:"eventsIndex"`
	Owed        int    `json:"owed"` // deliveries
	DeadLetters int    `json:"deadLetters"`
	// RefersTo is the newest configuration that an event was matched at. When it is
	// above ConfigIndex, changes before it are missing.
	RefersTo uint64 `json:"refersTo"`
	// MissingGroups is how many event groups a recovered node had received nothing of.
	MissingGroups int `json:"missingGroups,omitempty"`
	// Level is the feature level that a backup needs.
	Level uint64 `json:"level,omitempty"`
	// Founded is when the cluster of a backup was created. A restore keeps it, except as a drill.
	Founded time.Time `json:"founded,omitzero"`
	// Taken is when a backup was taken. It is zero for backups of older versions.
	Taken time.Time `json:"taken,omitzero"`
	// Drill reports that a backup was taken of a drill cluster.
	Drill bool `json:"drill,omitempty"`
	// AutoTLS says that a backup has the certificate authority of --auto-tls.
	AutoTLS bool `json:"autoTls,omitempty"`
}

// String says it in the middle of a sentence.
func (c Contents) String() string {
	s := fmt.Sprintf("the configuration after entry %d", c.ConfigIndex)
	if c.EventsIndex > 0 {
		s += fmt.Sprintf(" and the events after entry %d (%d deliveries pending, %d dead letters)", c.EventsIndex, c.Owed, c.DeadLetters)
	}
	if c.RefersTo > c.ConfigIndex {
		s += fmt.Sprintf(", which refer to changes up to entry %d that are missing", c.RefersTo)
	}
	if c.Level > 0 {
		s += fmt.Sprintf(", for feature level %d or higher", c.Level)
	}
	return s
}

// RestoreOptions say what becomes of a backup: the first node of a new cluster.
type RestoreOptions struct {
	// Backup is the file.
	Backup string
	// NodeID, DataDir and PeerAddress are those that the node will be started
	// with; the address is the one that other nodes dial.
	NodeID, DataDir, PeerAddress string
	// MasterKeyFile, unless it is empty, must open the secrets of the backup.
	MasterKeyFile string
	// Drill restores a drill: a cluster that sends nothing. The backup of a drill is always restored as a drill.
	Drill bool
}
