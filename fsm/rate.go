package fsm

import (
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// actorRate is the request rate that the operator has granted to the actor. limited is false for
// the operator, who can grant any, and below feature level three, where no grant is stored.
//
// INV fsm-rate-granted: only admin:accounts changes the rate that is granted to a key, and new
// credentials are granted that of their creator.
func (t *txn) actorRate() (granted int, limited bool) {
	if by, known := t.actorReach(); !known || slices.Contains(by.Scopes, model.ScopeAdminAccounts) || t.level() < model.LevelThree {
		return 0, false
	}
	kind, id, _ := strings.Cut(t.head.By.Name, ":")
	if kind+":" == actorKey {
		k, _ := keys.get(t.tx, key(id))
		return k.Rate().Granted, true
	}
	u, _ := users.get(t.tx, key(id))
	return u.GrantedRate, true
}

// grantRate notes what the operator allows a key whose RequestRate is set already. Unless
// limited, that is the operator's own choice.
func grantRate(k *model.Key, granted int, limited bool) {
	k.GrantedRate = nil
	if limited && granted != k.RequestRate {
		k.GrantedRate = &granted
	}
}
