package index

import (
	"iter"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// halted is a profile that is disabled or paused.
type halted struct {
	account, id string
	intake      model.Intake
	gone        time.Time // when belfry disabled it; zero: it did not
}

// intake is what becomes of new events for a profile.
func (t *Table) intake(account, id string) model.Intake {
	if ref, ok := t.haltedRef(account, id); ok {
		return t.profiles.at(ref).intake
	}
	return model.IntakeQueue
}

// Keeps reports whether belfry has disabled a profile, so that the events which match it are to be
// kept as dead letters. The account may be given by its EventName.
func (t *Table) Keeps(account, profileID string) bool {
	return t.intake(model.AccountOf(account), profileID) == model.IntakeKeep
}

func (t *Table) haltedRef(account, id string) (ref uint32, ok bool) {
	if t.off == 0 {
		return 0, false
	}
	hash := t.shardKey(account, id)
	for _, e := range t.halted.find(hash) {
		if e.hash != hash {
			continue
		}
		if p := t.profiles.at(e.ref); p.account == account && p.id == id {
			return e.ref, true
		}
	}
	return 0, false
}

// Halted yields the account and the id of the disabled and the paused profiles of an account, or of
// all for "", in no particular order. Its cost grows with those of all accounts.
func (t *Table) Halted(account string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for ref := range t.profiles.size {
			if p := t.profiles.at(ref); p.id != "" && (account == "" || p.account == account) && !yield(p.account, p.id) {
				return
			}
		}
	}
}

// Gone is a profile that belfry has disabled.
type Gone struct {
	Account, ProfileID string
	At                 time.Time
}

// GoneSince returns the profiles that belfry has disabled after a time and that are still disabled, in no
// particular order. Its cost is that of Halted.
func (t *Table) GoneSince(since time.Time) (gone []Gone) {
	for ref := range t.profiles.size {
		if p := t.profiles.at(ref); p.gone.After(since) {
			gone = append(gone, Gone{p.account, p.id, p.gone})
		}
	}
	return gone
}

// Switches is a number that changes when a profile of Halted does, when one is deleted, and with any account.
func (t *Table) Switches() uint64 { return t.switches }

// switched records whether a profile is disabled or paused. p is zero for one that was deleted.
func (u *update) switched(account, id string, p *model.Profile) {
	hash := u.t.shardKey(account, id)
	if ref, is := u.t.haltedRef(account, id); is {
		u.t.profiles.drop(u.edit, ref)
		u.t.halted.remove(u.edit, entry{hash, ref})
		u.t.off--
		u.t.switches++
	}
	if p.Halted() {
		h := halted{account: strings.Clone(account), id: strings.Clone(id), intake: p.Intake()}
		if p.DisabledReason != "" {
			_, h.gone = p.Disabling()
		}
		ref := u.t.profiles.put(u.edit, h)
		u.t.halted.insert(u.edit, entry{hash, ref})
		u.t.off++
		u.t.switches++
	}
}
