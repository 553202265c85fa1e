package destination

import (
	"context"

	"github.com/google/uuid"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Updater makes the changes to the configuration that follow from responses of destinations.
type Updater struct {
	Writer *fsm.Writer
	Notify func(report.Notice)
	Logger hclog.Logger
}

// DisableGone disables a profile whose webhook returned 410, and notifies its account once.
func (u Updater) DisableGone(account, profileID string, createdIndex uint64, url string) {
	ctx, cancel := context.WithTimeout(context.Background(), job.Timeout)
	defer cancel()
	disabled, err := u.Writer.DisableGone(ctx, model.AccountOf(account), profileID, createdIndex, url)
	u.tellDisabled(account, profileID, model.ReasonGone, disabled, err)
}

// DisableAbandoned disables a profile that has been failing for too long, in the same way as DisableGone.
func (u Updater) DisableAbandoned(account string, p model.Abandoned) {
	ctx, cancel := context.WithTimeout(context.Background(), job.Timeout)
	defer cancel()
	disabled, err := fsm.Defaults{Writer: u.Writer}.DisableAbandoned(ctx, model.AccountOf(account), p)
	u.tellDisabled(account, p.ID, p.Reason(), disabled, err)
}

func (u Updater) tellDisabled(account, profileID, reason string, disabled bool, err error) {
	if disabled {
		u.Notify(report.Notice{
			Account: account, Name: event.NoticeDisabled, ProfileID: profileID, ID: "disabled-" + uuid.Must(uuid.NewV7()).String(),
			Fields: map[string]any{"profileId": profileID, "reason": reason},
		})
	}
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		u.Logger.Warn("cannot disable a profile, will retry after its next failure", "account", account, "profile", profileID, "reason", reason, "error", err)
	}
}
