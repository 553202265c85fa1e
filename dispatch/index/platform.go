package index

import (
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// PlatformPrefix begins the id of every notice that is meant for subscriptions with AllAccounts. Nobody can
// post to their channel, and the history keeps ids, so the mark can be neither forged nor lost.
const PlatformPrefix = "platform-"

// platformShard is the pseudo-channel of the shard that holds an account's subscriptions with AllAccounts.
//
// INV index-platform-apart: these match only notices with PlatformPrefix, and no other subscription matches
// such a notice or competes for it.
const platformShard = event.ChannelOperator + "\x00"

// shardFor returns the channel under which a subscription's shard is stored.
func shardFor(s *model.Subscription) string {
	if s.AllAccounts && s.Channel == event.ChannelOperator {
		return platformShard
	}
	return s.Channel
}

// shardOf returns the channel of the shard that an event is matched against.
func shardOf(e *event.Event) string {
	if e.Channel == event.ChannelOperator && strings.HasPrefix(e.ID, PlatformPrefix) {
		return platformShard
	}
	return e.Channel
}

// shardsOf lists the shards that may have a subscription of a channel.
func shardsOf(channel string) []string {
	if channel == event.ChannelOperator {
		return []string{channel, platformShard}
	}
	return []string{channel}
}

// Platforms returns the ids of the accounts that have a subscription with AllAccounts, sorted. The
// caller must not change the list.
func (t *Table) Platforms() []string { return t.platforms }

// Listens reports whether a subscription with AllAccounts uses the profile. The account may be given by
// its EventName.
func (t *Table) Listens(account, profileID string) bool {
	s, _ := t.shard(model.AccountOf(account), platformShard)
	for ref := uint32(0); s != nil && ref < s.records.size; ref++ {
		if r := s.records.at(ref); r.record != "" {
			if profile, _ := r.target(); profile == profileID {
				return true
			}
		}
	}
	return false
}

// listPlatform records whether an account has a platformShard.
func (t *Table) listPlatform(account string, has bool) {
	switch i, listed := slices.BinarySearch(t.platforms, account); {
	case has && !listed:
		t.platforms = slices.Insert(slices.Clone(t.platforms), i, strings.Clone(account))
	case listed && !has:
		t.platforms = slices.Delete(slices.Clone(t.platforms), i, i+1)
	}
}

// explainPlatform returns Explain's reason if only one of the event and the subscription is for the
// platform, and "" otherwise.
func explainPlatform(s *model.Subscription, e *event.Event) string {
	switch {
	case s.Channel != e.Channel || shardFor(s) == shardOf(e):
		return ""
	case s.AllAccounts:
		return "allAccounts: expected a notice to the platform; got one to the account itself"
	}
	return "allAccounts: not set; got a notice to the platform"
}
