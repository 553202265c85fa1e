package nodes

import (
	"io"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func backupScreens() []web.Screen {
	return []web.Screen{{Path: "/cluster/backup", Scope: model.ScopeAdminCluster, Get: backUp}}
}

// backUp sends a backup as a download. Without a quorum it is a backup of this node's state.
// It has the events if the user may read those of all accounts, as the button says.
func backUp(v *web.Visit) (*web.Answer, error) {
	save := v.API.BackupWithoutEvents
	if v.Can(model.ScopeEventsRead) && v.Can(model.ScopeAdminAccounts) {
		save = v.API.Backup
	}
	return v.Download("belfry", ".backup", client.BackupForm, func(w io.Writer) error { return save(v.Ctx(), v.Outage != "", w) })
}
