package destination

import (
	"context"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Updater makes the changes to the configuration that follow from responses of destinations.
type Updater struct {
	Writer *fsm.Writer
	Logger hclog.Logger
}

// DisableGone disables a profile whose webhook returned 410.
func (u Updater) DisableGone(account, profileID string, createdIndex uint64, url string) {
	ctx, cancel := context.WithTimeout(context.Background(), job.Timeout)
	defer cancel()
	_, err := u.Writer.DisableGone(ctx, model.AccountOf(account), profileID, createdIndex, url)
	u.warn(account, profileID, model.ReasonGone, err)
}

// DisableAbandoned disables a profile that has been failing for too long, in the same way as DisableGone.
func (u Updater) DisableAbandoned(account string, p model.Abandoned) {
	ctx, cancel := context.WithTimeout(context.Background(), job.Timeout)
	defer cancel()
	_, err := fsm.Defaults{Writer: u.Writer}.DisableAbandoned(ctx, model.AccountOf(account), p)
	u.warn(account, p.ID, p.Reason(), err)
}

func (u Updater) warn(account, profileID, reason string, err error) {
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		u.Logger.Warn("cannot disable a profile, will retry after its next failure", "account", account, "profile", profileID, "reason", reason, "error", err)
	}
}
