package api

import (
	"example.com/belfry/api/internal/passhash"
	"example.com/belfry/api/internal/rest"
)

// MinAdminKey is the least length of a key that was not made by NewKey.
const MinAdminKey = rest.MinAdminKey

// HashKey gives the id that finds the row of an API key and the SHA-256 that
// proves it. Keys made by NewKey carry their id; any other string gets the
// first 16 hex digits of its SHA-256 as id.
func HashKey(key string) (id string, hash []byte) { return rest.HashKey(key) }

// NewKey makes an API key of 256 random bits: blf_<id>_<secret>. The key is to
// be shown once; only id and hash are stored.
func NewKey() (key, id string, hash []byte) { return rest.NewKey() }

// HashPassword hashes a password with argon2id and returns the PHC string.
func HashPassword(password string) string { return passhash.Hash(password) }
