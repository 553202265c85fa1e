package keyring

import (
	"crypto/rand"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// tokenLabel and tokenKeySize derive the key that signs tokens until the first rotation.
	tokenLabel   = "api tokens"
	tokenKeySize = 32
	// tokenKeyDelay is how long a new key only verifies tokens: a node that does not
	// have it yet would reject what it signs.
	tokenKeyDelay = time.Minute
	// tokenKeyOverlap is how long tokens of the previous key are accepted. They last an
	// hour, and the new key signs them when they are renewed.
	tokenKeyOverlap = 2 * time.Hour
	// tokenKeyID is the id under which the keys are sealed, in the operator's account.
	tokenKeyID = "signature"
)

// tokenKey is a decrypted key that signs tokens. A rotation replaces it, so an old master
// key cannot forge tokens, and tokens outlive the master key of their time.
type tokenKey struct {
	key         []byte
	from, until time.Time
}

// derivedTokenKey returns the key that signs tokens until the first rotation.
func (k *Keyring) derivedTokenKey() []byte { return k.Ring().Derive(tokenLabel, tokenKeySize) }

// TokenKeys returns the key that signs tokens now, followed by the others that verify them.
func (k *Keyring) TokenKeys(now time.Time) [][]byte {
	known := k.tokens.Load()
	if k.changes.staleTokens.Swap(false) || known == nil {
		ks := k.openTokenKeys()
		k.tokens.Store(&ks)
		known = &ks
	}
	var out [][]byte
	signs := -1
	for _, x := range *known {
		if !x.until.IsZero() && !now.Before(x.until) {
			continue
		}
		if !now.Before(x.from) {
			signs = len(out)
		}
		out = append(out, x.key)
	}
	if signs > 0 {
		out[0], out[signs] = out[signs], out[0]
	}
	return out
}

func (k *Keyring) openTokenKeys() []tokenKey {
	derived := []tokenKey{{key: k.derivedTokenKey()}}
	stored, err := k.store.TokenKeys()
	if err != nil || len(stored) == 0 { // the node is stopping, or there was no rotation
		return derived
	}
	var out []tokenKey
	for _, x := range stored {
		plain, err := k.sealer.Open(model.DefaultAccount, model.EntityToken, tokenKeyID, model.FieldSecretKey, x.Key)
		if err != nil {
			k.log.Error("cannot decrypt a session signing key; the sessions that it signed are no longer valid", "error", err)
			continue
		}
		out = append(out, tokenKey{[]byte(plain.Reveal()), x.From, x.Until})
	}
	if len(out) == 0 {
		return derived
	}
	return out
}

// nextTokenKeys returns the keys to store with a rotation: a new one, and the earlier
// ones whose tokens are still accepted.
func (k *Keyring) nextTokenKeys(now time.Time) ([]model.TokenKey, error) {
	now = now.UTC().Truncate(time.Millisecond)
	stored, err := k.store.TokenKeys()
	if err != nil {
		return nil, err
	}
	sealed := func(key []byte) (model.Sealed, error) {
		return k.sealer.Seal(model.DefaultAccount, model.EntityToken, tokenKeyID, model.FieldSecretKey, model.NewSecret(string(key)))
	}
	if len(stored) == 0 {
		key, err := sealed(k.derivedTokenKey())
		if err != nil {
			return nil, err
		}
		stored = []model.TokenKey{{Key: key}}
	}
	var out []model.TokenKey
	for _, x := range stored {
		if x.Until.IsZero() {
			x.Until = now.Add(tokenKeyDelay + tokenKeyOverlap)
		}
		if now.Before(x.Until) {
			out = append(out, x)
		}
	}
	fresh := make([]byte, tokenKeySize)
	_, _ = rand.Read(fresh) // never fails
	key, err := sealed(fresh)
	if err != nil {
		return nil, err
	}
	return append(out, model.TokenKey{Key: key, From: now.Add(tokenKeyDelay)}), nil
}
