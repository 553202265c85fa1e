package fsm

import (
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// The kinds of actors in model.Actor.Name; what has none is the system itself.
const (
	actorKey    = "key:"
	actorUser   = "user:"
	actorPortal = "portal:"
)

// permit refuses a change whose actor is not there any more, is disabled, or
// belongs to an account that is. The node that was asked checked the actor
// against its own copy, which may be behind.
//
// INV fsm-actor-valid: no change is made in the name of a key or user whose end or
// disabling was applied before.
func (t *txn) permit(by model.Actor) error {
	kind, id, ok := strings.Cut(by.Name, ":")
	if !ok {
		return nil
	}
	var account string
	var usable bool
	switch kind + ":" {
	case actorKey:
		k, found := keys.get(t.tx, key(id))
		account, usable = k.Account, found && !k.Disabled
	case actorUser:
		u, found := users.get(t.tx, key(id))
		account, usable = u.Account, found && !u.Disabled
	case actorPortal:
		l, found := portalLink(t.tx, id)
		account, usable = l.Account, found && linkHolds(t.tx, l, t.at())
	default:
		return nil
	}
	if usable {
		a, found := accounts.get(t.tx, key(account))
		usable = found && !a.Disabled
	}
	if !usable {
		return model.Errorf(model.CodeUnauthorized, "the API key or user was disabled or deleted before the change was applied")
	}
	return nil
}

// grants refuses credentials that would reach further than those of the actor.
// before is what they could do already, which is left to them; nil: nothing, as
// they are new. The API refuses the same with more words, but against a copy of
// the state that may be behind.
//
// INV fsm-no-escalation: nobody gives away more than they have.
func (t *txn) grants(before *model.Reach, after model.Reach) error {
	if t.level() < model.LevelTwo || before != nil && !after.Widens(*before) {
		return nil
	}
	if by, known := t.actorReach(); known {
		return checkGrant(by, after)
	}
	return nil
}

// checkGrant returns CodeForbidden if given allows anything that by does not.
func checkGrant(by, given model.Reach) error {
	if beyond := by.Denies(given); beyond != "" {
		return &model.Error{Code: model.CodeForbidden, Field: beyond, Message: "must not grant more than the caller has"}
	}
	return nil
}

// actorReach is what the actor can do; false: it is the system itself.
func (t *txn) actorReach() (model.Reach, bool) {
	_, reach, known := actorOf(t.tx, t.head.By.Name)
	return reach, known
}

// actorOf returns the account and the rights of a key, user or portal session. known is false for the
// system itself.
func actorOf(tx *bbolt.Tx, name string) (account string, _ model.Reach, known bool) {
	switch kind, id, _ := strings.Cut(name, ":"); kind + ":" {
	case actorKey:
		k, _ := keys.get(tx, key(id))
		return k.Account, k.Reach(), true
	case actorUser:
		u, _ := users.get(tx, key(id))
		return u.Account, u.Reach(), true
	case actorPortal:
		return "", model.Reach{}, true // it has nothing to give away
	default:
		return "", model.Reach{}, false
	}
}
