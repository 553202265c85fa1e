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
	Store  *fsm.Store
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

// StoreRefreshToken stores a refresh token that the authorization server has replaced: the old
// one may not work again, on any node. If the profile has other authentication settings by
// now, they are left alone. From feature level two on, Renewals do this.
func (u Updater) StoreRefreshToken(account, profileID string, authIndex uint64, token model.Secret) {
	ctx, cancel := context.WithTimeout(context.Background(), job.Timeout)
	defer cancel()
	p, err := u.Store.Profile(account, profileID)
	var s model.Security
	if err == nil {
		s, err = u.Store.Security(account, p.SecurityID)
	}
	if err == nil && s.CreatedIndex == authIndex {
		_, err = u.Writer.UpdateSecurity(ctx, job.System, account, p.SecurityID, model.SecurityPatch{
			Clear: map[model.SecretField]model.Opt[model.Secret]{model.FieldRefreshToken: model.Some(token)},
		})
	}
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		u.Logger.Error("cannot store a new refresh token; after a restart this node uses the old one, which the authorization server may reject",
			"account", account, "profile", profileID, "error", err)
	}
}
