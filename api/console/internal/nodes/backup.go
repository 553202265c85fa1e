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
func backUp(v *web.Visit) (*web.Answer, error) {
	return v.Download("belfry", ".backup", client.BackupForm, func(w io.Writer) error { return v.API.Backup(v.Ctx(), v.Outage != "", w) })
}
