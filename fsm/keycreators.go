package fsm

import (
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// kKeyCreator indexes the keys that users have created, from feature level five on:
// key.creator 0 actor 0 account 0 id. The value is the id.
const kKeyCreator = "key.creator"

// stampCreator notes the command's actor in a new key.
func (t *txn) stampCreator(k *model.Key) {
	k.CreatedBy, k.CreatedByName = "", ""
	if t.level() >= model.LevelFive {
		k.CreatedBy, k.CreatedByName = t.head.By.Name, t.actorName
	}
}

// creatorEntry returns the key of k's row in the index, or nil if no user has created it.
func creatorEntry(k model.Key) []byte {
	if !strings.HasPrefix(k.CreatedBy, actorUser) {
		return nil
	}
	return key(kKeyCreator, k.CreatedBy, k.Account, k.ID)
}

// KeysCreatedBy lists the API keys that a user has created in an account, or with "" in all
// accounts, from the newest to the oldest. The user may have been deleted.
func (s *Store) KeysCreatedBy(username, account string, page, size int) (model.Page[model.Key], error) {
	scope := prefix(kKeyCreator, actorUser+username)
	if account != "" {
		scope = prefix(kKeyCreator, actorUser+username, account)
	}
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.Key] {
		rows := func(yield func([]byte) bool) {
			for _, id := range scan(tx, bCluster, scope) {
				if !yield(tx.Bucket(bKey).Get(id)) {
					return
				}
			}
		}
		return filtered(keys, rows, func(row []byte) (place, bool) {
			k := decodeRow[model.Key](bKey, row)
			return createdAt(&k.Meta), k.CreatedBy == actorUser+username // the name may hold a separator
		}, page, size)
	})
}
