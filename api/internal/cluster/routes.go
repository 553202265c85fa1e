// Package cluster serves /cluster/1, the operator's routes: nodes, event groups, master keys, join
// tokens and backups. See DESIGN.md.
package cluster

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/rest"
)

// Options says what the routes work with. api.Options and api.Limits explain the fields, and which may be nil.
type Options struct {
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

// Routes gives each handler its dependencies and joins their tables.
func Routes(o Options) []rest.Route {
	return rest.WithAccount(rest.NoAccount,
		(&clusterHandler{cluster: o.Cluster}).routes(),
		(&eventGroupHandler{fleet: o.Fleet, groups: o.EventGroups}).routes(),
		(&fleetHandler{cluster: o.Cluster, fleet: o.Fleet}).routes(),
		(&masterKeyHandler{keys: o.MasterKeys}).routes(),
		(&joinTokenHandler{tokens: o.JoinTokens}).routes(),
		(&backupHandler{config: o.Backup, events: o.EventsBackup, now: o.Now, maxBytes: o.BackupBytes, log: o.Logger}).routes(),
	)
}
