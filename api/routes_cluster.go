package api

import (
	"time"

	"github.com/hashicorp/go-hclog"
)

// clusterOptions says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type clusterOptions struct {
	Cluster      Cluster
	Fleet        Fleet
	EventGroups  EventGroups
	MasterKeys   MasterKeys
	JoinTokens   JoinTokens
	Backup       Backup
	EventsBackup EventsBackup

	BackupBytes int64
	Logger      hclog.Logger
	Now         func() time.Time
}

// clusterRoutes gives each handler its dependencies and joins their tables.
func clusterRoutes(o clusterOptions) []route {
	return taking(noAccount,
		(&clusterHandler{cluster: o.Cluster}).routes(),
		(&eventGroupHandler{fleet: o.Fleet, groups: o.EventGroups}).routes(),
		(&fleetHandler{cluster: o.Cluster, fleet: o.Fleet}).routes(),
		(&masterKeyHandler{keys: o.MasterKeys}).routes(),
		(&joinTokenHandler{tokens: o.JoinTokens}).routes(),
		(&backupHandler{config: o.Backup, events: o.EventsBackup, now: o.Now, maxBytes: o.BackupBytes, log: o.Logger}).routes(),
	)
}
