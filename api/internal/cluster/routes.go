// Package cluster serves /cluster/1, the operator's routes: nodes, event groups, master keys, join
// tokens and backups. See DESIGN.md.
package cluster

import (
	"example.com/belfry/api/internal/rest"
)

// Routes gives each handler its dependencies and joins their tables.
func Routes(o rest.Options) []rest.Route {
	return rest.WithAccount(rest.NoAccount,
		(&clusterHandler{cluster: o.Cluster}).routes(),
		(&eventGroupHandler{fleet: o.Fleet, groups: o.EventGroups}).routes(),
		(&fleetHandler{cluster: o.Cluster, fleet: o.Fleet}).routes(),
		(&masterKeyHandler{keys: o.MasterKeys}).routes(),
		(&joinTokenHandler{tokens: o.JoinTokens}).routes(),
		(&backupHandler{backups: o.Backup, now: o.Now, maxBytes: o.Limits.BackupBytes, log: o.Logger.Named("api")}).routes(),
	)
}
