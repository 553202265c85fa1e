package api

import (
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// HashKey gives the id that finds the row of an API key and the SHA-256 that
// proves it. Keys made by NewKey carry their id; any other string gets the
// first 16 hex digits of its SHA-256 as id.
func HashKey(key string) (id string, hash []byte) { return rest.HashKey(key) }

// NewKey makes an API key of 256 random bits: blf_<id>_<secret>. The key is to
// be shown once; only id and hash are stored.
func NewKey() (key, id string, hash []byte) { return rest.NewKey() }

// LogAuditRecord writes r to log at level info, with the field names that the API uses.
func LogAuditRecord(log hclog.Logger, r model.AuditRecord) { accounts.LogRecord(log, r) }
