package fsm

import (
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Releases 0.1 to 0.4 wrote logs at the feature levels below five. A log can hold a command that they
// rejected because of its level, so Apply rejects it in the same way. This file has those checks, the
// quotas of release 0.1, and what the rise to level four changes.

// subscriptionWithin returns errUpgradeFirst for the first field of s that needs a higher feature
// level. It covers the fields from level four on: for earlier ones Apply had no check.
func subscriptionWithin(level uint64, s *model.Subscription) error {
	switch {
	case level >= model.LevelFour:
	case s.GroupID != "":
		return errUpgradeFirst("subscriptionGroupId")
	case len(s.Keywords) > 0:
		return errUpgradeFirst("keywords")
	case s.AllAccounts:
		return errUpgradeFirst("allAccounts")
	}
	return nil
}

// allowsRetention checks the payload retention of an account; nil is none.
func allowsRetention(level uint64, seconds *int64) error {
	if seconds != nil && level < model.LevelThree {
		return errUpgradeFirst("payloadRetentionSeconds")
	}
	return model.CheckPayloadRetention(seconds)
}

// linkWithin returns errUpgradeFirst for the first field of l that needs a higher feature level.
func linkWithin(level uint64, l model.PortalLink) error {
	switch {
	case level >= model.LevelFour:
	case l.Embedded:
		return errUpgradeFirst("embedded")
	case l.Theme != "":
		return errUpgradeFirst("theme")
	}
	return nil
}

// allowsClientAuth refuses a way of client authentication that not all nodes know at a
// feature level: CodeConflict. prefix is where the setting is in the request.
func allowsClientAuth(level uint64, method, prefix string) error {
	if level >= model.LevelThree || method != model.ClientSecretBasicUnencoded && method != model.TLSClientAuth {
		return nil
	}
	return errUpgradeFirst(at(prefix, "credentials.clientAuthMethod"))
}

// allowsRouting rejects a routing mode that is invalid or needs a higher feature level.
func allowsRouting(level uint64, r model.Routing) error {
	if r != "" && level < model.LevelFour {
		return errUpgradeFirst("routing")
	}
	var v model.Violations
	r.Validate("routing", &v)
	return v.Err()
}

// allHidden reports whether the platform hides every built-in channel of release 0.3, except the
// reserved one.
func allHidden(tx *bbolt.Tx) bool {
	return !slices.ContainsFunc(model.BuiltInAt(model.LevelThree).Channels(), func(c model.Channel) bool {
		row, _ := channelAt(tx, c.Name)
		return !row.Hidden && !c.Reserved
	})
}

// addLevelFourNames adds the built-in names of feature level four to the catalogue. The new channel,
// INSTAGRAM, starts hidden if all others are, or it would turn up in the portal of a platform that
// sends no messages. Below that level, hiding every channel was the only way to express HideBuiltIn.
func (t *txn) addLevelFourNames() {
	if t.level() < model.LevelFour && allHidden(t.tx) {
		t.put(bCluster, key(kHiding), []byte{1})
	}
	if _, declared := channelAt(t.tx, model.ChannelInstagram); !declared && allHidden(t.tx) {
		t.put(bCluster, key(kChannel, model.ChannelInstagram), encodeRow(channelRow{Hidden: true, Version: t.index}))
	}
	t.redeclared.note(model.ChannelInstagram, nil)
}

// firstQuotas returns the quotas of release 0.1, which hold below feature level two. From there on
// they are settings, see model.DefaultQuotas.
func firstQuotas() model.Quotas {
	return model.Quotas{
		model.QuotaAccounts: 10_000, model.QuotaSubscriptions: 100_000, model.QuotaProfiles: 10_000, model.QuotaSecurity: 10_000,
		model.QuotaCertificates: 1_000, model.QuotaKeys: 1_000, model.QuotaUsers: 1_000,
	}
}
