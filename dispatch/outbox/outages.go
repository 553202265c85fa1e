package outbox

import (
	"fmt"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/internal/outage"
)

// The types of an event group's record of failing webhooks.
type (
	// OutageLedger is the record.
	OutageLedger = outage.Tracker
	// OutageQueue is its notices to the platform, or those to the accounts.
	OutageQueue = outage.Queue
	// OutageChange changes it.
	OutageChange = outage.Change
	// OutageSubject is the webhook that a run of failures is about.
	OutageSubject = outage.Subject
	// OutageNotice says that a webhook is failing, or has recovered.
	OutageNotice = outage.Notice
)

// MaxOutageStep is how many subjects one OutageChange may forget.
const MaxOutageStep = outage.MaxStep

// Outage returns the run of failures of a profile, and the event group that has it. That is where it
// began, also if the account has moved on. false: there is none.
func (set *Set) Outage(account, profileID string) (run outage.Run, group int, ok bool) {
	return OutageOf(set, outage.Key{Account: account, ProfileID: profileID})
}

// OutageOf is Outage for any webhook.
func OutageOf(set *Set, k outage.Key) (run outage.Run, group int, ok bool) {
	for g := range set.Of(k.Account) {
		if set.Outages(g, func(l *outage.Tracker) { run, ok = l.Run(k) }); ok {
			return run, g, true
		}
	}
	return run, 0, false
}

// Outages calls read with the record of failing webhooks of an event group. The group applies nothing
// meanwhile. read must not change or keep it.
func (set *Set) Outages(group int, read func(*OutageLedger)) {
	s := set.Store(group)
	s.mu.Lock()
	defer s.mu.Unlock()
	read(s.st.outages)
}

// readOutages reads a Settle with Outages, which may end with bundles.
func readOutages(r *codec.Reader, c *Settle) *Settle {
	if c.Outages = outage.ReadChange(r, len(c.Settlements)); r.More() {
		c.Bundles = readBundles(r)
	}
	return c
}

func loadOutages(meta *bolt.Bucket, l *outage.Tracker) error {
	c := meta.Cursor()
	for k, stored := c.Seek([]byte{outage.Prefix}); len(k) > 0 && k[0] == outage.Prefix; k, stored = c.Next() {
		v, err := checkedRow(k, stored)
		if err == nil {
			err = l.Load(k, v)
		}
		if err != nil {
			return fmt.Errorf("outage %x: %w", k, err)
		}
	}
	return l.Loaded()
}
