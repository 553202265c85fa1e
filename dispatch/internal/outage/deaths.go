package outage

import (
	"maps"
	"slices"

	"example.com/belfry/dispatch/event"
)

// MaxSingly is how many dead letters of an account get a notice each between two reports. Further ones are
// counted by profile, and so are those of all accounts while MaxNotices wait.
const MaxSingly = 100

// Death says that a delivery has become a dead letter. Of its event it has only the id, which an erasure leaves.
type Death struct {
	Account   string // the account's EventName
	ProfileID string // empty for a URL that was given with the event
	Delivery  DeliveryRef
	Attempts  int
	Failure
}

// DeathOf describes the death of a delivery of e.
func DeathOf(e *event.Event, deliveryID, profileID string, attempts int, f *event.Failure) Death {
	return Death{e.Account, profileID, DeliveryRef{e.ID, deliveryID}, attempts, Failure{Outcome: f.Outcome, StatusCode: f.StatusCode}}
}

// SettledDeath is a Death in a Change. It counts only if its settlement is applied.
type SettledDeath struct {
	Death
	Settlement int // its index in the command
}

// DeathNotice stands for a Death, and for later ones of the same profile.
type DeathNotice struct {
	Death
	Number uint64 // rises from 1, over all accounts
	Count  int

	reported bool // Count is final
}

// DeathsTold says that the reported notices of an account have been published, up to a Number.
type DeathsTold struct {
	Account string
	Number  uint64
}

// Deaths holds the unpublished notices about dead letters. Unlike a Queue it drops none, and each account's leave
// by themselves.
//
// INV outage-deaths-counted-once: each death is in the Count of one notice, which does not change once it is
// reported.
// INV outage-deaths-bounded: an account has at most MaxSingly notices and one for each profile that are
// reported, and as many that are not.
type Deaths struct {
	accounts map[string]*accountDeaths
	last     uint64 // the newest Number
	waiting  int
	dirty    map[uint64]*DeathNotice // the changes since the last Capture; nil: removed
}

type accountDeaths struct {
	reported, open []*DeathNotice
	latest         map[string]*DeathNotice // of open, by profile
}

// Died adds a dead letter to the notices for its account.
func (t *Tracker) Died(death *Death) {
	d := &t.Deaths
	var n *DeathNotice
	if a := d.accounts[death.Account]; a != nil && (len(a.open) >= MaxSingly || d.waiting >= t.maxNotices) {
		n = a.latest[death.ProfileID]
	}
	if n == nil {
		d.last++
		n = &DeathNotice{Death: *death, Number: d.last}
		d.add(n)
	}
	n.Count++
	d.dirty[n.Number] = n
}

func (d *Deaths) add(n *DeathNotice) {
	a := d.accounts[n.Account]
	if a == nil {
		a = &accountDeaths{latest: map[string]*DeathNotice{}}
		d.accounts[n.Account] = a
	}
	if n.reported {
		a.reported = append(a.reported, n)
	} else {
		a.open, a.latest[n.ProfileID] = append(a.open, n), n
	}
	d.waiting++
}

// report ends the counting for the accounts whose earlier notices have all been published. So one that cannot be
// told for a while gets higher counts, not more notices.
func (d *Deaths) report() {
	for a := range maps.Values(d.accounts) {
		if len(a.reported) > 0 {
			continue
		}
		for _, n := range a.open {
			n.reported, d.dirty[n.Number] = true, n
		}
		a.reported, a.open = a.open, nil
		clear(a.latest)
	}
}

func (d *Deaths) remove(told DeathsTold) {
	a := d.accounts[told.Account]
	if a == nil {
		return
	}
	for len(a.reported) > 0 && a.reported[0].Number <= told.Number {
		d.dirty[a.reported[0].Number] = nil
		a.reported = a.reported[1:]
		d.waiting--
	}
	if len(a.reported) == 0 {
		a.reported = nil
		if len(a.open) == 0 {
			delete(d.accounts, told.Account)
		}
	}
}

// Due reports whether Change.Report would report a notice.
func (d *Deaths) Due() bool {
	for a := range maps.Values(d.accounts) {
		if len(a.reported) == 0 {
			return true
		}
	}
	return false
}

// Waiting returns the number of notices, reported or not.
func (d *Deaths) Waiting() int { return d.waiting }

// Reported returns the notices that can be published, by account and in the order of their numbers. They never
// change, so they may be kept, but not modified.
func (d *Deaths) Reported() map[string][]*DeathNotice {
	all := map[string][]*DeathNotice{}
	for account, a := range d.accounts {
		if len(a.reported) > 0 {
			all[account] = slices.Clip(a.reported)
		}
	}
	return all
}
