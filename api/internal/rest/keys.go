package rest

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"math/big"
	"strings"
)

const (
	// KeyPrefix begins every key that NewKey makes.
	KeyPrefix    = "blf_"
	keyIDLength  = 12
	secretLength = 43 // base62 digits of 32 bytes
	// MinAdminKey is the least length of a key that was not made by NewKey.
	MinAdminKey = 16
)

// keyID returns the id in a key that has the form of NewKey.
func keyID(key string) (id string, ok bool) {
	rest, ok := strings.CutPrefix(key, KeyPrefix)
	id, secret, _ := strings.Cut(rest, "_")
	notInID := func(c rune) bool { return (c < '0' || c > '9') && (c < 'a' || c > 'z') }
	notInSecret := func(c rune) bool { return notInID(c) && (c < 'A' || c > 'Z') }
	return id, ok && len(id) == keyIDLength && len(secret) == secretLength && !strings.ContainsFunc(id, notInID) && !strings.ContainsFunc(secret, notInSecret)
}

// HashKey gives the id that finds the row of an API key and the SHA-256 that
// proves it. Keys made by NewKey carry their id; any other string gets the
// first 16 hex digits of its SHA-256 as id.
func HashKey(key string) (id string, hash []byte) {
	sum := sha256.Sum256([]byte(key))
	if id, ok := keyID(key); ok {
		return id, sum[:]
	}
	return hex.EncodeToString(sum[:8]), sum[:]
}

// NewKey makes an API key of 256 random bits: blf_<id>_<secret>. The key is to
// be shown once; only id and hash are stored.
func NewKey() (key, id string, hash []byte) {
	var idBytes [8]byte
	var secret [32]byte
	_, _ = rand.Read(idBytes[:]) // never fails
	_, _ = rand.Read(secret[:])
	id = pad(new(big.Int).SetBytes(idBytes[:]).Text(36), keyIDLength)
	key = KeyPrefix + id + "_" + pad(new(big.Int).SetBytes(secret[:]).Text(62), secretLength)
	id, hash = HashKey(key)
	return key, id, hash
}

// pad brings a number to exactly n digits, dropping high ones.
func pad(s string, n int) string {
	if len(s) >= n {
		return s[len(s)-n:]
	}
	return strings.Repeat("0", n-len(s)) + s
}

// MaxPassword is the length of a password that is checked, in bytes.
const MaxPassword = 1024
