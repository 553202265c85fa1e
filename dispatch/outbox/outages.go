package outbox

import (
	"fmt"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
)

// The types of an event group's record of failing webhooks.
type (
	// OutageLedger holds the runs of failures and the queued notices of an event group.
	OutageLedger = outage.Tracker
	// OutageQueue holds the unpublished notices for the platform, or for the accounts.
	OutageQueue = outage.Queue
	// OutageChange is the part of a Settle that changes the OutageLedger.
	OutageChange = outage.Change
	// OutageKey names a profile, or a URL that was given with events.
	OutageKey = outage.Key
	// OutageSubject is the webhook that a run of failures is about.
	OutageSubject = outage.Subject
	// OutageNotice says that a webhook is failing, or has recovered.
	OutageNotice = outage.Notice
	// DeathNotice says that deliveries have become dead letters.
	DeathNotice = outage.DeathNotice
	// DeathsTold says that an account has got its DeathNotices.
	DeathsTold = outage.DeathsTold
)

// MaxOutageStep is how many entries the Forget and DeathsTold of an OutageChange may have.
const MaxOutageStep = outage.MaxStep

// Outage returns a webhook's run of failures and the event group that stores it. A run stays in the group
// where it began, even if the account has moved. ok is false if the webhook has no run.
func (set *Set) Outage(k OutageKey) (run outage.Run, group int, ok bool) {
	for g := range set.Of(k.Account) {
		set.Outages(g, func(l *outage.Tracker) { run, ok = l.Run(k) })
		if ok {
			return run, g, true
		}
	}
	return run, 0, false
}

// Outages calls read with an event group's record of failing webhooks. The group applies no command meanwhile.
// read must not change the record or keep a reference to it.
func (set *Set) Outages(group int, read func(*OutageLedger)) {
	s := set.Store(group)
	s.mu.Lock()
	defer s.mu.Unlock()
	read(s.st.outages)
}

// readOutages reads the Outages of c, and the bundles that may follow them.
func readOutages(r *codec.Reader, c *Settle) *Settle {
	c.Outages = outage.ReadChange(r, len(c.Settlements))
	if r.More() {
		c.Bundles = readBundles(r)
	}
	return c
}

func loadOutages(meta *bolt.Bucket, l *outage.Tracker) error {
	c := meta.Cursor()
	for k, stored := c.Seek([]byte{outage.Prefix}); len(k) > 0 && k[0] == outage.Prefix; k, stored = c.Next() {
		v, err := boltrow.Check(k, stored)
		if err == nil {
			err = l.Load(k, v)
		}
		if err != nil {
			return fmt.Errorf("outage %x: %w", k, err)
		}
	}
	return l.Loaded()
}
